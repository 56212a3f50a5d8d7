package lots

import (
	"errors"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/format/exact"
)

// Under FIFO, the open lots of a holding are its newest trades of one side. So its totals need no queue: a first pass
// adds the trades up, and a second one, from the newest trade on, finds the cost of the open quantity.

// ErrSumTooLarge is the error about summed trades whose quantities add up to 2^62 or more.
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
	uncovered int64       // the sum of the sizes in lacking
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
	if highest >= 1<<62 {
		return ErrSumTooLarge
	}
	return nil
}

// cover overwrites b with the parts of its legs that are still open. Which those are is unpredictable, so the first loop
// does not branch on it.
func (s *sums) cover(b *legBatch) {
	all, n := s.lacking, 0
	for i, id := range b.ids[:b.n] {
		lacking := all[id]
		ifShort := lacking & (lacking >> 63)
		open := greater(ifShort, -greater(ifShort-lacking, -b.qty[i]))
		all[id] = lacking - open
		b.ids[n], b.px[n], b.qty[n] = id, b.px[i], open
		n += int(uint64(open|-open) >> 63)
	}
	for i, id := range b.ids[:n] {
		s.costs[id].AddProduct(b.px[i], b.qty[i])
		s.uncovered -= max(b.qty[i], -b.qty[i])
	}
}

// greater is max without a branch. The difference of a and b must fit.
func greater(a, b int64) int64 { return a - (a-b)&((a-b)>>63) }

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
		s.uncovered += max(s.lacking[id], -s.lacking[id])
	}
	return nil
}

// HasCosts reports whether the second pass has found the cost of each open quantity.
func (hs *Holdings) HasCosts() bool { return hs.sums.uncovered == 0 }
