package lots

import (
	"errors"
	"unsafe"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/kernel/prefetch"
	"example.com/ledger/internal/format/exact"
)

// Under FIFO, the open lots of a holding are its newest trades of one side. So its totals need no queue: a first pass
// adds the trades up, and a second one, from the newest trade on, finds the cost of the open quantity.

// ErrNotSummed means that the trades must be booked in one pass, as when their quantities add up to tradedMax.
var ErrNotSummed = errors.New("the trades cannot be booked in two passes")

const tradedMax = 1 << 62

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
func (s *sums) book(mem *budget.Budget, b *legBatch, holdings int) error {
	if s.lacking != nil {
		s.cover(b)
		return nil
	}
	if err := s.extend(mem, holdings); err != nil {
		return err
	}
	return s.add(b)
}

func (s *sums) extend(mem *budget.Budget, holdings int) (err error) {
	if s.all, err = budget.Grow(mem, s.all, holdings-len(s.all)); err != nil {
		return err
	}
	s.all = s.all[:holdings]
	return nil
}

// AddSum is Add for several trades of one side, in the first pass of Rules.InTwoPasses. Their quantity and what was
// paid for them are negative for sales.
func (hs *Holdings) AddSum(account, instrument uint64, trades, quantity int64, paid exact.Int) error {
	ids, err := hs.find([]uint64{account}, []uint64{instrument})
	if err != nil {
		return err
	}
	s, size := hs.sums, max(quantity, -quantity)
	if err := s.extend(hs.mem, hs.keys.Len()); err != nil {
		return err
	}
	s.traded += uint64(size)
	if s.traded >= tradedMax {
		return ErrNotSummed
	}
	t := &s.all[ids[0]]
	t.quantity, t.traded, t.trades = t.quantity+quantity, t.traded+size, t.trades+trades
	t.paid.Add(paid)
	return nil
}

// touch loads the items of a batch in a loop of its own, in which their cache misses overlap.
func touch[T any](all []T, ids []uint32) {
	const cachedBytes = 256 << 10
	size := unsafe.Sizeof(all[0])
	if uintptr(len(all))*size <= cachedBytes {
		return
	}
	for _, id := range ids {
		first := uintptr(unsafe.Pointer(&all[id]))
		prefetch.Line(first)
		prefetch.Line(first + size - 1)
	}
}

func (s *sums) add(b *legBatch) error {
	touch(s.all, b.ids[:b.n])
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
	if highest >= tradedMax {
		return ErrNotSummed
	}
	return nil
}

// cover overwrites b with the parts of its legs that are still open. Which those are is unpredictable, so the first loop
// does not branch on it, and its cache misses overlap without touch.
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
	touch(s.costs, b.ids[:n])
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
