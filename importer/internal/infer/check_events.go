package infer

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// These checks find stored rows that are events of orders, and no trades.

// isSettled reports whether the user has listed the words of trades in a column, or a question asks for those.
func (ck *checker) isSettled(c *column) bool {
	return ck.isSelectedBy(c) || slices.Contains(ck.unclear, c)
}

// doubtFailures finds a stored row with a word such as Rejected in a column that has not sorted the rows. The filled
// part of a larger order is a trade, whatever became of the rest.
func (ck *checker) doubtFailures() {
	quantities := ck.columnsNamed(anyQuantity)
	isPartOfOrder := func(r *row) bool {
		return ck.showsFills() && slices.ContainsFunc(quantities, func(c *column) bool {
			isOther := c != ck.qty && c != ck.amount && (remainder.names(c) || ck.quantityRank(c) > 0 || orderQuantity.names(c))
			return isOther && ck.approximate(r, c) != 0 && r.cell(c) != r.cell(ck.qty)
		})
	}
	trades := ck.trades()
	for _, c := range ck.dropped {
		if symbolRank(c) > 0 || accountName.names(c) || orderTerm.names(c) || ck.isSettled(c) {
			continue
		}
		words := where(c.valuesIn(trades), namesFailure)
		if len(words) == 0 {
			continue
		}
		rows := where(trades, func(r *row) bool { return slices.Contains(words, r.cell(c)) && !isPartOfOrder(r) })
		if len(rows) > 0 {
			words = c.valuesIn(rows)
			ck.doubt(aboutRows, c.name+"="+strings.Join(words, ","), fmt.Sprintf("rows with %s in %q may be no trades, the "+
				"first on line %d", listed(words), c.name, rows[0].line), "store them as trades", leavingOut(c, words...))
		}
	}
}

// doubtEvents finds a column whose unknown words may tell an order's events apart, as A, C and T do. A --skip of that
// column shows which words are trades, and the stream remembers those.
func (ck *checker) doubtEvents() {
	trades := ck.trades()
	identifies := func(c *column) bool {
		return (c == ck.trade || ck.holdsTradeIDs(c)) && all(trades, func(r *row) bool { return isID(r.cell(c)) })
	}
	if !ck.hasPositions() || ck.px == nil || slices.ContainsFunc(ck.table.columns, identifies) {
		return
	}
	for _, c := range ck.table.columns {
		if c == ck.side || ck.isSettled(c) || ck.isAccepted(aboutEvents, c.name) {
			continue
		}
		isAccepted := func(word string) bool { return ck.isAccepted(aboutEvents, c.name+"="+word) }
		words := c.valuesIn(trades)
		skipped := where(ck.excluded, func(r *row) bool { return r.filter.column == c && !r.misfit })
		rows := slices.SortedFunc(slices.Values(slices.Concat(trades, skipped)), inOrderOfFiles)
		if !ck.holdsEvents(c, rows) {
			continue
		}
		isAnswered := slices.ContainsFunc(skipped, func(r *row) bool { return r.filter.isGiven })
		for _, word := range words {
			ck.acceptIf(isAnswered, aboutEvents, c.name+"="+word)
		}
		if open := where(words, func(word string) bool { return !isAccepted(word) }); len(open) > 0 {
			ck.doubt(aboutEvents, c.name, fmt.Sprintf("%s in %q may be events of orders, and not all of them trades",
				listed(open), c.name), eachIsATrade, withValue("leave out the events that are no trades, with commas "+
				"between them", "--skip", c.name+"=VALUES", "VALUES", valuesOf(open...)...))
		}
	}
}

func inOrderOfFiles(a, b *row) int { return cmp.Or(a.file-b.file, a.line-b.line) }

// holdsEvents needs one of three proofs: a column such as "type" differs within an order, or it has single letters in
// a table without orders, or orders begin with a word of their own. A word such as "placed" in the first row counts
// as such a name, and as such letters.
func (ck *checker) holdsEvents(c *column, rows []*row) bool {
	const wordsMax = 12
	words := c.valuesIn(rows)
	isKnown := func(word string) bool {
		isNeutral := isWord(word) && neutralWord.hasWord(word)
		return isNeutral || tradeWord.hasWord(word) || isDone(word) || (len(word) > 1 && verdictOf(word).isSide())
	}
	if len(words) < 2 || len(words) > wordsMax || otherSide.names(c) || all(words, isKnown) {
		return false
	}
	isKind := kindName.names(c) && c.key != "code"
	beginsWithEvent := orderEvent.matches(fold(rows[0].cell(c))) && !c.hasGapsIn(rows) && symbolRank(c) == 0
	order := cmp.Or(ck.order, firstOf(ck.columnsNamed(orderName)))
	switch {
	case len(ck.excluded) == 0 && ck.repeatsSide(c, rows):
		return false
	case order != nil && (isKind || beginsWithEvent):
		return variesWithin(rows, order, c.in) != ""
	case beginsWithEvent, isKind && all(words, func(word string) bool { return len(word) == 1 }):
		return true
	case order == nil && len(words) > 2: // an entry, a fill and a deletion share a price, a symbol and a side
		order = &column{index: ck.px.index, terms: []*column{ck.sym, ck.side}}
	}
	return order != nil && all(words, isWord) && ck.beginsOrders(c, order, rows)
}

// repeatsSide reports whether a column has one word for the purchases, and another for the sales.
func (ck *checker) repeatsSide(c *column, rows []*row) bool {
	side := func(r *row) string { return strconv.FormatBool(ck.direction(r) > 0) }
	hasBothSides := slices.ContainsFunc(rows, func(r *row) bool { return side(r) != side(rows[0]) })
	return hasBothSides && len(c.valuesIn(rows)) == 2 && variesWithin(rows, c, side) == ""
}

// beginsOrders reports whether orders begin with one word, which no later row has. No later row of those orders has a
// larger quantity either. Each such row is evidence, and more so if it uses up the first quantity exactly. A few orders
// may have begun before the file, but the proof then needs more evidence.
func (ck *checker) beginsOrders(c, order *column, rows []*row) bool {
	const evidenceMin, ofExactEnd = 4, 2
	first := map[string]*row{}
	var entries, later []*row
	for _, r := range where(rows, func(r *row) bool { return isID(r.cell(order)) }) {
		if first[r.cell(order)] == nil {
			first[r.cell(order)], entries = r, append(entries, r)
		} else {
			later = append(later, r)
		}
	}
	return slices.ContainsFunc(c.valuesIn(entries), func(opening string) bool {
		opens := func(r *row) bool { return r.cell(c) == opening }
		evidence, used := 0, map[*row]float64{}
		for _, r := range later {
			entry := first[r.cell(order)]
			size, part := math.Abs(ck.bought(entry)), math.Abs(ck.bought(r))
			if opens(r) || (opens(entry) && part > size) {
				return false
			}
			used[entry] += part
			if opens(entry) {
				evidence++
			}
			if opens(entry) && math.Abs(used[entry]-size) < noise {
				evidence += ofExactEnd
			}
		}
		if all(entries, opens) {
			return evidence >= evidenceMin
		}
		return most(entries, opens) && evidence >= 3*evidenceMin
	})
}
