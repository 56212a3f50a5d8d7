package query

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"example.com/ledger/internal/trading/lots"
	"example.com/ledger/shapes"
)

// The accounts have their holdings.
type accounts struct {
	rules      lots.Rules
	instrument int // columns of the rows; -1 is none
	maker      int
	time       int
	side       codeColumn
	takerMask  int64 // 0 if the stream is one account, and another column stands in for the taker's
	bySign     bool  // there is no field for the side
	isFeed     bool  // the stream has a venue's order events, whose fills without an account are those of others
	px, qty    uint8 // decimals
	mem        *Budget
	holdings   *lots.Holdings
	makerCodes translation // to accounts; nil unless makers are strings
	makers     []int64     // of the current run
	signed     []int64     // likewise: see takePlain
	legs       *partyLegs  // likewise: see addBothParties
	fees       *feeBook    // may be nil

	isTakerBuyer bool // and the maker is the seller, so each trade has both, even if an account is 0

	names          Dictionary // nil unless the symbols may be those of a FIX import
	symbolField    string
	secondCurrency map[uint64]bool // see keepSecondCurrencies
}

func (a *accounts) add(r *Rows) error {
	px, qty, side, b := r.Bits(0), r.Bits(1), a.side.read(r), a.holdings
	makers, err := a.makersOf(r)
	if err != nil {
		return err
	}
	r.zeroNulls(0)
	if a.takePlain(px, qty, side) {
		if makers == nil {
			return a.addPlain(r)
		}
		if a.isTakerBuyer || (a.takerMask != 0 && !slices.Contains(r.Bits(3), 0) && !slices.Contains(makers, 0)) {
			return a.addBothParties(r, makers)
		}
	}
	a.fees.zeroNulls(r)
	if err := a.fees.check(r); err != nil {
		return err
	}
	for i := range px {
		instrument, signed := int64(0), qty[i]*(1-2*side[i])
		if qty[i] <= 0 || px[i] < 0 || uint64(side[i]) > 1 || a.bySign {
			if signed, err = a.signedQuantity(r, i, side[i]); err != nil {
				return err
			} else if signed == 0 && !a.isOnlyFee(r, i) {
				continue
			}
		}
		if a.instrument >= 0 {
			instrument = r.vals[a.instrument][i]
		}
		taker := r.vals[3][i] & a.takerMask
		hasTaker, hasMaker := a.partiesOf(taker, makers, i)
		if hasTaker {
			b.Add(taker, instrument, px[i], signed, a.fees.of(r, i))
		}
		if hasMaker && signed != 0 {
			b.Add(makers[i], instrument, px[i], -signed, 0)
		}
		if b.IsFull() {
			if err := a.flush(); err != nil {
				return err
			}
		}
	}
	return nil
}

// takePlain reports whether each fill of a run is a purchase or a sale without a fee. If so, it has put the taker's
// quantities into a.signed.
func (a *accounts) takePlain(px, qty, side []int64) bool {
	if a.fees != nil || a.bySign || (a.isFeed && a.maker < 0) || len(px) > len(noValues) {
		return false
	}
	a.signed = slices.Grow(a.signed[:0], len(px))[:len(px)]
	signed, odd := a.signed, int64(0) // odd becomes negative at a fill that needs signedQuantity
	px, qty, side = px[:len(signed)], qty[:len(signed)], side[:len(signed)]
	for i := range signed {
		signed[i] = qty[i] * (1 - 2*side[i])
		odd |= px[i] | qty[i] | (qty[i] - 1) | side[i] | (1 - side[i])
	}
	return odd >= 0
}

// keysOf returns the taker and the instrument of each fill.
func (a *accounts) keysOf(r *Rows) (takers, instruments []int64) {
	takers, instruments = noValues[:], noValues[:]
	if a.takerMask != 0 {
		takers = r.Bits(3)
	}
	if a.instrument >= 0 {
		instruments = r.Bits(a.instrument)
	}
	return takers, instruments
}

// addPlain is add after takePlain, for fills without a maker.
func (a *accounts) addPlain(r *Rows) error {
	takers, instruments := a.keysOf(r)
	return a.holdings.AddEach(asWords(takers), asWords(instruments), r.Bits(0), a.signed)
}

// partyLegs has the two sides of some trades, the taker's first. It is small, so that it stays in the processor's cache.
type partyLegs struct{ accounts, instruments, px, qty [2 * partyTradesMax]int64 }

const partyTradesMax = 256

// addBothParties is add after takePlain, for trades that all have two parties.
func (a *accounts) addBothParties(r *Rows, makers []int64) error {
	if a.legs == nil {
		a.legs = new(partyLegs)
	}
	takers, instruments := a.keysOf(r)
	px, legs := r.Bits(0), a.legs
	for from := 0; from < len(px); from += partyTradesMax {
		n := min(len(px)-from, partyTradesMax)
		for k := range n {
			i := from + k
			legs.accounts[2*k], legs.accounts[2*k+1] = takers[i], makers[i]
			legs.instruments[2*k], legs.instruments[2*k+1] = instruments[i], instruments[i]
			legs.px[2*k], legs.px[2*k+1] = px[i], px[i]
			legs.qty[2*k], legs.qty[2*k+1] = a.signed[i], -a.signed[i]
		}
		err := a.holdings.AddEach(asWords(legs.accounts[:]), asWords(legs.instruments[:]), legs.px[:2*n], legs.qty[:])
		if err != nil {
			return invalidIfTooLarge(err)
		}
	}
	return nil
}

// partiesOf reports which parties of a run's fill get a position. Account 0 stands for none.
func (a *accounts) partiesOf(taker int64, makers []int64, i int) (hasTaker, hasMaker bool) {
	if a.isTakerBuyer {
		return true, true
	}
	hasMaker = makers != nil && makers[i] != 0
	return taker != 0 || (!hasMaker && !a.isFeed), hasMaker
}

// isOnlyFee reports whether a record has a fee and no quantity.
func (a *accounts) isOnlyFee(r *Rows, i int) bool { return r.vals[1][i] == 0 && a.fees.of(r, i) != 0 }

// signedQuantity returns what the taker buys, which is negative for a sale and 0 without a side.
func (a *accounts) signedQuantity(r *Rows, i int, side int64) (int64, error) {
	px, qty := r.vals[0][i], r.vals[1][i]
	switch columns := r.Columns; {
	case px < 0 && !columns[0].Kind.Signed(), qty < 0 && !columns[1].Kind.Signed(), qty == math.MinInt64:
		return 0, fmt.Errorf("%w: record %d: price %v, quantity %v", ErrInvalid, r.Seq(i),
			r.At(i, 0), r.At(i, 1))
	case a.bySign, qty < 0 && side == int64(shapes.Sell):
		return qty, nil
	case qty < 0:
		return 0, fmt.Errorf("%w: record %d: price %v, quantity %v: a negative quantity means a sale, but the "+
			"side is not sell", ErrInvalid, r.Seq(i), r.At(i, 0), r.At(i, 1))
	case uint64(side) > 1:
		return 0, nil
	}
	return qty * (1 - 2*side), nil
}

// flush books the trades that wait.
func (a *accounts) flush() error { return invalidIfTooLarge(a.holdings.Flush()) }

func invalidIfTooLarge(err error) error {
	if errors.Is(err, lots.ErrTooLarge) {
		return fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	return err
}
