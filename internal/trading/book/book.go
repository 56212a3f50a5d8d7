package book

import (
	"cmp"
	"math"
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/idtable"
	"example.com/ledger/shapes"
)

// Rules say how records change a book.
type Rules struct {
	Match  bool        // records are requests: orders trade here
	IsFeed bool        // records are a venue's market data, which may send an order again
	Quotes bool        // the best levels are needed after every record
	Left   shapes.Kind // a kind whose quantity is what is left; 0 is none
}

// A Book is the resting orders of one instrument, made of order records. It keeps no more
// than its rules need: for a venue's events, a table of orders is enough.
type Book struct {
	pending []Record // applied together, while the book is in the cache
	touched int64    // keeps prefetching loads from being optimised away

	Rules
	room     int                         // records that can be applied before reserve must be called
	orders   idtable.Table[restingOrder] // with their quantities
	arrivals uint64
	Unknown  int64 // events about orders that do not rest
	Unclear  int64 // records after which the levels may not be those of the open orders

	// With match, taker is the last order that has traded on entry, unless a later request has named it.
	taker    uint64
	hasTaker bool

	queues  [2]orderQueue // by shapes.Side; with match or quotes
	levels  [2]levelTable // with quotes
	indexed bool          // queues and levels agree with orders
	moved   [2]bool       // with quotes: best may be out of date
	Best    [2]Level
	mem     *budget.Budget
}

type restingOrder struct {
	px    int64
	stamp uint64 // twice the number of its arrival, plus its side and its marks
}

// The marks of an order, which a replacement keeps.
const (
	tradedBit   = 1 << 63 // a part of it has traded
	excludedBit = 1 << 62 // see Record.IsExcluded
	replacedBit = 1 << 61 // its last record is a replacement
	markBits    = tradedBit | excludedBit | replacedBit
)

// priority returns the stamp that the order has in its queue.
func (r restingOrder) priority() uint64 { return r.stamp &^ markBits }

func (r restingOrder) side() shapes.Side { return shapes.Side(r.stamp & 1) }

// A Record is what a book needs of a record.
type Record struct {
	Kind       shapes.Kind
	Side       shapes.Side
	Unpriced   bool // a Replace keeps the order's price
	IsExcluded bool // the order that it enters trades, but Depth leaves it out
	ID, Prior  uint64
	Px, Qty    int64
}

// KindUnclear is the kind of a record whose meaning is not known.
const KindUnclear shapes.Kind = math.MaxUint8

// Use gives the book its rules and its budget. Call it before all else, also for the result of Clone.
func (b *Book) Use(rules Rules, mem *budget.Budget) { b.Rules, b.mem = rules, mem }

// IsFull reports whether MakeRoom must precede Next.
func (b *Book) IsFull() bool { return len(b.pending) == cap(b.pending) }

// MakeRoom applies the pending records, or lets more of them wait. All books of a run share the memory for that.
func (b *Book) MakeRoom(books int) (err error) {
	switch n := len(b.pending); {
	case n < cap(b.pending):
	case 4*n > budget.PendingLimit(b.mem, books):
		err = b.Flush()
	default:
		b.pending, err = budget.Grow(b.mem, b.pending, max(1, 3*n))
	}
	return err
}

// Next returns a record for the caller to fill in whole. It is pending until the book applies it.
func (b *Book) Next() *Record {
	b.pending = b.pending[:len(b.pending)+1]
	return &b.pending[len(b.pending)-1]
}

// Flush applies the pending records.
func (b *Book) Flush() error {
	for batch := range slices.Chunk(b.pending, 128) {
		if slots := b.orders.Slots; len(slots) > 0 && len(batch) > 1 {
			var sum int64
			for i := range batch { // in this short loop, the cache misses overlap
				home := b.orders.Home(batch[i].ID)
				sum += slots[home].Amount + slots[(home+2)&(len(slots)-1)].Amount
			}
			b.touched = sum
		}
		for i := range batch {
			if b.room < 1 {
				if err := b.reserve(); err != nil {
					return err
				}
			}
			b.apply(&batch[i])
		}
	}
	b.pending = b.pending[:0]
	return nil
}

// reserve makes room for at least one record, so that apply cannot fail.
func (b *Book) reserve() (err error) {
	if err := b.orders.Reserve(b.mem); err != nil {
		return err
	}
	b.room = b.orders.Room()
	if !b.Match && !b.Quotes {
		return nil
	}
	if stale := len(b.queues[0]) + len(b.queues[1]) - b.orders.Len; !b.indexed || stale > len(b.orders.Slots) {
		if err := b.index(); err != nil {
			return err
		}
	}
	for side, queue := range b.queues {
		if queue, err = budget.Grow(b.mem, queue, 4); err == nil && b.Quotes {
			err = b.levels[side].Reserve(b.mem)
			b.room = min(b.room, b.levels[side].Room())
		}
		if err != nil {
			return err
		}
		b.queues[side], b.room = queue, min(b.room, cap(queue)-len(queue))
	}
	return nil
}

// index rebuilds the queues, and the levels of a book that comes from a checkpoint.
func (b *Book) index() (err error) {
	b.queues = [2]orderQueue{b.queues[0][:0], b.queues[1][:0]}
	for r := range b.orders.All {
		side := r.Value.side()
		if b.queues[side], err = budget.Grow(b.mem, b.queues[side], 1); err != nil {
			return err
		}
		b.queues[side].push(queuedOrder{priceRank(side, r.Value.px), r.Value.priority(), r.ID})
	}
	if b.Quotes && !b.indexed {
		if err := b.sumLevels(&b.levels, 0); err != nil {
			return err
		}
		b.moved = [2]bool{true, true}
		b.Requote()
	}
	b.indexed = true
	return nil
}

func (b *Book) clear() {
	b.mem.Release(b.orders.Bytes() + b.levels[0].Bytes() + b.levels[1].Bytes())
	b.orders, b.levels, b.Unclear = idtable.Table[restingOrder]{}, [2]levelTable{}, 0
	b.queues = [2]orderQueue{b.queues[0][:0], b.queues[1][:0]}
	b.room, b.moved = 0, [2]bool{true, true}
}

// apply carries out a record. Except for the matching, its rules are those of package orders.
func (b *Book) apply(o *Record) {
	if side := o.ID - shapes.TopBid; side <= 1 && !b.Match && (o.Kind == shapes.Limit || o.Kind == shapes.Cancel) {
		b.clearSide(shapes.Side(side))
		b.enter(o, 0) // a Cancel does not rest
		return
	}
	if b.Left != 0 && o.Kind == b.Left {
		if i := b.find(o.ID); i >= 0 {
			b.reduce(i, max(0, b.orders.Slots[i].Amount-o.Qty))
		}
		return
	}
	switch o.Kind {
	case shapes.Limit, shapes.PostOnly, shapes.IOC, shapes.FOK, shapes.Market:
		if o.IsExcluded {
			b.enter(o, excludedBit)
		} else {
			b.enter(o, 0)
		}
	case shapes.Replace:
		b.replace(o)
	case shapes.Cancel, shapes.Expire:
		if i := b.find(o.ID); i >= 0 {
			b.reduce(i, math.MaxInt64)
		}
	case shapes.Reduce, shapes.Execute:
		if o.Qty < 1 {
			return
		}
		if i := b.find(o.ID); i >= 0 {
			if o.Kind == shapes.Execute {
				b.orders.Slots[i].Value.stamp |= tradedBit
			}
			b.orders.Slots[i].Value.stamp &^= replacedBit
			b.reduce(i, o.Qty)
		}
	case shapes.Reject:
		b.reject(o)
	case shapes.Clear:
		b.clear()
	case KindUnclear:
		b.Unclear++
	}
}

// replace gives an order a new quantity and the lowest priority. The order keeps its side.
func (b *Book) replace(o *Record) {
	i := b.find(cmp.Or(o.Prior, o.ID))
	if i < 0 {
		return
	}
	old := b.orders.Slots[i].Value
	if o.Unpriced {
		o.Px = old.px
	}
	b.reduce(i, math.MaxInt64)
	o.Kind, o.Side = shapes.Limit, old.side()
	b.enter(o, old.stamp&markBits|replacedBit)
}

// reject removes an order that has not traded. After a trade, a rejection is that of another request. But a trade that
// only the matching here has found may be one that the rejection has prevented. A rejection that follows a
// replacement may take that back, and the book does not have the former terms.
func (b *Book) reject(o *Record) {
	r, i := b.orders.Find(o.ID)
	hasTraded := r.Value.stamp&tradedBit != 0 || (b.hasTaker && b.taker == o.ID)
	switch {
	case r.Amount != 0 && r.Value.stamp&replacedBit != 0:
		b.Unclear++
	case o.Prior != 0:
	case hasTraded && b.Match:
		b.Unclear++
	case r.Amount != 0 && !hasTraded:
		b.reduce(i, math.MaxInt64)
	}
}

func (b *Book) clearSide(side shapes.Side) {
	for i := range b.orders.Slots {
		// Removing an order may move another into its slot.
		for r := &b.orders.Slots[i]; r.Amount != 0 && r.Value.side() == side; {
			b.reduce(i, math.MaxInt64)
		}
	}
}

// find returns the slot of the resting order that a record changes; -1 if it doesn't rest. A request may come too late.
func (b *Book) find(id uint64) int {
	b.hasTaker = b.hasTaker && b.taker != id
	if r, i := b.orders.Find(id); r.Amount != 0 {
		return i
	}
	if !b.Match {
		b.Unknown++
	}
	return -1
}

// Rests reports whether an order is in the book. No record may be pending.
func (b *Book) Rests(id uint64) bool {
	if b.orders.Len == 0 {
		return false
	}
	r, _ := b.orders.Find(id)
	return r.Amount != 0
}

// enter takes a new order: it trades if orders trade here, and what is left rests
// if it is of a kind that does. marks are among markBits.
func (b *Book) enter(o *Record, marks uint64) {
	rests := o.Kind == shapes.Limit || o.Kind == shapes.PostOnly
	if o.Side > shapes.Sell || o.Qty < 1 {
		return
	}
	b.room--
	qty := o.Qty
	if b.Match {
		if rests && b.Rests(o.ID) { // the engine may have refused the order, or have two with that ID
			b.Unclear++
			return
		}
		if qty = b.trade(o); qty < o.Qty {
			b.taker, b.hasTaker, marks = o.ID, true, marks|tradedBit
		}
	}
	if !rests || qty == 0 {
		return
	}
	r, i := b.orders.Find(o.ID)
	if r.Amount != 0 && !b.IsFeed {
		b.Unclear++
	}
	if r.Amount != 0 && b.Quotes {
		b.changeLevel(r.Value, -r.Amount, -1)
	}
	b.arrivals++
	r.Value = restingOrder{o.Px, 2*b.arrivals + uint64(o.Side) + marks}
	b.orders.Set(i, o.ID, qty)
	if b.Match || b.Quotes {
		b.queues[o.Side].push(queuedOrder{priceRank(o.Side, o.Px), r.Value.priority(), o.ID})
	}
	if b.Quotes {
		b.changeLevel(r.Value, qty, 1)
	}
}

// trade matches an order with the other side by price, then time, and returns what
// is left of it.
func (b *Book) trade(o *Record) (left int64) {
	other := o.Side ^ 1
	limit := priceRank(other, o.Px)
	switch {
	case o.Kind == shapes.Market:
		limit = math.MaxUint64
	case o.Kind == shapes.PostOnly && b.first(other, limit) >= 0,
		o.Kind == shapes.FOK && (b.first(other, limit) < 0 || b.shortfall(b.queues[other], 0, limit, o.Qty) > 0):
		return 0
	}
	for left = o.Qty; left > 0; {
		i := b.first(other, limit)
		if i < 0 {
			break
		}
		if b.orders.Slots[i].Amount <= left {
			b.queues[other].pop()
		}
		b.orders.Slots[i].Value.stamp |= tradedBit
		left -= b.reduce(i, left)
	}
	return left
}

// first returns the slot of the order with the highest priority up to a rank, or -1.
func (b *Book) first(side shapes.Side, limit uint64) int {
	for q := &b.queues[side]; len(*q) > 0 && (*q)[0].rank <= limit; q.pop() {
		if r, i := b.orders.Find((*q)[0].id); r.Value.priority() == (*q)[0].stamp {
			return i
		}
	}
	return -1
}

// shortfall subtracts from qty the orders up to a rank in the subtree at i, until nothing is left.
func (b *Book) shortfall(q orderQueue, i int, limit uint64, qty int64) int64 {
	if i >= len(q) || q[i].rank > limit {
		return qty
	}
	if r, _ := b.orders.Find(q[i].id); r.Value.priority() == q[i].stamp {
		qty -= r.Amount
	}
	for c := 1; c <= queueFanout && qty > 0; c++ {
		qty = b.shortfall(q, i*queueFanout+c, limit, qty)
	}
	return qty
}

// reduce takes up to qty off the order in a slot, and returns how much. The order keeps its place
// unless nothing is left.
func (b *Book) reduce(i int, qty int64) int64 {
	r := &b.orders.Slots[i]
	qty = min(qty, r.Amount)
	if b.Quotes {
		orders := int64(0)
		if qty == r.Amount {
			orders = -1
		}
		b.changeLevel(r.Value, -qty, orders)
	}
	b.orders.Set(i, r.ID, r.Amount-qty)
	return qty
}

// TakeAnyPrice adapts a record whose price is null. A new order then rests at no level.
func (o *Record) TakeAnyPrice() {
	isTop := o.ID == shapes.TopBid || o.ID == shapes.TopAsk
	switch {
	case o.Kind == shapes.Limit && isTop:
		o.Kind = shapes.Cancel
	case o.Kind == shapes.Limit, o.Kind == shapes.IOC:
		o.Kind = shapes.Market
	case o.Kind == shapes.PostOnly:
		o.Qty = 0
	case o.Kind == shapes.FOK && o.Side == shapes.Buy:
		o.Px = math.MaxInt64
	case o.Kind == shapes.FOK:
		o.Px = -math.MaxInt64
	}
}
