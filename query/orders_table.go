package query

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/keytable"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// This file decides which order an event belongs to.

// A nameID is the number of an ID in its nameTable, from 1. 0 is no ID.
type nameID uint32

// A nameTable numbers the IDs of orders. The value of each has the last order with that ID in its low half, and the
// day of that use in its high half.
type nameTable struct {
	*keytable.Table
	field schema.Member
	scope []int // the numbers of an orderSource that precede the ID in a key
	words int
}

func (t *nameTable) wordsOf(id nameID) []uint64 { return t.Key(uint32(id - 1))[len(t.scope):] }

func (t *nameTable) assign(id nameID, s *orderState, day uint32) {
	if id != 0 {
		t.Value(uint32(id - 1))[0] = uint64(day)<<32 | uint64(s.number)
	}
}

// describe returns an ID as a number, or appends its text.
func (t *nameTable) describe(id nameID, text []byte) (Value, []byte) {
	if id == 0 {
		return Value{}, text
	}
	if !t.field.Kind.IsID() {
		return fieldValue(t.wordsOf(id)[0], t.field.Kind, t.field.Scale), text
	}
	var stored [idSizeMax]byte
	for i, word := range t.wordsOf(id) {
		binary.LittleEndian.PutUint64(stored[wordSize*i:], word)
	}
	return Value{}, t.field.AppendID(text, stored[:t.field.Kind.Size()])
}

// An orderTable has all orders so far.
type orderTable struct {
	isReports      bool // the stream holds executions
	isFeed         bool // it is a venue's, which reports every fill
	holdsStates    bool // each record has the whole state of its order
	hasKinds       bool
	hasImportKinds bool // shapes.KindLeft and shapes.KindFilled have their meaning
	hasNullPrices  bool // the stream with the fills declares a null price, which an event has as 0
	tradesInOrders bool // its own records take fills off the orders
	fillsApart     bool // another stream has the fills
	bySeq          bool // and names orders by sequence number

	mem          *Budget
	ids, clients *nameTable
	states       pagedList[orderState] // from 1
	count        uint32
	beforeGap    uint32                   // orders up to this one may have dropped records
	entries      []orderMark              // with bySeq: the records that fills can name
	clears       map[[2]int64][]orderMark // by symbol and venue: the time of each, and the last order before it
	strays       []orderEvent             // fills without an order
	uncharged    int64                    // bytes
}

type orderMark struct {
	at    int64
	order uint32
}

var errReportsUnordered = errors.New("query: the reports of an order are not stored by time")

func (t *orderTable) reset() {
	t.count, t.beforeGap = 0, 0
	t.ids.Reset()
	t.clients.Reset()
}

func (t *orderTable) all(yield func(*orderState) bool) {
	for n := range t.count {
		if s := t.states.at(n + 1); s.number == n+1 && !yield(s) {
			return
		}
	}
}

// add begins an order, for which orderOf has made room.
func (t *orderTable) add(e *orderEvent) *orderState {
	t.count++
	s := t.states.at(t.count)
	*s = orderState{number: t.count, source: e.source, side: e.side, sidePlace: e.sidePlace,
		entry: e.ts, last: e.ts, lastEvent: e.ts,
		firstFill: math.MaxInt64, day: e.day}
	return s
}

// owner returns the last order with an ID or nil, and the day on which it had the ID.
func (t *orderTable) owner(names *nameTable, id nameID) (*orderState, uint32) {
	if id == 0 {
		return nil, 0
	}
	value := names.Value(uint32(id - 1))[0]
	for n := uint32(value); n != 0; {
		s := t.states.at(n)
		if s.number == n {
			return s, uint32(value >> 32)
		}
		n = s.number
	}
	return nil, 0
}

// orderOf returns the order of an event, or nil if it has none.
func (t *orderTable) orderOf(e *orderEvent) (*orderState, error) {
	if err := t.states.extend(t.mem, int(t.count)+2); err != nil {
		return nil, err
	}
	switch {
	case t.isReports:
		return t.orderOfReport(e)
	case e.isFill:
		return t.orderOfFill(e)
	case e.kind == shapes.Halt, e.kind == shapes.Resume:
		return nil, nil
	case e.kind == shapes.Clear:
		book := [2]int64{e.sym, e.source}
		if t.clears == nil {
			t.clears = map[[2]int64][]orderMark{}
		}
		t.clears[book] = append(t.clears[book], orderMark{e.ts, t.count})
		return nil, t.mem.Reserve(amendedBytes)
	case t.isFeed && e.order != 0 && t.ids.wordsOf(e.order)[0]-shapes.TopBid <= 1:
		return nil, fmt.Errorf("%w: record %d is of a top-of-book feed, which has no orders", ErrInvalid, e.seq)
	}
	s := t.orderOfRequest(e)
	if t.bySeq && e.kind != shapes.Cancel {
		mark := orderMark{at: int64(e.seq)} // a print is no order, but has a fill
		if s != nil {
			mark.order = s.number
		}
		if err := appendCharged(t.mem, &t.entries, mark); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// orderOfReport applies the rules of orderSearch.group to one record at a time. It differs in one: on a later day,
// a client's ID alone does not continue an order that has another ID of the sender.
func (t *orderTable) orderOfReport(e *orderEvent) (s *orderState, _ error) {
	var earlier *orderState
	var accepted nameID
	if e.opens() && e.kind == shapes.New {
		accepted = e.order
	}
	tables, ids := [...]*nameTable{t.ids, t.clients, t.clients}, [...]nameID{e.order, e.prior, e.client}
	for i, id := range ids {
		other, day := t.owner(tables[i], id)
		switch {
		case other == nil, other == s:
		case other.last > e.ts:
			return nil, errReportsUnordered
		case day != e.day:
			if isPrior := i == 1; isPrior {
				earlier = other
			} else if e.prior != 0 || !differ(e.order, other.order) {
				earlier = cmp.Or(earlier, other)
			}
		case differ(accepted, other.accepted):
		default:
			s = t.merge(s, other)
			accepted = cmp.Or(accepted, s.accepted)
		}
	}
	if s == nil && e.continues(earlier) {
		s = earlier
	}
	if s == nil {
		s = t.add(e)
	}
	s.accepted = cmp.Or(s.accepted, accepted)
	for i, id := range ids {
		tables[i].assign(id, s, e.day)
	}
	return s, nil
}

// continues reports whether a report belongs to the order that had one of its IDs on an earlier day. Some venues
// accept an order again each morning.
func (e *orderEvent) continues(s *orderState) bool {
	if s == nil {
		return false
	}
	isWaiting := s.notes&noteDoneForDay != 0 && s.ending == 0
	isRenewal := isWaiting && e.order == s.order && e.client == s.client && e.sym == s.sym && e.qty == s.qty
	return !e.opens() || isRenewal || e.flags&fixrecord.Working != 0
}

// differ reports whether two values are both stated, and not the same.
func differ[T nameID | int64](a, b T) bool { return a != 0 && b != 0 && a != b }

func (t *orderTable) orderOfRequest(e *orderEvent) *orderState {
	if t.holdsStates {
		return t.orderOfState(e)
	}
	id := e.order
	if e.kind == shapes.Replace {
		id = cmp.Or(e.prior, id)
	}
	s, _ := t.owner(t.ids, id)
	isLive := false
	if s != nil {
		t.applyClears(s)
		isLive = s.left > 0 && s.ending == 0
	}
	switch {
	case e.kind == shapes.Print && (s == nil || t.ids.wordsOf(id)[0] == 0):
		return nil
	case s == nil:
		s = t.add(e)
	case !t.hasKinds:
		s.notes |= noteUnclear
	case !e.enters(), isLive && (e.kind == shapes.New || !s.isAccepted):
	case e.kind == shapes.New && s.accepted == 0 && s.hasStart: // the answer to a request that has ended at once
	case isLive && e.isImmediate() && (t.bySeq || t.isFeed): // the resting order keeps its ID
		return t.add(e)
	case isLive && t.isFeed: // the venue sends it again
	default:
		if isLive {
			s.notes |= noteUnclear
		}
		s = t.add(e)
	}
	if e.kind == shapes.New {
		s.accepted = e.order
	}
	if id != e.order && !t.fillsApart { // the old ID is free again, unless a fill may still name it
		t.ids.assign(id, new(orderState), 0)
	}
	t.ids.assign(e.order, s, 0)
	return s
}

func (t *orderTable) orderOfFill(e *orderEvent) (*orderState, error) {
	if t.bySeq {
		compare := func(m orderMark, seq stream.Seq) int { return cmp.Compare(stream.Seq(m.at), seq) }
		i, found := slices.BinarySearchFunc(t.entries, e.entrySeq, compare)
		if found && t.entries[i].order == 0 {
			return nil, nil
		} else if found {
			return t.states.at(t.entries[i].order), nil
		}
	} else if s, _ := t.owner(t.ids, e.order); s != nil {
		return s, nil
	}
	return nil, appendCharged(t.mem, &t.strays, *e)
}

// applyClears cancels an order if its book was emptied since its entry.
func (t *orderTable) applyClears(s *orderState) {
	clears := t.clears[[2]int64{s.sym, s.source}]
	i, _ := slices.BinarySearchFunc(clears, s.number, func(m orderMark, n uint32) int { return cmp.Compare(m.order, n) })
	if i < len(clears) && s.ending == 0 && (s.left > 0 || !s.hasStart) {
		s.ending, s.lastEvent = shapes.Cancel, max(s.lastEvent, clears[i].at)
	}
}

// markNamesakes notes the open orders that may continue as another row, in another session or on another day.
func (t *orderTable) markNamesakes() error {
	open := keytable.NewSingle(t.ids.words, []uint64{0}, t.mem)
	for s := range t.all {
		if _, left := s.status(); left > 0 && s.order != 0 {
			value, _, err := open.Insert(t.ids.wordsOf(s.order))
			if err != nil {
				return err
			}
			value[0] = uint64(s.number)
		}
	}
	for s := range t.all {
		if s.order == 0 {
			continue
		}
		if value, found := open.Find(t.ids.wordsOf(s.order)); found {
			other := t.states.at(uint32(value[0]))
			agrees := !differ(s.sym, other.sym) && !differ(s.account, other.account) && s.side == other.side
			_, left := s.status()
			if other != s && agrees && (left > 0 || s.last >= other.entry) {
				s.notes |= noteNamesake
				other.notes |= noteNamesake
			}
		}
	}
	return nil
}
