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
func (b *Book) Bytes() int64 {
	return b.orders.Bytes() + b.used.flipped.Bytes() + 8*int64(len(b.used.rising))
}

// Clone copies the book without what the next record can rebuild. No record may be pending.
func (b *Book) Clone() Book {
	return Book{orders: b.orders.Clone(), arrivals: b.arrivals, Unknown: b.Unknown,
		used: idSet{slices.Clip(slices.Clone(b.used.rising)), b.used.highest, b.used.flipped.Clone()}}
}

// Shrink drops all that Clone would not copy.
func (b *Book) Shrink() {
	b.queues, b.levels, b.pending, b.mem = [2]orderQueue{}, [2]levelTable{}, nil, nil
}

// Orders returns the resting orders in the order of their arrival.
func (b *Book) Orders() []Order {
	slots := slices.SortedFunc(b.orders.All, func(x, y *idtable.Slot[restingOrder]) int {
		return cmp.Compare(x.Value.stamp, y.Value.stamp)
	})
	list := make([]Order, len(slots))
	for i, r := range slots {
		list[i] = Order{ID: r.ID, Side: r.Value.side(), Px: r.Value.px, Qty: r.Amount}
	}
	return list
}

// UsedIDs returns the IDs that a book of requests will not take again, in ascending order.
func (b *Book) UsedIDs() []uint64 { return b.used.sorted() }

// RestoreUsedIDs gives a new book the result of UsedIDs, which it keeps.
func (b *Book) RestoreUsedIDs(ids []uint64) {
	b.used.rising = ids
	if len(ids) > 0 {
		b.used.highest = ids[len(ids)-1]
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
