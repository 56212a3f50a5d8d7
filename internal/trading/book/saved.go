package book

import (
	"cmp"
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/idtable"
	"example.com/ledger/shapes"
)

// An Order is one that rests in a book.
type Order struct {
	ID      uint64
	Side    shapes.Side
	Px, Qty int64
}

// Bytes returns the size of what Clone copies.
func (b *Book) Bytes() int64 { return b.orders.Bytes() }

// Clone copies the book without what the next record can rebuild. No record may be pending.
func (b *Book) Clone() Book {
	return Book{orders: b.orders.Clone(), arrivals: b.arrivals, Unknown: b.Unknown, Unclear: b.Unclear,
		taker: b.taker, hasTaker: b.hasTaker}
}

// Shrink drops all that Clone would not copy.
func (b *Book) Shrink() {
	b.queues, b.levels, b.pending, b.mem = [2]orderQueue{}, [2]levelTable{}, nil, nil
}

// Orders returns the resting orders in the order of their arrival.
func (b *Book) Orders() []Order {
	slots := slices.SortedFunc(b.orders.All, func(x, y *idtable.Slot[restingOrder]) int {
		return cmp.Compare(x.Value.priority(), y.Value.priority())
	})
	list := make([]Order, len(slots))
	for i, r := range slots {
		list[i] = Order{ID: r.ID, Side: r.Value.side(), Px: r.Value.px, Qty: r.Amount}
	}
	return list
}

// KnownIDs yields the IDs that a later record may name: those of the resting orders, and of the last taker.
func (b *Book) KnownIDs(yield func(uint64) bool) {
	if b.hasTaker && !yield(b.taker) {
		return
	}
	for r := range b.orders.All {
		if !yield(r.ID) {
			return
		}
	}
}

// TradedIDs returns the resting orders of which a part has traded, in ascending order.
func (b *Book) TradedIDs() []uint64 { return b.markedIDs(tradedBit) }

// ReplacedIDs returns the resting orders whose last record is a replacement, which a rejection may take back.
func (b *Book) ReplacedIDs() []uint64 { return b.markedIDs(replacedBit) }

func (b *Book) markedIDs(bit uint64) (ids []uint64) {
	for r := range b.orders.All {
		if r.Value.stamp&bit != 0 {
			ids = append(ids, r.ID)
		}
	}
	slices.Sort(ids)
	return ids
}

// RestoreTradedIDs gives a book the result of TradedIDs, after its orders. It ignores an ID that does not rest.
func (b *Book) RestoreTradedIDs(ids []uint64) { b.mark(ids, tradedBit) }

// RestoreReplacedIDs is the same for ReplacedIDs.
func (b *Book) RestoreReplacedIDs(ids []uint64) { b.mark(ids, replacedBit) }

func (b *Book) mark(ids []uint64, bit uint64) {
	for _, id := range ids {
		if b.Rests(id) {
			r, _ := b.orders.Find(id)
			r.Value.stamp |= bit
		}
	}
}

// RestoreOrder adds the next of the result of Orders to a new book. isNew is false if the book has its ID.
func (b *Book) RestoreOrder(o Order, mem *budget.Budget) (isNew bool, _ error) {
	if err := b.orders.Reserve(mem); err != nil {
		return false, err
	}
	r, i := b.orders.Find(o.ID)
	isNew = r.Amount == 0
	b.arrivals++
	r.Value = restingOrder{o.Px, 2*b.arrivals + uint64(o.Side)}
	b.orders.Set(i, o.ID, o.Qty)
	return isNew, nil
}
