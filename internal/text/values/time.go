package values

import (
	"fmt"
	"strings"
	"time"

	"example.com/ledger/internal/engine/codetext"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/internal/text/walltime"
	"example.com/ledger/schema"
)

// A Clock converts the times of one field, row after row.
type Clock struct {
	*walltime.Reader
	field    string
	rules    Rules
	unit     schema.Unit
	detect   bool // the format is auto
	optional bool // 0 means no time
	live     bool
	counting bool // a bare number was in the stream's unit, so the later ones are too
	digits   int  // of the last bare number whose size has shown its unit
	noted    bool
}

// NewClock returns the clock of a file that is checked as a whole. Call End after its last row.
func NewClock(field string, unit schema.Unit, r Rules) (*Clock, error) {
	reader, err := walltime.NewReader(r.Format,
		walltime.Options{Unit: unit, Zone: r.Zone, Date: r.Date, Fold: r.Fold, Round: r.Round})
	return &Clock{Reader: reader, field: field, rules: r, unit: unit, detect: r.Format.String() == "auto",
		optional: field != "ts"}, err
}

// NewLiveClock returns the clock of records that are appended as they arrive, so that later rows cannot
// settle a repeated hour. It also accepts all that conditions do: a date alone, a bare number in the
// stream's unit, and times outside 1970 to 2200.
func NewLiveClock(field string, unit schema.Unit, r Rules) (*Clock, error) {
	if r.Fold == walltime.FoldByOrder {
		r.Fold = walltime.FoldRefuse
	}
	c, err := NewClock(field, unit, r)
	c.live = true
	return c, err
}

// Parse returns a time in the stream's unit. date is the text of a separate date column, or "".
func (c *Clock) Parse(text, date string) (int64, error) {
	if text == "0" && c.optional && c.detect {
		return 0, nil
	}
	if c.counting && codetext.IsDigits(text) {
		return c.parseCount(text)
	}
	ts, err := c.Read(text, date)
	if err != nil && c.detect {
		return c.fallBack(text, err)
	}
	if len(text) != c.digits && codetext.IsDigits(text) {
		c.digits = len(text)
	}
	if err == nil && c.Rounded() {
		c.rules.countRounded()
	}
	return ts, err
}

// unixUnits has the unit of a Unix time between 2000 and 2100, by its number of digits.
var unixUnits = map[int]string{9: "s", 10: "s", 12: "ms", 13: "ms", 15: "us", 16: "us", 18: "ns", 19: "ns"}

// fallBack tries the forms of conditions on a text that detection has refused with cause.
func (c *Clock) fallBack(text string, cause error) (int64, error) {
	number := strings.TrimRight(text, "nuµms")
	numeric := number != "" && strings.Trim(strings.TrimPrefix(number, "-"), "0123456789.") == ""
	switch {
	case numeric && number != text:
		return units.ParseTime(text, c.unit)
	case !c.live:
		return 0, cause
	case numeric && !strings.Contains(text, "."):
		// After a Unix time, a number of about its size has its unit.
		unit, isNear := unixUnits[c.digits], len(text) >= c.digits-1 && len(text) <= c.digits+1
		c.counting = unit == "" && text != "0"
		if ts, err := units.ParseTime(text+unit, c.unit); isNear && err == nil {
			return ts, nil
		}
		return c.parseCount(text)
	}
	if ts, err := c.ReadDate(text); err == nil {
		return ts, nil
	}
	if ts, err := units.ParseTime(text, c.unit); err == nil {
		return ts, nil
	}
	return 0, cause
}

// parseCount reads a bare number in the stream's unit. It warns of one that may be a distant date in another unit,
// such as an expiry in 9999. ts often counts from midnight, so there only the size of milliseconds is suspect.
func (c *Clock) parseCount(text string) (int64, error) {
	ts, err := units.ParseTime(text, c.unit)
	isSuspect := len(text) == 13
	if c.optional {
		isSuspect = len(text) >= 9
	}
	if err != nil || !isSuspect || c.noted || c.rules.Note == nil {
		return ts, err
	}
	year := time.Unix(ts/c.unit.PerSecond(), 0).UTC().Year()
	if ts > 0 && year < 1980 {
		c.noted = true
		c.rules.Note(fmt.Sprintf("%s: %s is read in %v, the stream's unit, so it is in %d; "+
			"if it has another unit, add that to the number: s, ms or us", c.field, text, c.unit, year))
	}
	return ts, nil
}
