package orders

import (
	"cmp"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/shapes"
)

// A matching engine stores what it has decided by itself beside its trades: a rejection, an expiry, or the cancellation
// that prevents a self-trade. This file applies those decisions to the requests of the other stream.
//
// A rejection answers the last request for its order, and takes back only that request:
//
//	limit 100, reject                the order is rejected
//	limit 100, replace 60, reject    100 are open
//	limit 100, cancel, reject        100 are open
//	limit 100, limit 5, reject       the second order has the first one's ID and is rejected; 100 are open

// A request is what a rejection would take back.
type request uint8

const (
	unknownRequest request = iota // there is none, or its effect is no longer known
	entryRequest
	cancelRequest
	changeRequest // a replacement or a reduction: see rareOrderState.beforeChange
	tiedChange    // a change with the time of the request before it, so that a rejection may answer either
	idleRequest   // a rejection would change nothing, because the order has ended in any case
)

// formerTerms are what a change has overwritten.
type formerTerms struct {
	orderTerms
	left, filled int64
	order        ID
}

// isDecision reports whether an event of the stream of fills is no fill.
func (e *Event) isDecision() bool { return e.IsFill && !e.IsTrade() }

func (s *orderState) hasEnded() bool {
	isUsedUp := s.left == 0 && s.replacement != fillIsUnplaced
	return s.hasStart && (isUsedUp || s.ending != 0)
}

// isUnsettled reports whether an order must be kept even if it is closed: see Rules.UnsettledSince.
func (t *Table) isUnsettled(s *orderState) bool {
	return t.UnsettledSince != nil && s.last >= *t.UnsettledSince
}

// refusesReplacement follows the requests of an order whose answers are in the same stream. It reports whether e is a
// rejection that directly follows a replacement. That replacement may have been a request, which is now refused, or an
// event, after which something else is refused.
func (t *Table) refusesReplacement(s *orderState, e *Event) bool {
	wasReplaced := s.request == changeRequest || s.request == tiedChange
	switch {
	case t.HasDecisions, e.Kind == shapes.Memo, e.Kind == shapes.Pending: // with decisions, takeRequest follows them
	case e.Kind == shapes.Replace:
		s.request = changeRequest
	default:
		s.request = unknownRequest
	}
	return e.Kind == shapes.Reject && wasReplaced && s.hasStart && !s.hasEnded() && !differ(e.Client, s.client)
}

// takeRequest prepares an order for the rejection of e. It reports whether e can still change the order.
func (t *Table) takeRequest(s *orderState, e *Event) (applies bool) {
	isTied := s.notes&flagBegun != 0 && s.last == e.TS
	var next request
	switch {
	case e.Enters() && !s.isAccepted:
		next = entryRequest
	case e.Kind != shapes.Cancel && e.Kind != shapes.Replace && e.Kind != shapes.Reduce:
		return true
	case s.hasEnded():
		s.request, s.earlierRequest = idleRequest, s.request
		return false
	case e.Kind == shapes.Cancel && isTied:
		next = idleRequest
	case e.Kind == shapes.Cancel:
		next = cancelRequest
	case isTied:
		next = tiedChange
	default:
		next = changeRequest
		if t.rare(s).beforeChange == nil {
			s.more.beforeChange = new(formerTerms)
			t.uncharged += budget.Footprint[formerTerms]()
		}
		*s.more.beforeChange = formerTerms{s.terms(), s.left, s.filled, s.order}
	}
	s.request, s.earlierRequest = next, s.request
	return true
}

func (t *Table) applyDecision(s *orderState, e *Event) {
	switch {
	case e.Kind == shapes.Reject:
		t.applyRejection(s, e)
	case e.Kind == shapes.Cancel, e.Kind == shapes.Expire:
		if s.ending == 0 || s.ending == shapes.Cancel {
			s.ending = e.Kind
		}
		s.request, s.earlierRequest = idleRequest, idleRequest
	case e.Kind == shapes.Reduce:
		s.reduce(e.Qty)
	case e.Kind == shapes.Replace:
		if !s.hasEnded() {
			s.px, s.qty, s.left = cmp.Or(e.Px, s.px), s.qty-s.left+e.Qty, e.Qty
		}
	case e.Enters() && e.Kind != shapes.New: // the engine enters the order, which it has held back if that is a stop
		s.trigger()
	case e.Kind == shapes.New, e.Kind == shapes.Pending, e.Kind == shapes.Memo: // an acknowledgement
	default:
		s.notes |= noteUnclear
	}
}

func (t *Table) applyRejection(s *orderState, e *Event) {
	answered := s.request
	s.request, s.earlierRequest = s.earlierRequest, unknownRequest
	if s.request == changeRequest && answered == changeRequest { // the later change has overwritten the former terms
		s.request = unknownRequest
	}
	switch {
	case s.filled == 0 && (answered == entryRequest || !s.hasStart): // without a start, the request named no order
		s.ending = shapes.Reject
		t.returnID(s, e)
	case answered == entryRequest: // the engine has refused the rest
		s.ending = shapes.Cancel
	case answered == cancelRequest:
		s.ending = 0
	case answered == changeRequest:
		old := s.more.beforeChange
		s.px, s.qty, s.order, s.ending = old.px, old.qty, old.order, 0
		s.left = max(0, old.left-(s.filled-old.filled))
	case answered == tiedChange, answered == unknownRequest && !s.hasEnded():
		s.ending = 0
		s.notes |= noteUnclear
	}
}

// takenName is the key in Table.shared of the open order that has lost an ID to the last order with that ID.
func takenName(id ID) sharedName { return tableName{OrderIDs, id}.of(0, 0).behind() }

// takeID is called when a new order enters with the ID of another.
func (t *Table) takeID(id ID) {
	key := takenName(id)
	holder, _ := t.owner(t.ids, id)
	if holder == nil || holder.left == 0 || holder.ending != 0 {
		if t.shared[key] != 0 {
			t.shared[key] = 0
		}
		return
	}
	if t.shared == nil {
		t.shared = map[sharedName]uint64{}
	}
	if _, isCharged := t.shared[key]; !isCharged {
		t.uncharged += sharedNameBytes
	}
	t.shared[key] = ownerValue(holder, 0)
}

// returnID gives the ID of a rejected order back to the open order that has had it.
func (t *Table) returnID(rejected *orderState, e *Event) {
	id := cmp.Or(rejected.order, e.Order)
	holder, _ := t.resolve(t.shared[takenName(id)])
	if owner, _ := t.owner(t.ids, id); holder == nil || owner != rejected {
		return
	}
	t.ids.Value(uint32(id - 1))[0], t.shared[takenName(id)] = ownerValue(holder, 0), 0
	if holder.more != nil && holder.more.hasLostID {
		holder.notes, holder.more.hasLostID = holder.notes&^noteUnclear, false
	}
}
