package workbook

import (
	"cmp"
	"math"
	"strconv"
	"strings"
	"time"

	"example.com/ledger/internal/base/lazyregexp"
)

// A style is what a cell's number format says about the meaning of its number.
type style uint8

const (
	plain    style = iota
	date           // days, shown without a time of day
	clock          // days, shown with a time of day
	duration       // days, shown as hours that may exceed 24
)

func stylesOf(part stylesPart) []style {
	custom := map[int]style{}
	for _, format := range part.Formats {
		custom[format.ID] = customStyle(format.Code)
	}
	styles := make([]style, len(part.Styles))
	for i, xf := range part.Styles {
		if xf.Format == nil {
			continue
		}
		s, ok := custom[*xf.Format]
		if !ok {
			s = builtInStyle(*xf.Format)
		}
		styles[i] = s
	}
	return styles
}

// style returns the style that a cell's attribute names.
func (b *Book) style(index string) (style, bool) {
	i, err := strconv.Atoi(cmp.Or(index, "0"))
	if err != nil || i < 0 || i >= len(b.styles) {
		return plain, err == nil && i == 0
	}
	return b.styles[i], true
}

// builtInStyle follows ECMA-376, part 1, 18.8.30. The formats from 27 to 36 and from 50 are East Asian and Thai.
func builtInStyle(id int) style {
	within := func(first, last int) bool { return first <= id && id <= last }
	switch {
	case id == 46, id == 79:
		return duration
	case within(18, 22), within(32, 33), within(45, 47), within(75, 80):
		return clock
	case within(14, 17), within(27, 36), within(50, 58), within(71, 74), id == 81:
		return date
	}
	return plain
}

var (
	// literals are the parts of a format that show no part of the number: texts, padding, colours and locales.
	literals = lazyregexp.New(`"[^"]*"|[\\_*].|\[[^]]*]|general`)
	elapsed  = lazyregexp.New(`\[(h+|m+|s+)]`)
)

func customStyle(code string) style {
	code = strings.ToLower(code)
	letters := literals.ReplaceAllString(code, "")
	switch {
	case elapsed.MatchString(code):
		return duration
	case strings.ContainsAny(letters, "#?"): // a number with a unit that lacks its quotes
		return plain
	case strings.ContainsAny(letters, "hs"):
		return clock
	case strings.ContainsAny(letters, "ymd"):
		return date
	}
	return plain
}

func numberCell(text string, s style, date1904 bool) Cell {
	v, err := strconv.ParseFloat(text, 64)
	if err != nil || math.IsNaN(v) || math.IsInf(v, 0) {
		return Cell{Failed, text}
	}
	if s == plain {
		return Cell{Number, decimal(v)}
	}
	const year10000 = 2958466
	if v < 0 || v >= year10000 || s == duration && v >= 1 {
		return Cell{Failed, text}
	}
	return Cell{Time, moment(v, s, date1904)}
}

// decimal returns the number that a double stands for. A spreadsheet takes 15 digits from its user, so further ones are
// the noise of binary arithmetic, unless a program wrote them.
func decimal(v float64) string {
	size := math.Abs(v)
	typed, _ := strconv.ParseFloat(strconv.FormatFloat(v, 'e', 14, 64), 64) // an overflow gives infinity
	step := math.Nextafter(size, math.Inf(1)) - size
	switch {
	case v == 0:
		return "0" // without a sign
	case size >= 1<<53, size >= 1e15 && typed == v:
		// Digits may have been replaced by zeros. This is the notation that package values refuses for that reason.
		return strconv.FormatFloat(typed, 'E', -1, 64)
	case size < 1e6, v != math.Trunc(v) && math.Abs(typed-v) <= 2*step:
		// In a larger number, such as a Unix time with microseconds, a 16th digit is a decimal that someone may need.
		v = typed
	}
	return strconv.FormatFloat(v, 'f', -1, 64)
}

const perDay = 24 * 60 * 60 * 1000 // milliseconds

// hasMicroseconds reports whether moment drops more from a count of days than the error of writing it with 15 digits.
func hasMicroseconds(text string) bool {
	days, _ := strconv.ParseFloat(text, 64) // numberCell has checked it
	_, fraction := math.Modf(days)
	return math.Abs(math.Remainder(fraction*perDay, 1)) > 0.01
}

// moment converts a count of days, to the millisecond.
func moment(days float64, s style, date1904 bool) string {
	// This epoch makes up for the 29 February that Excel gives to 1900. No earlier date can be imported.
	epoch := time.Date(1899, time.December, 30, 0, 0, 0, 0, time.UTC)
	if date1904 {
		epoch = time.Date(1904, time.January, 1, 0, 0, 0, 0, time.UTC)
	}
	whole, fraction := math.Modf(days)
	ms := int64(whole)*perDay + int64(math.Round(fraction*perDay))
	t := time.UnixMilli(epoch.UnixMilli() + ms).UTC()
	switch {
	case s == date && ms%perDay == 0:
		return t.Format(time.DateOnly)
	case s != date && ms < perDay:
		return t.Format("15:04:05.999")
	}
	return t.Format("2006-01-02 15:04:05.999")
}
