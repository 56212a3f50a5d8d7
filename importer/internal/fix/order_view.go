package fix

import (
	"hash/maphash"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// Only a query can tell whether an order lacks reports: they may be stored under another day or OrderID, or come with
// a later import. So a record keeps its CumQty and LeavesQty unless the records at hand account for them, and a status
// report is stored unless they account for its state.

// An orderView is what the records of one order and day say about it. It depends on nothing but records, so a second
// import of a log judges its status reports as the first did.
type orderView struct {
	filled    int64
	stated    int64 // the largest CumQty that a record keeps
	quantity  int64 // CumQty plus LeavesQty; 0 if it is unknown
	last      int64 // the latest time
	hasEnded  bool  // other than by its fills
	isAmended bool  // so filled is unknown
}

// viewOf returns the view of a record's order, which is valid until the next call, and whether it has any record.
func (h *History) viewOf(d *tradingDay, rec []byte, order uint64) (*orderView, bool) {
	if !h.hasOrderID(rec) {
		order += maphash.Bytes(h.seed, h.client.Bytes(rec))
	}
	order = order*spread + uint64(h.get(rec, &h.sym))
	order = order*spread + uint64(h.get(rec, &h.account))
	return d.views.Put(order * spread)
}

// isFinal reports whether a record of that kind and with those flags ends its order, whatever is filled.
func isFinal(kind shapes.Kind, flags uint32) bool {
	isEnding := kind == shapes.Cancel || kind == shapes.Expire
	return flags&fixrecord.Endings != 0 || (isEnding && flags&fixrecord.Working == 0)
}

func (v *orderView) add(l *Layout, rec []byte) {
	kind, flags, qty := l.kindOf(rec), uint32(l.get(rec, &l.flags)), l.get(rec, &l.qty)
	if l.addsToOrder(rec) {
		v.filled += qty
	}
	v.isAmended = v.isAmended || l.isAmendment(rec)
	isRejected := kind == shapes.Reject && flags&fixrecord.Working == 0 && isEmpty(l.prior.Bytes(rec))
	v.hasEnded = v.hasEnded || isRejected || isFinal(kind, flags)
	hasTerms := kind == shapes.New || kind == shapes.Replace || (kind == shapes.Memo && !l.isCopy(rec))
	if ts := schema.Time(rec); ts >= v.last {
		v.last = ts
		if hasTerms && qty > 0 && flags&shapes.FlagImplied == 0 {
			v.quantity = qty
		}
	}
	v.addTotals(l, rec)
}

// addTotals takes what a record keeps in its ref.
func (v *orderView) addTotals(l *Layout, rec []byte) {
	kept := fixrecord.KeptTotals(l.ref.Bytes(rec), l.qty.Scale)
	v.stated = max(v.stated, kept.CumQty)
	if !kept.HasLeaves || schema.Time(rec) < v.last {
		return
	}
	v.quantity = kept.CumQty + kept.Leaves
	if kept.CumQty == 0 {
		v.quantity += v.filled
	}
	v.hasEnded = isFinal(l.kindOf(rec), uint32(l.get(rec, &l.flags)))
}

// checkTotals adds an admitted record to the view of its order, and lets it keep its totals if that lacks them.
func (h *History) checkTotals(d *tradingDay, rec []byte, r *Report, order uint64) {
	v, isKnown := h.viewOf(d, rec, order)
	defer d.noteEnd(v, order)
	v.add(h.Layout, rec)
	if !r.hasTotals() || h.isAmendment(rec) {
		return
	}
	t := r.totals
	hasLeaves := t.HasLeaves && !isFinal(r.Kind, r.Flags)
	leavesDiffer := hasLeaves && v.quantity > 0 && !v.isAmended && v.quantity-v.filled != t.Leaves
	// After a replacement with a new OrderID, the quantity may or may not include the fills so far.
	isUnknown := v.quantity == 0 || v.isAmended || (!isKnown && r.Kind != shapes.New)
	isReopened := v.hasEnded && t.Leaves > 0
	isExact := !r.otherUnits && r.Kind != shapes.Pending && r.Kind != shapes.Reject
	cumQtyDiffers := t.CumQty > 0 && (v.isAmended || t.CumQty > v.filled || (t.CumQty < v.filled && isExact))
	isOfUnknown := isUnknown && (hasLeaves || (r.Kind == shapes.Execute && r.Flags&fixrecord.Endings != 0))
	r.Unproven = leavesDiffer || cumQtyDiffers || isOfUnknown || (hasLeaves && isReopened)
	if r.Unproven && !h.canKeep(rec, t) { // a mark in the flags is only for a known difference
		r.Unproven = leavesDiffer && !v.hasEnded
	}
	if r.Unproven {
		h.KeepTotals(rec, r)
		v.addTotals(h.Layout, rec)
	}
}

// hasTotals reports whether the CumQty and LeavesQty of a report are those of its order after it.
func (r *Report) hasTotals() bool {
	return !r.precedesEntry && !r.Multileg && r.Flags&fixrecord.Capture == 0
}

func (l *Layout) canKeep(rec []byte, t fixrecord.Totals) bool {
	t.Quantity = 0
	return isEmpty(l.ref.Bytes(rec)) && l.fitsRef(t.Text(l.qty.Scale))
}

func (l *Layout) fitsRef(text string) bool {
	return l.ref.Kind != schema.UUID && len(text) <= l.ref.Kind.Size()
}

// KeepTotals changes a record as History.Admit has done if it has set Report.Unproven.
func (l *Layout) KeepTotals(rec []byte, r *Report) {
	t := r.totals
	t.HasLeaves = t.HasLeaves && !isFinal(r.Kind, r.Flags)
	if r.Kind != shapes.Execute || !l.fitsRef(t.Text(l.qty.Scale)) { // other records have it in qty
		t.Quantity = 0
	}
	if t.HasLeaves && !l.canKeep(rec, t) {
		l.markLeaves(rec, t.Leaves)
		t.HasLeaves = false
	}
	if t.HasLeaves && t.Leaves > 0 && l.holdsCopies() { // this may be the only record of a working order
		l.addFlags(rec, r.duration)
	}
	if (t.HasLeaves || t.CumQty > 0) && l.canKeep(rec, t) {
		copy(l.ref.Bytes(rec), t.Text(l.qty.Scale))
	}
}

// markLeaves keeps as much of a LeavesQty as a flag can.
func (l *Layout) markLeaves(rec []byte, leaves int64) {
	mark := uint32(fixrecord.OtherLeaves)
	if leaves == 0 {
		mark = fixrecord.Filled
	}
	if l.holdsCopies() {
		l.addFlags(rec, mark)
	}
}

func (l *Layout) addFlags(rec []byte, flags uint32) {
	_ = l.schema.PutBits(rec, l.flags.Index, l.get(rec, &l.flags)|int64(flags)) // holdsCopies has checked the field
}

func (v *orderView) isOver() bool {
	return v.hasEnded || (v.quantity > 0 && max(v.filled, v.stated) >= v.quantity && !v.isAmended)
}

// noteEnd keeps the end of an order for the reports that lack its symbol, and so do not find its view.
func (d *tradingDay) noteEnd(v *orderView, order uint64) {
	if v.isOver() {
		d.ended.Put(order)
	}
}

// isChangedBy reports whether a status report with that time says more than the view. One that is not later than all
// records may show an earlier state, so it can only add fills or an ending.
func (v *orderView) isChangedBy(r *Report, ts int64) bool {
	t, filled := r.totals, max(v.filled, v.stated)
	switch {
	case t.CumQty > filled:
		return true
	case r.memoFlags&(fixrecord.Endings|fixrecord.OtherLeaves) != 0, t.HasLeaves && t.Leaves == 0:
		return !v.isOver()
	case !t.HasLeaves:
		return false
	case t.CumQty < filled || v.hasEnded: // most likely it has crossed a later report
		return r.Timed && ts > v.last
	}
	return max(ts, r.sentAt) > v.last && v.quantity != t.CumQty+t.Leaves
}

// admitState decides about a status report that is no new fill. It reports whether that is stored, as a memo.
func (h *History) admitState(d *tradingDay, rec []byte, r *Report) bool {
	isNamed := h.hasOrderID(rec) || !isEmpty(h.client.Bytes(rec))
	isOfPart := r.precedesEntry || r.Flags&shapes.FlagImplied != 0
	if !r.showsState || isOfPart || !isNamed || !h.holdsCopies() {
		return false
	}
	order := h.hash(rec).order
	if h.get(rec, &h.sym) == 0 && h.hasOrderID(rec) && d.ended.Find(order) != nil {
		return false
	}
	v, _ := h.viewOf(d, rec, order)
	// An earlier reading gave a status no record, and a repeated import must add none unless an order is wrong without.
	isAbsent := *v == orderView{} && !d.hasOlder
	if isAbsent && r.olderReading {
		return false
	}
	if !v.isChangedBy(r, schema.Time(rec)) {
		return false
	}
	h.KeepState(rec, r)
	hashed := h.hash(rec)
	if d.executions.oldest(hashed.identity) != nil {
		return false
	}
	d.executions.add(new(h.executionOf(rec, &hashed)))
	d.changed = true
	v.add(h.Layout, rec)
	d.noteEnd(v, order)
	return true
}

// KeepState changes a record as History.Admit has done if it has set Report.StateOnly.
func (l *Layout) KeepState(rec []byte, r *Report) {
	put := func(f *schema.Member, v int64) { _ = l.schema.PutBits(rec, f.Index, v) } // the Mapper has checked them
	if r.Kind == shapes.Execute {
		put(&l.kind, int64(shapes.Memo))
		put(&l.px, 0)
		put(&l.qty, r.totals.Quantity)
	}
	for i := range l.feeFields {
		put(&l.feeFields[i], 0)
	}
	put(&l.flags, int64(fixrecord.Status|r.memoFlags))
	schema.PutTime(rec, max(schema.Time(rec), r.sentAt))
	clear(l.exec.Bytes(rec))
	clear(l.ref.Bytes(rec))
	l.KeepTotals(rec, &Report{Kind: shapes.Memo, Flags: r.memoFlags, totals: r.totals})
}
