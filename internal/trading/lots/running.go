package lots

import (
	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/format/exact"
)

// A Running is one holding whose totals can be read after each trade. Holdings are faster, because they add up the
// cost of the open lots only once, at the end.
type Running struct {
	holding
	isFIFO bool
	open   []Lot // oldest first

	fees *feeLots // of the holding 0; nil without fees
	// feesApart is the open fee less all that was paid and not realised, which only a statement makes differ.
	feesApart exact.Int
}

// Resume returns a holding with an earlier position. With FIFO, the position needs its open lots.
func Resume(isFIFO bool, t Totals, open []Lot) *Running {
	r := &Running{isFIFO: isFIFO, open: open}
	r.setTotals(t)
	return r
}

// OpenFees gives the holding its earlier fees, and makes it book those of later trades. factor is Rules.FeeFactor.
func (r *Running) OpenFees(fees FeeTotals, factor int64, mem *budget.Budget) {
	h := feeHolding{lots: fees.Lots, short: r.quantity.Sign() < 0, paid: fees.Paid, realised: fees.Realised}
	r.fees = &feeLots{mem: mem, isFIFO: r.isFIFO, factor: factor, holdings: []feeHolding{h}}
	r.feesApart = fees.Realised
	r.feesApart.Add(fees.Paid.Neg())
	for _, l := range fees.Lots {
		r.feesApart.Add(l.Fee)
	}
}

// Trade books one party's side of a trade. qty is negative for a sale. Only a holding with fees can fail.
func (r *Running) Trade(px, qty, fee int64) error {
	if r.isFIFO {
		r.tradeFIFO(px, qty)
	} else {
		r.tradeAverage(px, qty)
	}
	r.count(px, qty)
	if r.fees == nil {
		return nil
	}
	return r.fees.book(0, px, qty, fee)
}

// Fees returns the fees that the holding has paid, and their shares in its closed and its open lots. It must follow
// OpenFees.
func (r *Running) Fees() (paid, realised, open exact.Int) {
	h := &r.fees.holdings[0]
	open = r.feesApart
	open.Add(h.paid)
	open.Add(h.realised.Neg())
	return h.paid, h.realised, open
}

func (r *Running) tradeFIFO(px, qty int64) {
	sign := int64(1)
	if qty < 0 {
		sign = -1
	}
	closes, opens := r.split(qty)
	for closes > 0 {
		oldest := &r.open[0]
		taken := min(closes, oldest.Qty)
		r.cost.AddProduct(oldest.Px, sign*taken)
		closes, oldest.Qty = closes-taken, oldest.Qty-taken
		if oldest.Qty == 0 {
			r.open = r.open[1:]
		}
	}
	if opens > 0 {
		r.open = append(r.open, Lot{px, opens})
		r.cost.AddProduct(px, sign*opens)
	}
}

// Totals returns what the holding has done so far.
func (r *Running) Totals() Totals { return r.totals() }

// Lots returns the number of open lots.
func (r *Running) Lots() int { return len(r.open) }

// TakeTrades passes the added trades to visit, instead of booking them.
func (hs *Holdings) TakeTrades(visit func(account, instrument uint64, px, qty, fee int64)) {
	b := &hs.legs
	for i := range b.n {
		visit(b.account[i], b.instrument[i], b.px[i], b.qty[i], b.fee[i])
	}
	b.n = 0
}
