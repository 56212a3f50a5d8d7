package orders

import (
	"errors"
	"math"

	"example.com/ledger/internal/base/budget"
)

// Annotations are what a caller says about an order through one of its events. The order collects those of all its
// events.
type Annotations struct {
	IsExcluded bool   // this event does not select its order; another may
	Matched    uint64 // see Row.Matched
	Tags       []int  // see Row.Tags
	Opening    OpeningSides
	HasGap     bool // the order may have lost records
	HasStray   bool // a fill that contradicts the order has named it before the opening
	IsPunctual bool // the event is a saved fill that is not older than the orders for which it was saved
}

// OpeningSides say on which sides of an opening an order has records. An opening is a list of all orders that were open
// at some point, whose events stand in for all earlier ones.
type OpeningSides uint8

// The sides of an opening. An event of one of its orders is also before it.
const (
	BeforeOpening OpeningSides = 1 << iota
	InOpening
	AfterOpening
)

// fillCounts count the references from fills to orders.
type fillCounts struct {
	matched, strays int // how many fills found their order, and how many did not and will not be retried
}

// Apply gives an event to its order, which may be a new one. A fill that finds no order waits for EndFills. The
// error may be a RecordError, ErrUnordered, or that of the budget.
func (t *Table) Apply(e *Event) error {
	if e.FollowsGap {
		t.beforeGap, e.FollowsGap = t.count, false
	}
	s, err := t.orderOf(e)
	if s == nil {
		return err
	}
	if t.Annotate == nil {
		s.isSelected = true
	} else if !t.takeAnnotations(s, e, t.Annotate(e)) {
		return nil
	}
	if t.KeepsRecords {
		t.keepRecord(s, e)
	}
	if e.IsFill {
		if e.IsTrade() {
			t.fillCounts.matched++
		}
		s.hasEarlyFill = s.hasEarlyFill || e.TS < s.entry
		t.compareFill(s, e)
	} else if f := t.forgetting; f != nil && f.candidates != nil {
		t.noteCandidate(s, e, f.candidates)
	}
	if t.IsReports && s.notes&flagBegun == 0 {
		if err := t.LearnDays(e.Source); err != nil {
			return err
		}
	}
	return t.apply(s, e)
}

// takeAnnotations returns false for a fill from before the opening that has found a later order with its ID. An opening
// has each fill for only one of its two orders.
func (t *Table) takeAnnotations(s *orderState, e *Event, m Annotations) (belongs bool) {
	if m.Opening != 0 {
		more := t.rare(s)
		if e.isDecision() && m.Opening == BeforeOpening {
			// An open order was saved with its own decisions, so for that order this one can only answer a request that
			// was stored later. No decision answers an order that is newer than itself.
			mayAnswer := more.opening&InOpening == 0 || more.opening&AfterOpening != 0
			return mayAnswer && s.entry <= e.TS
		}
		if e.IsFill && m.Opening != AfterOpening {
			return s.entry <= e.TS || (more.opening&BeforeOpening != 0 && !m.IsPunctual)
		}
		more.opening |= m.Opening
	}
	if m.Matched != 0 || m.Tags != nil {
		more := t.rare(s)
		more.matched, more.events = more.matched|m.Matched, append(more.events, m.Tags...)
	}
	if m.HasGap {
		s.notes |= noteGap
	}
	if m.HasStray {
		s.contradict()
	}
	s.isSelected = s.isSelected || !m.IsExcluded
	return true
}

// isHidden reports whether an order was closed at the opening, and nothing since has changed that.
func (t *Table) isHidden(s *orderState) bool {
	if !t.HasOpening || s.more.opening&InOpening != 0 {
		return false
	}
	return s.more.opening&AfterOpening == 0 || (t.IsOpeningWhole && !s.hasStart)
}

// keepRecord adds the record of an event to those of its order, with its busts and corrections.
func (t *Table) keepRecord(s *orderState, e *Event) {
	more := t.rare(s)
	before := cap(more.records)
	more.records = append(more.records, e.Origin)
	for net := e.Net; net != nil; net = net.Before {
		more.records = append(more.records, Origin{net.Place, e.IsFill})
	}
	t.uncharged += int64(cap(more.records)-before) * budget.Footprint[Origin]()
}

// Settle computes the final state of each order after the last event, and adds a note to orders that share an ID.
// endsInGap means that records are missing after that event. habits is called only if a bust needs them.
func (t *Table) Settle(endsInGap bool, habits func() (map[int64]BustHabit, error)) error {
	if endsInGap {
		t.beforeGap = t.count
	}
	isOneDay := true // all orders have the same session and day, so none can be the continuation of another
	for s := range t.all {
		t.settle(s, math.MaxUint32)
		isOneDay = isOneDay && t.isLikeFirst(s)
	}
	if t.HoldsStates {
		t.doubtFollowed()
	}
	if !t.IsReports {
		t.doubtSymbolless()
		return nil
	}
	if !isOneDay {
		if err := t.noteNamesakes(); err != nil {
			return err
		}
	}
	return t.settleBustedRests(habits)
}

// isLikeFirst reports whether an order has the session and the day of the table's first.
func (t *Table) isLikeFirst(s *orderState) bool {
	return s.day == t.states.At(1).day && s.source == t.states.At(1).source
}

// Assign applies an execution report for a caller that only groups records. It returns a number for the order, which
// Survivor makes final. A bust or correction changes no order. isOwn is false if its IDs may not be the order's.
func (t *Table) Assign(e *Event, amends bool) (order uint32, isOwn bool, _ error) {
	if amends {
		if s := t.orderOfAmendment(e); s != nil {
			return s.number, false, nil
		}
		if err := t.states.Extend(t.mem, int(t.count)+2); err != nil {
			return 0, false, err
		}
		return t.add(e).number, true, nil
	}
	s, err := t.orderOf(e)
	if err != nil {
		return 0, false, err
	}
	err = t.apply(s, e)
	if _, isOfSum := errors.AsType[RecordError](err); isOfSum { // a list of records needs no valid sum
		err = nil
	}
	return s.number, true, err
}

// Survivor returns the number of the order into which the order with a number was merged, or that number itself.
func (t *Table) Survivor(order uint32) uint32 {
	s, _ := t.resolve(uint64(order))
	return s.number
}
