package walltime

import (
	"errors"
	"fmt"
	"strings"

	"example.com/ledger/internal/engine/codetext"
)

// An order is that of day and month in dates with slashes or dashes that begin with
// neither the year nor a name.
type order uint8

const (
	orderUnknown order = iota // only where one of the two numbers is above 12
	dayFirst
	monthFirst
)

// A cursor reads a written time from its beginning to its end.
type cursor struct {
	s     string // what is left
	order order
}

// wall reads a date and a time of day, or one of them:
//
//	2026-10-12T09:30:00.5Z  2026-10-12 09:30:00+0200  2026/10/12, 9:30  20261012-09:30:00
//	2026-10-12D09:30:00.5   20261012 093000500        12.10.2026 09:30  12-Oct-2026 9:30:00 PM
func (c *cursor) wall() (w wall, err error) {
	text := c.s
	if !c.clockAhead() {
		if err := c.date(&w); err != nil {
			return w, err
		}
		if c.s == "" {
			return w, nil
		}
		if c.remarkAhead() {
			return w, fmt.Errorf("%s has words after its date; a format that ends in %s ignores them, as "+
				"--time-format 'mdy%[2]s' does", quote(text), IgnoreRest)
		}
		if !c.separator() {
			return w, notTime(text)
		}
	}
	if err := c.clock(&w); err != nil {
		return w, fmt.Errorf("%s: %w", quote(text), err)
	}
	if !c.zone(&w) {
		return w, notTime(text)
	}
	if rest, ok := strings.CutPrefix(c.s, " "); ok && w.zoned && len(rest) > 2 {
		c.s = rest
		c.zoneName() // as in -0500 EST
	}
	if c.s != "" {
		return w, notTime(text)
	}
	return w, nil
}

func notTime(text string) error {
	return fmt.Errorf("%s is not a time, as in 2026-10-12T09:30:00Z", quote(text))
}

// remarkAhead reports whether a blank and a word come next, and no time of day.
func (c *cursor) remarkAhead() bool {
	return len(c.s) > 2 && c.s[0] == ' ' && c.s[2] > '9' && !strings.Contains(c.s, ":") && !codetext.IsDigits(c.s[1:2])
}

// clockAhead reports whether a time of day comes next: one or two digits and a colon.
func (c *cursor) clockAhead() bool {
	i := strings.IndexByte(c.s, ':')
	return (i == 1 || i == 2) && codetext.IsDigits(c.s[:i])
}

// digits cuts off the digits that come next.
func (c *cursor) digits() string {
	n := 0
	for n < len(c.s) && c.s[n]-'0' <= 9 {
		n++
	}
	d := c.s[:n]
	c.s = c.s[n:]
	return d
}

// take cuts off a byte that is one of set.
func (c *cursor) take(set string) (byte, bool) {
	if c.s == "" || strings.IndexByte(set, c.s[0]) < 0 {
		return 0, false
	}
	b := c.s[0]
	c.s = c.s[1:]
	return b, true
}

func (c *cursor) blanks() { c.s = strings.TrimLeft(c.s, " ") }

// date reads a date.
func (c *cursor) date(w *wall) error {
	text := c.s
	if month, ok := c.monthName(); ok { // Oct 12, 2026
		c.take(".")
		c.blanks()
		d := c.digits()
		c.take(",")
		c.blanks()
		return w.setDate(text, c.digits(), month, d)
	}
	first := c.digits()
	if len(first) == 8 {
		return w.setDate(text, first[:4], int(parseDigits(first[4:6])), first[6:])
	}
	if len(first) == 0 || len(first) > 4 {
		return notTime(text)
	}
	sign, _ := c.take("-/. ")
	if month, ok := c.monthName(); ok { // 12-Oct-2026, 12OCT2026, 2026-Oct-12
		if sign != 0 {
			c.take("-/. ")
		}
		if len(first) == 4 {
			return w.setDate(text, first, month, c.digits())
		}
		return w.setDate(text, c.digits(), month, first)
	}
	if sign == 0 || sign == ' ' {
		return notTime(text)
	}
	second := c.digits()
	if again, _ := c.take("-/."); again != sign || second == "" || len(second) > 2 {
		return notTime(text)
	}
	third := c.digits()
	if len(first) == 4 {
		return w.setDate(text, first, int(parseDigits(second)), third)
	}
	return c.yearLast(w, text, first, second, third, sign)
}

// yearLast finds out which of two numbers is the day. Where points are between them
// it is the first one, as in all countries that write dates so.
func (c *cursor) yearLast(w *wall, text, first, second, year string, sign byte) error {
	if len(first) > 2 {
		return notTime(text)
	}
	a, b := int(parseDigits(first)), int(parseDigits(second))
	dayIsFirst := c.order == dayFirst || sign == '.'
	if !dayIsFirst && c.order == orderUnknown {
		if a <= 12 && b <= 12 && a != b {
			return fmt.Errorf("%s begins with the day or with the month: say so with --time-format dmy or mdy", quote(text))
		}
		dayIsFirst = a > 12
	}
	if dayIsFirst {
		return w.setDate(text, year, b, first)
	}
	return w.setDate(text, year, a, second)
}

// setDate sets the date of w from the digits of its year and day.
func (w *wall) setDate(text, year string, month int, dayOf string) error {
	if len(year) != 4 || len(dayOf) < 1 || len(dayOf) > 2 {
		return fmt.Errorf("%s is not a date with a year of four digits", quote(text))
	}
	y, d := int(parseDigits(year)), int(parseDigits(dayOf))
	if !validDate(y, month, d) {
		return fmt.Errorf("%s has a date that no calendar has", quote(text))
	}
	w.day, w.dated = daysSince1970(y, month, d), true
	return nil
}

var months = [...]string{"january", "february", "march", "april", "may", "june", "july", "august",
	"september", "october", "november", "december"}

// monthName cuts off the English name of a month, or its first three letters.
func (c *cursor) monthName() (month int, ok bool) {
	n := 0
	for n < len(c.s) && (c.s[n]|0x20) >= 'a' && (c.s[n]|0x20) <= 'z' {
		n++
	}
	if n < 3 {
		return 0, false
	}
	name := strings.ToLower(c.s[:n])
	for i, m := range months {
		if name == m || name == m[:3] {
			c.s = c.s[n:]
			return i + 1, true
		}
	}
	return 0, false
}

// separator cuts off what is between a date and a time of day.
func (c *cursor) separator() bool {
	before := len(c.s)
	c.take(",")
	c.blanks()
	c.take("TtD-_:")
	c.blanks()
	return len(c.s) < before
}

var errClock = errors.New("no time of day, as in 09:30:00.5")

// clock reads a time of day: with colons, seconds may be missing; as digits alone,
// those after the sixth are of a fraction.
func (c *cursor) clock(w *wall) error {
	first := c.digits()
	var hour, minute, second string
	switch _, colon := c.take(":"); {
	case colon:
		hour, minute = first, c.digits()
		if len(hour) > 2 || len(minute) != 2 {
			return errClock
		}
		if _, more := c.take(":"); more {
			if second = c.digits(); len(second) != 2 {
				return errClock
			}
		}
	case len(first) == 4:
		hour, minute = first[:2], first[2:]
	case len(first) >= 6 && len(first) <= 15:
		hour, minute, second, w.fraction = first[:2], first[2:4], first[4:6], first[6:]
	default:
		return errClock
	}
	if _, ok := c.take(".,"); ok {
		fraction := c.digits()
		if fraction == "" || second == "" || w.fraction != "" {
			return errors.New("a point without seconds before it and digits after it")
		}
		w.fraction = fraction
	}
	h, m, s := parseDigits(hour), parseDigits(minute), parseDigits(second)
	var err error
	if h, err = c.half(h); err != nil {
		return err
	}
	if h > 23 || m > 59 || s > 59 {
		return errors.New("no clock shows that time of day")
	}
	w.second, w.timed = h*3600+m*60+s, true
	return nil
}

// half reads AM or PM, if it comes, and returns the hour of the day.
func (c *cursor) half(hour int64) (int64, error) {
	rest := strings.TrimLeft(c.s, " ")
	if len(rest) < 2 || rest[1]|0x20 != 'm' || rest[0]|0x20 != 'a' && rest[0]|0x20 != 'p' {
		return hour, nil
	}
	c.s = rest[2:]
	if hour < 1 || hour > 12 {
		return 0, errors.New("AM and PM have hours from 1 to 12")
	}
	if hour %= 12; rest[0]|0x20 == 'p' {
		hour += 12
	}
	return hour, nil
}

// zone reads what a text says of its distance from UTC: Z, UTC, GMT, +02:00, +0200,
// +02, GMT+0200, a name such as EST, or nothing.
func (c *cursor) zone(w *wall) bool {
	c.blanks()
	if _, w.zoned = c.take("Zz"); w.zoned {
		return true
	}
	name := c.zoneName()
	if w.zoned = strings.EqualFold(name, "UTC") || strings.EqualFold(name, "GMT"); !w.zoned && name != "" {
		w.name = name
		return true
	}
	sign, ok := c.take("+-")
	if !ok {
		return true
	}
	hours := c.digits()
	minutes := ""
	switch _, colon := c.take(":"); {
	case colon:
		if minutes = c.digits(); len(minutes) != 2 {
			return false
		}
	case len(hours) == 4:
		hours, minutes = hours[:2], hours[2:]
	}
	if len(hours) < 1 || len(hours) > 2 {
		return false
	}
	h, m := parseDigits(hours), parseDigits(minutes)
	if w.east = h*3600 + m*60; sign == '-' {
		w.east = -w.east
	}
	w.zoned = true
	return h < 24 && m < 60
}

// midnight reads a time of day that is midnight, as databases write it after dates.
func (c *cursor) midnight() bool {
	var w wall
	return c.separator() && c.clock(&w) == nil && c.s == "" && w.second == 0 &&
		strings.Trim(w.fraction, "0") == ""
}
