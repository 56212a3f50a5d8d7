package fix

import (
	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/shapes"
)

// This file reads what a report says about the state of its order: OrdStatus, LeavesQty and TimeInForce.

// isWorking reports whether an OrdStatus is new or partially filled.
func isWorking(status byte) bool { return status == '0' || status == '1' }

// readTotals sets the totals of a report. They have no fields, so one that does not fit is only left out.
func (p *Mapper) readTotals(m *Message, r *Report) {
	parse := func(text []byte) (int64, bool) {
		if len(text) == 0 {
			return 0, false
		}
		v, err := p.cumulative.Parse(asString(text), 0)
		if err != nil {
			return 0, false
		}
		return max(v, 0), v >= 0
	}
	amount := func(s slot) (int64, bool) { return parse(m.value(s)) }
	r.CumQty, r.HasCumQty = amount(cumQty)
	r.precedesEntry = m.group != nil && len(m.group.entries) > 1 && m != m.group.entries[len(m.group.entries)-1]
	r.totals.CumQty = r.CumQty
	if r.statedCumQty != m.slots[cumQty] && r.statedCumQty != (extent{}) {
		r.totals.CumQty, _ = parse(m.text(r.statedCumQty))
	}
	if len(m.habits.replacements) > 0 {
		_, r.otherUnits = m.habits.replacements[lastQty]
	}
	t, status := &r.totals, m.char(ordStatus)
	r.showsState = status != 'A' && (status != 0 || m.has(leavesQty))
	if status == '2' {
		t.HasLeaves = true
	}
	if r.otherUnits {
		return
	}
	t.Quantity, _ = amount(orderQty)
	switch {
	case status == '2':
	case m.has(leavesQty):
		t.Leaves, t.HasLeaves = amount(leavesQty)
		// Some senders always write 0. Without a status, only a fill can have used up the order.
		isUsedUp := status == 0 && r.Kind == shapes.Execute
		t.HasLeaves = t.HasLeaves && (t.Leaves > 0 || isUsedUp)
	case isWorking(status) && r.HasCumQty && t.Quantity > t.CumQty: // FIX 4.0 has no LeavesQty
		t.Leaves, t.HasLeaves = t.Quantity-t.CumQty, true
	}
}

// stateFlags returns what a message says about its order, beyond a record of that kind.
func (r *Report) stateFlags(m *Message, kind shapes.Kind) (flags uint32) {
	if r.Flags&fixrecord.Capture != 0 {
		return 0
	}
	if kind != shapes.Execute && isForOneDay(m) {
		flags = shapes.FlagDay
	}
	status, hasRest := m.char(ordStatus), !isZero(m.value(leavesQty))
	isDone := m.char(execType) == '3' || status == '3' || status == 'B' // for the day, or calculated
	continues := hasRest || m.char(timeInForce) == '1'
	isEnding := kind == shapes.Cancel || kind == shapes.Expire
	switch {
	case status == '4' && kind != shapes.Cancel:
		return flags | fixrecord.Cancelled
	case status == 'C' && kind != shapes.Expire:
		return flags | fixrecord.Expired
	case status == '8' && kind != shapes.Reject && !isEnding:
		return flags | fixrecord.Rejected
	case r.Closed:
		return flags | r.filledFlags(m, kind)
	case kind == shapes.Expire && isForOneDay(m):
	case kind == shapes.Reject && !m.has(origClOrdID) && status != 0 && hasRest, // of a duplicate
		kind == shapes.Expire && isDone && continues,
		isEnding && isWorking(status) && hasRest: // only a part of the order has ended
		return flags | fixrecord.Working
	case isEnding:
	case isDone && continues && !isForOneDay(m):
		return flags | fixrecord.DoneForDay
	case isDone:
		return flags | fixrecord.Expired
	case kind == shapes.Execute && status == '1' && m.has(leavesQty) && !hasRest && r.Flags&amendmentFlags == 0:
		return flags | fixrecord.OtherLeaves
	}
	return flags
}

// filledFlags is stateFlags for a report with a final status. Most that say "filled" need no flag, because their totals
// can show that.
func (r *Report) filledFlags(m *Message, kind shapes.Kind) uint32 {
	isWhole := r.totals.Quantity > 0 && r.totals.CumQty >= r.totals.Quantity
	switch {
	case m.char(ordStatus) != '2', r.Multileg:
		return 0
	case r.Flags&amendmentFlags != 0 && kind == shapes.Execute:
		if isWhole {
			return 0
		}
		return fixrecord.Filled
	case kind == shapes.Reject, kind == shapes.Pending, kind == shapes.Cancel, kind == shapes.Expire:
		return fixrecord.Filled
	case kind == shapes.Execute && !isZero(m.value(leavesQty)):
		return fixrecord.OtherLeaves
	}
	return 0
}

// isForOneDay reports whether an order ends with its trading day at the latest. FIX makes that the default, but many
// senders leave out TimeInForce whatever it is, so only a stated one counts.
func isForOneDay(m *Message) bool {
	switch m.char(timeInForce) {
	case '0', '2', '3', '4', '7': // day, at the opening, immediate or cancel, fill or kill, at the close
		return true
	}
	return false
}
