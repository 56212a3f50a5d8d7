package fix

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/hashtable"
	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// examplesMax is how many cases a note names.
const examplesMax = 5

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

// An orderTotal compares the sum of all fills with the latest CumQty, rather than each fill with its own, because a
// resent fill arrives after later ones.
type orderTotal struct {
	filled    int64
	admitted  int64 // the part of filled that this History has admitted
	amended   bool  // it has admitted an amendment
	cumQty    int64
	last      int64 // the time of the latest report
	day       Day
	compared  bool // cumQty is that of the latest report
	differs   bool // orderTotals.open has the order
	closed    bool
	confirmed bool // a fill has repeated the CumQty of the report before it
	ignored   bool // its CumQty cannot be compared
	parts     multilegParts
}

type disagreement struct {
	ts   int64
	text string
	// excess is the sender if the fills are more than its CumQty, and one of them may confirm another.
	excess *habits
}

// orderTotals has the open orders, and the closed ones of the days in memory.
type orderTotals struct {
	*Layout
	totals hashtable.Table[orderTotal]

	open     map[uint64]disagreement // by order; a later report may still resolve it
	settled  int
	examples []disagreement // of the settled ones
	lost     int            // multileg orders that have ended with trades that are only memos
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
		t.end(order, total)
		*total, there = orderTotal{}, false
	}
	if !there || total.day < today.day {
		t.beginDay(total, rec, r, order, today, !there, qty)
	}
	total.filled += qty
	total.admitted += qty
	total.amended = total.amended || t.isAmendment(rec)
	total.ignored = total.ignored || r.Multileg // legs and summaries count in different units
	total.confirmed = total.confirmed || qty > 0 && r.HasCumQty && r.CumQty == total.cumQty
	total.parts.add(r)
	switch {
	case ts < total.last:
	case t.isAmendment(rec):
		// The amended fill's quantity is not kept, so the sender's new total is taken as it is.
		t.settle(order, total)
		total.filled, total.cumQty, total.last = r.CumQty, r.CumQty, ts
		total.ignored = total.ignored || !r.HasCumQty
	case ts > total.last || r.CumQty >= total.cumQty:
		total.cumQty, total.compared, total.last, total.closed = r.CumQty, r.HasCumQty, ts, r.Closed
	}
	t.compare(order, total, rec, r)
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
	total.day, total.compared = today.day, false
	total.filled += stored.filled
	total.parts.addStored(stored)
	total.last = max(total.last, stored.last)
	replaced := first && r.Kind == shapes.Replace && stored.last == 0
	older := today.hasOlder && !stored.entered && r.Kind != shapes.New
	switch {
	case !stored.amended && !replaced && !older:
	case !r.HasCumQty || schema.Time(rec) < total.last:
		total.ignored = true
	case stored.amended:
		total.filled = r.CumQty - qty
	default:
		total.filled = max(total.filled, r.CumQty-qty)
	}
}

// compare keeps t.open up to date after a report of an order.
func (t *orderTotals) compare(order uint64, total *orderTotal, rec []byte, r *Report) {
	differed := total.differs
	total.differs = total.compared && !total.ignored && total.filled != total.cumQty
	if differed && !total.differs {
		delete(t.open, order)
	}
	if !total.differs {
		return
	}
	if t.open == nil {
		t.open = map[uint64]disagreement{}
	}
	amount := func(v int64) string { return schema.TrimZeros(schema.FormatDecimal(v, t.qty.Scale)) }
	text := fmt.Sprintf("order %s of %d has fills of %s and CumQty %s", t.order.AppendID(nil, t.order.Bytes(rec)),
		total.day, amount(total.filled), amount(total.cumQty))
	d := disagreement{ts: total.last, text: text}
	if total.filled > total.cumQty && total.cumQty > 0 && total.confirmed {
		d.excess = r.habits
	}
	t.open[order] = d
}

// settle makes the disagreement of an order final, if it has one.
func (t *orderTotals) settle(order uint64, total *orderTotal) {
	if !total.differs {
		return
	}
	total.differs = false
	t.settled++
	t.examples = earliest(append(t.examples, t.open[order]))
	delete(t.open, order)
}

// end takes note of an order that is about to be dropped.
func (t *orderTotals) end(order uint64, total *orderTotal) {
	t.settle(order, total)
	if total.parts.lost() {
		t.lost++
	}
}

func earliest(all []disagreement) []disagreement {
	slices.SortFunc(all, func(a, b disagreement) int {
		return cmp.Or(cmp.Compare(a.ts, b.ts), cmp.Compare(a.text, b.text))
	})
	return all[:min(len(all), examplesMax)]
}

// forget drops the orders of a day, except those that a later day may add to.
func (t *orderTotals) forget(day Day) {
	var kept hashtable.Table[orderTotal]
	for order, total := range t.totals.All() {
		if total.day == day && (total.closed || total.filled == 0) {
			t.end(order, total)
			continue
		}
		place, _ := kept.Put(order)
		*place = *total
	}
	t.totals = kept
}

// notes describes the orders whose trades do not add up at present.
func (t *orderTotals) notes() []string {
	var notes []string
	lost := t.lost
	for _, total := range t.totals.All() {
		if total.parts.lost() {
			lost++
		}
	}
	if lost > 0 {
		notes = append(notes, lostNote(lost))
	}
	all := slices.AppendSeq(slices.Clone(t.examples), maps.Values(t.open))
	if len(all) == 0 {
		return notes
	}
	var examples []string
	remedy := ""
	for _, d := range earliest(all) {
		examples = append(examples, d.text)
		if d.excess != nil {
			remedy = "; if the sender repeats a fill under a new ExecID, use a new stream and " +
				advice(d.excess.sender, "confirms-fills")
		}
	}
	return append(notes, fmt.Sprintf("orders whose fills do not add up to the sender's CumQty: %d (%s); "+
		"reports may be missing or counted twice%s", t.settled+len(t.open), strings.Join(examples, "; "), remedy))
}
