package query

import (
	"bytes"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/shapes"
)

// A venue that reports a trade to both parties also reports its bust or correction to both. All four records have one
// ID, so the side and the account tell which report an amendment refers to.

// mayReportBothParties is false where a record is a whole trade by its form.
func (q *Query) mayReportBothParties() bool {
	r := q.resolver()
	isWhole := r.Parties() != roles.Parties{} || len(r.OrderFields()) > 1 || hasField(q.s, "venue_seq")
	hasSide := q.hasRole(roles.Side) || q.role(roles.Quantity).Kind.Signed()
	return q.hasRole(roles.Trade) && q.hasRole(roles.Price) && q.hasRole(roles.Quantity) && hasSide && !isWhole &&
		!q.holdsExecutions()
}

// bindParties makes the search read what tells the parties apart. It returns the function that divides the records of
// an ID between the parties, or else leaves them together.
func (a *amender) bindParties() func([]tradeRecord) [][]tradeRecord {
	if !a.q.mayReportBothParties() || !a.q.hasRole(roles.Side) {
		return func(history []tradeRecord) [][]tradeRecord { return [][]tradeRecord{history} }
	}
	a.needed = slices.Concat(a.needed, a.q.columnsOf(a.sides.Field), a.q.columnsOf(a.q.role(roles.Account)))
	slices.Sort(a.needed)
	a.needed = slices.Compact(a.needed)
	return a.splitByParty
}

// splitByParty divides the records only if both parties have got the same kinds of them. An amendment that only one
// party has got may be meant for both, and so remains ambiguous.
func (a *amender) splitByParty(history []tradeRecord) [][]tradeRecord {
	var bought, sold []tradeRecord
	for _, r := range history {
		switch a.sides.In(r.rec) {
		case int64(shapes.Buy):
			bought = append(bought, r)
		case int64(shapes.Sell):
			sold = append(sold, r)
		default:
			return [][]tradeRecord{history}
		}
	}
	areAlike := slices.EqualFunc(bought, sold, func(x, y tradeRecord) bool { return x.flags == y.flags })
	if !areAlike || !a.areOfOneReport(bought) || !a.areOfOneReport(sold) {
		return [][]tradeRecord{history}
	}
	return [][]tradeRecord{bought, sold}
}

// areOfOneReport reports whether some records are one trade with an ID and its amendments, all of one account.
func (a *amender) areOfOneReport(records []tradeRecord) bool {
	account, trades := a.q.role(roles.Account), 0
	for _, r := range records {
		if r.flags == 0 {
			trades++
		}
		if a.lacksID(&r) || !bytes.Equal(roleBytes(account, r.rec), roleBytes(account, records[0].rec)) {
			return false
		}
	}
	return trades == 1
}
