package book_test

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/trading/book"
	"example.com/ledger/shapes"
)

// matchInList is a naive engine. The list has the orders by their arrival.
func matchInList(list []book.Order, r book.Record) []book.Order {
	if r.Kind == shapes.Cancel {
		return slices.DeleteFunc(list, func(o book.Order) bool { return o.ID == r.ID })
	}
	sign := 1 - 2*int64(r.Side)
	for r.Qty > 0 {
		others := slices.DeleteFunc(slices.Clone(list),
			func(o book.Order) bool { return o.Side == r.Side || sign*o.Px > sign*r.Px })
		if len(others) == 0 {
			break
		}
		best := slices.MinFunc(others, func(a, b book.Order) int { return cmp.Compare(sign*a.Px, sign*b.Px) })
		traded := min(r.Qty, best.Qty)
		list[slices.Index(list, best)].Qty -= traded
		r.Qty -= traded
		list = slices.DeleteFunc(list, func(o book.Order) bool { return o.Qty == 0 })
	}
	if r.Qty > 0 && r.Kind == shapes.Limit {
		list = append(list, book.Order{ID: r.ID, Side: r.Side, Px: r.Px, Qty: r.Qty})
	}
	return list
}

func TestRequestsAgainstList(t *testing.T) {
	for seed := range uint64(30) {
		rng, mem := rand.New(rand.NewPCG(seed, 0)), budget.New(nil, 1<<30)
		var b book.Book
		var want []book.Order
		b.Use(book.Rules{Match: true}, mem)
		for id := range uint64(300) {
			r := book.Record{Kind: []shapes.Kind{shapes.Limit, shapes.Limit, shapes.IOC, shapes.Cancel}[rng.IntN(4)],
				Side: shapes.Side(rng.IntN(2)), ID: id + 1, Px: 100 + rng.Int64N(8), Qty: 1 + rng.Int64N(9)}
			if r.Kind == shapes.Cancel {
				r.ID = 1 + rng.Uint64N(id+1)
			}
			if err := b.MakeRoom(1); err != nil {
				t.Fatal(err)
			}
			*b.Next(), want = r, matchInList(want, r)
		}
		if err := b.Flush(); err != nil || !slices.Equal(b.Orders(), want) || len(want) == 0 {
			t.Fatalf("seed %d: got %v, %v; want %v", seed, b.Orders(), err, want)
		}
		sides, err := book.Depth([]*book.Book{&b}, 1, mem)
		bids, asks := sides[shapes.Buy], sides[shapes.Sell]
		if err != nil || (len(bids) > 0 && len(asks) > 0 && bids[0].Px >= asks[0].Px) {
			t.Fatalf("seed %d: the bid is %v and the ask %v: %v", seed, bids, asks, err)
		}
	}
}
