package fix

import (
	"example.com/ledger/importer/internal/hashtable"
	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// This file keeps the filled quantity of each order, by which a CumQty can prove that a report is a further fill.
// Whether the fills add up to that CumQty is for the queries to find.

// A storedOrder sums up the records that the stream has of one order on one day.
type storedOrder struct {
	filled  int64
	last    int64 // the latest time
	entered bool  // it began on that day
	amended bool
}

func (s *storedOrder) add(l *Layout, rec []byte) {
	if l.addsToOrder(rec) {
		s.filled += l.get(rec, &l.qty)
	}
	s.last = max(s.last, schema.Time(rec))
	s.entered = s.entered || l.kindOf(rec) == shapes.New
	s.amended = s.amended || l.isAmendment(rec)
}

// An orderTotal has the sum of an order's fills, and its latest CumQty.
type orderTotal struct {
	filled int64
	cumQty int64
	last   int64 // the time of the latest report
	day    Day
	closed bool
}

// orderTotals has the open orders, and the closed ones of the days in memory.
type orderTotals struct {
	*Layout
	totals hashtable.Table[orderTotal]
}

// add counts a report that is the first of its execution.
func (t *orderTotals) add(rec []byte, r *Report, order uint64, today *tradingDay) {
	if r.Kind == shapes.Reject || r.Kind == shapes.Pending || isEmpty(t.order.Bytes(rec)) && !r.Multileg {
		return // their OrderID and CumQty are often placeholders
	}
	if r.Flags&fixrecord.Capture != 0 && !r.Multileg {
		return
	}
	ts, qty := schema.Time(rec), int64(0)
	if t.addsToOrder(rec) {
		qty = t.get(rec, &t.qty)
	}
	total, there := t.totals.Put(order)
	if there && t.isAnotherOrder(total, rec, r, today.day, qty) {
		*total, there = orderTotal{}, false
	}
	if !there || total.day < today.day {
		t.beginDay(total, rec, r, order, today, !there, qty)
	}
	total.filled += qty
	switch {
	case ts < total.last:
	case t.isAmendment(rec):
		// The amended fill's quantity is not kept, so the sender's new total is taken as it is.
		total.filled, total.cumQty, total.last = r.CumQty, r.CumQty, ts
	case ts > total.last || r.CumQty >= total.cumQty:
		total.cumQty, total.last, total.closed = r.CumQty, ts, r.Closed
	}
}

// isAnotherOrder reports whether a report uses the OrderID of an earlier order, or begins to count again.
func (t *orderTotals) isAnotherOrder(total *orderTotal, rec []byte, r *Report, day Day, qty int64) bool {
	switch {
	case t.isAmendment(rec):
		return false
	case day == total.day:
		return r.Kind == shapes.New && !r.Resent && r.CumQty == 0 && schema.Time(rec) > total.last
	}
	return day < total.day || total.closed || r.CumQty-qty < total.filled
}

// beginDay adds the stored fills of a day to an order. Where fills of earlier days or of an earlier OrderID may
// exist that are not known here, it believes the sender.
func (t *orderTotals) beginDay(total *orderTotal, rec []byte, r *Report, order uint64, today *tradingDay,
	first bool, qty int64) {
	var stored storedOrder
	if found := today.stored.Find(order); found != nil {
		stored = *found
	}
	total.day = today.day
	total.filled += stored.filled
	total.last = max(total.last, stored.last)
	replaced := first && r.Kind == shapes.Replace && stored.last == 0
	older := today.hasOlder && !stored.entered && r.Kind != shapes.New
	switch {
	case !stored.amended && !replaced && !older:
	case !r.HasCumQty || schema.Time(rec) < total.last:
	case stored.amended:
		total.filled = r.CumQty - qty
	default:
		total.filled = max(total.filled, r.CumQty-qty)
	}
}

// forget drops the orders of a day, except those that a later day may add to.
func (t *orderTotals) forget(day Day) {
	var kept hashtable.Table[orderTotal]
	for order, total := range t.totals.All() {
		if total.day == day && (total.closed || total.filled == 0) {
			continue
		}
		place, _ := kept.Put(order)
		*place = *total
	}
	t.totals = kept
}
