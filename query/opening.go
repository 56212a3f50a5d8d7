package query

import (
	"fmt"
	"iter"

	"example.com/ledger/internal/format/exact"
	"example.com/ledger/internal/trading/lots"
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

	more iter.Seq[Position] // see OpeningOf; may be nil
}

// All yields the positions of the opening. Those of a kept state are not in Positions. o may be nil.
func (o *Opening) All(yield func(Position) bool) {
	if o == nil {
		return
	}
	for _, p := range o.Positions {
		if !yield(p) {
			return
		}
	}
	if o.more != nil {
		o.more(yield)
	}
}

// OpeningOf returns an opening with the ends of o, and with positions that need not all be in memory. Several
// goroutines may read them at once.
func (keptAPI) OpeningOf(o Opening, positions iter.Seq[Position]) *Opening {
	o.Positions, o.more = nil, positions
	return &o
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
	for p := range o.All {
		if a.makerOnly(p.Account) { // the taker's field may have the name by now
			p.Account = a.makerCodes.of(p.Account - MakerAccounts)
		}
		totals, open, fits := a.inUnits(&p)
		id, isOpened, err := a.holdings.Open(p.Account, p.Instrument, totals, open)
		if err != nil {
			return err
		}
		if !fits || !isOpened {
			return fmt.Errorf("%w: the opening position of account %d in instrument %d doesn't fit the fields, "+
				"its lots or another position", ErrInvalid, p.Account, p.Instrument)
		}
		if a.fees == nil {
			continue
		}
		if err := a.openFees(id, &p); err != nil {
			return err
		}
	}
	return nil
}

// inUnits returns a position in the decimals of the fields. fits is false if a value has more, or is too large.
func (a *accounts) inUnits(p *Position) (t lots.Totals, open []lots.Lot, fits bool) {
	fits = true
	units := func(v Value, scale uint8) exact.Int {
		n, ok := v.scaled(scale)
		fits = fits && ok
		return n
	}
	narrow := func(v Value, scale uint8) int64 {
		n, ok := units(v, scale).Int64()
		fits = fits && ok
		return n
	}
	money := a.px + a.qty
	t = lots.Totals{Quantity: units(p.Quantity, a.qty), Bought: units(p.Bought, a.qty), Sold: units(p.Sold, a.qty),
		Cost: units(p.Cost, money), Realised: units(p.Realised, money), Trades: p.Trades}
	for i := 0; i < len(p.Lots) && a.rules.IsFIFO; i++ {
		open = append(open, lots.Lot{Px: narrow(p.Lots[i].Price, a.px), Qty: narrow(p.Lots[i].Quantity, a.qty)})
	}
	return t, open, fits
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
