package walltime

import (
	"fmt"
	"strings"
	"time"
)

// Ranges in which numbers are believed, in seconds since 1970. A number whose format
// says its unit may be as late as explicitEnd. One whose unit only its size shows must
// be plausible: there no number is a time in two units, and digits that are a time of
// day, a date, or ticks of another system's clock are none at all.
const (
	plausibleBegin = 946684800  // 2000
	plausibleEnd   = 4102444800 // 2100
	explicitEnd    = 7258118400 // 2200
)

var pow10 = [...]int64{1, 10, 100, 1000, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9}

// cutNumber cuts a number into its digits before and after the point. ok is false for
// any other text.
func cutNumber(text string) (whole, fraction string, ok bool) {
	point := -1
	for i := range len(text) {
		switch c := text[i]; {
		case c == '.' && point < 0:
			point = i
		case c < '0' || c > '9':
			return "", "", false
		}
	}
	switch {
	case point < 0:
		return text, "", text != ""
	case point == 0 || point == len(text)-1:
		return "", "", false
	}
	return text[:point], text[point+1:], true
}

// parseDigits returns the number that up to 18 digits are.
func parseDigits(s string) int64 {
	var v int64
	for i := range len(s) {
		v = v*10 + int64(s[i]-'0')
	}
	return v
}

// number reads a number since 1970 by its size. ok is false if the text is none.
func (r *Reader) number(text string) (ts int64, ok bool, err error) {
	whole, fraction, ok := cutNumber(text)
	if !ok {
		return 0, false, nil
	}
	if len(whole) <= 19 {
		for digits := 0; digits <= 9; digits += 3 {
			n := len(whole) - digits
			if n < 9 || n > 10 {
				continue
			}
			if s := parseDigits(whole[:n]); s >= plausibleBegin && s < plausibleEnd {
				ts, err = r.since1970(s, whole[n:], fraction, text)
				return ts, true, err
			}
		}
	}
	if w, ok := compact(whole, fraction); ok {
		ts, err = r.resolve(w, text)
		return ts, true, err
	}
	return 0, true, fmt.Errorf("%s is not a time between 2000 and 2100 in any unit: say with --time-format what it "+
		"counts, or give a pattern such as %%Y%%m%%d or %%H%%M%%S if its digits are a date or a time of day",
		quote(text))
}

// count reads a number since 1970 whose last whole digit counts 10^-digits seconds.
func (r *Reader) count(text string, digits int) (int64, error) {
	whole, fraction, ok := cutNumber(text)
	if !ok {
		return 0, fmt.Errorf("%s is not a number of %s", quote(text), r.format.name)
	}
	whole = strings.TrimLeft(whole, "0")
	if n := len(whole); n > digits+10 {
		return 0, fmt.Errorf("%s in %s is outside 1970–2200", quote(text), r.format.name)
	} else if n < digits {
		whole = strings.Repeat("0", digits-n) + whole
	}
	cut := len(whole) - digits
	return r.since1970(parseDigits(whole[:cut]), whole[cut:], fraction, text)
}

// since1970 joins seconds with the digits of their fraction, of which some were before
// the point and some after it.
func (r *Reader) since1970(seconds int64, before, after, text string) (int64, error) {
	if len(before) == r.digits && after == "" { // a number in the stream's own unit
		return r.join(seconds, parseDigits(before), text)
	}
	digits := before
	if after != "" {
		digits += after
	}
	sub, err := r.fraction(digits, text)
	if err != nil {
		return 0, err
	}
	return r.join(seconds, sub, text)
}

// compact reads digits that are a date and a time of day: 20261012093000, with up to
// nine more for the fraction of a second.
func compact(digits, fraction string) (w wall, ok bool) {
	if len(digits) < 14 || len(digits) > 14 && fraction != "" || len(digits) > 23 {
		return w, false
	}
	year, month, dayOf := int(parseDigits(digits[:4])), int(parseDigits(digits[4:6])),
		int(parseDigits(digits[6:8]))
	hour, minute, second := parseDigits(digits[8:10]), parseDigits(digits[10:12]), parseDigits(digits[12:14])
	if year < 1990 || year >= 2100 || !validDate(year, month, dayOf) || hour > 23 ||
		minute > 59 || second > 59 {
		return w, false
	}
	return wall{
		day: daysSince1970(year, month, dayOf), second: hour*3600 + minute*60 + second,
		fraction: digits[14:] + fraction, dated: true, timed: true,
	}, true
}

// midnight reads a number since midnight. It is what the clock shows: on a day that
// has 23 or 25 hours, 34200 seconds are half past nine, too. More than nine decimals
// are rounded to the nanosecond.
func (r *Reader) midnight(text string) (int64, error) {
	if !r.day.known {
		return 0, errNoDate
	}
	whole, fraction, ok := cutNumber(text)
	whole = strings.TrimLeft(whole, "0")
	if !ok || len(whole) > r.format.digits+5 {
		return 0, fmt.Errorf("%s is not a number of %s", quote(text),
			map[int]string{0: "seconds", 3: "ms", 6: "us", 9: "ns"}[r.format.digits]+" since midnight")
	}
	if n := len(whole); n < r.format.digits {
		whole = strings.Repeat("0", r.format.digits-n) + whole
	}
	cut := len(whole) - r.format.digits
	second := parseDigits(whole[:cut])
	if second >= 86400 {
		return 0, fmt.Errorf("%s is more than a day has", quote(text))
	}
	digits, up := whole[cut:]+fraction, false
	if len(digits) > 9 {
		r.rounded = strings.Trim(digits[9:], "0") != ""
		digits, up = digits[:9], digits[9] >= '5'
	}
	ns := parseDigits(digits) * pow10[9-len(digits)]
	if up {
		ns++
	}
	step := pow10[9-r.digits]
	if ns%step != 0 {
		sub, err := r.fraction(whole[cut:]+fraction, text)
		if err != nil {
			return 0, err
		}
		ns = sub * step
	}
	r.usedDay, r.usedZone = true, true
	seconds, err := r.zone.utc(r.day.n*86400 + second)
	if err != nil {
		return 0, err
	}
	return r.join(seconds, ns/step, text)
}

// daysSince1970 counts days of the Gregorian calendar.
func daysSince1970(year, month, dayOf int) int64 {
	// Years begin in March, so that the day that comes and goes is their last.
	if month <= 2 {
		year, month = year-1, month+12
	}
	return int64(365*year+year/4-year/100+year/400+(153*(month-3)+2)/5+dayOf) - 719469
}

func validDate(year, month, dayOf int) bool {
	if month < 1 || month > 12 || dayOf < 1 {
		return false
	}
	return dayOf <= 28 || dayOf <= time.Date(year, time.Month(month+1), 0, 0, 0, 0, 0, time.UTC).Day()
}
