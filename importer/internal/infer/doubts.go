package infer

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/roles"
)

// These doubts come from the values of a table, and prove nothing. A terminal asks, and any other import warns.

func (in *inference) suspect(format string, args ...any) {
	in.HasDoubts = true
	in.warn(format, args...)
}

// suspectProducts finds money under the name of a price or a quantity: Quantity 400, Limit 2.5, Price 1000.
func (in *inference) suspectProducts() {
	for _, p := range in.products(in.records, exchangeRate) {
		if p.amount == in.qty || (p.amount == in.px && !in.pxIsAmount) {
			in.suspect("%q is %q times %q, so it may be money, and not a price or a quantity", p.amount.name,
				p.qty.name, p.px.name)
			return
		}
	}
}

// suspectAmounts finds a row that does not fit the amount which confirms the others. Without one, it may be an order
// that was not filled. If a purchase has cost less than it is worth, its price may be the limit of its order.
func (in *inference) suspectAmounts() {
	const cent, share = 0.01, 0.999
	mayHaveLimits := len(in.columnsNamed(orderType)) > 0 && !in.hasFillPrice()
	for _, r := range where(in.records, func(r *row) bool { return in.amount != nil && in.worth(r) >= 1 }) {
		paid := math.Abs(in.approximate(r, in.amount))
		if paid == 0 || (mayHaveLimits && in.direction(r) > 0 && paid+cent < share*in.worth(r)) {
			in.suspect("%q is less than price times quantity on line %d, so that row may be no trade, or have the limit "+
				"of its order in %q", in.amount.name, r.line, in.px.name)
			return
		}
	}
}

// suspectMultiples finds contracts by their amounts: Quantity 2, Price 1.20, Amount 240.06. One row is enough under
// the name of an amount, since a statement mixes shares and options.
func (in *inference) suspectMultiples(unused []*column) {
	for _, c := range where(unused, func(c *column) bool { return !in.pxIsAmount && !idName.names(c) }) {
		rows := where(in.records, func(r *row) bool { return in.multiple(r, c) > 1 && in.multiple(r, in.amount) != 1 })
		isSteady := len(rows) > 1 && most(in.records, func(r *row) bool {
			return in.multiple(r, c) == in.multiple(rows[0], c)
		})
		if len(rows) == 0 || (!plainMoney.names(c) && !isSteady) {
			continue
		}
		text := fmt.Sprintf("%q is %v times %q times %q on line %d, so such rows may be contracts, whose profit lacks "+
			"that factor", c.name, in.multiple(rows[0], c), in.px.name, in.qty.name, rows[0].line)
		if in.sym != nil && in.sym.terms == nil {
			text += fmt.Sprintf("; if a symbol in %q stands for several, add their terms with --map %s", in.sym.name,
				in.symbolWith("COLUMN"))
		}
		in.suspect("%s", text)
		return
	}
}

// multiple returns how many times an amount has price times quantity, or 0. Only a power of ten is plain enough to
// show through fees.
func (in *inference) multiple(r *row, amount *column) float64 {
	const cent = 0.011
	value, worth := math.Abs(in.approximate(r, amount)), in.worth(r)
	if value == 0 || worth == 0 {
		return 0
	}
	if power := math.Pow(10, math.Round(math.Log10(value/worth))); math.Abs(value/worth/power-1) < withFees {
		return power
	}
	if whole := math.Round(value / worth); worth > 1 && math.Abs(value-whole*worth) < cent {
		return whole
	}
	return 0
}

// suspectRoundTrips finds rows with a second price, and perhaps a second time. Those of an order, such as its limit
// and when it was placed, do not count, and neither does the closing price of the day.
func (in *inference) suspectRoundTrips(unused []*column) {
	times := where(unused, in.holdsSecondTimes)
	closes := slices.ContainsFunc(in.columnsNamed(closing), anyTime.names) || closing.names(in.px)
	prices := where(unused, func(c *column) bool {
		if closes && (closing.names(c) || closing.names(in.px)) {
			return anyPrice.names(c)
		}
		isNear := most(in.records, func(r *row) bool {
			ratio := in.approximate(r, c) / in.approximate(r, in.px)
			return ratio > 0.5 && ratio < 2
		})
		differs := in.anyRecord(func(r *row) bool { return !isNothing(r.cell(c)) && r.cell(c) != r.cell(in.px) })
		isOfOrder := otherPrice.names(c) || (in.hasFillPrice() && in.listsOrders())
		isPrice := (anyPrice.names(c) && c != in.amount) || (isNear && c.isUnknown() && !fee.names(c))
		return differs && isPrice && !isOfOrder
	})
	isOtherLeg := in.given.Again && in.recalled && !in.AsBefore // the user follows the advice below
	if len(times) == 0 || len(prices) == 0 {
		times, prices = nil, where(unused, in.holdsSecondPrices)
	}
	if len(prices) == 0 || isOtherLeg {
		return
	}
	prices = append(where(prices, anyPrice.names), prices...) // a name says more than a number's size
	side := "--set " + in.field(roles.Side) + "=sell or =buy"
	if in.side != nil {
		var pairs []string
		for _, word := range in.side.valuesIn(in.records) {
			pairs = append(pairs, word+"="+string(map[verdict]verdict{buy: sell, sell: buy}[in.sideWords[word]]))
		}
		side = source.ShellWords("--map", in.field(roles.Side)+"="+in.side.name+":{"+strings.Join(pairs, ",")+"}")
	}
	if times == nil {
		in.HasDoubts = in.HasDoubts || !in.recalled
		in.warn("the prices in %q are not stored. If each row is a round trip, import the file a second time for the "+
			"other leg, with %s and the other side: %s", prices[0].name,
			source.ShellWords("--again", "--map", in.field(roles.Price)+"="+prices[0].name), side)
		return
	}
	in.suspect("each row may be a round trip, whose other leg in %q and %q is not stored. For both legs, import the "+
		"file a second time with %s and the other side: %s", prices[0].name, times[0].name, source.ShellWords(
		"--again", "--time-column", times[0].name, "--map", in.field(roles.Price)+"="+prices[0].name), side)
}

// holdsSecondPrices reports whether a column is named as the price of a trade, and differs from the stored price. A
// limit or a mark is none. A closing price is that of the day, unless the stored price is an opening one.
func (in *inference) holdsSecondPrices(c *column) bool {
	if !anyPrice.names(c) || money.names(c) || fee.names(c) || c == in.amount {
		return false
	}
	isExit := closing.names(c) && (otherPrice.names(in.px) || strings.HasPrefix(c.key, "exit"))
	isOfOrder := otherPrice.names(c) || (in.hasFillPrice() && in.listsOrders())
	isOfTrade := !isOfOrder || isExit || closing.names(in.px)
	return isOfTrade && in.anyRecord(func(r *row) bool {
		price := math.Abs(in.approximate(r, c))
		return price != 0 && price != in.unitPrice(r)
	})
}

// holdsSecondTimes reports whether a column has times that are neither a part of ts nor those of a settlement.
// They may equal ts, as the two dates of a day trade do.
func (in *inference) holdsSecondTimes(c *column) bool {
	isTime := in.holdsTimes(c)
	return !otherTime.names(c) && !ofJournal.names(c) && most(in.records, func(r *row) bool {
		text, own := r.cell(c), r.cell(in.times.date)+" "+r.cell(in.time)
		looksLikeTime := isTime || writtenDate.MatchString(text) || timeOfDay.MatchString(text)
		return looksLikeTime && (text == r.cell(in.time) || !strings.Contains(own, text))
	})
}

// holdsTradeIDs goes by the name of a column.
func (in *inference) holdsTradeIDs(c *column) bool {
	isNamed := tradeName.names(c) || slices.Contains([]string{roles.Trade, roles.Exec}, roles.Of(c.title))
	texts := c.valuesIn(in.records)
	return isNamed && len(texts) > 0 && idKind(texts) != ""
}

// mayHoldIDs is false of orders and accounts, which rows share by their nature. A short number may be anything.
func (in *inference) mayHoldIDs(c *column) bool {
	const lengthMin = 3
	isShared := orderName.names(c) || clientName.names(c) || accountName.names(c) || symbolRank(c) > 0
	isAmount := money.names(c) || anyPrice.names(c) || anyQuantity.names(c) || anyTime.names(c)
	return !c.kept && !isShared && !isAmount && most(c.valuesIn(in.records), func(text string) bool {
		return len(text) >= lengthMin && !isNothing(text) && !strings.ContainsAny(text, ".,:/ ")
	})
}

// checkIDs finds a row that may revise another one. It has the IDs of that row as its own, or it names one in a further
// column, as E72 with the original E71 does.
func (in *inference) checkIDs() {
	named := where(in.table.columns, in.holdsTradeIDs)
	columns := slices.Concat(named, where(in.table.columns, in.mayHoldIDs))
	account := append(in.columnsNamed(accountName), nil)[0]
	idOf := func(r *row, c *column) string { // files may overlap, and a cross has one ID in both accounts
		return fmt.Sprintln(r.file, r.cell(in.sym), r.cell(account), r.cell(c))
	}
	owners := map[string]*row{}
	for i, c := range columns {
		if i < len(named) || (2*len(c.valuesIn(in.records)) > len(in.records) && !c.hasGapsIn(in.records)) {
			for _, r := range in.records {
				owners[idOf(r, c)] = cmp.Or(owners[idOf(r, c)], r)
			}
		}
	}
	for i, c := range columns {
		for _, r := range in.records {
			owner := owners[idOf(r, c)]
			if owner == nil || owner == r || isNothing(r.cell(c)) {
				continue
			}
			differs := func(c *column) bool { return owner.cell(c) != r.cell(c) }
			// The fills of one order share its ID under any name, but seldom their quantity too.
			isCopy := len(named) == 0 && !differs(in.qty) && in.direction(owner) == in.direction(r)
			isSameTrade := i < len(named) && !slices.ContainsFunc(named, differs) && !in.Settings.Dedupe
			if isSameTrade || isCopy || (differs(c) && i >= len(named)) {
				in.doubtRevision(c, isSameTrade, fmt.Sprintf("line %d repeats the ID %.40q of line %d in %q, so it may "+
					"revise that trade, which then counts twice", r.line, r.cell(c), owner.line, c.name))
				return
			}
		}
	}
}

// doubtRevision asks where the name of the column leaves no other meaning.
func (in *inference) doubtRevision(c *column, isOfTrades bool, text string) {
	field := in.field(roles.Trade)
	if !isOfTrades || !in.isOpen(roles.Trade) {
		in.suspect("%s", text)
		return
	}
	q := in.ask(text+": correct the file, or confirm that each row is a trade", "--map", field+"="+c.name)
	q.Offer("each row is a trade", q.Template...)
	q.Offer("leave out exact copies", "--dedupe", "--key", field)
}
