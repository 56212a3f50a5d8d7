package query

import (
	"fmt"
	"hash/maphash"
	"maps"
	"slices"
	"sort"

	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

const (
	// closedGroupsKept is how many groups stay after their orders have closed, for late trades and cancellations.
	closedGroupsKept = 4096
	// groupBytesMax limits the records of one group, which each of its new records replays.
	groupBytesMax = 4 << 20
	// keyBytes is about the memory of an ID, with its share of a group and of the printed rows.
	keyBytes = 768
)

// An orderGroup has all records that a chain of equal IDs links. Most groups are one order.
type orderGroup struct {
	keys    []orderKey
	records [2][]byte               // of the orders and the fills, in row form and in their stored order
	open    []stream.Seq            // the first record of each order that may be open
	turns   map[orders.Origin]int64 // of the records that wait for a later one: see turnOf

	isChanged bool // since the last replay
	isPinned  bool // it has records that only a checkpoint has
	queued    int  // its entries in orderGroups.closed
}

func (g *orderGroup) bytes() int64 {
	return int64(len(g.records[ofOrders]) + len(g.records[ofFills]) + len(g.keys)*keyBytes)
}

// orderGroups has the groups with open orders, and those that have closed last.
type orderGroups struct {
	mem     *Budget
	byID    map[orderKey]*orderGroup
	seen    idFilter // also has the IDs of the evicted groups
	widths  [2]int
	changed []*orderGroup
	closed  []*orderGroup // oldest first
}

// add gives a record to the groups of its IDs, unless they have it. A record of the orders joins those groups. A fill
// does not, because neither of its orders depends on the other.
func (gs *orderGroups) add(source int, record []byte, keys []orderKey) error {
	gs.widths[source] = len(record)
	var g *orderGroup
	for _, key := range keys {
		other := gs.byID[key]
		if other == nil {
			other = &orderGroup{keys: []orderKey{key}}
			gs.byID[key] = other
			gs.seen.add(hashOfKey(key.table, []byte(key.id)))
			if err := gs.mem.Reserve(keyBytes); err != nil {
				return err
			}
		}
		if g == nil || source == ofFills {
			g = other
		} else if other != g {
			g = gs.join(g, other)
		}
		if err := gs.insert(g, source, record); err != nil {
			return err
		}
	}
	return gs.chargeSeen()
}

func (gs *orderGroups) insert(g *orderGroup, source int, record []byte) error {
	gs.noteChanged(g)
	var isNew bool
	if g.records[source], isNew = insertRecord(g.records[source], record); !isNew {
		return nil
	}
	if len(g.records[source]) > groupBytesMax {
		return fmt.Errorf("%w: too many records are linked to record %d", ErrNotLive, schema.Seq(record))
	}
	return gs.mem.Reserve(int64(len(record)))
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
		for ; len(records) > 0; records = records[gs.widths[source]:] {
			g.records[source], _ = insertRecord(g.records[source], records[:gs.widths[source]])
		}
	}
	for _, key := range other.keys {
		gs.byID[key] = g
	}
	g.keys, g.open = append(g.keys, other.keys...), append(g.open, other.open...)
	if g.turns == nil {
		g.turns = other.turns
	} else {
		maps.Copy(g.turns, other.turns)
	}
	g.isPinned = g.isPinned || other.isPinned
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
	if len(g.open) == 0 && !g.isPinned {
		g.queued++
		gs.closed = append(gs.closed, g)
	}
}

// evict forgets the groups that have closed longest ago. A record that names one of their IDs recalls them.
func (gs *orderGroups) evict() {
	for ; len(gs.closed) > closedGroupsKept; gs.closed = gs.closed[1:] {
		g := gs.closed[0]
		gs.closed[0] = nil
		g.queued--
		if g.queued > 0 || len(g.open) > 0 || g.isPinned {
			continue
		}
		for _, key := range g.keys {
			delete(gs.byID, key)
		}
		gs.mem.Release(g.bytes())
		*g = orderGroup{}
	}
}

func (gs *orderGroups) chargeSeen() error {
	bytes := gs.seen.uncharged
	if bytes == 0 {
		return nil
	}
	gs.seen.uncharged = 0
	return gs.mem.Reserve(bytes)
}

// placeOfRecord returns the offset of the first of some records that has a sequence number or a later one.
func placeOfRecord(records []byte, width int, seq uint64) (offset int, isFound bool) {
	offset = width * sort.Search(len(records)/width, func(i int) bool { return schema.Seq(records[i*width:]) >= seq })
	return offset, offset < len(records) && schema.Seq(records[offset:]) == seq
}

// insertRecord keeps records in their stored order, and has each once.
func insertRecord(records, record []byte) (_ []byte, isNew bool) {
	offset, isFound := placeOfRecord(records, len(record), schema.Seq(record))
	if isFound {
		return records, false
	}
	return slices.Insert(records, offset, record...), true
}

// An idFilter tells most new IDs from those that it has seen, without a search of the stream. It is a chain of Bloom
// filters, each four times the size of the one before, that give an ID four bits of one word.
type idFilter struct {
	levels    [][]uint64
	room      int // for further IDs in the last level
	uncharged int64
}

const (
	firstFilterWords = 1 << 12
	idsPerWord       = 4 // a full level then takes one of 200 new IDs for a seen one
)

var idSeed = maphash.MakeSeed()

func hashOfKey(table int, id []byte) uint64 {
	return keytable.Hash(maphash.Bytes(idSeed, id) + uint64(table))
}

func bitsOfID(hash uint64) uint64 {
	return 1<<(hash&63) | 1<<(hash>>6&63) | 1<<(hash>>12&63) | 1<<(hash>>18&63)
}

func wordOfID(level []uint64, hash uint64) *uint64 { return &level[hash>>24&uint64(len(level)-1)] }

func (f *idFilter) mayHave(key orderKey) bool { return f.has(hashOfKey(key.table, []byte(key.id))) }

func (f *idFilter) has(hash uint64) bool {
	bits := bitsOfID(hash)
	for _, level := range slices.Backward(f.levels) {
		if *wordOfID(level, hash)&bits == bits {
			return true
		}
	}
	return false
}

func (f *idFilter) add(hash uint64) {
	if f.has(hash) {
		return
	}
	if f.room == 0 {
		words := firstFilterWords << (2 * len(f.levels))
		f.levels, f.room = append(f.levels, make([]uint64, words)), words*idsPerWord
		f.uncharged += int64(words) * wordSize
	}
	*wordOfID(f.levels[len(f.levels)-1], hash) |= bitsOfID(hash)
	f.room--
}
