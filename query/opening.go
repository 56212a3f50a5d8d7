package query

import (
	"fmt"

	"example.com/ledger/internal/base/exact"
	"example.com/ledger/stream"
)

// An Opening is what positions were before record Seq: those that Positions
// returned for a snapshot that ended there, with the same options. With it,
// positions go on where the records before are gone, or needn't be read again. It
// can be kept as JSON.
//
// Of several snapshots Seqs has the number in each, and Seq means nothing; a snapshot that
// it doesn't have is read from its beginning. Positions of an account in an instrument whose
// records are in one of them are exact then; where they are in several, records count in the
// order of ts on either side of the opening.
type Opening struct {
	Seq  stream.Seq   `json:"seq"`
	Seqs []stream.Seq `json:"seqs,omitempty"`
	// Latest is FillOrder.Latest, or 0 if it is unknown. With it, ByTime also refuses a fill that is
	// earlier than dropped ones.
	Latest    int64      `json:"latest,omitempty"`
	Positions []Position `json:"positions"`
}

// A Lot is an open quantity at one price.
type Lot struct {
	Price    Value `json:"price"`
	Quantity Value `json:"quantity"` // above 0; the position has the direction
}

// goOn leaves out the records that an Opening has.
func (q *Query) goOn(o *Opening) error {
	have := len(q.snapshots())
	switch {
	case have == 1 && len(o.Seqs) == 0:
		q.Where(Ge("seq", o.Seq))
	case len(o.Seqs) == 0 || len(o.Seqs) > have:
		return fmt.Errorf("%w: the opening has numbers in %d snapshots, and there are %d", ErrInvalid,
			max(1, len(o.Seqs)), have)
	case have == 1:
		q.Where(Ge("seq", o.Seqs[0]))
	default:
		q.after = o.Seqs
	}
	return nil
}

// open begins with the positions of an Opening.
func (a *accounts) open(o *Opening) error {
	for _, p := range o.Positions {
		if a.makerOnly(p.Account) { // the taker's field may have the name by now
			p.Account = a.makerCodes.of(p.Account - MakerAccounts)
		}
		known := a.keys.Len()
		ids, err := a.find([]uint64{p.Account}, []uint64{p.Instrument})
		if err != nil {
			return err
		}
		h, lots := a.holding(ids[0])
		if err := lots.reserve(a.mem, len(p.Lots)); err != nil {
			return err
		}
		if a.keys.Len() == known || !h.open(a, lots, &p) {
			return fmt.Errorf("%w: the opening position of account %d in instrument %d doesn't fit the fields, "+
				"its lots or another position", ErrInvalid, p.Account, p.Instrument)
		}
		if a.fees == nil {
			continue
		}
		if err := a.fees.open(ids[0], &p, a.px, a.qty); err != nil {
			return err
		}
	}
	return nil
}

// open sets a holding to a position. It reports whether that is one of a.
func (h *holding) open(a *accounts, lots *lotPool, p *Position) bool {
	money := a.px + a.qty
	var bought, sold, realised exact.Int
	for _, x := range []struct {
		to    *exact.Int
		v     Value
		scale uint8
	}{
		{&h.quantity, p.Quantity, a.qty}, {&bought, p.Bought, a.qty}, {&sold, p.Sold, a.qty},
		{&h.cost, p.Cost, money}, {&realised, p.Realised, money},
	} {
		var ok bool
		if *x.to, ok = x.v.scaled(x.scale); !ok {
			return false
		}
	}
	h.traded = [2]tradedTotal{{bought[0], bought[1]}, {sold[0], sold[1]}}
	if h.traded[0].wide() != bought || h.traded[1].wide() != sold {
		return false
	}
	h.paid = realised.Neg()
	h.paid.Add(h.cost)
	h.trades = max(p.Trades, 0)
	if a.method != FIFO {
		return true
	}
	var quantity, cost exact.Int
	sign := int64(h.quantity.Sign())
	for _, l := range p.Lots {
		px, pxOK := l.Price.scaled(a.px)
		qty, qtyOK := l.Quantity.scaled(a.qty)
		price, pxFits := px.Int64()
		n, qtyFits := qty.Int64()
		if !pxOK || !qtyOK || !pxFits || !qtyFits || n <= 0 || sign == 0 {
			return false
		}
		quantity.AddInt(sign * n)
		cost.AddMul(uint64(price), uint64(sign*n), true, true)
		lots.push(&h.lots, price, n)
	}
	ok := quantity == h.quantity && cost == h.cost
	h.cost = exact.Int{} // the lots have it
	return ok
}

// ends returns the records that o includes. o may be nil.
func (o *Opening) ends() openingEnds {
	switch {
	case o == nil:
		return nil
	case len(o.Seqs) == 0:
		return openingEnds{o.Seq}
	}
	return o.Seqs
}
