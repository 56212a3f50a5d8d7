package query

import (
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/shapes"
)

// nameReports sets Event.Report in the events of a program's reports. One without a fill gets the price and the
// quantity of its order.
func (q *Query) nameReports(events []Event) {
	if !q.holdsLastFills() || !q.resolver().HoldsStates() {
		return
	}
	statuses := q.codes(roles.Status)
	term := func(rec []byte, role string) Value {
		m := q.role(q.resolver().OfOrder(role))
		isOfFill := m.Name == q.field(role) && isZeroBytes(m.Bytes(rec))
		if m.Name == "" || m.Kind.IsID() || isOfFill {
			return Value{}
		}
		return q.recordField(rec, m.Name)
	}
	type terms struct{ px, qty Value }
	last := map[int]terms{} // by order
	for i := range events {
		e := &events[i]
		if e.Fill {
			continue
		}
		now := terms{term(e.Record, roles.Price), term(e.Record, roles.Quantity)}
		before, hasBegun := last[e.Order]
		last[e.Order] = now
		if !e.Quantity.IsNull() && !isZeroValue(e.Quantity) {
			e.Report = q.nameOfFill(events[:i], e)
			continue
		}
		e.Price, e.Quantity = now.px, now.qty
		e.Report = nameOfState(statuses, e.Record, hasBegun, now != before)
	}
}

// nameOfFill tells a bust, which lowers the total, from a sale with a negative quantity.
func (q *Query) nameOfFill(earlier []Event, e *Event) string {
	total := func(e *Event) Value { return q.recordField(e.Record, q.field(roles.Filled)) }
	for _, previous := range slices.Backward(earlier) {
		if previous.Fill || previous.Order != e.Order {
			continue
		}
		isNegative := e.Quantity.Cmp(WholeValue(0)) < 0
		if isNegative && total(e).Cmp(total(&previous)) < 0 && total(e).Cmp(WholeValue(0)) >= 0 {
			return "bust"
		}
		break
	}
	return "fill"
}

func nameOfState(statuses roles.Codes, rec []byte, hasBegun, hasOtherTerms bool) string {
	status, word := statusIn(statuses, rec), statusText(statuses, rec)
	switch {
	case status == roles.StatusCancelled:
		return shapes.Cancel.String()
	case status == roles.StatusRejected:
		return shapes.Reject.String()
	case status == roles.StatusExpired:
		return shapes.Expire.String()
	case status != roles.StatusOpen:
	case isRequestWord(word):
		return shapes.Pending.String()
	case !hasBegun && !isPartialWord(word):
		return shapes.New.String()
	case hasBegun && hasOtherTerms:
		return shapes.Replace.String()
	}
	return "status"
}
