package query

import (
	"cmp"
	"math"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/exact"
	"example.com/ledger/shapes"
)

// A priceLevel is the total of a side's orders at one price.
type priceLevel struct {
	px     int64
	qty    exact.Int
	orders int
}

// A levelTable maps a price to its quantity. A slot's amount is the number of orders.
type levelTable struct{ idTable[exact.Int] }

func (t *levelTable) add(px, qty, orders int64) {
	l, i := t.find(uint64(px))
	l.value.AddInt(qty)
	t.set(i, uint64(px), l.amount+orders)
}

func (t *levelTable) level(px int64) priceLevel {
	l, _ := t.find(uint64(px))
	return priceLevel{px, l.value, int(l.amount)}
}

// sumLevels adds the orders to the tables of their sides. Unless depth is 0, only that many of the
// best levels are sure to be complete.
func (b *orderBook) sumLevels(levels *[2]levelTable, depth int) error {
	var kept [2]orderQueue // the best prices so far, with the worst on top
	limits := [2]uint64{math.MaxUint64, math.MaxUint64}
	for r := range b.orders.all {
		side := r.value.side()
		t, rank := &levels[side], priceRank(side, r.value.px)
		if rank > limits[side] {
			continue
		}
		if err := t.reserve(b.mem); err != nil {
			return err
		}
		known := t.n
		if t.add(r.value.px, r.amount, 1); t.n == known || depth == 0 {
			continue
		}
		if kept[side].push(queuedOrder{rank: ^rank}); len(kept[side]) > depth {
			kept[side].pop()
			limits[side] = ^kept[side][0].rank
		}
	}
	return nil
}

func (b *orderBook) changeLevel(r restingOrder, qty, orders int64) {
	side := r.side()
	b.levels[side].add(r.px, qty, orders)
	if best := &b.best[side]; best.orders == 0 || priceRank(side, r.px) <= priceRank(side, best.px) {
		b.moved[side] = true
	}
}

// requote updates best, and reports whether it changed.
func (b *orderBook) requote() (changed bool) {
	for side, moved := range b.moved {
		if !moved {
			continue
		}
		var best priceLevel
		if i := b.first(shapes.Side(side), math.MaxUint64); i >= 0 {
			best = b.levels[side].level(b.orders.slots[i].value.px)
		}
		changed = changed || best != b.best[side]
		b.best[side], b.moved[side] = best, false
	}
	return changed
}

// depth returns the best levels of both sides over all venues, as many as the options ask for.
func (r *bookReplay) depth(b *bookState) (sides [2][]BookLevel, err error) {
	var levels [2]levelTable
	for s := range b.venues {
		if err := s.sumLevels(&levels, r.o.Depth); err != nil {
			return sides, err
		}
	}
	for side, t := range levels {
		var prices orderQueue
		if prices, err = budget.Grow(b.mem, prices, t.n); err != nil {
			return sides, err
		}
		for l := range t.all {
			prices.push(queuedOrder{rank: priceRank(shapes.Side(side), int64(l.id)), id: l.id})
		}
		n := min(t.n, cmp.Or(r.o.Depth, t.n))
		if sides[side], err = budget.Grow(b.mem, sides[side], n); err != nil {
			return sides, err
		}
		for range n {
			sides[side] = append(sides[side], r.level(t.level(int64(prices[0].id))))
			prices.pop()
		}
		b.mem.Release(t.bytes() + int64(cap(prices))*budget.Footprint[queuedOrder]())
	}
	return sides, nil
}

func (r *bookReplay) level(t priceLevel) BookLevel {
	if t.orders == 0 {
		return BookLevel{Price: Value{scale: r.px, digits: r.px}, Quantity: intValue(exact.Int{}, r.qty)}
	}
	return BookLevel{Price: intValue(exact.Of(t.px), r.px), Quantity: intValue(t.qty, r.qty), Orders: t.orders}
}
