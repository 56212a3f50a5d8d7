package query

import (
	"cmp"
	"math"
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/shapes"
)

// bookRules say how records change a book.
type bookRules struct {
	match  bool        // records are requests: orders trade here
	quotes bool        // the best levels are needed after every record
	left   shapes.Kind // a kind whose quantity is what is left; 0 is none
}

// An orderBook is the resting orders of one instrument, made of order records. It keeps no more
// than its rules need: for a venue's events, a table of orders is enough.
type orderBook struct {
	pending []orderRecord // applied together, while the book is in the cache
	touched int64         // keeps prefetching loads from being optimised away

	bookRules
	room     int                   // records that can be applied before reserve must be called
	orders   idTable[restingOrder] // with their quantities
	arrivals uint64
	unknown  int64 // records about orders that the book has never had

	queues  [2]orderQueue // by shapes.Side; with match or quotes
	used    idSet         // with match: an engine takes no id twice
	levels  [2]levelTable // with quotes
	indexed bool          // queues and levels agree with orders
	moved   [2]bool       // with quotes: best may be out of date
	best    [2]priceLevel
	mem     *budget.Budget
}

type restingOrder struct {
	px    int64
	stamp uint64 // twice the number of its arrival, plus its side
}

func (r restingOrder) side() shapes.Side { return shapes.Side(r.stamp & 1) }

// An orderRecord is what a book needs of a record.
type orderRecord struct {
	kind      shapes.Kind
	side      shapes.Side
	unpriced  bool // a Replace keeps the order's price
	id, prior uint64
	px, qty   int64
}

// Use gives the book its rules and its budget. Call it before all else, also for the result of Clone.
func (b *orderBook) Use(rules bookRules, mem *budget.Budget) { b.bookRules, b.mem = rules, mem }

// IsFull reports whether MakeRoom must precede Next.
func (b *orderBook) IsFull() bool { return len(b.pending) == cap(b.pending) }

// MakeRoom applies the pending records, or lets more of them wait. All books of a run share the memory for that.
func (b *orderBook) MakeRoom(books int) (err error) {
	switch n := len(b.pending); {
	case n < cap(b.pending):
	case 4*n > budget.PendingLimit(b.mem, books):
		err = b.flush()
	default:
		b.pending, err = budget.Grow(b.mem, b.pending, max(1, 3*n))
	}
	return err
}

// Next returns a record for the caller to fill in whole. It is pending until the book applies it.
func (b *orderBook) Next() *orderRecord {
	b.pending = b.pending[:len(b.pending)+1]
	return &b.pending[len(b.pending)-1]
}

// flush applies the pending records.
func (b *orderBook) flush() error {
	for batch := range slices.Chunk(b.pending, 128) {
		if slots := b.orders.slots; len(slots) > 0 && len(batch) > 1 {
			var sum int64
			for i := range batch { // in this short loop, the cache misses overlap
				home := b.orders.home(batch[i].id)
				sum += slots[home].amount + slots[(home+2)&(len(slots)-1)].amount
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
func (b *orderBook) reserve() (err error) {
	if err := b.orders.reserve(b.mem); err != nil {
		return err
	}
	if b.room = b.orders.room(); b.match {
		b.used.rising, err = budget.Grow(b.mem, b.used.rising, 1)
		if err = cmp.Or(err, b.used.flipped.reserve(b.mem)); err != nil {
			return err
		}
		b.room = min(b.room, cap(b.used.rising)-len(b.used.rising))
	}
	if !b.match && !b.quotes {
		return nil
	}
	if stale := len(b.queues[0]) + len(b.queues[1]) - b.orders.n; !b.indexed || stale > len(b.orders.slots) {
		if err := b.index(); err != nil {
			return err
		}
	}
	for side, queue := range b.queues {
		if queue, err = budget.Grow(b.mem, queue, 4); err == nil && b.quotes {
			err = b.levels[side].reserve(b.mem)
			b.room = min(b.room, b.levels[side].room())
		}
		if err != nil {
			return err
		}
		b.queues[side], b.room = queue, min(b.room, cap(queue)-len(queue))
	}
	return nil
}

// index rebuilds the queues, and the levels of a book that comes from a checkpoint.
func (b *orderBook) index() (err error) {
	b.queues = [2]orderQueue{b.queues[0][:0], b.queues[1][:0]}
	for r := range b.orders.all {
		side := r.value.side()
		if b.queues[side], err = budget.Grow(b.mem, b.queues[side], 1); err != nil {
			return err
		}
		b.queues[side].push(queuedOrder{priceRank(side, r.value.px), r.value.stamp, r.id})
	}
	if b.quotes && !b.indexed {
		if err := b.sumLevels(&b.levels, 0); err != nil {
			return err
		}
		b.moved = [2]bool{true, true}
		b.requote()
	}
	b.indexed = true
	return nil
}

func (b *orderBook) clear() {
	b.mem.Release(b.orders.bytes() + b.used.flipped.bytes() + b.levels[0].bytes() + b.levels[1].bytes())
	b.orders, b.levels, b.used = idTable[restingOrder]{}, [2]levelTable{}, idSet{rising: b.used.rising[:0]}
	b.queues = [2]orderQueue{b.queues[0][:0], b.queues[1][:0]}
	b.room, b.moved = 0, [2]bool{true, true}
}

// apply carries out a record.
func (b *orderBook) apply(o *orderRecord) {
	if b.match && o.side > shapes.Sell && o.kind != shapes.Clear {
		return // an engine refuses it
	}
	if side := o.id - shapes.TopBid; side <= 1 && !b.match && (o.kind == shapes.Limit || o.kind == shapes.Cancel) {
		b.clearSide(shapes.Side(side))
		b.enter(o, false) // a Cancel does not rest
		return
	}
	if b.left != 0 && o.kind == b.left {
		if i := b.find(o.id); i >= 0 {
			b.reduce(i, max(0, b.orders.slots[i].amount-o.qty))
		}
		return
	}
	switch o.kind {
	case shapes.Limit, shapes.PostOnly, shapes.IOC, shapes.FOK, shapes.Market:
		b.enter(o, false)
	case shapes.Replace:
		id := cmp.Or(o.prior, o.id)
		if i := b.find(id); i >= 0 {
			if o.unpriced {
				o.px = b.orders.slots[i].value.px
			}
			b.reduce(i, math.MaxInt64)
			keepsID := id == o.id && o.qty > 0
			if b.match && !keepsID {
				b.flipUsed(id)
			}
			o.kind = shapes.Limit
			b.enter(o, keepsID)
		}
	case shapes.Cancel:
		if i := b.find(o.id); i >= 0 {
			b.reduce(i, math.MaxInt64)
		}
	case shapes.Reduce, shapes.Execute:
		if o.qty < 1 {
			return
		}
		if i := b.find(o.id); i >= 0 {
			b.reduce(i, o.qty)
		}
	case shapes.Clear:
		b.clear()
	}
}

func (b *orderBook) clearSide(side shapes.Side) {
	for i := range b.orders.slots {
		// Removing an order may move another into its slot.
		for r := &b.orders.slots[i]; r.amount != 0 && r.value.side() == side; {
			b.reduce(i, math.MaxInt64)
		}
	}
}

func (b *orderBook) flipUsed(id uint64) {
	if b.used.flip(id); b.used.flipped.room() < 2 {
		b.room = 0
	}
}

// find returns the slot of a resting order; -1 if it doesn't rest.
func (b *orderBook) find(id uint64) int {
	if r, i := b.orders.find(id); r.amount != 0 {
		return i
	}
	if !b.used.has(id) {
		b.unknown++
	}
	return -1
}

// enter takes a new order: it trades if orders trade here, and what is left rests
// if it is of a kind that does.
func (b *orderBook) enter(o *orderRecord, keepsID bool) {
	rests := o.kind == shapes.Limit || o.kind == shapes.PostOnly
	if o.side > shapes.Sell || o.qty < 1 {
		return
	}
	b.room--
	qty := o.qty
	if b.match {
		if rests && !keepsID {
			if b.used.has(o.id) {
				return // the id was used before: an engine refuses it
			}
			b.flipUsed(o.id)
		}
		qty = b.trade(o)
	}
	if !rests || qty == 0 {
		return
	}
	r, i := b.orders.find(o.id)
	if r.amount != 0 && b.quotes { // the venue sends it again
		b.changeLevel(r.value, -r.amount, -1)
	}
	b.arrivals++
	r.value = restingOrder{o.px, 2*b.arrivals + uint64(o.side)}
	b.orders.set(i, o.id, qty)
	if b.match || b.quotes {
		b.queues[o.side].push(queuedOrder{priceRank(o.side, o.px), r.value.stamp, o.id})
	}
	if b.quotes {
		b.changeLevel(r.value, qty, 1)
	}
}

// trade matches an order with the other side by price, then time, and returns what
// is left of it.
func (b *orderBook) trade(o *orderRecord) (left int64) {
	other := o.side ^ 1
	limit := priceRank(other, o.px)
	switch {
	case o.kind == shapes.Market:
		limit = math.MaxUint64
	case o.kind == shapes.PostOnly && b.first(other, limit) >= 0,
		o.kind == shapes.FOK && (b.first(other, limit) < 0 || b.shortfall(b.queues[other], 0, limit, o.qty) > 0):
		return 0
	}
	for left = o.qty; left > 0; {
		i := b.first(other, limit)
		if i < 0 {
			break
		}
		if b.orders.slots[i].amount <= left {
			b.queues[other].pop()
		}
		left -= b.reduce(i, left)
	}
	return left
}

// first returns the slot of the order with the highest priority up to a rank, or -1.
func (b *orderBook) first(side shapes.Side, limit uint64) int {
	for q := &b.queues[side]; len(*q) > 0 && (*q)[0].rank <= limit; q.pop() {
		if r, i := b.orders.find((*q)[0].id); r.value.stamp == (*q)[0].stamp {
			return i
		}
	}
	return -1
}

// shortfall subtracts from qty the orders up to a rank in the subtree at i, until nothing is left.
func (b *orderBook) shortfall(q orderQueue, i int, limit uint64, qty int64) int64 {
	if i >= len(q) || q[i].rank > limit {
		return qty
	}
	if r, _ := b.orders.find(q[i].id); r.value.stamp == q[i].stamp {
		qty -= r.amount
	}
	for c := 1; c <= queueFanout && qty > 0; c++ {
		qty = b.shortfall(q, i*queueFanout+c, limit, qty)
	}
	return qty
}

// reduce takes up to qty off the order in a slot, and returns how much. The order keeps its place
// unless nothing is left.
func (b *orderBook) reduce(i int, qty int64) int64 {
	r := &b.orders.slots[i]
	qty = min(qty, r.amount)
	if b.quotes {
		orders := int64(0)
		if qty == r.amount {
			orders = -1
		}
		b.changeLevel(r.value, -qty, orders)
	}
	b.orders.set(i, r.id, r.amount-qty)
	return qty
}

// takeAnyPrice adapts a record whose price is null. A new order then rests at no level.
func (o *orderRecord) takeAnyPrice() {
	isTop := o.id == shapes.TopBid || o.id == shapes.TopAsk
	switch {
	case o.kind == shapes.Limit && isTop:
		o.kind = shapes.Cancel
	case o.kind == shapes.Limit, o.kind == shapes.IOC:
		o.kind = shapes.Market
	case o.kind == shapes.PostOnly:
		o.qty = 0
	case o.kind == shapes.FOK && o.side == shapes.Buy:
		o.px = math.MaxInt64
	case o.kind == shapes.FOK:
		o.px = -math.MaxInt64
	}
}
