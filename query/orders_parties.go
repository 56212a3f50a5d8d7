package query

import (
	"fmt"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/shapes"
)

// This file reads the second stream of Orders. Its records are trades and, if it has kinds, an engine's own decisions.

// A party is what a field of that stream says about the order that it names.
type party uint8

const (
	takerParty party = iota // or the only party: the record has the side of the order
	makerParty
	buyerParty
	sellerParty
	decidedParty // the field names the order of a decision, and other fields name the orders of a trade
)

// partyOf returns the party of one of the fields that name orders.
func partyOf(g roles.Reading, field string, fields []string) party {
	switch {
	case g.IsOfMaker(field):
		return makerParty
	case field == g.Field(roles.BuyerOrder):
		return buyerParty
	case field == g.Field(roles.SellerOrder):
		return sellerParty
	}
	hasTakerElsewhere := slices.ContainsFunc(fields, func(other string) bool {
		return other != field && !g.IsOfMaker(other)
	})
	if g.HasDecisions() && field == g.Field(roles.Order) && hasTakerElsewhere {
		return decidedParty
	}
	return takerParty
}

// sideIn returns the side that the order of a party should have, in a trade with a side.
func (p party) sideIn(trade shapes.Side) shapes.Side {
	switch {
	case p == buyerParty:
		return shapes.Buy
	case p == sellerParty:
		return shapes.Sell
	case p == makerParty && trade <= shapes.Sell:
		return trade.Opposite()
	}
	return trade
}

// namesBySide reports whether the fields themselves tell the side of each order.
func (s *orderSource) namesBySide() bool {
	needsSide := func(n nameColumn) bool { return n.party == takerParty || n.party == makerParty }
	return !slices.ContainsFunc(s.names, needsSide)
}

// outputKind returns the kind that a record of the second stream has for its orders.
func (s *orderSource) outputKind(e *orders.Event) (shapes.Kind, error) {
	switch e.Kind {
	case shapes.Print:
		return shapes.Execute, nil
	case shapes.Clear:
		return 0, fmt.Errorf("%w: fills: record %d clears a book; store such a record among the orders", ErrInvalid,
			e.Seq)
	case shapes.Replace:
		if s.members[ofPrice].Scale != s.run.own.members[ofPrice].Scale {
			return 0, fmt.Errorf("%w: fills: record %d replaces an order, and its price has other decimals than the "+
				"orders have; give both streams the same", ErrInvalid, e.Seq)
		}
	}
	if e.Kind >= shapes.KindLeft { // a kind of the application, which makes its order unclear
		return 0, nil
	}
	return e.Kind, nil
}

// appendParties appends one copy of e for each order that it refers to, such as the maker and the taker. Each has the
// side that its order should have.
func (s *orderSource) appendParties(events []orders.Event, e orders.Event, rows *Rows, i int) []orders.Event {
	side, first := e.Side, len(events)
	for k := range s.names {
		n := &s.names[k]
		previous := e.Order
		e.Order, e.EntrySeq, e.Side = n.id(rows, i), uint64(rows.vals[n.at][i]), n.party.sideIn(side)
		e.IsMaker = n.party == makerParty
		isNamed := e.Order != 0 && e.Order != previous
		if s.run.BySeq {
			// A sequence number of 0 usually means no order. But a visible trade always has a maker, so a maker of 0
			// refers to record 0. So does a decision that names no other order.
			needsMaker := e.Flags&shapes.FlagHidden == 0 && (e.IsTrade() || !s.namesAny(rows, i))
			isNamed = e.EntrySeq != 0 || (n.party == makerParty && needsMaker)
		}
		switch {
		case n.party != decidedParty && isNamed:
			events = append(events, e)
		case n.party == decidedParty && e.Order != 0 && (!e.IsTrade() || !s.namesParty(rows, i)):
			return append(events[:first], e)
		}
	}
	return events
}

// namesAny reports whether any field names an order in a row.
func (s *orderSource) namesAny(rows *Rows, i int) bool {
	return slices.ContainsFunc(s.names, func(n nameColumn) bool { return n.isSet(rows, i) })
}

// namesParty is namesAny for the fields of a trade's parties.
func (s *orderSource) namesParty(rows *Rows, i int) bool {
	return slices.ContainsFunc(s.names, func(n nameColumn) bool { return n.party != decidedParty && n.isSet(rows, i) })
}

// onlyTrades returns q, or a copy without the decisions of an engine and the order events of executions.
func (q *Query) onlyTrades() *Query {
	if q.err != nil || !roles.Read(q.resolver()).HasDecisions() {
		return q.trades()
	}
	return new(*q).Where(oneOf(q.codes(roles.Kind), uint8(shapes.Execute), uint8(shapes.Print)))
}
