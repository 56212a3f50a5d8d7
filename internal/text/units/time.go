package units

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"example.com/ledger/internal/base/timemath"
	"example.com/ledger/internal/base/wording"
	"example.com/ledger/query"
	"example.com/ledger/schema"
)

// ParseTime reads a point in time into the unit u: RFC 3339, a date (its first
// instant in UTC), a number with one of the units ns, us, ms and s (counted from
// 1970), or a bare number, which is in u itself and must lie between 1970 and
// 2200. A time finer than u is an error. It is how conditions read times, too.
func ParseTime(s string, u schema.Unit) (int64, error) {
	ts, err := query.ParseTime(u, s)
	return ts, withoutPackage(err)
}

// ParseBound reads a time like ParseTime, but rounds a finer one up. So both ends
// of a half-open range keep exactly the times that they mean.
func ParseBound(s string, u schema.Unit) (int64, error) {
	ts, err := query.ParseBound(u, s)
	return ts, withoutPackage(err)
}

// withoutPackage takes the package's name off a text that a person reads.
func withoutPackage(err error) error {
	if err == nil {
		return nil
	}
	return errors.New(wording.WithoutPrefix(err, "query: "))
}

// ParseInterval reads a duration above 0, or months and years of the calendar: 5m, 1d,
// 3mo, 1y.
func ParseInterval(s string) (query.Interval, error) {
	for unit, months := range map[string]int{"mo": 1, "y": 12} {
		if digits, ok := strings.CutSuffix(timemath.ShortUnits(s), unit); ok {
			if n, err := strconv.ParseUint(digits, 10, 16); err == nil && n > 0 {
				return query.Interval{Months: int(n) * months}, nil
			}
		}
	}
	d, err := ParseDuration(s)
	if err == nil && d == 0 {
		err = errors.New("an interval must be longer than 0")
	}
	return query.Interval{Length: d}, err
}

// ParseZone reads the name of a zone, as in America/New_York.
func ParseZone(s string) (*time.Location, error) {
	z, err := time.LoadLocation(s)
	if err != nil || s == "Local" {
		return nil, fmt.Errorf("%.40q is not a zone, as in America/New_York", s)
	}
	return z, nil
}
