package store

import (
	"iter"
	"regexp"
	"strings"

	"example.com/ledger/internal/disk"
	"example.com/ledger/report"
)

// Messages name a setting by its flag in ledgerctl. That is also their form on the wire, where clients of every release
// expect it. A Go program has set a field instead, so a Store replaces the flags just before its caller sees them.

// KeepFlags makes the messages of a Store that is not yet shared name flags, for ledgerctl and for a server's clients.
func (internalAPI) KeepFlags(s *Store) *Store {
	s.keepsFlags = true
	return s
}

// goNames are the names in Go of the flags of one kind of call. A flag with its value has precedence.
type goNames map[string]string

var scanNames = goNames{
	"amendments apply": "AmendmentsApply", "amendments ignore": "AmendmentsIgnore", "amendments": "Amendments",
	"follow": "Follow", "reverse": "Reverse", "spin": "Spin", "from": "From", "to": "To", "since": "Since",
	"until": "Until", "where": "Where", "schema-version": "OpenOptions.Schema of version",
}

var configNames = goNames{
	"durability": "Durability", "append-time": "AppendTime", "sync-every": "SyncEvery", "max-lag": "Backlog",
	"journals": "Journals", "layout": "Layout", "max-age": "Retention.MaxAge", "max-write-age": "Retention.MaxWriteAge",
}

// queryNames is no variable, because that would link every query into a program that runs none.
func queryNames() goNames {
	names := goNames{"schema-version": scanNames["schema-version"]}
	for _, d := range report.Definitions() {
		for _, p := range d.Params {
			names[p.Name] = `Args["` + p.Name + `"]`
			if p.Flag != "" {
				names[p.Flag] = names[p.Name]
			}
		}
	}
	return names
}

// flagOrLiteral matches a flag and the word after it. It also matches what must stay as it is: the caller's own text in
// quotes, and a command to run, up to the end of its clause.
var flagOrLiteral = regexp.MustCompile(
	`"(?:[^"\\]|\\.)*"|\bledgerctl [^;,]*|(?:^|[ (])--([a-z][a-z_-]*)( apply\b| ignore\b)?`)

// replace returns a message with the names in Go.
func (names goNames) replace(message string) string {
	return flagOrLiteral.ReplaceAllStringFunc(message, func(match string) string {
		parts := flagOrLiteral.FindStringSubmatch(match)
		flag, value := parts[1], parts[2]
		before, _, _ := strings.Cut(match, "--")
		if name, ok := names[flag+value]; ok {
			return before + name
		}
		if name, ok := names[flag]; ok {
			return before + name + value
		}
		return match
	})
}

// reword returns a message as the store's caller should read it.
func (s *Store) reword(message string, names goNames) string {
	if s.keepsFlags || !strings.Contains(message, "--") {
		return message
	}
	return names.replace(message)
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
