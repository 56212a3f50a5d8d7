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

// Errors and warnings name a setting by its ledgerctl flag. They also travel on the wire in that form, which clients of
// every release expect. A Go program sets a struct field instead, so a Store replaces flag names with Go names just
// before it returns a message.

// KeepFlags makes s keep flag names in its messages, for ledgerctl and for a server's clients. Call it before s is
// shared. Such a store also lets each request decide whether to allow strings that the dictionary lacks.
func (internalAPI) KeepFlags(s *Store) *Store {
	s.keepsFlags = true
	return s
}

// goNames maps a parameter in a message to its Go name, or to "" if it has none. Each kind of call has its own mapping.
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

// fieldOf returns the name of the field of T that matches a parameter. If the parameter has a value, it returns the
// name of the constant for that value instead, such as AmendmentsApply.
func fieldOf[T any](p wording.Part) string {
	letters := strings.ReplaceAll(p.Param, "_", "")
	field, ok := reflect.TypeFor[T]().FieldByNameFunc(func(name string) bool { return strings.EqualFold(name, letters) })
	if !ok || p.Value == "" {
		return field.Name
	}
	return field.Name + strings.ToUpper(p.Value[:1]) + p.Value[1:]
}

// reword replaces the flag names in a message with Go names, unless the store keeps flags.
func (s *Store) reword(message string, names goNames) string {
	if s.keepsFlags {
		return message
	}
	return wording.Rename(message, names)
}

// reworded applies reword to the message of err, which may be nil. The result wraps err.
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

// rewordedSteps applies reworded to each error of a scan.
func (s *Store) rewordedSteps(steps iter.Seq2[Records, error]) iter.Seq2[Records, error] {
	if s.keepsFlags {
		return steps
	}
	return func(yield func(Records, error) bool) {
		steps(func(r Records, err error) bool { return yield(r, s.reworded(err, scanNames)) })
	}
}
