package query

import (
	"cmp"
	"slices"
)

// With LifecycleOptions.History, an order's fills stay as they are stored, and their amendments are listed too. Those
// come from the amender, because a bust need not name its order.

// restoreTrades drops the edits of the trades that the events amend. The amendments' own records stay removed.
func (q *Query) restoreTrades(amendments []Event) {
	trades := map[recordPlace]bool{}
	for _, e := range amendments {
		trades[e.trade] = true
	}
	for i, v := range q.snapshots() {
		if list := q.edits[v]; list != nil {
			q.edits[v] = slices.DeleteFunc(list, func(e tradeEdit) bool { return trades[recordPlace{i, e.seq}] })
		}
	}
}

// withAmendments merges amendments into the events by time. Each follows what it amends, whatever its own time.
func withAmendments(events, amendments []Event) []Event {
	if len(amendments) == 0 {
		return events
	}
	type version struct {
		time     int64
		quantity int192
	}
	current := map[recordPlace]version{}
	for _, e := range events {
		current[e.place()] = version{e.Time, e.Quantity.num}
	}
	for _, e := range amendments {
		before, listed := current[e.trade]
		if !listed {
			continue
		}
		e.Time = max(e.Time, before.time)
		after := version{time: e.Time}
		if !e.Amendment.Bust {
			after.quantity = e.Quantity.num
		}
		e.change = before.quantity.neg()
		e.change.add(after.quantity)
		current[e.trade] = after
		events = append(events, e)
	}
	slices.SortStableFunc(events, func(x, y Event) int { return cmp.Compare(x.Time, y.Time) })
	// The sort has left each amendment behind all other events of its time. A rebooked fill would then count twice.
	for i := range events {
		for k := i; k > 0 && events[k].precedes(&events[k-1]); k-- {
			events[k-1], events[k] = events[k], events[k-1]
		}
	}
	return events
}

// precedes reports whether e is an amendment that was stored before an event of the same time and of another trade.
func (e *Event) precedes(other *Event) bool {
	storedBefore := e.Stream == other.Stream && e.Seq < other.Seq
	return e.Amendment != nil && e.Time == other.Time && storedBefore && e.place() != other.place()
}

// place returns where an event's record is, or for an amendment that of its trade.
func (e *Event) place() recordPlace {
	if e.Amendment != nil {
		return e.trade
	}
	return recordPlace{e.Stream, e.Seq}
}

// fills returns what a trade or an amendment adds to the order's filled quantity.
func (e *Event) fills() int192 {
	if e.Amendment != nil {
		return e.change
	}
	return e.Quantity.num
}

// recordField returns a field of a record, or null if there is no such field.
func (q *Query) recordField(rec []byte, name string) Value {
	c, err := lookupStored(q.s, name)
	if err != nil {
		return Value{}
	}
	return fieldValue(uint64(storedBits(q.s, rec, c.id)), c.kind, c.scale)
}
