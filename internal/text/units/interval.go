package units

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"example.com/ledger/internal/timemath"
	"example.com/ledger/query"
)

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
