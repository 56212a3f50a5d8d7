package query

import (
	"encoding/binary"
	"maps"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// This file finds the unsure records of one group of LiveOrders. orders_dropped_ids.go defines them.

// unsureRecords has what a liveBase knows of the dropped IDs. It is zero if no record can be unsure.
type unsureRecords struct {
	search unsureSearch
	hashes idFilter // has those of the search, which takes a bisection for each hour
	// placeholders has the hashes of the OrderIDs such as NONE that a saved order has, because those link no records. It
	// is nil until it is needed.
	placeholders map[uint64]bool
}

// take puts the hashed IDs of the dropped orders into a filter, and returns the bytes that the hashes and the filter
// need.
func (u *unsureRecords) take(search unsureSearch) (size int64) {
	u.search = search
	for _, hour := range search.ids.Hours {
		size += int64(len(hour.Hashes))
	}
	u.hashes.expect(int(size / wordSize))
	for _, hour := range search.hours {
		for i := range len(hour.Hashes) / wordSize {
			u.hashes.put(hour.at(i))
		}
	}
	return size + u.hashes.bytes
}

// judged reports whether the base has seen a record, and whether it has found it unsure.
func (u *unsureRecords) judged(record linkedRecord) (isSeen, isUnsure bool) {
	ids := u.search.ids
	if record.seq() >= openingEnds(ids.Seen).end(record.partition) {
		return false, false
	}
	return true, record.partition < len(ids.Unsure) && slices.Contains(ids.Unsure[record.partition], record.seq())
}

// hashOfOrder returns the hash of a record's OrderID, as a checkpoint saves it.
func (l *LiveOrders) hashOfOrder(row []byte) uint64 {
	s := l.streams[ofOrders]
	id := &s.names[0]
	if !id.Kind.IsID() {
		return hashOfID([]uint64{uint64(storedBits(s.q.s, row, id.Index))})
	}
	return hashOfStored(id.Member, row)
}

// hashOfStored returns the hash of a text ID or a UUID in a record, as a checkpoint saves it.
func hashOfStored(m schema.Member, row []byte) uint64 {
	var words [idSizeMax / wordSize]uint64
	for word := range m.Words {
		words[word] = binary.LittleEndian.Uint64(m.Bytes(row)[word*wordSize:])
	}
	return hashOfID(words[:m.Words])
}

// mayBeUnsure reports whether a record may belong to an order whose records were dropped. It is a quick test, which is
// true for some other records too.
func (l *LiveOrders) mayBeUnsure(record linkedRecord) bool {
	u := &l.base.unsure
	if u.search.ids == nil {
		return false
	}
	if isSeen, isUnsure := u.judged(record); isSeen {
		return isUnsure
	}
	return schema.Time(record.row) < u.search.ids.Since || u.hashes.has(l.hashOfOrder(record.row))
}

// findUnsure finds the records of a group that may belong to an order whose records were dropped, for the group's next
// replay.
func (l *LiveOrders) findUnsure(g *orderGroup) {
	opening, u := l.rules.opening, &l.base.unsure
	if opening == nil {
		return
	}
	clear(opening.unsure)
	if !g.mayBeUnsure || u.search.ids == nil {
		return
	}
	isSure := maps.Clone(l.savedPlaceholders())
	for _, record := range g.records[ofOrders] {
		if _, use := opening.sideOf(orders.Origin{Place: record.place()}); hasWholeOrder(use) {
			isSure[l.hashOfOrder(record.row)] = true
		}
	}
	byPlace := func(x, y linkedRecord) int { return comparePlaces(recordAt(x.place()), recordAt(y.place())) }
	for _, record := range slices.SortedFunc(slices.Values(g.records[ofOrders]), byPlace) {
		isSeen, isUnsure := u.judged(record)
		hashed := &hashedRecord{ts: schema.Time(record.row), hash: l.hashOfOrder(record.row)}
		if !isSeen && hashed.hash != 0 && !isSure[hashed.hash] {
			last, isSuspect := u.search.lastHourOf(hashed)
			hashed.mayEnter = isSuspect && l.mayEnter(record.row)
			isSure[hashed.hash] = u.search.beginsAnother(hashed, last)
			isUnsure = isSuspect && !isSure[hashed.hash]
		}
		if isUnsure {
			opening.unsure[record.place()] = true
		}
	}
}

// savedPlaceholders returns the hashes of the placeholders, such as NONE, that saved orders have as their OrderID.
func (l *LiveOrders) savedPlaceholders() map[uint64]bool {
	b, executions := &l.base, l.streams[ofOrders].executions
	if b.unsure.placeholders != nil {
		return b.unsure.placeholders
	}
	b.unsure.placeholders = map[uint64]bool{}
	for i := 0; executions != nil && i < len(b.parts[ofOrders]); i++ {
		p := &b.parts[ofOrders][i]
		s := l.rules.q.v.Versions().Version(p.Schema).Schema
		order, _ := l.rules.q.v.Versions().Member(s, executions.order.Name)
		for k, use := range []recordUse(p.Uses) {
			if row := p.Rows[k*s.Width():][:s.Width()]; hasWholeOrder(use) && isPlaceholder(textOf(order, row)) {
				b.unsure.placeholders[hashOfStored(order, row)] = true
			}
		}
	}
	return b.unsure.placeholders
}

// hasUnsure reports whether a record of the last replay may belong to an order whose records were dropped.
func (l *LiveOrders) hasUnsure() bool {
	return l.rules.opening != nil && len(l.rules.opening.unsure) > 0
}

// mayEnter reports whether a record can be the first of an order, because its kind says so or because nothing is
// filled.
func (l *LiveOrders) mayEnter(row []byte) bool {
	q := l.rules.q
	if kind := q.role(roles.Kind); l.rules.IsReports && kind.Name != "" && !kind.Kind.IsID() {
		return slices.Contains([]shapes.Kind{shapes.New, shapes.Pending, shapes.Reject}, shapes.Kind(numberOf(kind, row)))
	}
	filled := q.role(roles.Filled)
	hasFilled := filled.Name != "" && !filled.Kind.IsID() && numberOf(filled, row) != 0
	return !hasFilled && (!q.holdsLastFills() || numberOf(q.role(roles.Quantity), row) == 0)
}
