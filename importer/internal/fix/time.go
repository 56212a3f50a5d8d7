package fix

import (
	"errors"
	"fmt"
	"time"

	"example.com/ledger/schema"
)

const (
	secondsPerDay = 24 * 60 * 60
	firstYear     = 1970
	lastYear      = 2200
)

var (
	errTime = errors.New("it is not a time such as 20261012-14:30:00.123")
	errDate = fmt.Errorf("it is not a date from %d to %d, such as 20261012", firstYear, lastYear)
)

// A Day is a date as the field day has it, such as 20261012.
type Day uint32

// Start returns the day's midnight in UTC.
func (d Day) Start() time.Time {
	return time.Date(int(d/10000), time.Month(d/100%100), int(d%100), 0, 0, 0, 0, time.UTC)
}

func dayOf(t time.Time) Day {
	year, month, day := t.Date()
	return Day(year*10000 + int(month)*100 + day)
}

// Add returns a later or an earlier day.
func (d Day) Add(days int) Day { return dayOf(d.Start().AddDate(0, 0, days)) }

// A calendar parses dates. It remembers the last one, which the next report almost always has too.
type calendar struct {
	text     [8]byte
	day      Day
	midnight int64 // seconds since 1970
}

func (c *calendar) parse(text []byte) error {
	if len(text) != len(c.text) {
		return errDate
	}
	if [8]byte(text) == c.text && c.day != 0 {
		return nil
	}
	n, ok := wholeNumber(text)
	start := Day(n).Start()
	if !ok || dayOf(start) != Day(n) || start.Year() < firstYear || start.Year() > lastYear {
		return errDate
	}
	*c = calendar{[8]byte(text), Day(n), start.Unix()}
	return nil
}

// A clock parses values of the type UTCTimestamp.
type clock struct {
	calendar // of the last time
	unit     schema.Unit
	round    bool
	rounded  uint64 // how many times were
	second   int64  // of the last time, since its midnight
}

// parse returns a time in the clock's unit.
func (c *clock) parse(text []byte) (int64, error) {
	const whole = len("20261012-14:30:00")
	if len(text) < whole || text[8] != '-' || text[11] != ':' || text[14] != ':' {
		return 0, errTime
	}
	if err := c.calendar.parse(text[:8]); err != nil {
		return 0, err
	}
	hour, minute, second := twoDigits(text[9:]), twoDigits(text[12:]), twoDigits(text[15:])
	if hour > 23 || minute > 59 || second > 60 {
		return 0, errTime
	}
	fraction, err := c.fraction(text[whole:])
	c.second = hour*3600 + minute*60 + second
	return (c.midnight+c.second)*c.unit.PerSecond() + fraction, err
}

// twoDigits returns 100 for other text.
func twoDigits(text []byte) int64 {
	tens, ones := text[0]-'0', text[1]-'0'
	if tens > 9 || ones > 9 {
		return 100
	}
	return int64(tens)*10 + int64(ones)
}

// fraction converts what follows the seconds to the clock's unit.
func (c *clock) fraction(text []byte) (int64, error) {
	const picosecondDigits = 12
	if len(text) > 0 && text[len(text)-1] == 'Z' {
		text = text[:len(text)-1]
	}
	if len(text) == 0 {
		return 0, nil
	}
	picoseconds, ok := wholeNumber(text[1:])
	if text[0] != '.' || !ok || len(text)-1 > picosecondDigits {
		return 0, errTime
	}
	for range picosecondDigits - (len(text) - 1) {
		picoseconds *= 10
	}
	step := 1e12 / c.unit.PerSecond()
	if picoseconds%step == 0 {
		return picoseconds / step, nil
	}
	if !c.round {
		return 0, fmt.Errorf("it is finer than the stream's unit, %v; --round accepts it", c.unit)
	}
	c.rounded++
	return (picoseconds + step/2) / step, nil
}
