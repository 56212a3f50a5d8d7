package infer

import (
	"maps"
	"math"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/base/lazyregexp"
)

// A mapping says which rows of a profile are stored, and which column fills each field. Its methods change nothing.
type mapping struct {
	profile
	notation
	Settings  source.Settings // of this import
	decisions source.Settings // for the next file
	notes     []string
	kept      map[*column]bool // the columns that fill a field
	memory    memoryUse

	hasTrades    bool     // otherwise the table keeps its own columns
	lackingRoles []string // without which the table is not read as trades

	records    []*row    // the rows to store, and those whose words are in question
	sure       []*row    // the former alone
	unclear    []*column // that have those words
	leftOut    []*row    // they are no trades
	broken     []*row    // they may be damaged trades, which the import reports
	unfiltered *row      // it is no trade, and no filter excludes it; may be nil

	// Each column may be nil.
	time, side, px, qty, sym *column
	account, trade, order    *column
	cash                     *column // its sign gives the side
	amount                   *column // it confirms price times quantity
	mismatch                 *column // an amount that differs from that product

	times       reading // of the records
	sideWords   map[string]verdict
	pxIsAmount  bool // the price is px divided by qty
	lacksPrices bool // all records are changes, and no column has a price
	fees        []*column
	proven      []charge  // see provenCharges
	labels      []*column // see holdsLabels
}

// hasPositions reports whether the records are trades with sides.
func (mp *mapping) hasPositions() bool {
	return mp.hasTrades && (mp.side != nil || mp.cash != nil || mp.Settings.Values.SignedQty || mp.lacksPrices)
}

// hasRole reports whether a column gives a part of each trade.
func (mp *mapping) hasRole(c *column) bool {
	isOfSymbol := mp.sym != nil && (c.index == mp.sym.index || slices.Contains(mp.sym.terms, c))
	return isOfSymbol || slices.Contains([]*column{mp.time, mp.side, mp.px, mp.qty, mp.trade, mp.order}, c)
}

// isStored is also true of a column of labels that has a field.
func (mp *mapping) isStored(c *column) bool {
	return mp.kept[c] || columnOf(mp.specOf(labelField(c))) == c.name
}

// specOf returns what follows "FIELD=" in the --map of a field, or "".
func (mp *mapping) specOf(field string) string {
	for _, pair := range mp.Settings.Maps {
		if spec, ok := strings.CutPrefix(pair, field+"="); ok {
			return spec
		}
	}
	return ""
}

func (mp *mapping) anyRecord(test func(*row) bool) bool {
	return slices.ContainsFunc(mp.records, test)
}

// allRecords is false if there are none.
func (mp *mapping) allRecords(test func(*row) bool) bool {
	return len(mp.records) > 0 && !mp.anyRecord(func(r *row) bool { return !test(r) })
}

// trades returns the records without the changes.
func (mp *mapping) trades() []*row {
	return where(mp.records, func(r *row) bool { return r.change == "" })
}

// firstRecords returns the records between which the sample has no gaps, the oldest first.
func (mp *mapping) firstRecords() []*row {
	rows := slices.Clone(mp.records[:min(len(mp.records), firstRows)])
	if times := mp.times.values; len(times) > 0 && times[0] > times[len(rows)-1] {
		slices.Reverse(rows)
	}
	return rows
}

// filledIn returns the records that have a number other than 0 in a column.
func (mp *mapping) filledIn(c *column) []*row {
	return where(mp.records, func(r *row) bool { return !isNothing(r.cell(c)) })
}

// sided returns the records whose side is not that of a --change.
func (mp *mapping) sided() []*row {
	return where(mp.records, func(r *row) bool { return r.change == "" || r.change == source.OwnSide })
}

// likelyTrades stands in for the records, which depend on the price and the quantity.
func (mp *mapping) likelyTrades() []*row {
	rows := where(mp.rows, func(r *row) bool { return !r.misfit })
	if sided := where(rows, func(r *row) bool { return mp.sideOf(r).isSide() }); len(sided) > 0 {
		return sided
	}
	return rows
}

func (mp *mapping) sideOf(r *row) verdict { return mp.sideWords[r.cell(mp.side)] }

// direction is 1 for a purchase, -1 for a sale, and 0 if the row shows neither.
func (mp *mapping) direction(r *row) float64 {
	isSale := mp.isNegative(r, mp.qty)
	switch {
	case r.change == source.In, r.change == source.Out:
		isSale = r.change == source.Out
	case r.change == source.Signed:
	case r.change == source.Close:
		return 0
	case mp.side != nil:
		return map[verdict]float64{buy: 1, sell: -1}[mp.sideOf(r)]
	case mp.cash != nil:
		isSale = !mp.isNegative(r, mp.cash)
	case !mp.Settings.Values.SignedQty:
		return 0
	}
	if isSale {
		return -1
	}
	return 1
}

// bought is negative for a sale.
func (mp *mapping) bought(r *row) float64 {
	return mp.direction(r) * math.Abs(mp.approximate(r, mp.qty))
}

// worth returns price times quantity, without a sign.
func (mp *mapping) worth(r *row) float64 {
	return math.Abs(mp.approximate(r, mp.px) * mp.approximate(r, mp.qty))
}

// unitPrice returns 0 if a row has no price.
func (mp *mapping) unitPrice(r *row) float64 {
	price, quantity := mp.approximate(r, mp.px), mp.approximate(r, mp.qty)
	if mp.pxIsAmount && quantity != 0 {
		price /= quantity
	}
	return math.Abs(price)
}

// isUnexplained reports whether a column may have a role under an unknown name.
func (mp *mapping) isUnexplained(c *column) bool {
	return !mp.kept[c] && !mp.hasRole(c) && !idName.names(c) && !fee.names(c) && c.title != ""
}

func (mp *mapping) unexplained() []*column { return where(mp.table.columns, mp.isUnexplained) }

// holdsTradeIDs goes by the name of a column.
func (mp *mapping) holdsTradeIDs(c *column) bool {
	texts := c.valuesIn(mp.records)
	return namesTradeID(c) && len(texts) > 0 && idKind(texts) != ""
}

// repeats reports whether a column's values have enough rows to show a level.
func (mp *mapping) repeats(c *column) bool {
	return 3*len(c.valuesIn(mp.records)) <= len(mp.records)
}

// alternates reports whether a value of a column returns after another. A year or a venue that follows another also
// sorts the prices of one instrument, if those have a trend.
func (mp *mapping) alternates(c *column) bool {
	runs := 1
	for i, r := range mp.records[1:] {
		if r.cell(c) != mp.records[i].cell(c) {
			runs++
		}
	}
	return runs > len(c.valuesIn(mp.records))
}

// sortsPrices reports whether the prices stay near one level for each value of a column, although they do not for each
// value of the symbol, which may be nil.
func (mp *mapping) sortsPrices(c, symbol *column) bool {
	texts := c.valuesIn(mp.records)
	mayHaveCodes := mp.repeats(c) && !anyPrice.names(c) && !anyQuantity.names(c) && !money.names(c)
	isCode := func(text string) bool { return mayHaveCodes && len(text) >= 4 && !strings.ContainsAny(text, ".,-/: ") }
	hasFigures := slices.ContainsFunc(texts, func(text string) bool { return isFigure(text) && !isCode(text) })
	hasRole := c == symbol || c.sorts || anyTime.names(c) || currency.names(c) || accountName.names(c)
	if mp.px == nil || mp.pxIsAmount || hasFigures || hasRole || len(texts) < 2 || c.hasGapsIn(mp.records) {
		return false
	}
	return mp.isSteadier(c, symbol)
}

// isSteadier reports whether the prices differ much for a value of the symbol, and far less for one of another column.
func (mp *mapping) isSteadier(c, symbol *column) bool {
	const steadier = 3
	spread := mp.spread(mp.records, mp.px, symbol)
	return spread >= math.Log(1.5) && steadier*mp.spread(mp.records, mp.px, c) < spread
}

var ticker = lazyregexp.New(`^[A-Z\d][A-Z\d./_-]{1,19}$`)

func (mp *mapping) holdsTickers(c *column) bool {
	return !venueName.names(c) && mp.allRecords(func(r *row) bool { return ticker.MatchString(r.cell(c)) })
}

// runningOrder returns 1 if a column is the running sum of the changes from the top, -1 if from the bottom, and 0 if
// it shows neither. It has a sum for each value of group, which may be nil.
func (mp *mapping) runningOrder(rows []*row, c, group *column, change func(*row) float64) int {
	const rowsMax = 300 // of the first rows, between which the sample has no gaps
	isNear := func(moved, expected float64) bool { return math.Abs(moved-expected) < withFees*math.Abs(expected) }
	forward, backward := true, true
	last := map[string]*row{}
	for _, r := range rows[:min(len(rows), rowsMax)] {
		if above := last[r.cell(group)]; above != nil {
			moved := mp.approximate(r, c) - mp.approximate(above, c)
			forward = forward && isNear(moved, change(r))
			backward = backward && isNear(-moved, change(above))
		}
		last[r.cell(group)] = r
	}
	switch {
	case forward == backward:
		return 0
	case forward:
		return 1
	}
	return -1
}

// listOfRecords returns the list for each of whose elements the import makes a record, or "".
func (mp *mapping) listOfRecords() string {
	if mp.table.keys == nil {
		return ""
	}
	paths := namesOf(where([]*column{mp.px, mp.qty}, func(c *column) bool { return c != nil }))
	for _, field := range slices.Sorted(maps.Keys(mp.stated)) {
		paths = append(paths, columnOf(mp.stated[field]))
	}
	for _, path := range paths {
		if list := listOf(path); list != "" {
			return list
		}
	}
	return ""
}

// isAroundRecords reports whether a column has one value for all elements of the list of records.
func (mp *mapping) isAroundRecords(c *column) bool {
	return c != nil && mp.listOfRecords() != "" && listOf(c.name) == ""
}
