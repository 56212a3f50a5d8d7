package report

import (
	"errors"
	"fmt"
	"iter"
	"maps"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/query"
)

// Positions are computed and saved in price times quantity. Instruments only convert what is printed and what a
// custodian's file gives, so a saved file means the same with any of them.

// An instrument says what a price times a quantity is worth.
type instrument struct {
	worth    *big.Rat // the multiplier times the price factor
	currency string
}

// instruments are those of the argument instruments, by symbol.
type instruments map[string]instrument

const worthDecimalsMax = 18

var instrumentColumns = []inputColumn{
	{names: []string{"symbol", "sym"}, required: true},
	{names: []string{"multiplier", "contractmultiplier"}},
	{names: []string{"price_factor", "pricefactor", "factor"}},
	{names: []string{"currency", "ccy"}},
}

// readInstruments returns nil without the argument.
func (x *execution) readInstruments(names accountNames) (instruments, error) {
	if !x.args.has("instruments") {
		return nil, nil
	}
	if !x.hasField("sym") {
		return nil, invalid("--instruments: the stream has no field sym")
	}
	all := instruments{}
	err := x.readTable("instruments", instrumentColumns, func(t *inputTable) error {
		symbol := t.text("symbol")
		if symbol == "" {
			return errors.New("the symbol is empty")
		}
		read := instrument{worth: big.NewRat(1, 1), currency: t.text("currency")}
		for _, column := range []string{"multiplier", "price_factor"} {
			n, err := t.number(column)
			switch {
			case err != nil:
				return err
			case n == nil:
			case n.Sign() <= 0:
				return fmt.Errorf("%s: %.40q is not above 0", column, t.text(column))
			case column == "price_factor" && n.Cmp(big.NewRat(1, 100)) == 0 && names.hasPrices(symbol, dividedPrice):
				return fmt.Errorf("price_factor: the FIX import has divided the prices of %.60q by 100 already, "+
					"so write 1", symbol)
			default:
				read.worth.Mul(read.worth, n)
			}
		}
		if decimals, _ := read.worth.FloatPrec(); decimals > worthDecimalsMax {
			return fmt.Errorf("multiplier times price_factor has more than %d decimals", worthDecimalsMax)
		}
		if old, ok := all[symbol]; ok && (old.worth.Cmp(read.worth) != 0 || old.currency != read.currency) {
			return fmt.Errorf("an earlier line has other values for %.60q", symbol)
		}
		all[symbol] = read
		return nil
	})
	return all, err
}

var escapeEntry = strings.NewReplacer("%", "%25", "|", "%7C")

// The forms in which a FIX import stores prices. docs/reference/fix.md describes its entries.
const (
	dividedPrice  = "divided" // quoted in percent, and stored per unit
	percentPrice  = "percent" // quoted and stored in percent
	unstatedPrice = ""        // without a PriceType, and stored as quoted
)

// hasPrices reports whether a FIX import has stored prices of a symbol in a form.
func (n accountNames) hasPrices(symbol, form string) bool {
	_, found := n.Number("session", "(fix) price|"+escapeEntry.Replace(symbol)+"|"+form)
	return found
}

// noteMixedPrices warns of a symbol whose prices may be in two units. The import has said so too, perhaps long ago.
func (x *execution) noteMixedPrices(names accountNames, list iter.Seq[query.Position]) {
	if !x.holdsExecutions() || !names.Has("session") {
		return
	}
	seen := map[uint64]bool{}
	for p := range list {
		if seen[p.Instrument] {
			continue
		}
		seen[p.Instrument] = true
		symbol := names.symbol(p)
		undivided := names.hasPrices(symbol, percentPrice) || names.hasPrices(symbol, unstatedPrice)
		if undivided && names.hasPrices(symbol, dividedPrice) {
			x.note("only some prices of %.60q were divided by 100, so its cost and profit are wrong if all are quoted "+
				"in percent; in that case, let ledgerctl import the logs into a new stream with --map px=31", symbol)
		}
	}
}

// isInSecondCurrency reports whether a FIX import has named a symbol as in "EUR/USD USD" or "EURUSD 20261116 USD". Its
// quantities are dollars, and its prices dollars for a euro, so their product is no amount of money.
func isInSecondCurrency(symbol string) bool {
	words := strings.Fields(symbol)
	if len(words) < 2 || len(words[0]) < len("EURUSD") || len(words[0]) > len("EUR/USD") {
		return false
	}
	return slices.Contains(words[1:], words[0][len(words[0])-len("USD"):])
}

// withoutProfit returns the instruments whose profit cannot be computed, and warns of them.
func (x *execution) withoutProfit(names accountNames, list iter.Seq[query.Position]) map[uint64]bool {
	if !x.holdsExecutions() {
		return nil
	}
	found, first := map[uint64]bool{}, ""
	for p := range list {
		if _, seen := found[p.Instrument]; seen {
			continue
		}
		symbol := names.symbol(p)
		found[p.Instrument] = isInSecondCurrency(symbol)
		if found[p.Instrument] && first == "" {
			first = symbol
		}
	}
	if first != "" {
		x.note("symbols such as %.60q are dealt in their second currency: their cost is only the quantity times the "+
			"rate, and a profit is left empty", first)
	}
	return found
}

// of returns a symbol's instrument. One that is not listed is worth its price.
func (all instruments) of(symbol string) instrument {
	if i, ok := all[symbol]; ok {
		return i
	}
	return instrument{worth: big.NewRat(1, 1)}
}

// money returns an amount of price times quantity in the instrument's currency, exactly, with at least some decimals.
func (i instrument) money(amount query.Value, decimals uint8) string {
	n := amount.Rat()
	n.Mul(n, i.worth)
	needed, _ := n.FloatPrec()
	return n.FloatString(max(needed, int(decimals)))
}

// symbol returns the name of a position's instrument, which is its number if it has none.
func (n accountNames) symbol(p query.Position) string {
	if name, ok := n.Text("sym", p.Instrument); ok {
		return composer{}.Composed(name)
	}
	return strconv.FormatUint(p.Instrument, 10)
}

// noteUnlisted warns of the symbols that the argument instruments lacks.
func (x *execution) noteUnlisted(all instruments, names accountNames, list iter.Seq[query.Position]) {
	const examples = 5
	unlisted := map[string]bool{}
	for p := range list {
		if symbol := names.symbol(p); all[symbol].worth == nil {
			unlisted[symbol] = true
		}
	}
	if symbols := slices.Sorted(maps.Keys(unlisted)); len(symbols) > 0 {
		x.note("symbols that --instruments lacks have the multiplier 1: %d, such as %.60q",
			len(symbols), symbols[:min(examples, len(symbols))])
	}
}
