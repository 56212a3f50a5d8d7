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

// Depth returns the best levels of both sides of some books together, at most depth of each, or with 0 all.
func Depth(books []*orderBook, depth int, mem *budget.Budget) (sides [2][]priceLevel, err error) {
	var levels [2]levelTable
	for _, s := range books {
		if err := s.sumLevels(&levels, depth); err != nil {
			return sides, err
		}
	}
	for side, t := range levels {
		var prices orderQueue
		if prices, err = budget.Grow(mem, prices, t.n); err != nil {
			return sides, err
		}
		for l := range t.all {
			prices.push(queuedOrder{rank: priceRank(shapes.Side(side), int64(l.id)), id: l.id})
		}
		n := min(t.n, cmp.Or(depth, t.n))
		if sides[side], err = budget.Grow(mem, sides[side], n); err != nil {
			return sides, err
		}
		for range n {
			sides[side] = append(sides[side], t.level(int64(prices[0].id)))
			prices.pop()
		}
		mem.Release(t.bytes() + int64(cap(prices))*budget.Footprint[queuedOrder]())
	}
	return sides, nil
}

// AddBest adds the best levels of the book to those of other books.
func (b *orderBook) AddBest(best *[2]priceLevel) error {
	if !b.indexed { // the book is new, or comes from a checkpoint
		if err := b.reserve(); err != nil {
			return err
		}
	}
	for side, level := range b.best {
		switch sum := &best[side]; {
		case level.orders == 0:
		case sum.orders == 0 || priceRank(shapes.Side(side), level.px) < priceRank(shapes.Side(side), sum.px):
			*sum = level
		case level.px == sum.px:
			sum.qty.Add(level.qty)
			sum.orders += level.orders
		}
	}
	return nil
}
