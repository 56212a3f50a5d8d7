package infer

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/text/values"
)

// notationOf observes the numbers of some columns.
func (in *inference) notationOf(columns []*column) (n values.Notation) {
	rows := where(in.rows, func(r *row) bool { return !r.misfit })
	for _, c := range where(columns, func(c *column) bool { return !anyTime.names(c) }) {
		for _, text := range c.valuesIn(rows) {
			n.Observe(text)
		}
	}
	return n
}

// chooseDecimal decides between a point and a comma. The witnesses count if the main columns do not show it.
func (in *inference) chooseDecimal(main, witnesses []*column) {
	in.numbers = in.Settings.Values.Numbers
	implied := map[string]string{".": ",", ",": "."}[in.numbers.Thousands]
	in.numbers.Decimal = cmp.Or(in.numbers.Decimal, implied)
	if in.numbers.Decimal != "" {
		return
	}
	for _, spec := range in.stated {
		if c := in.table.find(columnOf(spec)); c != nil {
			main = append(main, c)
		}
	}
	n := in.notationOf(main)
	if n.Point == "" && n.Comma == "" {
		n = in.notationOf(slices.Concat(main, witnesses))
	}
	in.numbers.Decimal = n.Decimal()
	switch {
	case n.Decimal() != "":
	case n.Point != "":
		in.askDecimal(fmt.Sprintf("%.40q has a decimal point, and %.40q a decimal comma", n.Point, n.Comma))
	case strings.Contains(n.Either, ","), n.Either != "" && in.table.semicolons:
		in.askDecimal(fmt.Sprintf("the sign in %.40q may separate decimals or thousands: name the decimal separator",
			n.Either))
	}
	in.decisions.Values.Decimal = in.numbers.Decimal
}

// chooseDecimalOfTrades looks at all columns if the names show no price or no quantity.
func (in *inference) chooseDecimalOfTrades() {
	witnesses := in.columnsNamed(money, fee)
	if len(in.columnsNamed(anyPrice, anyQuantity)) == 0 {
		witnesses = in.table.columns
	}
	in.chooseDecimal(in.columnsNamed(anyPrice, anyQuantity), witnesses)
}

func (in *inference) plain(text string) (string, values.Numbers, bool) {
	plain, needs := values.Numbers{Decimal: cmp.Or(in.numbers.Decimal, ".")}.Complete(text)
	return plain, needs, plain != ""
}

func (in *inference) isNumber(text string) bool {
	_, _, ok := in.plain(text)
	return ok
}

// approximate is for comparing columns. It returns 0 for a cell that is no number.
func (in *inference) approximate(r *row, c *column) float64 {
	plain, _, _ := in.plain(r.cell(c))
	v, _ := strconv.ParseFloat(plain, 64)
	return v
}

func (in *inference) isNegative(r *row, c *column) bool { return in.approximate(r, c) < 0 }

func (in *inference) hasNegatives(rows []*row, c *column) bool {
	return slices.ContainsFunc(rows, func(r *row) bool { return in.isNegative(r, c) })
}

func (in *inference) hasBothSigns(rows []*row, c *column) bool {
	return in.hasNegatives(rows, c) && slices.ContainsFunc(rows, func(r *row) bool { return in.approximate(r, c) > 0 })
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

// An extent is the most digits that a column has before and after the point.
type extent struct {
	whole, decimals int
	exact           int // decimals, without the numbers that look like the noise of floating point
	meant           int // decimals, if that noise is rounded away
}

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

// measure also turns on the options that the column's numbers need.
func (in *inference) measure(c *column) (e extent) {
	for _, text := range c.valuesIn(in.records) {
		plain, needs, ok := in.plain(text)
		if !ok {
			continue // the import names the row
		}
		mayBeFraction := strings.ContainsAny(needs.Thousands, "'\u2019") && !strings.ContainsAny(text, ".,")
		if c == in.px && mayBeFraction && in.Settings.Values.Thousands == "" {
			in.ask("a price has an apostrophe: convert fractions such as 32nds to decimals, or name the separator of "+
				"thousands", "--thousands", "SIGN")
		}
		in.numbers.Thousands = cmp.Or(in.numbers.Thousands, needs.Thousands)
		in.numbers.Currency = in.numbers.Currency || needs.Currency
		whole, fraction, _ := strings.Cut(strings.TrimLeft(plain, "-0"), ".")
		e.whole, e.decimals = max(e.whole, len(whole)), max(e.decimals, len(fraction))
		_, meant, _ := strings.Cut(withoutNoise(plain), ".")
		e.meant = max(e.meant, len(meant))
		if len(strings.TrimLeft(whole+fraction, "0")) < noisyDigits {
			e.exact = max(e.exact, len(fraction))
		}
	}
	return e
}

// roundNoise turns on --round, which applies to all columns, if that loses nothing but noise.
func (in *inference) roundNoise() {
	if in.hasNoise && in.inexact != nil {
		in.ask(fmt.Sprintf("%q has more decimals than its field: allow rounding", in.inexact.name), "--round").
			Offer("round them", "--round")
	}
	in.Settings.Values.Round = in.Settings.Values.Round || in.hasNoise
}

// The digits of a decimal field. Eight decimals are the finest that most venues use, and leave room for 92 billion.
const (
	fieldDigits = 18
	usualScale  = 8
	spareDigits = 2
)

// scaleFor returns the decimals of a field: the stream's, or as many as a later file is likely to need.
func (in *inference) scaleFor(field string, columns ...*column) string {
	var e extent
	c := columns[0] // the one with the most decimals
	for _, term := range columns {
		own := in.measure(term)
		if own.decimals > e.decimals {
			c = term
		}
		e = extent{max(e.whole, own.whole), max(e.decimals, own.decimals), max(e.exact, own.exact), max(e.meant, own.meant)}
	}
	scale := max(0, min(usualScale, fieldDigits-spareDigits-e.whole), min(e.exact, fieldDigits-e.whole))
	if e.decimals > scale && e.decimals <= usualScale+spareDigits && e.decimals+e.whole <= fieldDigits {
		scale = e.decimals
	}
	isStated := strings.Contains(in.stated[field], ":")
	if isStated {
		if m, err := source.ParseMapping(field + "=" + in.stated[field]); err == nil && len(m.Fields) > 0 {
			scale = int(m.Fields[0].Scale)
		}
	}
	given := map[string]*uint8{"px": in.given.PxScale, "qty": in.given.QtyScale}[field]
	if m, exists := in.member(field); exists {
		scale = int(m.Scale)
	}
	if given != nil {
		scale = int(*given)
	}
	switch {
	case e.decimals <= scale, in.Settings.Values.Round:
	case e.meant <= scale && !in.givesConversion(field):
		in.hasNoise = true
		in.note("%q has the noise of floating point in its last digits, which is rounded away", c.name)
	case isStated: // the import names the row, unless it rounds
		in.inexact = c
	default:
		in.ask(fmt.Sprintf("%q has up to %d decimals, and the field %s holds %d: allow rounding", c.name, e.decimals,
			field, scale), "--round").Offer("round them", "--round")
	}
	return strconv.Itoa(scale)
}
