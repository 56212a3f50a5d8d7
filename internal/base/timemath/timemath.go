// Package timemath converts times and ages to a stream's unit. Results saturate: a time beyond the range of the unit
// becomes the first or last one, and never wraps round to the present, where a cutoff would delete new records.
//
// A unit is given as the number of its ticks in a second, from 1 to a billion.
package timemath

import (
	"math"
	"math/bits"
	"strings"
	"time"
)

const secondsPerDay = 24 * 60 * 60

// MulAdd returns n*by + add, or the nearest int64. by must not be negative.
func MulAdd(n, by, add int64) int64 {
	high, low := bits.Mul64(uint64(n), uint64(by))
	if n < 0 {
		high -= uint64(by)
	}
	low, carry := bits.Add64(low, uint64(add), 0)
	sign := int64(high) + int64(carry) + add>>63
	switch {
	case sign == int64(low)>>63: // the upper half only repeats the sign of the lower
		return int64(low)
	case sign < 0:
		return math.MinInt64
	}
	return math.MaxInt64
}

// Floor returns the last tick that is not after t.
func Floor(t time.Time, perSecond int64) int64 {
	return MulAdd(t.Unix(), perSecond, int64(t.Nanosecond())/nanosPerTick(perSecond))
}

// Ceil returns the first tick that is not before t.
func Ceil(t time.Time, perSecond int64) int64 {
	nanos := nanosPerTick(perSecond)
	return MulAdd(t.Unix(), perSecond, (int64(t.Nanosecond())+nanos-1)/nanos)
}

// DaysBefore returns the tick that is so many days of 24 hours before the second of t.
func DaysBefore(t time.Time, days int, perSecond int64) int64 {
	second := MulAdd(-int64(max(days, -math.MaxInt)), secondsPerDay, t.Unix())
	return MulAdd(second, perSecond, 0)
}

// Duration returns the length of n ticks.
func Duration(n, perSecond int64) time.Duration {
	return time.Duration(MulAdd(n, nanosPerTick(perSecond), 0))
}

// Time returns the time of tick n, in UTC.
func Time(n, perSecond int64) time.Time {
	return time.Unix(n/perSecond, n%perSecond*nanosPerTick(perSecond)).UTC()
}

func nanosPerTick(perSecond int64) int64 { return int64(time.Second) / perSecond }

// A capital M is missing, because it means minutes to some and months to others.
var shortUnits = map[string]string{
	"sec": "s", "secs": "s", "second": "s", "seconds": "s",
	"min": "m", "mins": "m", "minute": "m", "minutes": "m",
	"H": "h", "hr": "h", "hrs": "h", "hour": "h", "hours": "h",
	"D": "d", "day": "d", "days": "d",
	"W": "w", "week": "w", "weeks": "w",
	"month": "mo", "months": "mo",
	"Y": "y", "yr": "y", "year": "y", "years": "y",
}

// ShortUnits writes a duration such as "1 hour 30min" as "1h30m". It leaves other text as it is.
func ShortUnits(duration string) string {
	const digits = "0123456789."
	var out strings.Builder
	for rest := duration; rest != ""; {
		unit := strings.TrimLeft(rest, digits)
		out.WriteString(rest[:len(rest)-len(unit)])
		rest = ""
		if end := strings.IndexAny(unit, digits); end >= 0 {
			unit, rest = unit[:end], unit[end:]
		}
		if short, ok := shortUnits[strings.TrimSpace(unit)]; ok {
			unit = short
		}
		out.WriteString(unit)
	}
	return out.String()
}
