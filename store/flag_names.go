package store

import (
	"cmp"
	"iter"
	"reflect"
	"slices"
	"strings"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/wording"
	"example.com/ledger/report"
)

// Errors and warnings name a setting by its ledgerctl flag. Servers send messages in that form too, because clients of
// every release expect it. A Go program sets struct fields instead of flags, so a Store replaces flag names with Go
// names just before it returns a message.

// KeepFlags makes the errors and warnings of s name ledgerctl flags instead of Go fields. It also stops Scan and Query
// from setting AllowUnknown automatically. ledgerctl and servers call KeepFlags before any concurrent use of s.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
func (s *Store) KeepFlags() *Store {
	s.keepsFlags = true
	return s
}

// goNames returns the Go name for a flag that a message mentions, or "". Scans, queries and settings each have a table.
type goNames func(wording.Part) string

func scanNames(p wording.Part) string {
	if p.Param == "schema_version" {
		return "OpenOptions.Schema of version"
	}
	return fieldOf[ScanRequest](p)
}

func configNames(p wording.Part) string {
	nested := map[string]string{
		"max_lag": "Backlog", "max_age": "Retention.MaxAge", "max_write_age": "Retention.MaxWriteAge"}
	return cmp.Or(nested[p.Param], fieldOf[Config](p))
}

func queryNames(p wording.Part) string {
	for _, d := range report.Definitions() {
		if slices.ContainsFunc(d.Params, func(known report.Param) bool { return known.Name == p.Param }) {
			return p.Spell(`Args["`+p.Param+`"]`, " ")
		}
	}
	return scanNames(p)
}

// fieldOf returns the name of T's field for the flag p, such as Amendments for --amendments. If p includes a value, as
// in --amendments apply, fieldOf returns the name of that value's constant, such as AmendmentsApply.
func fieldOf[T any](p wording.Part) string {
	letters := strings.ReplaceAll(p.Param, "_", "")
	field, ok := reflect.TypeFor[T]().FieldByNameFunc(func(name string) bool { return strings.EqualFold(name, letters) })
	if !ok || p.Value == "" {
		return field.Name
	}
	return field.Name + strings.ToUpper(p.Value[:1]) + p.Value[1:]
}

// reword replaces the ledgerctl flag names in a message with Go field names, unless KeepFlags was called.
func (s *Store) reword(message string, names goNames) string {
	if s.keepsFlags {
		return message
	}
	return wording.Rename(message, names)
}

// reworded returns err, wrapped if necessary so that its message has Go names instead of flag names. err may be nil.
func (s *Store) reworded(err error, names goNames) error {
	if err == nil {
		return nil
	}
	message := err.Error()
	if changed := s.reword(message, names); changed != message {
		return disk.Sentinel(changed, err)
	}
	return err
}

// rewordedSteps passes each error of a scan through Store.reworded.
func (s *Store) rewordedSteps(steps iter.Seq2[Records, error]) iter.Seq2[Records, error] {
	if s.keepsFlags {
		return steps
	}
	return func(yield func(Records, error) bool) {
		steps(func(r Records, err error) bool { return yield(r, s.reworded(err, scanNames)) })
	}
}
