package infer

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/text/importing"
)

// chooseDecimal decides between a point and a comma. The witnesses count if the main columns do not show it.
func (pr *proposer) chooseDecimal(main, witnesses []*column) {
	pr.numbers = pr.Settings.Values.Numbers
	implied := map[string]string{".": ",", ",": "."}[pr.numbers.Thousands]
	pr.numbers.Decimal = cmp.Or(pr.numbers.Decimal, implied)
	if pr.numbers.Decimal != "" {
		return
	}
	for _, spec := range pr.stated {
		if c := pr.table.find(columnOf(spec)); c != nil {
			main = append(main, c)
		}
	}
	n := pr.notationOf(main)
	if n.Point == "" && n.Comma == "" {
		n = pr.notationOf(slices.Concat(main, witnesses))
	}
	pr.numbers.Decimal = n.Decimal()
	switch {
	case n.Decimal() != "":
	case n.Point != "":
		pr.askDecimal(fmt.Sprintf("%.40q has a decimal point, and %.40q a decimal comma", n.Point, n.Comma))
	case strings.Contains(n.Either, ","), n.Either != "" && pr.table.semicolons:
		pr.askDecimal(fmt.Sprintf("the sign in %.40q may separate decimals or thousands", n.Either))
	}
	pr.decisions.Values.Decimal = pr.numbers.Decimal
}

func (pr *proposer) askDecimal(text string) {
	pr.ask(text, withValue("", "--decimal", "SIGN", "SIGN", importing.Value{Text: ".", Label: "a decimal point"},
		importing.Value{Text: ",", Label: "a decimal comma"}))
}

// chooseDecimalOfTrades looks at all columns if the names show no price or no quantity.
func (pr *proposer) chooseDecimalOfTrades() {
	witnesses := pr.columnsNamed(money, fee)
	if len(pr.columnsNamed(anyPrice, anyQuantity)) == 0 {
		witnesses = pr.table.columns
	}
	pr.chooseDecimal(pr.columnsNamed(anyPrice, anyQuantity), witnesses)
}

// An extent is the most digits that a column has before and after the point.
type extent struct {
	whole, decimals int
	exact           int // decimals, without the numbers that look like the noise of floating point
	meant           int // decimals, if that noise is rounded away
}

// measure also turns on the options that the column's numbers need.
func (pr *proposer) measure(c *column) (e extent) {
	for _, text := range c.valuesIn(pr.records) {
		plain, needs, ok := pr.plain(text)
		if !ok {
			continue // the import names the row
		}
		mayBeFraction := strings.ContainsAny(needs.Thousands, "'\u2019") && !strings.ContainsAny(text, ".,")
		if c == pr.px && mayBeFraction && pr.Settings.Values.Thousands == "" {
			pr.ask("a price has an apostrophe", with("it separates thousands", "--thousands", needs.Thousands),
				byHand("convert fractions such as 32nds to decimals"))
		}
		pr.numbers.Thousands = cmp.Or(pr.numbers.Thousands, needs.Thousands)
		pr.numbers.Currency = pr.numbers.Currency || needs.Currency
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
func (pr *proposer) roundNoise() {
	if pr.hasNoise && pr.inexact != nil {
		pr.askToRound(fmt.Sprintf("%q has more decimals than its field", pr.inexact.name))
	}
	pr.Settings.Values.Round = pr.Settings.Values.Round || pr.hasNoise
}

// scaleFor returns the decimals of a field: the stream's, or as many as a later file is likely to need.
func (pr *proposer) scaleFor(field string, columns ...*column) string {
	var e extent
	c := columns[0] // the one with the most decimals
	for _, term := range columns {
		own := pr.measure(term)
		if own.decimals > e.decimals {
			c = term
		}
		e = extent{max(e.whole, own.whole), max(e.decimals, own.decimals), max(e.exact, own.exact), max(e.meant, own.meant)}
	}
	scale := max(0, min(usualScale, fieldDigits-spareDigits-e.whole), min(e.exact, fieldDigits-e.whole))
	if e.decimals > scale && e.decimals <= usualScale+spareDigits && e.decimals+e.whole <= fieldDigits {
		scale = e.decimals
	}
	isStated := strings.Contains(pr.stated[field], ":")
	if isStated {
		if m, err := source.ParseMapping(field + "=" + pr.stated[field]); err == nil && len(m.Fields) > 0 {
			scale = int(m.Fields[0].Scale)
		}
	}
	given := map[string]*uint8{"px": pr.given.PxScale, "qty": pr.given.QtyScale}[field]
	if m, exists := pr.member(field); exists {
		scale = int(m.Scale)
	}
	if given != nil {
		scale = int(*given)
	}
	switch {
	case e.decimals <= scale, pr.Settings.Values.Round:
	case e.meant <= scale && !pr.givesConversion(field):
		pr.hasNoise = true
		pr.note("%q has the noise of floating point in its last digits, which is rounded away", c.name)
	case isStated: // the import names the row, unless it rounds
		pr.inexact = c
	default:
		pr.askToRound(fmt.Sprintf("%q has up to %d decimals, and the field %s holds %d", c.name, e.decimals, field, scale))
	}
	return strconv.Itoa(scale)
}

func (pr *proposer) askToRound(text string) {
	pr.ask(text, with("round them", "--round"))
}
