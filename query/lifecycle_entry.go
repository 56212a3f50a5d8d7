package query

import (
	"errors"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// gapsPrecede reports whether some events begin with the entry of their order, and all missing records are earlier.
// Then none of those is about the order. fills may be nil.
func gapsPrecede(orders, fills *Query, events []Event) bool {
	if len(events) == 0 || events[0].Fill || !orders.isEntry(events[0].Record) {
		return false
	}
	entry := events[0]
	isEarlier := func(v *stream.Snapshot) bool {
		isUnreadable := func(gap stream.DroppedError) bool { return errors.Is(&gap, stream.ErrTiered) }
		return v.Horizon() == 0 && !slices.ContainsFunc(v.Dropped(), isUnreadable) && v.GoneUntil(0) < entry.Time
	}
	for i, v := range orders.snapshots() {
		if i != entry.Stream && !isEarlier(v) {
			return false
		}
	}
	own := orders.snapshots()[entry.Stream]
	mayBeUnordered := orders.holdsExecutions() && own.GoneUntil(0) > entry.Time // logs are imported in any order
	endsAfterEntry := func(gap stream.DroppedError) bool { return gap.To > entry.Seq }
	if mayBeUnordered || own.Horizon() > entry.Seq || slices.ContainsFunc(own.Dropped(), endsAfterEntry) {
		return false
	}
	return fills == nil ||
		!slices.ContainsFunc(fills.snapshots(), func(v *stream.Snapshot) bool { return !isEarlier(v) })
}

// isEntry reports whether a record can only be the first of its order.
func (q *Query) isEntry(rec []byte) bool {
	if prior := q.role(roles.Prior); prior.Name != "" && !isZeroBytes(prior.Bytes(rec)) {
		return false
	}
	r := q.resolver()
	if !r.HoldsStates() {
		kinds := q.codes(roles.Kind)
		if kinds.Field.Name == "" {
			return true
		}
		e := orders.Event{Kind: shapes.Kind(kinds.In(rec))}
		return e.Enters() || e.Opens()
	}
	filled, statuses := q.role(roles.Filled), q.codes(roles.Status)
	if filled.Name == "" {
		return statuses.Field.Name != "" && isEntryWord(statuses, rec)
	}
	total := q.recordField(rec, filled.Name)
	status := statusIn(statuses, rec)
	return isZeroValue(total) && (status == roles.StatusOpen || status == roles.StatusRejected)
}

// statusIn returns the status of a record. Without such a field, every order counts as open.
func statusIn(statuses roles.Codes, rec []byte) int64 {
	if statuses.Field.Name == "" {
		return roles.StatusOpen
	}
	return statuses.In(rec)
}

func isZeroValue(v Value) bool { return v.Cmp(WholeValue(0)) == 0 }

// isEntryWord reports whether a status means open, and neither partly filled nor that a request is pending.
func isEntryWord(statuses roles.Codes, rec []byte) bool {
	word := statusText(statuses, rec)
	return statuses.In(rec) == roles.StatusOpen && !isPartialWord(word) && !isRequestWord(word)
}

// statusText returns the stored status of a record as it is written, or "".
func statusText(statuses roles.Codes, rec []byte) string {
	if statuses.Field.Name == "" {
		return ""
	}
	own := statuses.Field.Bytes(rec)
	for _, v := range statuses.Values {
		other := make([]byte, len(rec))
		statuses.Put(other, v)
		if slices.Equal(statuses.Field.Bytes(other), own) {
			return v.Text
		}
	}
	return ""
}

func isRequestWord(text string) bool {
	word := roles.Fold(text)
	return word == "pendingcancel" || word == "pendingreplace"
}
