package fix

import (
	"hash/maphash"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// Most status reports repeat what is known. This file stores one only if the records at hand do not show its state.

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

// viewOf returns the view of a record's order, which is valid until the next call.
func (h *History) viewOf(d *tradingDay, rec []byte, order uint64) *orderView {
	if !h.hasOrderID(rec) {
		order += maphash.Bytes(h.seed, h.client.Bytes(rec))
	}
	order = order*spread + uint64(h.get(rec, &h.sym))
	order = order*spread + uint64(h.get(rec, &h.account))
	v, _ := d.views.Put(order * spread)
	return v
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

// addToView adds a record to the view of its order.
func (h *History) addToView(d *tradingDay, rec []byte, order uint64) {
	v := h.viewOf(d, rec, order)
	v.add(h.Layout, rec)
	if v.isOver() { // for the reports that lack its symbol, and so do not find its view
		d.ended.Put(order)
	}
}

func (v *orderView) isOver() bool {
	return v.hasEnded || (v.quantity > 0 && max(v.filled, v.stated) >= v.quantity && !v.isAmended)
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

// exceedsFills reports whether the CumQty of a repeat is more than the records of its order show. Older records may
// lack their CumQty, and then say nothing about the fills of earlier days.
func (h *History) exceedsFills(d *tradingDay, rec []byte, r *Report, order uint64) bool {
	v := h.viewOf(d, rec, order)
	isKnown := !v.isAmended && (v.stated > 0 || !d.hasOlder)
	return r.hasTotals() && isKnown && r.totals.CumQty > max(v.filled, v.stated)
}

// admitState decides about a status report or a repeat that is no new fill. It reports whether that is stored, as a
// memo.
func (h *History) admitState(d *tradingDay, rec []byte, r *Report) bool {
	isNamed := h.hasOrderID(rec) || !isEmpty(h.client.Bytes(rec))
	isOfPart := r.precedesEntry || r.Flags&shapes.FlagImplied != 0
	if (!r.showsState && !r.exceedsFills) || isOfPart || !isNamed || !h.holdsCopies() {
		return false
	}
	order := h.hash(rec).order
	if h.get(rec, &h.sym) == 0 && h.hasOrderID(rec) && d.ended.Find(order) != nil {
		return false
	}
	v := h.viewOf(d, rec, order)
	// An earlier reading gave a status no record, and a repeated import must add none unless an order is wrong without.
	isAbsent := *v == orderView{} && !d.hasOlder
	if isAbsent && r.olderReading {
		return false
	}
	hasOnlyLastQty := r.exceedsFills && r.totals.CumQty == 0
	if !hasOnlyLastQty && !v.isChangedBy(r, schema.Time(rec)) {
		return false
	}
	h.KeepState(rec, r)
	if hasOnlyLastQty { // no query could find that the order lacks a fill
		h.mark(rec, r, fixrecord.OfOrder)
	}
	hashed := h.hash(rec)
	if d.executions.oldest(hashed.identity) != nil {
		return false
	}
	d.executions.add(new(h.executionOf(rec, &hashed)))
	d.changed = true
	h.addToView(d, rec, order)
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
	l.keepTotals(rec, &Report{Kind: shapes.Memo, Flags: r.memoFlags, StateOnly: true, totals: r.totals})
}
