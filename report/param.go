package report

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// A Type says how a front end obtains a parameter's value.
type Type uint8

// The types of parameters.
const (
	String     Type = iota
	Bool            // "true", "false", "1" or "0"
	Integer         // from 0
	Time            // may be relative to the caller's clock
	Field           // a field's name
	Fields          // a comma-separated list, each item starting with a field's name
	Expression      // a condition or a list of aggregates
	Stream          // the name of another stream
	Input           // the Event.State of an earlier run; ledgerctl reads it from a file
	Output          // a Bool that requests an Event.State; ledgerctl writes it to a file
)

// A Param declares one parameter of a query.
type Param struct {
	Name    string
	Type    Type
	Default string
	Help    string   // a word in backquotes names the value
	Suggest []string // for shell completion

	Flag       string // in ledgerctl, if not Name
	Shorthand  string // of the flag
	Positional bool   // an argument of the command instead of a flag

	Aliased bool // a Stream whose value starts with a name for it: see SplitStream

	check func(string) error
}

// Check validates a value as far as that is possible without the stream.
func (p Param) Check(value string) error {
	if p.Type == Bool || p.Type == Output {
		return oneOf("1", "0", "true", "false")(value)
	}
	if p.check != nil {
		return p.check(value)
	}
	return nil
}

// Args are the values of parameters by name. An empty value selects the default.
type Args map[string]string

// The accessors are for values that Param.Check has accepted.

func (a Args) has(name string) bool  { return a[name] != "" }
func (a Args) flag(name string) bool { return a[name] == "true" || a[name] == "1" }

func (a Args) number(name string) uint64 {
	n, _ := strconv.ParseUint(a[name], 10, 64)
	return n
}

func (a Args) list(name string) []string {
	if !a.has(name) {
		return nil
	}
	return strings.Split(a[name], ",")
}

func oneOf(names ...string) func(string) error {
	return func(value string) error {
		switch {
		case slices.Contains(names, value):
			return nil
		case len(names) == 2:
			return fmt.Errorf("%.40q is neither %s nor %s", value, names[0], names[1])
		}
		return fmt.Errorf("%.40q is none of %s", value, strings.Join(names, ", "))
	}
}

func choice(name, help string, names ...string) Param {
	return Param{Name: name, Help: help, Suggest: names, check: oneOf(names...)}
}

func between(least, most uint64) func(string) error {
	return func(value string) error {
		n, err := strconv.ParseUint(value, 10, 64)
		switch {
		case err == nil && n >= least && n <= most:
			return nil
		case n <= most && most >= math.MaxInt32:
			return fmt.Errorf("want a whole number from %d", least)
		}
		return fmt.Errorf("want a whole number from %d to %d", least, most)
	}
}

func parsedBy[T any](parse func(string) (T, error)) func(string) error {
	return func(value string) error {
		_, err := parse(value)
		return err
	}
}

func isSequence(value string) bool { return between(0, math.MaxUint64)(value) == nil }

// checkSequence returns the check of a bound on seq. timeFlag is the same bound on ts, for which it is often taken.
func checkSequence(timeFlag string) func(string) error {
	return func(value string) error {
		if !isSequence(value) {
			return fmt.Errorf("%.40q is not a sequence number, which is a whole number from 0; for a date or time, give %s",
				value, timeFlag)
		}
		return nil
	}
}

// RangeParams returns the parameters that select records: from, to, since, until and where.
func RangeParams() []Param {
	return []Param{
		{Name: "from", Type: Integer, check: checkSequence("--since"), Help: "start at this `seq`"},
		{Name: "to", Type: Integer, check: checkSequence("--until"), Help: "stop before this `seq`"},
		{Name: "since", Type: Time,
			Help: "start at this `time`: RFC 3339, a date, a Unix time with ns, us, ms or s, or an age such as 10m"},
		{Name: "until", Type: Time, Help: "stop before this `time`"},
		{Name: "where", Type: Expression,
			Help: "read only records that match this `condition`, as in 'px < 10 && qty > 0'"},
	}
}

var (
	rawParam = Param{Name: "raw", Flag: "raw-values", Type: Bool,
		Help: "print times and scaled fields as stored integers"}
	partialParam = Param{Name: "partial", Type: Bool,
		Help: "accept a result that lacks records or has empty cells"}
	byParam = Param{Name: "by", Type: Fields, Help: "group by this `list` of fields"}
)
