package query

import (
	"slices"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/shapes"
)

// This file has the two events that move the base of the totals in a stream of executions: a replacement after which
// the totals restart, and a bust or correction.

// netFilled returns the filled quantity. Unlike knownFilled, it ignores the reported total of an amended order, which
// may predate the amendment.
func (s *orderState) netFilled() int64 {
	if s.notes&markAmended != 0 {
		return s.filled
	}
	return s.knownFilled()
}

// restartsTotals reports whether a replacement restarts CumQty at 0. For example, after 70 of 100 are filled, it reports
// the quantity 30 and a CumQty of 0. A delayed report of a replacement before the fills looks the same, so the IDs, the
// times and the stored order decide.
func (s *orderState) restartsTotals(e *orderEvent) bool {
	isUntraded := e.kind == shapes.Replace && e.CumQty == 0 && e.HasLeaves && e.Leaves == e.qty
	if !isUntraded || s.netFilled() == 0 || s.isOver() || e.flags&shapes.FlagImplied != 0 {
		return false
	}
	isStoredLater := e.stream != s.decided.stream || e.seq > s.decided.seq
	if e.prior != 0 && e.prior == s.fillClient { // the last fill has the ClOrdID that the report replaces
		return isStoredLater || e.ts > s.last
	}
	hasTraded := e.client != 0 && e.client == s.fillClient
	isNext := (e.prior == s.client && !hasTraded) || differ(e.order, s.order)
	return isNext && isStoredLater && e.ts > s.last && e.flags&fixrecord.Late == 0
}

// rebase returns a report with totals that include the fills before the restart.
func (s *orderState) rebase(e orderEvent) orderEvent {
	base, filled, ordered := s.more.base, s.netFilled(), e.qty
	isFill := e.kind == shapes.Execute || e.isCopy()
	if isFill {
		filled, ordered = filled+e.qty, e.Quantity
	}
	// Some venues restart OrderQty, and still count all fills in the CumQty of a fill.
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
	if !isFill && e.qty != 0 {
		e.qty += base
	}
	return e
}

// An amendedFill has the quantity that a fill was reported with, and its amendments.
type amendedFill struct {
	qty int64
	net *netFill
}

// A moment is the time of a record, and its place in the stream.
type moment struct {
	recordPlace
	ts int64
}

func (e *orderEvent) moment() moment { return moment{e.recordPlace, e.ts} }

// precedes reports whether an amendment has taken effect before another record. An amendment that has only the time of
// its fill takes effect where it is stored.
func (n *netFill) precedes(other moment) bool {
	if n.lacksTime && n.stream == other.stream {
		return n.seq < other.seq
	}
	return n.ts < other.ts
}

// at returns the minimum and the maximum quantity of the fill at the time of a report. The order of an amendment and
// the report is in doubt if their times are equal, if the amendment lacks its own time and is stored later, or if it is
// stored earlier with a slightly later time. The range then covers both cases, so that the doubt causes no note.
func (f amendedFill) at(report moment) (least, most int64) {
	least = f.qty
	for net := f.net; net != nil; net = net.before {
		isStoredBefore := net.stream == report.stream && net.seq < report.seq
		if net.ts <= report.ts || (isStoredBefore && net.earliest <= report.ts) {
			least, most = min(least, net.qty), max(most, net.qty)
		}
		if net.ts < report.ts && net.precedes(report) {
			return least, most
		}
	}
	return least, max(most, f.qty)
}

// filledAt returns the minimum total of the order's fills at the time of a report.
func (s *orderState) filledAt(report moment) int64 {
	filled := s.filled
	for _, fill := range s.more.amended {
		least, _ := fill.at(report)
		filled += least - fill.net.qty
	}
	return filled
}

// wasReducedBefore reports whether an amendment has reduced a fill between the order's last report and another report.
func (s *orderState) wasReducedBefore(e *orderEvent) bool {
	return s.more != nil && slices.ContainsFunc(s.more.amended, func(f amendedFill) bool {
		return f.net.qty < f.qty && !f.net.precedes(moment{s.decided, s.last}) && f.net.precedes(e.moment())
	})
}

// settleAmendment takes the status that has come with the last bust or correction.
func (s *orderState) settleAmendment() {
	last := s.more.amendment
	if last == nil {
		return
	}
	hasLaterRest := s.notes&markLeaves != 0 && last.precedes(s.more.leavesAt)
	switch {
	case hasLaterRest:
		s.notes &^= noteReopened
	case last.flags&fixrecord.Endings != 0:
		s.applyEnding(last.flags)
	case s.ending == shapes.Execute && !last.precedes(moment{s.decided, s.last}):
		s.ending = 0
	}
}
