package query

import (
	"cmp"
	"slices"

	"example.com/ledger/internal/format/exact"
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
	// Events of one time are listed as they were stored, or a rebooked fill would count twice for a moment.
	type version struct {
		time     int64
		place    recordPlace
		quantity exact.Int
	}
	compare := func(x, y version) int {
		return cmp.Or(cmp.Compare(x.time, y.time), cmp.Compare(x.place.stream, y.place.stream),
			cmp.Compare(x.place.seq, y.place.seq))
	}
	current := map[recordPlace]version{}
	versions := make([]version, 0, len(events)+len(amendments)) // of each event
	for _, e := range events {
		stored := version{e.Time, e.place(), e.Quantity.num}
		current[e.place()], versions = stored, append(versions, stored)
	}
	for _, e := range amendments {
		before, listed := current[e.trade]
		if !listed {
			continue
		}
		after := version{time: max(e.Time, before.time), place: recordPlace{e.Stream, e.Seq}}
		if compare(after, before) < 0 {
			after.place = before.place
		}
		if !e.Amendment.Bust {
			after.quantity = e.Quantity.num
		}
		e.Time = after.time
		e.change = before.quantity.Neg()
		e.change.Add(after.quantity)
		current[e.trade], versions = after, append(versions, after)
		events = append(events, e)
	}
	order := make([]int, len(events))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(x, y int) int { return cmp.Or(compare(versions[x], versions[y]), cmp.Compare(x, y)) })
	sorted := make([]Event, len(events))
	for i, from := range order {
		sorted[i] = events[from]
	}
	return sorted
}

// place returns where an event's record is, or for an amendment that of its trade.
func (e *Event) place() recordPlace {
	if e.Amendment != nil {
		return e.trade
	}
	return recordPlace{e.Stream, e.Seq}
}

// fills returns what a trade or an amendment adds to the order's filled quantity.
func (e *Event) fills() exact.Int {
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
	stored := storedBits(q.s, rec, c.id)
	if null, ok := q.nulls[name]; ok && null == stored {
		return Value{scale: c.scale, digits: c.scale}
	}
	return fieldValue(uint64(stored), c.kind, c.scale)
}
