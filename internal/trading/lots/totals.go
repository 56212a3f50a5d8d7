package lots

import (
	"iter"

	"example.com/ledger/internal/format/exact"
	"example.com/ledger/shapes"
)

// Totals are what a holding has done. Quantities and money have the decimals of the trades.
type Totals struct {
	Quantity     exact.Int // below 0 if short
	Cost         exact.Int // of the open quantity
	Realised     exact.Int
	Bought, Sold exact.Int
	Trades       int64
}

// Open adds a holding with an earlier position, and returns its number. With FIFO, the position needs its open lots.
// ok is false if the holding exists, or if the totals do not fit the lots.
func (hs *Holdings) Open(account, instrument uint64, t Totals, open []Lot) (id uint32, ok bool, _ error) {
	known := hs.keys.Len()
	ids, err := hs.find([]uint64{account}, []uint64{instrument})
	if err != nil || hs.keys.Len() == known {
		return 0, false, err
	}
	h, pool := hs.holding(ids[0])
	h.setTotals(t)
	ok = h.traded[shapes.Buy].wide() == t.Bought && h.traded[shapes.Sell].wide() == t.Sold
	if !hs.rules.IsFIFO {
		return ids[0], ok, nil
	}
	if err := pool.reserve(hs.mem, len(open)); err != nil {
		return 0, false, err
	}
	var quantity, cost exact.Int
	sign := int64(h.quantity.Sign())
	for _, l := range open {
		if l.Qty <= 0 || sign == 0 {
			return 0, false, nil
		}
		quantity.AddInt(sign * l.Qty)
		cost.AddProduct(l.Px, sign*l.Qty)
		pool.push(&h.lots, l.Px, l.Qty)
	}
	h.cost = exact.Int{} // the lots have it
	return ids[0], ok && quantity == t.Quantity && cost == t.Cost, nil
}

// Finish books the trades that Flush has passed on. It charges lotBytes for each open lot.
func (hs *Holdings) Finish(lotBytes int64) error {
	for i := range hs.shards {
		if err := hs.shards[i].finish(hs.mem, hs.rules.IsFIFO, lotBytes); err != nil {
			return err
		}
	}
	return nil
}

// TotalsOf returns the totals of a holding, after Finish.
func (hs *Holdings) TotalsOf(id uint32) Totals {
	if hs.sums != nil {
		return hs.sums.totals(id)
	}
	h, _ := hs.holding(id)
	return h.totals()
}

// LotsOf yields the open lots of a holding, oldest first, after Finish.
func (hs *Holdings) LotsOf(id uint32) iter.Seq[Lot] {
	h, pool := hs.holding(id)
	return pool.all(h.lots)
}

// Prefetch reads a holding. The compiler keeps the loads only because it cannot see that the caller ignores the sum.
//
//go:noinline
func (hs *Holdings) Prefetch(id uint32) uint64 {
	if s := hs.sums; s != nil {
		return hs.keys.Key(id)[0] + uint64(s.all[id].quantity) + s.all[id].paid.hi + s.open[id].cost.lo
	}
	h, _ := hs.holding(id)
	return hs.keys.Key(id)[0] + h.quantity[0] + uint64(h.trades)
}

func (h *holding) setTotals(t Totals) {
	h.quantity, h.cost, h.paid, h.trades = t.Quantity, t.Cost, t.Realised.Neg(), max(t.Trades, 0)
	h.paid.Add(t.Cost)
	h.traded = [2]total128{{t.Bought[0], t.Bought[1]}, {t.Sold[0], t.Sold[1]}}
}

func (h *holding) totals() Totals {
	t := Totals{Quantity: h.quantity, Cost: h.cost, Realised: h.paid.Neg(), Trades: h.trades,
		Bought: h.traded[shapes.Buy].wide(), Sold: h.traded[shapes.Sell].wide()}
	t.Realised.Add(h.cost)
	return t
}
