package book

import (
	"cmp"
	"math"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/idtable"
	"example.com/ledger/internal/format/exact"
	"example.com/ledger/shapes"
)

// A Level is the total of a side's orders at one price.
type Level struct {
	Px     int64
	Qty    exact.Int
	Orders int
}

// A levelTable maps a price to its quantity. A slot's amount is the number of orders.
type levelTable struct{ idtable.Table[exact.Int] }

func (t *levelTable) add(px, qty, orders int64) {
	l, i := t.Find(uint64(px))
	l.Value.AddInt(qty)
	t.Set(i, uint64(px), l.Amount+orders)
}

func (t *levelTable) level(px int64) Level {
	l, _ := t.Find(uint64(px))
	return Level{px, l.Value, int(l.Amount)}
}

// sumLevels adds the orders to the tables of their sides. Unless depth is 0, only that many of the
// best levels are sure to be complete.
func (b *Book) sumLevels(levels *[2]levelTable, depth int) error {
	var kept [2]orderQueue // the best prices so far, with the worst on top
	limits := [2]uint64{math.MaxUint64, math.MaxUint64}
	for r := range b.orders.All {
		side := r.Value.side()
		t, rank := &levels[side], priceRank(side, r.Value.px)
		if rank > limits[side] || r.Value.stamp&excludedBit != 0 {
			continue
		}
		if err := t.Reserve(b.mem); err != nil {
			return err
		}
		known := t.Len
		if t.add(r.Value.px, r.Amount, 1); t.Len == known || depth == 0 {
			continue
		}
		if kept[side].push(queuedOrder{rank: ^rank}); len(kept[side]) > depth {
			kept[side].pop()
			limits[side] = ^kept[side][0].rank
		}
	}
	return nil
}

func (b *Book) changeLevel(r restingOrder, qty, orders int64) {
	side := r.side()
	b.levels[side].add(r.px, qty, orders)
	if best := &b.Best[side]; best.Orders == 0 || priceRank(side, r.px) <= priceRank(side, best.Px) {
		b.moved[side] = true
	}
}

// Requote updates best, and reports whether it changed.
func (b *Book) Requote() (changed bool) {
	for side, moved := range b.moved {
		if !moved {
			continue
		}
		var best Level
		if i := b.first(shapes.Side(side), math.MaxUint64); i >= 0 {
			best = b.levels[side].level(b.orders.Slots[i].Value.px)
		}
		changed = changed || best != b.Best[side]
		b.Best[side], b.moved[side] = best, false
	}
	return changed
}

// Depth returns the best levels of both sides of some books together, at most depth of each, or with 0 all.
func Depth(books []*Book, depth int, mem *budget.Budget) (sides [2][]Level, err error) {
	var levels [2]levelTable
	for _, s := range books {
		if err := s.sumLevels(&levels, depth); err != nil {
			return sides, err
		}
	}
	for side, t := range levels {
		var prices orderQueue
		if prices, err = budget.Grow(mem, prices, t.Len); err != nil {
			return sides, err
		}
		for l := range t.All {
			prices.push(queuedOrder{rank: priceRank(shapes.Side(side), int64(l.ID)), id: l.ID})
		}
		n := min(t.Len, cmp.Or(depth, t.Len))
		if sides[side], err = budget.Grow(mem, sides[side], n); err != nil {
			return sides, err
		}
		for range n {
			sides[side] = append(sides[side], t.level(int64(prices[0].id)))
			prices.pop()
		}
		mem.Release(t.Bytes() + int64(cap(prices))*budget.Footprint[queuedOrder]())
	}
	return sides, nil
}

// AddBest adds the best levels of the book to those of other books.
func (b *Book) AddBest(best *[2]Level) error {
	if !b.indexed { // the book is new, or comes from a checkpoint
		if err := b.reserve(); err != nil {
			return err
		}
	}
	for side, level := range b.Best {
		switch sum := &best[side]; {
		case level.Orders == 0:
		case sum.Orders == 0 || priceRank(shapes.Side(side), level.Px) < priceRank(shapes.Side(side), sum.Px):
			*sum = level
		case level.Px == sum.Px:
			sum.Qty.Add(level.Qty)
			sum.Orders += level.Orders
		}
	}
	return nil
}
