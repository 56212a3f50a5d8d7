package query

import (
	"cmp"
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/shapes"
)

// A RestingOrder is an order in a book.
type RestingOrder struct {
	ID      uint64
	Side    shapes.Side
	Px, Qty int64
}

// Bytes returns the size of what Clone copies.
func (b *orderBook) Bytes() int64 {
	return b.orders.bytes() + b.used.flipped.bytes() + 8*int64(len(b.used.rising))
}

// Clone copies the book without what the next record can rebuild. No record may be pending.
func (b *orderBook) Clone() orderBook {
	return orderBook{orders: b.orders.clone(), arrivals: b.arrivals, unknown: b.unknown,
		used: idSet{slices.Clip(slices.Clone(b.used.rising)), b.used.highest, b.used.flipped.clone()}}
}

// Shrink drops all that Clone would not copy.
func (b *orderBook) Shrink() {
	b.queues, b.levels, b.pending, b.mem = [2]orderQueue{}, [2]levelTable{}, nil, nil
}

// Orders returns the resting orders in the order of their arrival.
func (b *orderBook) Orders() []RestingOrder {
	slots := slices.SortedFunc(b.orders.all, func(x, y *idSlot[restingOrder]) int {
		return cmp.Compare(x.value.stamp, y.value.stamp)
	})
	list := make([]RestingOrder, len(slots))
	for i, r := range slots {
		list[i] = RestingOrder{ID: r.id, Side: r.value.side(), Px: r.value.px, Qty: r.amount}
	}
	return list
}

// UsedIDs returns the IDs that a book of requests will not take again, in ascending order.
func (b *orderBook) UsedIDs() []uint64 { return b.used.sorted() }

// RestoreUsedIDs gives a new book the result of UsedIDs, which it keeps.
func (b *orderBook) RestoreUsedIDs(ids []uint64) {
	b.used.rising = ids
	if len(ids) > 0 {
		b.used.highest = ids[len(ids)-1]
	}
}

// RestoreOrder adds the next of the result of Orders to a new book. isNew is false if the book has its ID.
func (b *orderBook) RestoreOrder(o RestingOrder, mem *budget.Budget) (isNew bool, _ error) {
	if err := b.orders.reserve(mem); err != nil {
		return false, err
	}
	r, i := b.orders.find(o.ID)
	isNew = r.amount == 0
	b.arrivals++
	r.value = restingOrder{o.Px, 2*b.arrivals + uint64(o.Side)}
	b.orders.set(i, o.ID, o.Qty)
	return isNew, nil
}
