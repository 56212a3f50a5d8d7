package fix

import (
	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/schema"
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
	_, otherUnits := m.habits.replacements[lastQty] // a rule takes the quantities of fills from another tag
	if otherUnits {
		r.totals.CumQty = 0
	}
	t, status := &r.totals, m.char(ordStatus)
	r.showsState = status != 'A' && (status != 0 || m.has(leavesQty))
	if r.Multileg { // legs and summaries count in different units
		isOfSpread := m.char(multiLegReportingType) == '3' && !m.habits.summaries
		if isOfSpread && r.TradeFlags&amendmentFlags == 0 {
			t.SpreadQty = t.CumQty
		}
		t.CumQty = 0
		return
	}
	if r.Kind == shapes.Pending || r.Kind == shapes.Reject { // the rest may be that of the request
		return
	}
	if status == '2' {
		t.HasLeaves = true
	}
	if otherUnits {
		return
	}
	t.Quantity, _ = amount(orderQty)
	t.IsUntraded = r.HasCumQty && t.CumQty == 0 && r.Kind != shapes.Execute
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

// hasTotals reports whether the CumQty and LeavesQty of a report are those of its order after it. Those of a bust or
// correction are, but its ref has the target.
func (r *Report) hasTotals() bool {
	return !r.precedesEntry && !r.Multileg && r.Flags&(fixrecord.Capture|amendmentFlags) == 0
}

// keepTotals stores the totals of a report in an empty ref, as far as they fit. The result depends only on the report.
func (l *Layout) keepTotals(rec []byte, r *Report) {
	t := r.totals
	hasEnded := isFinal(r.Kind, r.Flags)
	t.HasLeaves, t.IsUntraded = t.HasLeaves && !hasEnded, t.IsUntraded && hasEnded
	switch {
	case r.Kind != shapes.Execute: // the record has the quantity in qty, and the duration in its flags
		t.Quantity = 0
		if r.isRestatedAsEndless { // the flags would not tell that from a date that did not fit
			t.Duration = fixrecord.Lasting
		}
	case t.Leaves == 0: // no duration concerns the order any more
		t.Expiry, t.ExpiresAt = 0, 0
	case r.duration == shapes.FlagDay:
		t.Duration = fixrecord.ForTheDay
	case r.duration == shapes.FlagLasting:
		t.Duration = fixrecord.Lasting
	}
	if l.putTotals(rec, t) {
		return
	}
	t.ExpiresAt = 0
	if l.putTotals(rec, t) {
		return
	}
	t.Expiry, t.Duration = 0, 0
	if l.putTotals(rec, t) {
		return
	}
	t.Quantity = 0
	if l.putTotals(rec, t) {
		return
	}
	l.putTotals(rec, fixrecord.Totals{CumQty: t.CumQty})
	if t.HasLeaves && l.holdsCopies() {
		_ = l.schema.PutBits(rec, l.flags.Index, l.get(rec, &l.flags)|r.leavesFlag()) // the field has room for it
	}
}

// putTotals stores totals, if there are any, and reports whether ref had room.
func (l *Layout) putTotals(rec []byte, t fixrecord.Totals) bool {
	if t.CumQty == 0 && !t.HasLeaves && t.Expiry == 0 && t.ExpiresAt == 0 && t.SpreadQty == 0 && !t.IsUntraded {
		return true
	}
	var scratch [128]byte
	text, ref := t.Append(scratch[:0], l.qty.Scale), l.ref.Bytes(rec)
	if l.ref.Kind == schema.UUID || len(text) > len(ref) || !isEmpty(ref) {
		return false
	}
	copy(ref, text)
	return true
}

// leavesFlag returns as much of a LeavesQty as a flag can keep.
func (r *Report) leavesFlag() int64 {
	t := r.totals
	isOther := r.HasCumQty && t.Quantity > 0 && r.CumQty+t.Leaves != t.Quantity
	switch {
	case t.Leaves == 0:
		return fixrecord.Filled
	case isOther, r.StateOnly:
		return fixrecord.OtherLeaves
	}
	return 0
}

// stateFlags returns what a message says about its order, beyond a record of that kind.
func (r *Report) stateFlags(m *Message, kind shapes.Kind) uint32 {
	switch {
	case r.Flags&fixrecord.Capture != 0:
		return 0
	case kind == shapes.Execute: // programs compare the flags of ordinary fills with 0
		return r.statusFlags(m, kind)
	}
	return r.statusFlags(m, kind) | r.duration
}

func (r *Report) statusFlags(m *Message, kind shapes.Kind) uint32 {
	status, hasRest := m.char(ordStatus), !isZero(m.value(leavesQty))
	isDone := m.char(execType) == '3' || status == '3' || status == 'B' // for the day, or calculated
	continues := hasRest || r.duration == shapes.FlagLasting
	isEnding := kind == shapes.Cancel || kind == shapes.Expire
	isFill := kind == shapes.Execute && r.Flags&amendmentFlags == 0
	switch {
	case status == '4' && kind != shapes.Cancel:
		return fixrecord.Cancelled
	case status == 'C' && kind != shapes.Expire:
		return fixrecord.Expired
	case status == '8' && kind != shapes.Reject && !isEnding:
		return fixrecord.Rejected
	case r.Closed:
		return r.filledFlags(m, kind)
	case kind == shapes.Expire && r.duration == shapes.FlagDay:
	case kind == shapes.Reject && !m.has(origClOrdID) && status != 0 && hasRest, // of a duplicate
		kind == shapes.Expire && isDone && continues,
		isEnding && isWorking(status) && hasRest: // only a part of the order has ended
		return fixrecord.Working
	case kind == shapes.Expire && isDone:
		return fixrecord.DoneForDay
	case isEnding:
	case isDone && r.duration == shapes.FlagDay:
		return fixrecord.Expired
	case isDone && continues:
		return fixrecord.DoneForDay
	case isDone:
		return fixrecord.DoneForDay | fixrecord.Expired
	case (isFill || kind == shapes.Memo) && status == '1' && m.has(leavesQty) && !hasRest && !r.Multileg:
		return fixrecord.OtherLeaves
	}
	return 0
}

// filledFlags is statusFlags for a report with a final status. Most that say "filled" need no flag, because their
// totals can show that.
func (r *Report) filledFlags(m *Message, kind shapes.Kind) uint32 {
	isWhole := r.totals.Quantity > 0 && r.totals.CumQty >= r.totals.Quantity
	switch {
	case m.char(ordStatus) != '2', r.Flags&shapes.FlagImplied != 0:
		return 0
	case r.Flags&amendmentFlags != 0 && kind == shapes.Execute:
		if isWhole {
			return 0
		}
		return fixrecord.Filled
	case kind == shapes.Memo && r.totals.CumQty == 0:
		return fixrecord.Filled
	case r.Multileg, kind == shapes.Reject, kind == shapes.Pending, kind == shapes.Cancel, kind == shapes.Expire:
		return fixrecord.Filled
	case kind == shapes.Execute && !isZero(m.value(leavesQty)):
		return fixrecord.OtherLeaves
	}
	return 0
}

// endsByCancelReject reports whether a message refuses a request because the order has ended. The status "rejected" is
// left out, since that only means that the order is unknown.
func endsByCancelReject(m *Message) bool {
	status := m.char(ordStatus)
	return m.char(msgType) == '9' && (status == '2' || status == '4' || status == 'C')
}

// readSendingTime sets when a status report has shown its state. Its TransactTime may be that of an earlier event.
func (p *Mapper) readSendingTime(m *Message, r *Report) {
	from := origSendingTime
	if !r.Resent {
		from = m.first(origSendingTime, sendingTime)
	}
	clock := p.clock // the record's own time decides about its day and about rounding
	if sent, err := clock.parse(m.value(from)); err == nil {
		r.sentAt = sent
	}
}
