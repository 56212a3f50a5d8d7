package report

import (
	"slices"

	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/shapes"
)

// withholdEvents empties the values of a lifecycle that the records do not decide. It returns the doubts of each
// event, or nil if no event has one.
func withholdEvents(x *execution, events []query.Event, amended []fills.Doubt) (doubts [][]doubt) {
	kinds := x.roles().Codes(roles.Kind)
	isFill := func(e query.Event) bool {
		if e.Kind != "" {
			return false
		}
		return e.Fill || e.Amendment != nil || kinds.Field.Name == "" || kinds.In(e.Record) == int64(shapes.Execute)
	}
	inLegs := ordersInLegs(x, events)
	earlier := map[int][]doubt{} // by order: those of its fills so far, on which filled depends
	for i := range events {
		e := &events[i]
		if inLegs[e.Order] && earlier[e.Order] == nil {
			earlier[e.Order] = []doubt{"the fills have several symbols; --where selects one"}
		}
		for _, d := range amended {
			if !isFill(*e) || e.Time < d.From || e.Time > d.To {
				continue
			}
			e.Price, e.Quantity = query.Value{}, query.Value{}
			if !slices.Contains(earlier[e.Order], doubt(d.Cause)) {
				earlier[e.Order] = append(earlier[e.Order], doubt(d.Cause))
			}
		}
		if earlier[e.Order] == nil {
			continue
		}
		if doubts == nil {
			doubts = make([][]doubt, len(events))
		}
		e.Filled, doubts[i] = query.Value{}, earlier[e.Order]
	}
	return doubts
}

// ordersInLegs returns the FIX orders whose fills have several symbols, so that their sum is no quantity of the order.
func ordersInLegs(x *execution, events []query.Event) map[int]bool {
	sym, hasSymbol := x.schema.Member(x.sym)
	if !hasSymbol || !x.holdsExecutions() {
		return nil
	}
	kinds := x.roles().Codes(roles.Kind)
	firsts, inLegs := map[int][]byte{}, map[int]bool{}
	for _, e := range events {
		if e.Amendment != nil || kinds.In(e.Record) != int64(shapes.Execute) {
			continue
		}
		if firsts[e.Order] == nil {
			firsts[e.Order] = sym.Bytes(e.Record)
		} else if !slices.Equal(firsts[e.Order], sym.Bytes(e.Record)) {
			inLegs[e.Order] = true
		}
	}
	return inLegs
}
