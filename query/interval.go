package query

import (
	"fmt"
	"math"
	"time"

	"example.com/ledger/internal/base/timemath"
	"example.com/ledger/schema"
)

// An Interval is how time is cut into pieces. Exactly one of Length and Months is
// above 0.
//
// Without a zone and an offset intervals follow one another without end, from 1970
// on; those of whole weeks begin on Mondays. With either, a length of whole days
// counts days of the calendar, and a shorter one begins again with each day: the
// day's last interval ends where the next day begins. If a clock change skips the start of a day,
// the day begins at the change. If the start occurs twice, the day begins at the first.
type Interval struct {
	Length time.Duration
	// Months are months of the calendar: 3 is a quarter, 12 a year.
	Months int
	// Zone is where days, weeks and months are those of the calendar; nil is UTC.
	Zone *time.Location
	// Offset is the time on the clock at which a day begins, 0 for midnight; above 0
	// and less than 24 hours. Weeks and months begin with their first day.
	Offset time.Duration
}

const day = 24 * time.Hour

// check returns what is wrong with an interval for times of unit u.
func (i Interval) check(u schema.Unit) error {
	unit := time.Duration(int64(time.Second) / u.PerSecond())
	switch {
	case i.Length < 0 || i.Months < 0 || (i.Length > 0) == (i.Months > 0):
		return fmt.Errorf("%w: intervals of %v and %d months", ErrInvalid, i.Length, i.Months)
	case i.Offset < 0 || i.Offset >= day:
		return fmt.Errorf("%w: days that begin at %v", ErrInvalid, i.Offset)
	case i.Length%unit != 0:
		return fmt.Errorf("%w: intervals of %v are not a multiple of %v", ErrInvalid, i.Length, u)
	case i.Offset%unit != 0:
		return fmt.Errorf("%w: an offset of %v is not a multiple of %v", ErrInvalid, i.Offset, u)
	case i.calendar() && i.Length > day && i.Length%day != 0:
		return fmt.Errorf("%w: intervals of %v are neither whole days nor a part of one", ErrInvalid, i.Length)
	}
	return nil
}

// Bounds returns the first and the last time of the interval that ts is in, all in u. An
// interval that a query would refuse is ErrInvalid.
func (i Interval) Bounds(ts int64, u schema.Unit) (first, last int64, err error) {
	c, err := newIntervals(i, u)
	if err != nil {
		return 0, 0, err
	}
	first, last = c.bounds(c.number(ts))
	return first, last, nil
}

// calendar reports whether the intervals aren't all of one length.
func (i Interval) calendar() bool {
	return i.Months > 0 || i.Offset > 0 || i.Zone != nil && i.Zone != time.UTC
}

// intervals numbers the intervals of a query.
type intervals struct {
	every int64 // units, where all have one length
	shift int64 // of the same: where the first one after 1970 begins
	per   int64 // units a second
	def   Interval
	slots int64 // of a day's numbers; 1 for whole days and more
}

// firstMonday is the day after 1970-01-01, a Thursday, on which a week begins.
const firstMonday = 4

func newIntervals(i Interval, u schema.Unit) (*intervals, error) {
	if err := i.check(u); err != nil {
		return nil, err
	}
	c := &intervals{per: u.PerSecond(), def: i, slots: 1}
	unit := int64(time.Second) / c.per
	if !i.calendar() {
		c.every = int64(i.Length) / unit
		if i.Length%(7*day) == 0 {
			c.shift = int64(firstMonday*day) / unit
		}
		return c, nil
	}
	if c.def.Zone == nil {
		c.def.Zone = time.UTC
	}
	if i.Length > 0 && i.Length < day {
		c.slots = int64(2*day/i.Length) + 1 // no day on a clock is longer than two
	}
	return c, nil
}

// number returns the number of the interval that has ts. Later ones have higher
// numbers, but neighbours may be more than one apart.
func (c *intervals) number(ts int64) int64 {
	if c.every > 0 {
		n := floorDiv(ts, c.every)
		if c.shift > 0 && ts-n*c.every < c.shift {
			n-- // the remainder is exact even where the product wraps
		}
		return n
	}
	p := c.period(ts)
	if c.slots == 1 {
		return p
	}
	return p*c.slots + (ts-c.begin(p))/c.length()
}

// bounds returns the first and the last time of an interval, cut off at what a time
// can be.
func (c *intervals) bounds(n int64) (from, to int64) {
	switch {
	case c.every > 0 && c.shift == 0:
		return intervalBounds(n, c.every)
	case c.every > 0:
		return timemath.MulAdd(n, c.every, c.shift), timemath.MulAdd(n, c.every, c.shift+c.every-1)
	case c.slots == 1:
		return c.begin(n), c.end(n)
	}
	p := floorDiv(n, c.slots)
	from, to = c.begin(p)+(n-p*c.slots)*c.length(), c.end(p)
	if to-from >= c.length() {
		to = from + c.length() - 1
	}
	return from, to
}

func (c *intervals) length() int64 { return int64(c.def.Length) / (int64(time.Second) / c.per) }

// period returns the number of the days, weeks or months that have ts: the last that
// don't begin later.
func (c *intervals) period(ts int64) int64 {
	sec := floorDiv(ts, c.per)
	t := time.Unix(sec, (ts-sec*c.per)*(int64(time.Second)/c.per)).In(c.def.Zone)
	var p int64
	if c.def.Months > 0 {
		p = floorDiv(int64(t.Year())*12+int64(t.Month())-1, int64(c.def.Months))
	} else {
		y, m, d := t.Date()
		p = floorDiv(time.Date(y, m, d, 0, 0, 0, 0, time.UTC).Unix()/86400-c.anchor(), c.days())
	}
	for c.begin(p) > ts { // the day on the clock has not begun yet
		p--
	}
	for c.end(p) < ts {
		p++
	}
	return p
}

// days is how many days a period has that is not of months.
func (c *intervals) days() int64 { return max(1, int64(c.def.Length/day)) }

// anchor is the day since 1970 on which period 0 begins.
func (c *intervals) anchor() int64 {
	if c.def.Length > 0 && c.def.Length%(7*day) == 0 {
		return firstMonday
	}
	return 0
}

// end returns the last time of a period.
func (c *intervals) end(p int64) int64 {
	next := c.begin(p + 1)
	if next == math.MaxInt64 {
		return next
	}
	return next - 1
}

// begin returns the time at which a period begins.
func (c *intervals) begin(p int64) int64 {
	var y, d int
	var m time.Month
	if c.def.Months > 0 {
		month := p * int64(c.def.Months)
		y, m, d = int(floorDiv(month, 12)), time.Month(month-12*floorDiv(month, 12)+1), 1
	} else {
		y, m, d = time.Unix((p*c.days()+c.anchor())*86400, 0).UTC().Date()
	}
	o := c.def.Offset
	sec, skipped := firstReaching(time.Date(y, m, d, 0, 0, int(o/time.Second), 0, time.UTC).Unix(), c.def.Zone)
	if skipped {
		return timemath.MulAdd(sec, c.per, 0)
	}
	return timemath.MulAdd(sec, c.per, int64(o%time.Second)/(int64(time.Second)/c.per))
}

// firstReaching returns the first instant at which a zone's clock shows wall or later, both in
// seconds since 1970. time.Date leaves the result for skipped and repeated times unspecified.
func firstReaching(wall int64, zone *time.Location) (sec int64, skipped bool) {
	const offsetMax = 26 * 3600
	for at := wall - offsetMax; ; {
		t := time.Unix(at, 0).In(zone)
		_, east := t.Zone()
		if sec = wall - int64(east); sec < at {
			return at, true
		}
		_, end := t.ZoneBounds()
		next := end.Unix()
		if next <= at { // ZoneBounds ends a leap year one day early when it extrapolates a rule
			next = at + 3600
		}
		if end.IsZero() || sec < next {
			return sec, false
		}
		at = next
	}
}
