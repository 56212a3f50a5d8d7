package walltime

import (
	"fmt"
	"strings"
)

type kind uint8

const (
	kindAuto      kind = iota // a number of a plausible size, or what kindWritten reads
	kindWritten               // a date and a time of day in one of the known forms
	kindDate                  // the same; the time of day may be missing
	kindSince1970             // a number
	kindMidnight              // a number since midnight of a known day
	kindPattern
)

// A Format says how a file writes times. The zero value is auto.
type Format struct {
	name    string
	kind    kind
	digits  int   // decimals of a second that a number's last digit counts
	order   order // of day and month between slashes
	pattern pattern

	ignoresRest bool // see IgnoreRest
}

// IgnoreRest, at the end of a format, ignores the words that follow the time in a cell.
const IgnoreRest = "%*"

// named are the formats that have names.
var named = []Format{
	{name: "auto"},
	{name: "s", kind: kindSince1970}, {name: "ms", kind: kindSince1970, digits: 3},
	{name: "us", kind: kindSince1970, digits: 6}, {name: "ns", kind: kindSince1970, digits: 9},
	{name: "iso", kind: kindWritten}, {name: "date", kind: kindDate},
	{name: "dmy", kind: kindDate, order: dayFirst}, {name: "mdy", kind: kindDate, order: monthFirst},
	{name: "midnight", kind: kindMidnight}, {name: "midnight-ms", kind: kindMidnight, digits: 3},
	{name: "midnight-us", kind: kindMidnight, digits: 6}, {name: "midnight-ns", kind: kindMidnight, digits: 9},
}

// Names returns the names that ParseFormat reads.
func Names() []string {
	names := make([]string, len(named))
	for i, f := range named {
		names[i] = f.name
	}
	return names
}

// String returns what ParseFormat reads.
func (f Format) String() string {
	if f.name == "" {
		return "auto"
	}
	return f.name
}

// ParseFormat reads the name of a format or, where there is a percent sign, a pattern
// as strptime takes it:
//
//	auto                    a number since 1970 whose unit its size shows, from 2000 to 2100, or a written time
//	s ms us ns              a number since 1970
//	midnight midnight-ms …  a number of seconds, ms, us or ns since midnight
//	iso                     a written time: 2026-10-12T09:30:00.5Z and the like
//	date                    the same, or a date alone: its first instant
//	dmy mdy                 the same; 01/02/2026 is the first of February, or the second of January
//
// IgnoreRest may follow each of them.
func ParseFormat(s string) (Format, error) {
	if plain, ok := strings.CutSuffix(s, IgnoreRest); ok && !strings.HasSuffix(plain, "%") {
		f, err := ParseFormat(plain)
		f.name, f.ignoresRest = s, true
		return f, err
	}
	if strings.Contains(s, "%") {
		p, err := parsePattern(s)
		return Format{name: s, kind: kindPattern, pattern: p}, err
	}
	for _, f := range named {
		if f.name == s {
			return f, nil
		}
	}
	return Format{}, fmt.Errorf("%s is none of %s, nor a pattern such as %%d/%%m/%%Y %%H:%%M:%%S",
		quote(s), strings.Join(Names(), ", "))
}

// Must is ParseFormat for formats that are known to be right.
func Must(s string) Format {
	f, err := ParseFormat(s)
	if err != nil {
		panic(err)
	}
	return f
}
