package orders

import (
	"math"
	"slices"

	"example.com/ledger/internal/format/exact"
	"example.com/ledger/shapes"
)

// Statuses are the values of Row.Status. The first three can trade.
var Statuses = []string{"pending", "open", "partial", "filled", "cancelled", "rejected", "expired", "unknown"}

// A Row is the state of a settled order. Its numbers have the scales of the events.
type Row struct {
	ID, Client              ID
	Account, Symbol, Source int64
	Side                    shapes.Side
	SidePlace               uint16 // that of the order's events

	Price, Quantity int64     // 0 if no record has stated them
	Filled          int64     // see KnowsFills
	Open            int64     // negative if it is not known
	Value           exact.Int // of the fills; see HasAverage
	Status          string    // one of Statuses
	StatusKey       *int64    // that of the state that has decided the row, or nil

	Entry, FirstFill, Last int64 // times

	KnowsTerms    bool // the readings of the records agree on Price and Quantity
	KnowsFills    bool
	HasAverage    bool
	HasStart      bool // and so an Entry
	HasFirstFill  bool
	AwaitsTrigger bool // it is a stop order that is not in the book yet
	IsUndecided   bool // the status is unknown, or a value is missing for a reason that Notes gives
	Notes         []string

	Matched uint64 // the union of the Annotations.Matched of the order's events
	Tags    []int  // likewise, in no particular order
}

// Counts are what Select has left.
type Counts struct {
	Notes   map[string]int // the orders with each note
	Unknown int            // the orders that may or may not be open

	Strays, Matched int // the references from fills that have found no order, and the others, of all orders
}

// Select narrows down the settled orders that All yields: to those that may be open, and to those that pass a test,
// which may be nil.
func (t *Table) Select(onlyOpen bool, test func(*Row) bool) Counts {
	counts := Counts{Notes: map[string]int{}}
	counts.Matched, counts.Strays = t.FillCounts()
	var row Row
	for s := range t.all {
		_, open := t.statusOf(s)
		isExcluded := (onlyOpen && open == 0 && !t.isDoubted(s)) || t.isHidden(s)
		s.isSelected = s.isSelected && !isExcluded && (test == nil || test(t.describe(&row, s)))
		if !s.isSelected {
			continue
		}
		for note := range s.notes.all {
			counts.Notes[note]++
		}
		if open == openUnknown {
			counts.Unknown++
		}
	}
	return counts
}

// isDoubted reports whether the caller doubts the state of a settled order.
func (t *Table) isDoubted(s *orderState) bool {
	return t.IsDoubted != nil && t.IsDoubted(t.describe(&t.preview.row, s))
}

// All yields the selected orders, by their first record. Each Row is valid until the next.
func (t *Table) All(yield func(*Row) bool) {
	var row Row
	for s := range t.all {
		if s.isSelected && !yield(t.describe(&row, s)) {
			return
		}
	}
}

// OrderRecords are the records of one order.
type OrderRecords struct {
	Places       []Origin // also those of its busts and corrections
	Row          *Row     // only from OpenRecords
	ID           ID       // only from AllRecords
	Source       int64
	HasStart     bool
	HasGap       bool
	HasStray     bool // a fill contradicts the order
	HasEarlyFill bool // a record of the stream of fills is older than the order
	IsClosed     bool // but a later record may open the order again: see Rules.UnsettledSince
}

// OpenRecords yields the records of each order that may be open, now or later, if the table has kept them.
func (t *Table) OpenRecords(yield func(OrderRecords) bool) {
	var row Row
	for s := range t.all {
		_, open := t.statusOf(s)
		isClosed := (open == 0 && !t.isDoubted(s)) || t.isHidden(s)
		if !s.isSelected || (isClosed && !t.isUnsettled(s)) {
			continue
		}
		records := OrderRecords{Places: s.more.records, Source: s.source, HasStart: s.hasStart, IsClosed: isClosed,
			HasGap: s.notes&noteGap != 0, HasStray: s.unsure&unsureByFill != 0, HasEarlyFill: s.hasEarlyFill,
			Row: t.describe(&row, s)}
		if !yield(records) {
			return
		}
	}
}

// AllRecords yields the records of each order, if the table has kept them. The orders need not be settled.
func (t *Table) AllRecords(yield func(OrderRecords) bool) {
	for s := range t.all {
		if s.more == nil {
			continue
		}
		if !yield(OrderRecords{Places: s.more.records, ID: s.order, Source: s.source, HasGap: s.notes&noteGap != 0}) {
			return
		}
	}
}

func (t *Table) statusOf(s *orderState) (status string, open int64) {
	if t.HoldsStates {
		return s.reportedStatus()
	}
	return s.status()
}

func (s *orderState) knowsFills() bool {
	return s.notes&(noteNoFills|noteLegs|noteShrunk) == 0 && s.filled != Unreported && s.unsure&unsureFilled == 0
}

// describe writes the state of s into r, and returns r.
func (t *Table) describe(r *Row, s *orderState) *Row {
	r.ID, r.Client, r.Account, r.Symbol, r.Source = s.order, s.client, s.account, s.sym, s.source
	r.Side, r.SidePlace = s.side, s.sidePlace
	r.Price, r.Quantity, r.Filled, r.Value = s.px, s.qty, s.filled, s.value
	r.Status, r.Open = t.statusOf(s)
	r.Entry, r.FirstFill, r.Last = s.entry, s.firstFill, s.lastEvent
	r.KnowsTerms, r.KnowsFills, r.HasStart = s.unsure&unsureTerms == 0, s.knowsFills(), s.hasStart
	r.StatusKey, r.Matched, r.Tags = nil, 0, nil
	r.AwaitsTrigger = s.stop != 0
	hasSurplus := false
	if more := s.more; more != nil {
		r.StatusKey, r.Matched, r.Tags, hasSurplus = &more.report.Key, more.matched, more.events, more.surplus > 0
	}
	hasPrices := !t.HoldsStates || t.FillsApart || s.hasAllLastFills()
	r.HasAverage = r.KnowsFills && hasPrices && !hasSurplus && s.filled != 0 && s.notes&(noteUnpriced|noteUnstored) == 0
	r.HasAverage = r.HasAverage && !s.isSpread
	r.HasFirstFill = hasPrices && s.firstFill != math.MaxInt64 && s.notes&noteUnstored == 0
	lacksAverage := s.notes&(noteUnpriced|noteUnstored|noteSurplus|noteLegs|noteShrunk) != 0 && !r.HasAverage
	r.IsUndecided = r.Status == "unknown" || s.unsure != 0 || lacksAverage
	r.Notes = r.Notes[:0]
	if s.notes&notesPrinted != 0 {
		r.Notes = slices.AppendSeq(r.Notes, s.notes.all)
	}
	if s.unsure&unsureByFill != 0 {
		r.Notes = append(r.Notes, "contradicting fill")
	}
	if s.hasUnplacedFill() {
		r.Notes = append(r.Notes, "fill or replacement first")
	}
	return r
}
