package orders

import (
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/keytable"
)

// OrderIDs and ClientIDs are the indexes of the two ID tables: one for OrderIDs and one for ClOrdIDs.
const (
	OrderIDs = iota
	ClientIDs
)

// Names returns the tables of the IDs, by OrderIDs and ClientIDs.
func (t *Table) Names() [2]*Names { return [2]*Names{t.ids, t.clients} }

// KeyOf returns the bytes of an ID as a map key, without the scope columns (such as the session) that qualify the ID.
func (t *Names) KeyOf(id ID) string { return Key(t.WordsOf(id)) }

// eachOwnedName calls visit for each ID that belongs to an order, passing the last order that had the ID.
func (t *Table) eachOwnedName(visit func(table int, id ID, s *orderState)) {
	for table, names := range t.Names() {
		for id := range ID(names.Len()) {
			if s, _ := t.owner(names, id+1); s != nil {
				visit(table, id+1, s)
			}
		}
	}
}

// eachName visits the IDs that an order refers to. An ID may be 0.
func (s *orderState) eachName(visit func(table int, id *ID)) {
	visit(OrderIDs, &s.order)
	visit(OrderIDs, &s.accepted)
	visit(ClientIDs, &s.client)
	visit(ClientIDs, &s.fillClient)
	if s.more == nil {
		return
	}
	visit(ClientIDs, &s.more.skipped)
	for i := range s.more.former {
		visit(s.more.former[i].table, &s.more.former[i].id)
	}
}

// Clear removes all orders. The IDs stay in their tables with the same numbers, but belong to no order.
func (t *Table) Clear() {
	for n := range t.count {
		t.recycle(t.states.At(n + 1))
	}
	for _, names := range t.Names() {
		for id := range uint32(names.Len()) {
			names.Value(id)[0] = 0
		}
	}
	t.count, t.shared = 0, nil
}

func (t *Table) recycle(s *orderState) {
	if s.more == nil {
		return
	}
	t.uncharged -= int64(cap(s.more.records)) * budget.Footprint[Origin]()
	if s.more.beforeChange != nil {
		t.uncharged -= budget.Footprint[formerTerms]()
	}
	if s.more.stateHistory != nil {
		t.uncharged -= s.more.charged
	}
	t.spare = append(t.spare, s.more)
	s.more = nil
}

// keepOnly removes the orders for which keep returns false. It also removes the IDs that are used neither by a
// remaining order nor by one of the given fills. The remaining orders and IDs are renumbered.
func (t *Table) keepOnly(keep func(*orderState) bool, fills ...[]Event) error {
	numbers := t.moveOrders(keep)
	renumber := func(owner uint64) uint64 {
		number := numbers[uint32(owner)]
		if number == 0 {
			return 0
		}
		return owner>>32<<32 | uint64(number)
	}
	t.entries = slices.DeleteFunc(t.entries, func(m orderPoint) bool { return numbers[m.order] == 0 })
	for i := range t.entries {
		t.entries[i].order = numbers[t.entries[i].order]
	}
	var shared []sharedName
	var owners []uint64
	for name, owner := range t.shared {
		if renumber(owner) != 0 {
			shared, owners = append(shared, name), append(owners, renumber(owner))
		}
	}
	t.mem.Release(int64(len(t.shared)-len(shared)) * sharedNameBytes)
	eachName := func(visit func(table int, id *ID)) {
		for s := range t.all {
			s.eachName(visit)
		}
		for i := range shared {
			visit(shared[i].table, &shared[i].id)
		}
		for _, list := range fills {
			for i := range list {
				visit(OrderIDs, &list[i].Order)
			}
		}
	}
	for table, names := range t.Names() {
		t.movers[table].begin(names, renumber)
	}
	eachName(func(table int, id *ID) { t.movers[table].ids[*id] = *id })
	for table, names := range t.Names() {
		if err := t.movers[table].move(names); err != nil {
			return err
		}
	}
	eachName(func(table int, id *ID) { *id = t.movers[table].ids[*id] })
	clear(t.shared)
	for i, name := range shared {
		t.shared[name] = owners[i]
	}
	return nil
}

// moveOrders moves the kept orders to the front of the table. It returns each order's new number, or 0 if removed.
func (t *Table) moveOrders(keep func(*orderState) bool) []uint32 {
	numbers := zeroed(&t.numbers, int(t.count)+1)
	kept, beforeGap := uint32(0), uint32(0)
	for n := uint32(1); n <= t.count; n++ {
		s := t.states.At(n)
		if s.number != n { // the order was merged into an earlier order
			numbers[n] = numbers[s.number]
			t.recycle(s)
			continue
		}
		t.applyClears(s)
		if !keep(s) {
			t.horizon = max(t.horizon, s.last)
			t.recycle(s)
			continue
		}
		kept++
		if n <= t.beforeGap {
			beforeGap = kept
		}
		numbers[n], s.number = kept, kept
		*t.states.At(kept), t.firsts[kept] = *s, t.firsts[n]
	}
	t.count, t.beforeGap, t.firsts = kept, beforeGap, t.firsts[:kept+1]
	for _, points := range t.clears {
		t.mem.Release(int64(len(points)) * clearBytes)
	}
	t.clears = nil
	return numbers
}

// A nameMover rebuilds Names so that they hold only the IDs that are still needed.
type nameMover struct {
	ids    []ID // indexed by old ID number: nonzero if the ID is kept; after move, the new number
	old    []ID
	keys   [][]uint64
	owners []uint64
}

// begin starts the rebuild after an eviction: it links each ID to its order's new number, and flags the IDs to keep.
func (m *nameMover) begin(names *Names, renumber func(owner uint64) uint64) {
	zeroed(&m.ids, names.Len()+1)
	for id := range uint32(names.Len()) {
		owner := &names.Value(id)[0]
		*owner = renumber(*owner)
		if *owner != 0 {
			m.ids[id+1] = ID(id + 1)
		}
	}
}

func (m *nameMover) move(names *Names) error {
	if m.keys == nil {
		m.keys = make([][]uint64, names.width())
	}
	for word := range m.keys {
		m.keys[word] = m.keys[word][:0]
	}
	m.old, m.owners = m.old[:0], m.owners[:0]
	for _, id := range m.ids {
		if id == 0 {
			continue
		}
		for word, v := range names.Key(uint32(id - 1)) {
			m.keys[word] = append(m.keys[word], v)
		}
		m.old, m.owners = append(m.old, id), append(m.owners, names.Value(uint32(id - 1))[0])
	}
	names.Reset()
	var fresh [keytable.Batch]uint32
	batch := make([][]uint64, len(m.keys))
	for from := 0; from < len(m.old); from += len(fresh) {
		n := min(len(fresh), len(m.old)-from)
		for word := range batch {
			batch[word] = m.keys[word][from:][:n]
		}
		if err := names.Insert(batch, fresh[:n]); err != nil {
			return err
		}
		for i, id := range fresh[:n] {
			m.ids[m.old[from+i]] = ID(id + 1)
			names.Value(id)[0] = m.owners[from+i]
		}
	}
	return nil
}

// zeroed gives a scratch slice n zeros, and returns it.
func zeroed[T any](scratch *[]T, n int) []T {
	*scratch = append((*scratch)[:0], make([]T, n)...)
	return *scratch
}
