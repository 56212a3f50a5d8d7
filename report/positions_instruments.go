package report

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"math/big"
	"net/url"
	"strconv"
	"strings"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/query"
)

// Positions are computed and saved in price times quantity. Instruments only convert what is printed and what a
// custodian's file gives, so a saved file means the same with any of them.

// An instrument says what a price times a quantity is worth.
type instrument struct {
	worth     *big.Rat // the multiplier times the price factor
	currency  string
	inPercent bool // the price factor is 0.01
	inPence   bool // it turns a minor currency into its major one, and a FIX import has stored the fees in the minor

	lacksMultiplier bool // its line in the argument instruments has none

	isRemembered bool   // FIX fills have stated it, for this very symbol
	conflict     string // what they have stated, if that gives no worth
}

// instruments are those of the argument instruments and of FIX imports, by symbol.
type instruments map[string]instrument

const worthDecimalsMax = 18

var instrumentColumns = []inputColumn{
	{names: []string{"symbol", "sym"}, fallbacks: []string{"root"}, required: true},
	{names: []string{"multiplier", "contractmultiplier"}, numeric: true},
	{names: []string{"pricefactor", "factor"}, numeric: true},
	{names: []string{"currency", "ccy"}},
}

// readInstruments returns nil if every symbol is worth its price, or if the query prints stored values.
func (r *positionsRun) readInstruments(names accountNames) (instruments, error) {
	if r.args.flag("raw") {
		return nil, nil
	}
	if !r.args.has("instruments") {
		return addInstruments(r.fixMemory, nil, names), nil
	}
	if !r.hasField(r.sym) {
		return nil, invalid("--instruments: the stream has no field sym")
	}
	t, err := r.readTable("instruments", instrumentColumns)
	if err != nil {
		return nil, err
	}
	all := instruments{}
	if err := t.each(func(row inputRow) error { return all.add(row, names) }); err != nil {
		return nil, err
	}
	t.noteRest()
	if r.args.has("fees") && r.holdsExecutions() {
		findPence(all, names)
	}
	return addInstruments(r.fixMemory, all, names), nil
}

// findPence sets inPence, by the Currency (15) that FIX imports have remembered for each symbol.
func findPence(all instruments, names accountNames) {
	for code := range uint64(names.Len("session")) {
		entry, _ := names.Text("session", code+1)
		match := currencyEntry.FindStringSubmatch(entry)
		if match == nil || fixrecord.MajorCurrency(match[2]) == "" {
			continue
		}
		symbol, _ := url.PathUnescape(strings.TrimSpace(match[1] + " " + match[3])) // as in fixrecord.EntryParts
		held := all.of(symbol)
		if held.inPercent || held.worth.Cmp(big.NewRat(1, 100)) == 0 {
			held.inPence = true
			all[symbol] = held
		}
	}
}

var currencyEntry = lazyregexp.New(`^\(fix\) symbol\|(.*)\|(?:.*,)?15=(\w+).*\|(.*)$`)

// decimals returns how many the conversion into money adds at most, to a profit and to a fee.
func (all instruments) decimals() (profit, fee uint8) {
	for _, i := range all {
		ofProfit, _ := i.worth.FloatPrec()
		ofFee, _ := i.feeWorth().FloatPrec()
		profit, fee = max(profit, uint8(ofProfit)), max(fee, uint8(ofFee))
	}
	return profit, fee
}

func (i instrument) feeWorth() *big.Rat {
	if i.inPence {
		return big.NewRat(1, 100)
	}
	return big.NewRat(1, 1)
}

// fee returns a stored fee in the instrument's currency.
func (i instrument) fee(amount query.Value) *big.Rat {
	return new(big.Rat).Mul(amount.Rat(), i.feeWorth())
}

func (all instruments) add(r inputRow, names accountNames) error {
	symbol := r.text("symbol")
	if symbol == "" {
		return errors.New("the symbol is empty")
	}
	read := instrument{worth: big.NewRat(1, 1), currency: r.text("currency")}
	for _, column := range []string{"multiplier", "pricefactor"} {
		n, err := r.number(column)
		switch {
		case err != nil:
			return err
		case n == nil:
			read.lacksMultiplier = read.lacksMultiplier || column == "multiplier"
		case n.Sign() <= 0:
			return fmt.Errorf("%s: %.40q is not above 0", r.header[r.places[column]], r.text(column))
		default:
			read.worth.Mul(read.worth, n)
			read.inPercent = column == "pricefactor" && n.Cmp(big.NewRat(1, 100)) == 0
		}
	}
	if decimals, _ := read.worth.FloatPrec(); decimals > worthDecimalsMax {
		return fmt.Errorf("multiplier times price_factor has more than %d decimals", worthDecimalsMax)
	}
	if old, ok := all[symbol]; ok && (old.worth.Cmp(read.worth) != 0 || old.currency != read.currency) {
		return fmt.Errorf("an earlier line has other values for %.60q", symbol)
	}
	all[symbol] = read
	return read.checkFactor(symbol, names)
}

func (i instrument) checkFactor(symbol string, names accountNames) error {
	if i.inPercent && names.hasPrices(symbol, dividedPrice) {
		return fmt.Errorf("price_factor: the FIX import has divided the prices of %.60q by 100 already, so write 1",
			symbol)
	}
	return nil
}

// The forms in which a FIX import stores prices. docs/reference/fix.md describes its entries.
const (
	dividedPrice  = "divided" // quoted in percent, and stored per unit
	percentPrice  = "percent" // quoted and stored in percent
	unstatedPrice = ""        // without a PriceType, and stored as quoted
)

// hasPrices reports whether a FIX import has stored prices of a symbol in a form.
func (n accountNames) hasPrices(symbol, form string) bool {
	_, found := n.Number("session", fixrecord.Entry("price", symbol, form))
	return found
}

// mayHaveDividedPrices is false if a short list of entries shows that no symbol has such prices.
func (n accountNames) mayHaveDividedPrices() bool {
	const searchedMax = 1 << 10
	entries := n.Len("session")
	for code := range uint64(min(entries, searchedMax)) {
		if entry, _ := n.Text("session", code+1); strings.HasSuffix(entry, "|"+dividedPrice) {
			return true
		}
	}
	return entries > searchedMax
}

// doubtMixedPrices doubts the fills that have a price in percent, where an import has divided others of their symbol.
func (r *positionsRun) doubtMixedPrices(ctx context.Context, names accountNames, list iter.Seq[query.Position]) {
	if !r.holdsExecutions() || !names.Has("session") || !names.mayHaveDividedPrices() {
		return
	}
	seen := map[uint64]bool{}
	for p := range list {
		if seen[p.Instrument] {
			continue
		}
		seen[p.Instrument] = true
		if names.hasMixedPrices(names.symbol(p)) {
			isQuote, _ := query.ParseWhere(r.schema, r.px+" >= 2") // a price per unit is near 1
			q := r.countedFills(query.And(query.Eq(r.sym, p.Instrument), isQuote,
				r.own.Unaccepted(r.fixMemory, fixrecord.CausePrices)))
			r.withholdWhere(ctx, q, positionDoubt{Cells: moneyCells,
				Reason: doubt("unlike others, the price of record %d was not divided by 100; import a correction, or " +
					fills.FIXRemedy(fixrecord.CausePrices))})
		}
	}
}

// hasMixedPrices reports whether an import has divided only some prices of a symbol by 100.
func (n accountNames) hasMixedPrices(symbol string) bool {
	undivided := n.hasPrices(symbol, percentPrice) || n.hasPrices(symbol, unstatedPrice)
	return undivided && n.hasPrices(symbol, dividedPrice)
}

// hasSecondCurrency reports whether any symbol has one. There are usually far fewer symbols than positions.
func (n accountNames) hasSecondCurrency() bool {
	for code := range uint64(n.Len(n.sym)) {
		symbol, _ := n.Text(n.sym, code+1)
		if fixrecord.IsInSecondCurrency(symbol) {
			return true
		}
	}
	return false
}

// doubtSecondCurrency doubts the profits of instruments whose cost is only the quantity times the rate.
func (r *positionsRun) doubtSecondCurrency(names accountNames, list iter.Seq[query.Position]) {
	if !r.holdsExecutions() || !names.hasSecondCurrency() {
		return
	}
	for p := range list {
		if !p.SecondCurrency {
			continue
		}
		d := positionDoubt{Account: anyCode, Symbol: p.Instrument, Cells: profitCells, IfClosed: true,
			Reason: "the symbol is dealt in its second currency, so its profit is unknown"}
		if r.prices != nil {
			d.Cells, d.IfClosed = profitCells|markCells, false
		}
		r.withhold(d)
	}
}

var (
	// contractName matches MESZ6, "MES 202612", "MES 12-26", "MES DEC26" and IBM261218C00150000, and further terms.
	contractName = lazyregexp.New(`^(\S+?)(?: ?[FGHJKMNQUVXZ]\d{1,4}| +\d{6,8}| \d\d-\d\d| [A-Z]{3} ?\d{2,4}|` +
		` *\d{6}[CP]\d{8})(?:[ -].*)?$`)
	optionTerms = lazyregexp.New(`[ \d][CP] ?\d`)
)

// lineOf returns the listed name that stands for a symbol: its own, that of its root, or "".
func (all instruments) lineOf(symbol string) string {
	if _, ok := all[symbol]; ok {
		return symbol
	}
	match := contractName.FindStringSubmatch(symbol)
	if match == nil {
		return ""
	}
	root, ok := all[match[1]]
	if !ok || root.isRemembered {
		return ""
	}
	isShare := root.worth.Cmp(big.NewRat(1, 1)) == 0 // its options have the same root, and another multiplier
	if isShare && optionTerms.MatchString(symbol) {
		return ""
	}
	return match[1]
}

// otherSymbols is the name of the line that stands for all symbols without a line of their own or of their root.
const otherSymbols = "*"

// of returns a symbol's instrument. One that is not listed is worth its price, and checkListed doubts its money.
func (all instruments) of(symbol string) instrument {
	if i, ok := all[cmp.Or(all.lineOf(symbol), otherSymbols)]; ok {
		return i
	}
	return instrument{worth: big.NewRat(1, 1)}
}

// money returns an amount of price times quantity in the instrument's currency.
func (i instrument) money(amount query.Value) *big.Rat {
	n := amount.Rat()
	return n.Mul(n, i.worth)
}

// symbol returns the name of a position's instrument, which is its number if it has none.
func (n accountNames) symbol(p query.Position) string {
	if name, ok := n.Text(n.sym, p.Instrument); ok {
		return composer{}.Composed(name)
	}
	return strconv.FormatUint(p.Instrument, 10)
}

// checkListed doubts the money of the symbols that the argument instruments lacks.
func (r *positionsRun) checkListed(list iter.Seq[query.Position]) error {
	seen := map[uint64]bool{}
	for p := range list {
		if seen[p.Instrument] {
			continue
		}
		seen[p.Instrument] = true
		symbol := r.names.symbol(p)
		listed, isListed := r.instruments[cmp.Or(r.instruments.lineOf(symbol), otherSymbols)]
		if listed.conflict != "" {
			r.withhold(positionDoubt{Account: anyCode, Symbol: p.Instrument, Cells: moneyCells,
				Reason: doubtf("the fills of %s state %s; give its line in --instruments, with the multiplier as well "+
					"as any price_factor, unless it is an inverse contract, which Ledger cannot value", symbol, listed.conflict)})
		}
		if !isListed && r.args.has("instruments") {
			r.withhold(positionDoubt{Account: anyCode, Symbol: p.Instrument, Cells: moneyCells,
				Reason: doubtf("the file of --instruments lacks %s; add its line, or one for %s",
					symbol, otherSymbols)})
		}
		if err := listed.checkFactor(symbol, r.names.accountNames); err != nil {
			return invalid("--instruments: %v", err)
		}
	}
	return nil
}
