package lots

import (
	"errors"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/format/exact"
)

// Under FIFO, the open lots of a holding are its newest trades of one side. So its totals need no queue: a first pass
// adds the trades up, and a second one, from the newest trade on, finds the cost of the open quantity.

// ErrSumTooLarge is the error about summed trades whose quantities add up to 2^63 or more.
var ErrSumTooLarge = errors.New("the quantities are too large for two passes")

// A sum has the totals of a holding that do not depend on the order of its trades.
type sum struct {
	quantity, traded, trades int64
	paid                     exact.Int // for all purchases, minus the proceeds of all sales
}

// sums are the holdings of Rules.InTwoPasses, by their numbers.
type sums struct {
	all    []sum
	traded uint64 // by all holdings

	// These exist in the second pass.
	lacking   []int64     // the open quantity that has no cost yet, below 0 if short
	costs     []exact.Int // of the rest of the open quantity
	uncovered int         // the holdings whose lacking is not 0
}

// book takes a batch of the present pass. Its legs belong to so many holdings, with those of the earlier batches.
func (s *sums) book(mem *budget.Budget, b *legBatch, holdings int) (err error) {
	if s.lacking != nil {
		s.cover(b)
		return nil
	}
	if s.all, err = budget.Grow(mem, s.all, holdings-len(s.all)); err != nil {
		return err
	}
	s.all = s.all[:holdings]
	return s.add(b)
}

func (s *sums) add(b *legBatch) error {
	all, traded, highest := s.all, s.traded, uint64(0)
	for i, id := range b.ids[:b.n] {
		t, qty := &all[id], b.qty[i]
		size := max(qty, -qty)
		t.quantity += qty
		t.traded += size
		t.trades++
		t.paid.AddProduct(b.px[i], qty)
		traded += uint64(size)
		highest |= traded
	}
	s.traded = traded
	if highest >= 1<<63 {
		return ErrSumTooLarge
	}
	return nil
}

func (s *sums) cover(b *legBatch) {
	for i, id := range b.ids[:b.n] {
		lacking, open := s.lacking[id], b.qty[i]
		if lacking == 0 || (lacking < 0) != (open < 0) {
			continue
		}
		if max(open, -open) >= max(lacking, -lacking) {
			open = lacking
			s.uncovered--
		}
		s.lacking[id] -= open
		s.costs[id].AddProduct(b.px[i], open)
	}
}

func (s *sums) totals(id uint32) Totals {
	own := &s.all[id]
	sold := int64((uint64(own.traded) - uint64(own.quantity)) / 2)
	t := Totals{Quantity: exact.Of(own.quantity), Cost: s.costs[id], Realised: own.paid.Neg(), Trades: own.trades,
		Bought: exact.Of(own.traded - sold), Sold: exact.Of(sold)}
	t.Realised.Add(t.Cost)
	return t
}

// Reverse begins the second pass of Rules.InTwoPasses, after a Flush. The caller then adds the same trades again, the
// newest first, until HasCosts holds.
func (hs *Holdings) Reverse() (err error) {
	s := hs.sums
	if s.costs, err = budget.Make[exact.Int](hs.mem, len(s.all)); err != nil {
		return err
	}
	if s.lacking, err = budget.Make[int64](hs.mem, len(s.all)); err != nil {
		return err
	}
	for id := range s.all {
		s.lacking[id] = s.all[id].quantity
		if s.lacking[id] != 0 {
			s.uncovered++
		}
	}
	return nil
}

// HasCosts reports whether the second pass has found the cost of each open quantity.
func (hs *Holdings) HasCosts() bool { return hs.sums.uncovered == 0 }
