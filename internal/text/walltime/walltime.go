// Package walltime reads times as files write them: numbers since 1970 or since
// midnight, dates and clock times in the forms that venues, terminals and databases
// use, and forms given by a pattern of strptime's.
//
// A time is exact or refused. What a text doesn't say is never guessed: a number
// whose unit its size doesn't show, a date that may be day-first or month-first, and
// an hour that a clock shows twice when summer ends are errors, unless the format,
// the order of the rows or an option decides.
package walltime

import (
	"errors"
	"fmt"
	"strings"
	"time"
	_ "time/tzdata" // zones, where the system has none

	"example.com/ledger/schema"
)

// ErrOrder: a file has times in an hour that its clock shows twice, and the order of
// its rows doesn't show which of the two each is in. No single row is to blame.
var ErrOrder = errors.New("an hour that the clock shows twice")

// ErrFiner means that a time was recognized, but has more decimals than the unit.
var ErrFiner = errors.New("finer than the stream's")

// A Fold decides the hour that a clock shows twice.
type Fold uint8

// The choices.
const (
	FoldByOrder Fold = iota // rows in order go back once within it
	FoldEarlier             // always the first of the two
	FoldLater               // always the second
	FoldRefuse              // such a time is an error
)

// ParseFold reads order, earlier or later.
func ParseFold(s string) (Fold, error) {
	for i, name := range []string{"order", "earlier", "later"} {
		if s == name {
			return Fold(i), nil
		}
	}
	return 0, fmt.Errorf("%q is none of order, earlier, later", s)
}

// Options say what a file's times don't.
type Options struct {
	Unit schema.Unit    // of the result
	Zone *time.Location // of times without one; nil for UTC
	Date string         // the day of times of day, "" if it isn't known; any form of a date
	Fold Fold

	Round bool // round a time that is finer than Unit, half to even
}

// A Reader reads the times of one column, from the first row to the last.
type Reader struct {
	format  Format
	digits  int // decimals of a second in the unit
	per     int64
	zone    zone
	day     day
	dateOf  string // the text that day was read from
	round   bool
	rounded bool
	homes   map[string]*time.Location // of zone abbreviations
	isoDate [10]byte                  // the last date that quickISO read
	isoDay  day

	usedDay, usedZone bool
}

// A day is a date, in days since 1970.
type day struct {
	n     int64
	known bool
}

// NewReader returns a Reader of times in that format.
func NewReader(f Format, o Options) (*Reader, error) {
	r := &Reader{format: f, per: o.Unit.PerSecond(), zone: newZone(o.Zone, o.Fold), round: o.Round}
	for p := r.per; p > 1; p /= 10 {
		r.digits++
	}
	if o.Date == "" {
		return r, nil
	}
	return r, r.setDate(o.Date)
}

// setDate makes the date that a text names that of times of day.
func (r *Reader) setDate(text string) error {
	if text == r.dateOf && text != "" {
		return nil
	}
	c := cursor{s: text, order: r.format.order}
	w := wall{}
	if err := c.date(&w); err != nil {
		return err
	}
	isIgnored := r.format.ignoresRest && strings.HasPrefix(c.s, " ")
	if c.s != "" && !isIgnored && !c.midnight() {
		return fmt.Errorf("%s is not a date", quote(text))
	}
	r.day, r.dateOf = day{w.day, true}, strings.Clone(text)
	return nil
}

// Read returns the time that a text names, in the Reader's unit. date is the text of
// a date column, "" if the file has none.
func (r *Reader) Read(text, date string) (int64, error) {
	if date != "" {
		if err := r.setDate(date); err != nil {
			return 0, err
		}
	}
	r.rounded = false
	if k := r.format.kind; k == kindAuto || k == kindWritten {
		if ts, ok := r.quickISO(text); ok {
			return ts, nil
		}
	}
	if k := r.format.kind; k == kindAuto || k == kindSince1970 {
		if ts, ok := r.quickCount(text); ok {
			return ts, nil
		}
	}
	if r.format.ignoresRest {
		return r.readStart(text)
	}
	return r.read(text)
}

// readStart reads the most words at the start of a text that are a time.
func (r *Reader) readStart(text string) (int64, error) {
	ts, first := r.read(text)
	for err := first; err != nil; {
		end := strings.LastIndexByte(text, ' ')
		if end < 0 {
			return 0, first
		}
		text = text[:end]
		ts, err = r.read(text)
	}
	return ts, nil
}

// ReadDate returns the first instant of a date without a time of day, whatever the format.
func (r *Reader) ReadDate(text string) (int64, error) {
	c, w := cursor{s: text, order: r.format.order}, wall{}
	if err := c.date(&w); err != nil {
		return 0, err
	}
	if c.s != "" {
		return 0, notTime(text)
	}
	return r.resolve(w, text)
}

func (r *Reader) read(text string) (int64, error) {
	switch r.format.kind {
	case kindSince1970:
		return r.count(text, r.format.digits)
	case kindMidnight:
		return r.midnight(text)
	case kindPattern:
		w, err := r.format.pattern.read(text)
		if err != nil {
			return 0, err
		}
		return r.resolve(w, text)
	case kindAuto:
		if ts, ok, err := r.number(text); ok || err != nil {
			return ts, err
		}
	}
	c := cursor{s: text, order: r.format.order}
	w, err := c.wall()
	if err != nil {
		return 0, err
	}
	if !w.timed && r.format.kind != kindDate {
		return 0, fmt.Errorf("%s is a date without a time of day; "+
			"if the day's first instant is meant, the format is date (--time-format date)", quote(text))
	}
	return r.resolve(w, text)
}

// Rounded reports whether the time that Read returned last was rounded.
func (r *Reader) Rounded() bool { return r.rounded }

// Used reports whether a time so far had no date, and whether one had no zone, so that
// those of the Options counted.
func (r *Reader) Used() (date, zone bool) { return r.usedDay, r.usedZone }

// End checks the times as a whole, after the last row. Its error is ErrOrder.
func (r *Reader) End() error { return r.zone.end() }

// A wall is what a clock shows, and what a text says of its distance from UTC.
type wall struct {
	day      int64 // since 1970
	second   int64 // of the day
	fraction string
	east     int64  // seconds that the clock is ahead of UTC, where it is zoned
	name     string // of the zone, as in EST, if it is not zoned
	dated    bool
	timed    bool
	zoned    bool
}

// resolve finds the time that a clock showed w.
func (r *Reader) resolve(w wall, text string) (int64, error) {
	if !w.dated {
		if !r.day.known {
			return 0, errNoDate
		}
		w.day, r.usedDay = r.day.n, true
	}
	seconds := w.day*86400 + w.second
	sub, err := r.fraction(w.fraction, text)
	if err != nil {
		return 0, err
	}
	switch {
	case w.zoned:
		seconds -= w.east
	case w.name != "":
		seconds, err = r.abbreviated(seconds, w.name, text)
	case !w.timed && w.second == 0:
		r.usedZone = true
		seconds, err = r.zone.dayStart(seconds)
	default:
		r.usedZone = true
		seconds, err = r.zone.utc(seconds)
	}
	if err != nil {
		return 0, err
	}
	return r.join(seconds, sub, text)
}

var errNoDate = errors.New("a time of day needs its date: give --date, or the column that has it with --date-column")

// join returns the time that is so many seconds since 1970 and units of the Reader.
func (r *Reader) join(seconds, sub int64, text string) (int64, error) {
	if seconds < 0 || seconds >= explicitEnd {
		return 0, fmt.Errorf("%s is outside 1970–2200", quote(text))
	}
	return seconds*r.per + sub, nil
}

// fraction returns the digits after a second's point in units of the Reader.
func (r *Reader) fraction(digits, text string) (int64, error) {
	var sub int64
	for i := range r.digits {
		sub *= 10
		if i < len(digits) {
			sub += int64(digits[i] - '0')
		}
	}
	rest := strings.TrimRight(digits[min(len(digits), r.digits):], "0")
	if rest == "" {
		return sub, nil
	}
	if !r.round {
		return 0, r.finer(text)
	}
	if r.rounded = true; rest > "5" || rest == "5" && sub&1 == 1 {
		sub++
	}
	return sub, nil
}

func (r *Reader) finer(text string) error {
	unit := map[int]string{3: "ms", 6: "us", 9: "ns"}[r.digits]
	return fmt.Errorf("%s is %w %s; --round rounds it", quote(text), ErrFiner, unit)
}

// quote shows the text of a file in an error. The result is a copy.
func quote(s string) string {
	const most = 40
	if len(s) > most {
		s = s[:most] + "…"
	}
	return fmt.Sprintf("%q", s)
}
