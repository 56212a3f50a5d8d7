package infer

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/text/values"
)

// A notation reads the numbers of a table.
type notation struct{ numbers values.Numbers }

func (nt notation) plain(text string) (string, values.Numbers, bool) {
	plain, needs := values.Numbers{Decimal: cmp.Or(nt.numbers.Decimal, ".")}.Complete(text)
	return plain, needs, plain != ""
}

func (nt notation) isNumber(text string) bool {
	_, _, ok := nt.plain(text)
	return ok
}

// approximate is for comparing columns. It returns 0 for a cell that is no number.
func (nt notation) approximate(r *row, c *column) float64 {
	plain, _, _ := nt.plain(r.cell(c))
	v, _ := strconv.ParseFloat(plain, 64)
	return v
}

// areEqual reports whether two columns have the same number in each row, such as 6101.00 and 6101.
func (nt notation) areEqual(rows []*row, a, b *column) bool {
	return !slices.ContainsFunc(rows, func(r *row) bool {
		isSame := r.cell(a) == r.cell(b) || (nt.isNumber(r.cell(a)) && nt.approximate(r, a) == nt.approximate(r, b))
		return !r.misfit && !isSame
	})
}

func (nt notation) isNegative(r *row, c *column) bool { return nt.approximate(r, c) < 0 }

func (nt notation) hasNegatives(rows []*row, c *column) bool {
	return slices.ContainsFunc(rows, func(r *row) bool { return nt.isNegative(r, c) })
}

func (nt notation) hasBothSigns(rows []*row, c *column) bool {
	return nt.hasNegatives(rows, c) && slices.ContainsFunc(rows, func(r *row) bool { return nt.approximate(r, c) > 0 })
}

func (nt notation) followsSign(rows []*row, words, numbers *column) bool {
	sign := func(r *row) string { return fmt.Sprint(nt.isNegative(r, numbers)) }
	return nt.hasBothSigns(rows, numbers) && variesWithin(rows, words, sign) == ""
}

// numbersIn returns a number for each row, without its sign.
func (nt notation) numbersIn(rows []*row, columns []*column) map[*column][]float64 {
	numbers := map[*column][]float64{}
	for _, c := range columns {
		for _, r := range rows {
			numbers[c] = append(numbers[c], math.Abs(nt.approximate(r, c)))
		}
	}
	return numbers
}

// spread returns the logarithm of the largest ratio between two numbers of a column in rows with the same value of
// group, which may be nil.
func (nt notation) spread(rows []*row, c, group *column) (widest float64) {
	const rowsMax = 1000
	lowest, highest := map[string]float64{}, map[string]float64{}
	for _, r := range spaced(rows, rowsMax) {
		name, v := r.cell(group), math.Abs(nt.approximate(r, c))
		if v == 0 {
			continue
		}
		if lowest[name] == 0 || v < lowest[name] {
			lowest[name] = v
		}
		highest[name] = max(highest[name], v)
		widest = max(widest, math.Log(highest[name]/lowest[name]))
	}
	return widest
}

// hasMistypedDecimal reports whether half of the texts or more, but not all, are numbers. Decimals tell amounts from
// codes where the name of the column does not.
func (nt notation) hasMistypedDecimal(texts []string) bool {
	numbers := where(texts, func(text string) bool { return nt.isNumber(text) && len([]rune(unitOf(text))) <= 1 })
	hasDecimals := func(text string) bool {
		plain, _, _ := nt.plain(text)
		return strings.Contains(plain, ".")
	}
	hasTypo := slices.ContainsFunc(texts, func(text string) bool { return !nt.isNumber(text) })
	return hasTypo && 2*len(numbers) >= len(texts) && slices.ContainsFunc(numbers, hasDecimals)
}

// unitOf returns the currency sign or code beside a number.
func unitOf(text string) string {
	unit := strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.Is(unicode.Sc, r) {
			return r
		}
		return -1
	}, text)
	if strings.EqualFold(unit, "e") { // an exponent
		return ""
	}
	return unit
}

var codeAtEnd = lazyregexp.New(`[a-z][ _(\[]+([A-Z]{3,4})[)\]]?$`)

// unitInName returns the BTC of "Fee (BTC)". The column may be nil.
func unitInName(c *column) string {
	if c == nil || !codeAtEnd.MatchString(c.title) {
		return ""
	}
	return codeAtEnd.FindStringSubmatch(c.title)[1]
}

// noise is the difference below which two quantities are equal.
const noise = 1e-9

// noisyDigits is how many digits a float64 always keeps.
const noisyDigits = 15

// withoutNoise returns 0.3 for 0.30000000000000004. A number that is not that near to a short one stays as it is.
func withoutNoise(plain string) string {
	const keptDigits, shortDigits = 14, 10
	digitsOf := func(text string) int { return len(strings.Trim(strings.Replace(text, ".", "", 1), "-0")) }
	if digitsOf(plain) < noisyDigits {
		return plain
	}
	v, _ := strconv.ParseFloat(plain, 64)
	v, _ = strconv.ParseFloat(strconv.FormatFloat(v, 'g', keptDigits, 64), 64)
	if short := strconv.FormatFloat(v, 'f', -1, 64); digitsOf(short) <= shortDigits {
		return short
	}
	return plain
}

// The digits of a decimal field. Eight decimals are the finest that most venues use, and leave room for 92 billion.
const (
	fieldDigits = 18
	usualScale  = 8
	spareDigits = 2
)
