package lots

import (
	"errors"
	"math"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/format/exact"
)

// ErrTooLarge is the error about a position of 2^63 or more, whose fees are averaged.
var ErrTooLarge = errors.New("a position is too large to average its fees")

// feeLots follow the lots of each holding a second time, with their fees. Keeping those in the holdings would slow
// down every query that does not ask for them.
type feeLots struct {
	mem      *budget.Budget
	isFIFO   bool
	factor   int64
	holdings []feeHolding
}

type feeHolding struct {
	lots           []FeeLot // from first on; with AverageCost at most one
	first          int
	short          bool
	paid, realised exact.Int
}

// A FeeLot is an open quantity with its share of the fees.
type FeeLot struct {
	Lot
	Fee exact.Int
}

// holding returns the fees of a holding. Holdings are numbered in the order in which they appear.
func (b *feeLots) holding(id uint32) (_ *feeHolding, err error) {
	for int(id) >= len(b.holdings) {
		if b.holdings, err = budget.Grow(b.mem, b.holdings, 1); err != nil {
			return nil, err
		}
		b.holdings = append(b.holdings, feeHolding{})
	}
	return &b.holdings[id], nil
}

// TakeShare removes part/whole of a fee, and returns it.
func TakeShare(fee *exact.Int, part, whole int64) exact.Int {
	share := *fee
	if part == whole {
		*fee = exact.Int{}
		return share
	}
	removeShare(fee, uint64(part), uint64(whole))
	share.Add(fee.Neg())
	return share
}

// book adds a trade. qty is negative for a sale.
func (b *feeLots) book(id uint32, px, qty, stored int64) error {
	h, err := b.holding(id)
	if err != nil {
		return err
	}
	var fee exact.Int
	fee.AddProduct(stored, b.factor)
	h.paid.Add(fee)
	size, isSale := max(qty, -qty), qty < 0
	left := size
	for left > 0 && h.first < len(h.lots) && h.short != isSale {
		oldest := &h.lots[h.first]
		closed := min(left, oldest.Qty)
		h.realised.Add(TakeShare(&oldest.Fee, closed, oldest.Qty))
		left -= closed
		oldest.Qty -= closed
		if oldest.Qty == 0 {
			h.first++
		}
	}
	h.realised.Add(TakeShare(&fee, size-left, size))
	if left == 0 {
		return nil
	}
	h.short = isSale
	return b.push(h, FeeLot{Lot{px, left}, fee})
}

func (b *feeLots) push(h *feeHolding, l FeeLot) (err error) {
	if 2*h.first >= len(h.lots) {
		h.lots, h.first = h.lots[:copy(h.lots, h.lots[h.first:])], 0
	}
	if !b.isFIFO && len(h.lots) > 0 {
		all := &h.lots[0]
		if all.Qty > math.MaxInt64-l.Qty {
			return ErrTooLarge
		}
		all.Qty += l.Qty
		all.Fee.Add(l.Fee)
		return nil
	}
	if h.lots, err = budget.Grow(b.mem, h.lots, 1); err != nil {
		return err
	}
	h.lots = append(h.lots, l)
	return nil
}

// FeeTotals are the fees of a holding.
type FeeTotals struct {
	Paid, Realised exact.Int
	Lots           []FeeLot // with the average cost, at most one
}

// FeesOf returns the fees of a holding, if the rules have any.
func (hs *Holdings) FeesOf(id uint32) FeeTotals {
	h := &hs.fees.holdings[id]
	return FeeTotals{Paid: h.paid, Realised: h.realised, Lots: h.lots[h.first:]}
}

// OpenFees gives its fees to the holding that Open has just added.
func (hs *Holdings) OpenFees(id uint32, fees FeeTotals) error {
	h, err := hs.fees.holding(id)
	if err != nil {
		return err
	}
	opened, _ := hs.holding(id)
	h.paid, h.realised, h.short = fees.Paid, fees.Realised, opened.quantity.Sign() < 0
	for _, l := range fees.Lots {
		if err := hs.fees.push(h, l); err != nil {
			return err
		}
	}
	return nil
}
