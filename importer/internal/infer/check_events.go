package infer

import (
	"cmp"
	"fmt"
	"slices"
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

// doubtCodes finds a column of kinds whose name and values are both unknown. Without trade IDs, rows that repeat an
// order and its price under different letters, such as A, E and D, may be the events of that order.
func (ck *checker) doubtCodes() {
	order := cmp.Or(ck.order, firstOf(ck.columnsNamed(orderName)))
	if order == nil || ck.px == nil || !ck.hasPositions() {
		return
	}
	rows := where(ck.trades(), func(r *row) bool { return isID(r.cell(order)) })
	identifies := func(c *column) bool {
		return (c == ck.trade || ck.holdsTradeIDs(c)) && all(rows, func(r *row) bool { return isID(r.cell(c)) })
	}
	if slices.ContainsFunc(ck.table.columns, identifies) {
		return
	}
	orderAndPrice := &column{index: order.index, terms: []*column{ck.px}}
	isLetter := func(text string) bool { return len(text) == 1 && isWord(text) }
	for _, c := range ck.table.columns {
		codes := c.valuesIn(rows)
		isExplained := c.sorts || ck.hasRole(c) || otherSide.names(c) || venueName.names(c) || ck.isSettled(c)
		if isExplained || !all(codes, isLetter) || variesWithin(rows, orderAndPrice, c.in) == "" {
			continue
		}
		open := where(codes, func(code string) bool { return !ck.isAccepted(aboutEvents, c.name+"="+code) })
		ck.acceptIf(ck.lacksAnswers && len(open) == len(codes), aboutEvents, c.name) // see inheritAnswers
		if len(open) > 0 {
			ck.doubt(aboutEvents, c.name, fmt.Sprintf("%s in %q may be events of orders, and not all of them trades",
				listed(codes), c.name), eachIsATrade, withValue("store only the events that are trades, with commas "+
				"between them", "--only", c.name+"=VALUES", "VALUES", valuesOf(codes...)...))
		}
	}
}
