package infer

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/format/roles"
)

// These doubts come from the values of a table. Each must have evidence that a right file seldom has.

// doubtProducts finds money under the name of a price or a quantity: Quantity 400, Limit 2.5, Price 1000.
func (in *inference) doubtProducts() {
	for _, p := range in.products(in.records, exchangeRate) {
		text := fmt.Sprintf("%q is %q times %q, so it may be money, and not a price or a quantity", p.amount.name,
			p.qty.name, p.px.name)
		if p.amount == in.qty {
			in.doubtColumn(roles.Quantity, in.qty, aboutProduct, text)
			return
		}
		if p.amount == in.px && !in.pxIsAmount {
			in.doubtColumn(roles.Price, in.px, aboutProduct, text)
			return
		}
	}
}

// doubtAmounts finds a row that does not fit the amount which confirms the others. Without one, it may be an order
// that was not filled. If a purchase has cost less than it is worth, its price may be the limit of its order.
func (in *inference) doubtAmounts() {
	const cent, share = 0.01, 0.999
	mayHaveLimits := len(in.columnsNamed(orderType)) > 0 && !in.hasFillPrice()
	for _, r := range where(in.records, func(r *row) bool { return in.amount != nil && in.worth(r) >= 1 }) {
		paid := math.Abs(in.approximate(r, in.amount))
		isBelowLimit := mayHaveLimits && in.direction(r) > 0 && paid+cent < share*in.worth(r) && paid > in.worth(r)/2
		if paid == 0 || isBelowLimit {
			in.doubt(aboutAmounts, in.amount.name, fmt.Sprintf("%q is less than price times quantity on line %d, so that "+
				"row may be no trade, or have the limit of its order in %q: give --skip, or --map %s", in.amount.name,
				r.line, in.px.name, source.ShellWords(in.field(roles.Price)+"="+in.amount.name+":per="+in.qty.name)))
			return
		}
	}
}

// doubtRoundTrips finds rows with a second price that is that of their other leg. It returns the columns of that leg.
func (in *inference) doubtRoundTrips(unused []*column) []*column {
	times := where(unused, in.holdsSecondTimes)
	prices := where(unused, func(c *column) bool { return in.holdsOtherLeg(c, times, unused) })
	if len(prices) == 0 {
		return nil
	}
	price := prices[0]
	isOtherLeg := in.given.Again && in.recalled && !in.AsBefore // the user follows the advice below
	if isOtherLeg || in.isAccepted(aboutPrice, price.name) || in.isAccepted(aboutLeg, price.name) {
		return slices.Concat(prices, times)
	}
	again := []string{"--again", "--map", in.field(roles.Price) + "=" + price.name}
	if len(times) > 0 {
		time := append(where(times, func(c *column) bool { return sharesWord(c, price) }), times...)[0]
		again = append(again, "--time-column", time.name)
	}
	again = append(again, in.otherSides()...)
	first, never := aboutLeg+"="+price.name, aboutPrice+"="+price.name
	q := in.ask(fmt.Sprintf("each row may be a round trip, whose other leg in %q would be lost: store this leg with %s, "+
		"and then the other with %s; if the rows are single trades, give %s", price.name,
		source.ShellWords("--accept", first), source.ShellWords(again...), source.ShellWords("--accept", never)))
	q.Template = []string{"--accept", first}
	q.Offer("store this leg now; I will import the other", q.Template...)
	q.Offer("the rows are single trades", "--accept", never)
	command := []string{"ledgerctl", "import", in.given.Location}
	in.after = append(in.after, source.ShellWords(slices.Concat(command, in.paths, again)...))
	return slices.Concat(prices, times)
}

// otherSides returns the flag that gives each row the opposite side.
func (in *inference) otherSides() []string {
	field := in.field(roles.Side)
	if in.side != nil {
		var pairs []string
		for _, word := range in.side.valuesIn(in.trades()) {
			pairs = append(pairs, word+"="+string(map[verdict]verdict{buy: sell, sell: buy}[in.sideWords[word]]))
		}
		return []string{"--map", field + "=" + in.side.name + ":{" + strings.Join(pairs, ",") + "}"}
	}
	return []string{"--set", field + "=SIDE"}
}

// holdsOtherLeg reports whether a column has the price at which each row was closed. Its name says so, or it shares
// its name with a second time, or a profit proves it. A limit, a mark and the closing price of the day are none.
func (in *inference) holdsOtherLeg(c *column, times, unused []*column) bool {
	differs := in.anyRecord(func(r *row) bool {
		price := math.Abs(in.approximate(r, c))
		return price != 0 && price != in.unitPrice(r)
	})
	if !differs || money.names(c) || fee.names(c) || c == in.amount {
		return false
	}
	isNear := most(in.records, func(r *row) bool {
		ratio := in.approximate(r, c) / in.approximate(r, in.px)
		return ratio > 0.5 && ratio < 2
	})
	isPrice := anyPrice.names(c) || (isNear && c.isUnknown())
	hasOwnTime := slices.ContainsFunc(times, func(time *column) bool { return sharesWord(time, c) })
	switch {
	case !isPrice:
		return false
	case closing.names(in.px), strings.HasPrefix(c.key, "exit"), buyWord.hasWord(c.title), sellWord.hasWord(c.title):
		return anyPrice.names(c) || hasOwnTime
	case closing.names(c):
		return otherPrice.names(in.px) || slices.ContainsFunc(times, closing.names)
	case otherPrice.names(c), in.hasFillPrice() && in.listsOrders():
		return false
	}
	return hasOwnTime || (len(times) > 0 && slices.ContainsFunc(unused, func(profit *column) bool {
		return in.isProfitBetween(profit, c)
	}))
}

// sharesWord is true of "Out Date" and "Out Price".
func sharesWord(a, b *column) bool {
	words := func(c *column) []string { return wordsOf(wordStart.ReplaceAllString(c.title, "$1 $2")) }
	return slices.ContainsFunc(words(a), func(word string) bool {
		return slices.Contains(words(b), word) && !wasExecuted.matches(word)
	})
}

// isProfitBetween reports whether a column is the quantity times the difference between the price and another one.
func (in *inference) isProfitBetween(profit, price *column) bool {
	return most(in.records, func(r *row) bool {
		gain := math.Abs((in.approximate(r, price) - in.approximate(r, in.px)) * in.approximate(r, in.qty))
		return math.Abs(math.Abs(in.approximate(r, profit))-gain) < withFees*gain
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
		isOfOrders := variesWithin(in.records, c, in.qty.in) != "" // the fills of one order share its ID under any name
		for _, r := range in.records {
			owner := owners[idOf(r, c)]
			if owner == nil || owner == r || isNothing(r.cell(c)) {
				continue
			}
			differs := func(c *column) bool { return owner.cell(c) != r.cell(c) }
			isCopy := len(named) == 0 && !isOfOrders && in.direction(owner) == in.direction(r)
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
		isAnswered := in.isGiven(roles.Trade) && c == in.statedColumn(roles.Trade)
		in.doubtUnless(isAnswered, aboutRepeats, c.name, text+": correct the file")
		return
	}
	if in.isAccepted(aboutRepeats, c.name) {
		return
	}
	q := in.ask(text+": correct the file, or confirm that each row is a trade", "--map", field+"="+c.name)
	q.Offer("each row is a trade", q.Template...)
	q.Offer("leave out exact copies", "--dedupe", "--key", field)
}
