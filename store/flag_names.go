package store

import (
	"cmp"
	"iter"
	"reflect"
	"slices"
	"strings"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/text/wording"
	"example.com/ledger/report"
)

// Messages name a setting by its flag in ledgerctl. That is also their form on the wire, where clients of every release
// expect it. A Go program has set a field instead, so a Store replaces the flags just before its caller sees them.

// KeepFlags makes the messages of a Store that is not yet shared name flags, for ledgerctl and for a server's clients.
// Such a store also leaves it to each request to allow unknown strings.
func (internalAPI) KeepFlags(s *Store) *Store {
	s.keepsFlags = true
	return s
}

// goNames returns the name in Go of a parameter of one kind of call, or "".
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

// fieldOf returns the field of T for a parameter, or the constant for its value, as in AmendmentsApply.
func fieldOf[T any](p wording.Part) string {
	letters := strings.ReplaceAll(p.Param, "_", "")
	field, ok := reflect.TypeFor[T]().FieldByNameFunc(func(name string) bool { return strings.EqualFold(name, letters) })
	if !ok || p.Value == "" {
		return field.Name
	}
	return field.Name + strings.ToUpper(p.Value[:1]) + p.Value[1:]
}

// reword returns a message as the store's caller should read it.
func (s *Store) reword(message string, names goNames) string {
	if s.keepsFlags {
		return message
	}
	return wording.Rename(message, names)
}

// reworded is reword for an error, which may be nil. The result wraps it.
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

// rewordedSteps is reworded for the errors of a scan.
func (s *Store) rewordedSteps(steps iter.Seq2[Records, error]) iter.Seq2[Records, error] {
	if s.keepsFlags {
		return steps
	}
	return func(yield func(Records, error) bool) {
		steps(func(r Records, err error) bool { return yield(r, s.reworded(err, scanNames)) })
	}
}
