package query

import (
	"cmp"
	"fmt"
	"slices"

	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

const (
	// closedGroupsKept is how many groups stay after their orders have closed, for late trades and cancellations.
	closedGroupsKept = 4096
	// groupBytesMax limits the records of one group, which each of its new records replays.
	groupBytesMax = 4 << 20
	// keyBytes is about the memory of an ID, with its share of a group and of the rows.
	keyBytes = 1024
	// linkedRecordBytes is the memory of a record besides its row.
	linkedRecordBytes = 48
)

// An OrderPlace is the first record of an order, which gives the order its place in a list.
type OrderPlace struct {
	turn      int64
	partition int
	seq       stream.Seq
}

// Compare orders two places as a list does.
func (p OrderPlace) Compare(other OrderPlace) int {
	return cmp.Or(cmp.Compare(p.turn, other.turn), cmp.Compare(p.partition, other.partition), cmp.Compare(p.seq, other.seq))
}

// A linkedRecord is a record of a group.
type linkedRecord struct {
	turn      int64 // see orders_live_times.go
	partition int
	row       []byte
}

func (r linkedRecord) seq() stream.Seq { return stream.Seq(schema.Seq(r.row)) }

func (r linkedRecord) place() orders.Place {
	return orders.Place{Stream: r.partition, Seq: schema.Seq(r.row)}
}

func (r linkedRecord) orderPlace() OrderPlace { return OrderPlace{r.turn, r.partition, r.seq()} }

// compare orders the records of one stream as a replay does.
func (r linkedRecord) compare(other linkedRecord) int {
	return r.orderPlace().Compare(other.orderPlace())
}

func bytesOfRecords(records []linkedRecord) int64 {
	if len(records) == 0 {
		return 0
	}
	return int64(len(records) * (len(records[0].row) + linkedRecordBytes))
}

// insertRecord keeps records in the order of a replay, and has each once.
func insertRecord(records []linkedRecord, record linkedRecord) (_ []linkedRecord, isNew bool) {
	at, isFound := slices.BinarySearchFunc(records, record, linkedRecord.compare)
	if isFound {
		return records, false
	}
	return slices.Insert(records, at, record), true
}

// An orderGroup has all records that a chain of equal IDs links. Most groups are one order.
type orderGroup struct {
	keys    []orderKey
	records [2][]linkedRecord // of the orders and the fills
	open    []OrderPlace      // of each order that may be open

	isChanged   bool // since the last replay
	mayBeUnsure bool // see LiveOrders.mayBeUnsure
	queued      int  // its entries in orderGroups.closed
}

func (g *orderGroup) bytes() int64 {
	return bytesOfRecords(g.records[ofOrders]) + bytesOfRecords(g.records[ofFills]) + int64(len(g.keys)*keyBytes)
}

// placeOf returns the place of the order that begins with a record of the group.
func (g *orderGroup) placeOf(first orders.Place) OrderPlace {
	for _, record := range g.records[ofOrders] {
		if record.place() == first {
			return record.orderPlace()
		}
	}
	return OrderPlace{partition: first.Stream, seq: stream.Seq(first.Seq)}
}

// orderGroups has the groups with open orders, and those that have closed last.
type orderGroups struct {
	mem     *Budget
	byID    map[orderKey]*orderGroup
	changed []*orderGroup
	closed  []*orderGroup // oldest first
}

// all yields each group that has an ID. The caller may forget it.
func (gs *orderGroups) all(yield func(*orderGroup) bool) {
	for key, g := range gs.byID {
		if key == g.keys[0] && !yield(g) {
			return
		}
	}
}

// add gives a record to the groups of its IDs, unless they have it. A record of the orders joins those groups, and add
// returns the result. A fill joins none, because neither of its orders depends on the other.
func (gs *orderGroups) add(source int, record linkedRecord, keys []orderKey) (g *orderGroup, _ error) {
	if len(keys) == 0 && source == ofOrders { // an execution of a statement
		g = new(orderGroup)
		return g, gs.insert(g, source, record)
	}
	for _, key := range keys {
		other := gs.byID[key]
		if other == nil {
			other = g
			if g == nil || source == ofFills {
				other = new(orderGroup)
			}
			other.keys, gs.byID[key] = append(other.keys, key), other
			if err := gs.mem.Reserve(keyBytes); err != nil {
				return nil, err
			}
		}
		if g == nil || source == ofFills {
			g = other
		} else if other != g {
			g = gs.join(g, other)
		}
		if err := gs.insert(g, source, record); err != nil {
			return nil, err
		}
	}
	return g, nil
}

func (gs *orderGroups) insert(g *orderGroup, source int, record linkedRecord) error {
	gs.noteChanged(g)
	var isNew bool
	if g.records[source], isNew = insertRecord(g.records[source], record); !isNew {
		return nil
	}
	if len(g.records[source])*len(record.row) > groupBytesMax {
		return fmt.Errorf("%w: too many records are linked to record %d", ErrNotLive, record.seq())
	}
	return gs.mem.Reserve(int64(len(record.row) + linkedRecordBytes))
}

func (gs *orderGroups) noteChanged(g *orderGroup) {
	if !g.isChanged {
		g.isChanged, gs.changed = true, append(gs.changed, g)
	}
}

// join moves the smaller of two groups into the other, and returns that.
func (gs *orderGroups) join(g, other *orderGroup) *orderGroup {
	if g.bytes() < other.bytes() {
		g, other = other, g
	}
	before := g.bytes() + other.bytes()
	for source, records := range other.records {
		for _, record := range records {
			g.records[source], _ = insertRecord(g.records[source], record)
		}
	}
	for _, key := range other.keys {
		gs.byID[key] = g
	}
	g.keys, g.open = append(g.keys, other.keys...), append(g.open, other.open...)
	g.mayBeUnsure = g.mayBeUnsure || other.mayBeUnsure
	*other = orderGroup{}
	gs.mem.Release(before - g.bytes()) // a trade between both groups was in each
	return g
}

// takeChanged returns the groups that need a replay. The result is valid until the next call of add.
func (gs *orderGroups) takeChanged() []*orderGroup {
	changed := slices.DeleteFunc(gs.changed, func(g *orderGroup) bool { return !g.isChanged })
	gs.changed = changed[:0]
	return changed
}

func (gs *orderGroups) noteReplayed(g *orderGroup) {
	g.isChanged = false
	switch {
	case len(g.keys) == 0: // no record can name it
		gs.forget(g)
	case len(g.open) == 0:
		g.queued++
		gs.closed = append(gs.closed, g)
	}
}

// evict forgets the groups that have closed longest ago.
func (gs *orderGroups) evict() {
	for ; len(gs.closed) > closedGroupsKept; gs.closed = gs.closed[1:] {
		g := gs.closed[0]
		gs.closed[0] = nil
		g.queued--
		if g.queued == 0 && len(g.open) == 0 {
			gs.forget(g)
		}
	}
}

// forget removes a group. A record that names one of its IDs recalls it.
func (gs *orderGroups) forget(g *orderGroup) {
	for _, key := range g.keys {
		delete(gs.byID, key)
	}
	gs.mem.Release(g.bytes())
	*g = orderGroup{}
}
