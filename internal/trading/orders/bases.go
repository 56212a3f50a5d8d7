package orders

import (
	"container/heap"
	"slices"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/shapes"
)

// This file handles the two events that can lower an order's CumQty in a stream of execution reports: a replacement
// that restarts CumQty at 0, and an amendment (a bust or correction of a fill).

// netFilled returns the order's filled quantity after any busts and corrections. If the order has a bust or correction,
// netFilled sums the fills instead of trusting the reported CumQty, which could predate that change.
func (s *orderState) netFilled() int64 {
	if s.notes&flagAmended != 0 {
		return s.filled
	}
	return s.knownFilled()
}

// restartsTotals reports whether e is a replacement that restarts CumQty at 0. For example, after 70 of 100 are filled,
// e has OrderQty 30 and CumQty 0. A replacement that preceded the fills but was reported late looks the same, so the
// IDs, timestamps and sequence numbers are used to tell the two apart.
func (s *orderState) restartsTotals(e *Event) bool {
	isUntraded := e.Kind == shapes.Replace && e.CumQty == 0 && e.HasLeaves && e.Leaves == e.Qty
	if !isUntraded || s.netFilled() == 0 || s.isOver() || e.Flags&shapes.FlagImplied != 0 {
		return false
	}
	isStoredLater := e.Stream != s.decided.Stream || e.Seq > s.decided.Seq
	if e.Prior != 0 && e.Prior == s.fillClient { // e replaces the last fill's ClOrdID, so a later seq or ts is enough
		return isStoredLater || e.TS > s.last
	}
	hasTraded := e.Client != 0 && e.Client == s.fillClient
	isNext := (e.Prior == s.client && !hasTraded) || differ(e.Order, s.order)
	return isNext && isStoredLater && e.TS > s.last && e.Flags&fixrecord.Late == 0
}

// rebase returns a copy of e whose quantities include the fills from before a replacement restarted CumQty at 0.
func (s *orderState) rebase(e Event) Event {
	base, filled, ordered := s.more.base, s.netFilled(), e.Qty
	isFill := e.Kind == shapes.Execute || e.IsCopy()
	if isFill {
		filled, ordered = filled+e.Qty, e.Quantity
	}
	// After a replacement, some venues send only the remainder as OrderQty, but keep the older fills in CumQty.
	restartsOnlyQuantity := e.HasLeaves && ordered != 0 && ordered+base == e.CumQty+e.Leaves
	countsAllFills := e.CumQty == filled || restartsOnlyQuantity
	hasWholeQuantity := countsAllFills && !restartsOnlyQuantity && (e.HasLeaves || ordered+base != s.qty)
	if hasWholeQuantity {
		return e
	}
	if !countsAllFills && (e.hasTotals() || e.IsUntraded) {
		e.CumQty, e.IsUntraded = e.CumQty+base, false
	}
	if e.Quantity != 0 {
		e.Quantity += base
	}
	if !isFill && e.Qty != 0 {
		e.Qty += base
	}
	return e
}

// An amendedFill is a fill that was busted or corrected. It holds the original quantity and the latest amendment.
type amendedFill struct {
	qty int64
	net *NetFill
}

// A Moment is the timestamp of a record and its position in the stream.
type Moment struct {
	Place
	TS int64
}

func (e *Event) moment() Moment { return Moment{e.Place, e.TS} }

// precedes reports whether the bust or correction n took effect before the given moment. It normally compares
// timestamps. If n has no timestamp of its own and both records are in one stream, it compares sequence numbers.
func (n *NetFill) precedes(other Moment) bool {
	if n.LacksTime && n.Stream == other.Stream {
		return n.Seq < other.Seq
	}
	return n.TS < other.TS
}

// mayPrecede reports whether the bust or correction n may have taken effect before a report.
func (n *NetFill) mayPrecede(report Moment) bool {
	isStoredBefore := n.Stream == report.Stream && n.Seq < report.Seq
	return n.TS <= report.TS || (isStoredBefore && n.Earliest <= report.TS)
}

// The method at returns the minimum and maximum quantity that the fill may have had at the time of a report. The two
// differ if it is unclear whether the fill was busted or corrected before or after the report, for example because the
// timestamps are equal. Callers accept the whole range, to avoid a false warning.
func (f amendedFill) at(report Moment) (least, most int64) {
	least = f.qty
	for net := f.net; net != nil; net = net.Before {
		if net.mayPrecede(report) {
			least, most = min(least, net.Qty), max(most, net.Qty)
		}
		if net.TS < report.TS && net.precedes(report) {
			return least, most
		}
	}
	return least, max(most, f.qty)
}

// filledAt returns the order's filled quantity at the time of a report. A fill whose bust or correction may have come
// either before or after the report counts with its smallest quantity.
func (s *orderState) filledAt(report Moment) int64 {
	filled, unqueued := s.filled, s.more.amended
	if len(unqueued) > unqueuedAmendmentsMax {
		if s.more.queue == nil {
			s.more.queue = new(amendmentQueue)
		}
		s.more.queue.advance(s.more.amended, report)
		filled, unqueued = filled+s.more.queue.excess, s.more.queue.chains
	}
	for _, fill := range unqueued {
		least, _ := fill.at(report)
		filled += least - fill.net.Qty
	}
	return filled
}

// unqueuedAmendmentsMax is the number of amended fills up to which each report of an order examines them all.
const unqueuedAmendmentsMax = 64

// An amendmentQueue lets the reports of an order, which come by time, examine only the amendments that are due.
type amendmentQueue struct {
	taken         int           // how many of the order's amended fills the queue has
	excess        int64         // their quantity so far, less their final quantity
	byTime, bySeq dueAmendments // those that a bust or correction will still reduce
	chains        []amendedFill // those with several amendments, which have no single moment
}

func (q *amendmentQueue) advance(amended []amendedFill, report Moment) {
	for _, fill := range amended[q.taken:] {
		if fill.net.Before != nil {
			q.chains = append(q.chains, fill)
			continue
		}
		change := fill.qty - fill.net.Qty
		q.excess += change
		if change > 0 {
			heap.Push(&q.byTime, dueAmendment{fill.net.TS, fill.net, &change})
			heap.Push(&q.bySeq, dueAmendment{int64(fill.net.Seq), fill.net, &change})
		}
	}
	q.taken = len(amended)
	for _, due := range []*dueAmendments{&q.byTime, &q.bySeq} {
		for len(*due) > 0 && (*(*due)[0].change == 0 || (*due)[0].net.mayPrecede(report)) {
			change := heap.Pop(due).(dueAmendment).change
			q.excess, *change = q.excess-*change, 0
		}
	}
}

type dueAmendment struct {
	key    int64
	net    *NetFill
	change *int64 // by which it reduces its fill; 0 once either heap has yielded it
}

// dueAmendments is a heap.Interface.
type dueAmendments []dueAmendment

func (h dueAmendments) Len() int           { return len(h) }
func (h dueAmendments) Less(i, j int) bool { return h[i].key < h[j].key }
func (h dueAmendments) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *dueAmendments) Push(x any)        { *h = append(*h, x.(dueAmendment)) }

func (h *dueAmendments) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}

// wasReducedBefore reports whether a bust or correction reduced a fill after the order's last report and before e.
func (s *orderState) wasReducedBefore(e *Event) bool {
	if s.more == nil {
		return false
	}
	for _, f := range slices.Backward(s.more.amended) { // most concern a recent fill
		if f.net.Qty < f.qty && !f.net.precedes(Moment{s.decided, s.last}) && f.net.precedes(e.moment()) {
			return true
		}
	}
	return false
}

// settleAmendment applies the order status that was reported with the last bust or correction.
func (s *orderState) settleAmendment() {
	last := s.more.amendment
	if last == nil {
		return
	}
	hasLaterRest := s.notes&flagLeaves != 0 && last.precedes(s.more.leavesAt)
	switch {
	case hasLaterRest:
		s.notes &^= noteReopened
	case last.Flags&fixrecord.Endings != 0:
		s.applyEnding(last.Flags)
	case s.ending == shapes.Execute && !last.precedes(Moment{s.decided, s.last}):
		s.ending = 0
	}
}
