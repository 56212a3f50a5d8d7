package lots

import (
	"errors"
	"unsafe"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/format/exact"
)

// Under FIFO, the open lots of a holding are its newest trades of one side. So its totals need no queue: a first pass
// adds the trades up, and a second one, from the newest trade on, finds the cost of the open quantity.

// ErrNotSummed means that the trades must be booked in one pass, as when their quantities add up to tradedMax.
var ErrNotSummed = errors.New("the trades cannot be booked in two passes")

// tradedMax also keeps each sum of prices times quantities within 128 bits.
const tradedMax = 1 << 62

// A sum has the totals of a holding that do not depend on the order of its trades.
type sum struct {
	quantity, traded, trades int64
	paid                     total128 // for all purchases, minus the proceeds of all sales
}

// sums are the holdings of Rules.InTwoPasses, by their numbers.
type sums struct {
	all    []sum
	traded uint64 // by all holdings

	// These exist in the second pass.
	open      []openPart
	lacksCost []uint8 // 1 or 0 for each of open, and then a 0 for unknown keys; it stays in the processor's cache
	uncovered int64   // the sum of the sizes that lack a cost
}

// An openPart is the open quantity of a holding, as far as the second pass has come.
type openPart struct {
	lacking int64    // the quantity that has no cost yet, below 0 if short
	cost    total128 // of the rest
}

// sumUpEach is AddEach without a copy of the trades.
func (hs *Holdings) sumUpEach(accounts, instruments []uint64, px, qty []int64) error {
	err := hs.Flush() // the second pass depends on the order
	for from := 0; from < len(px) && err == nil; from += legsMax {
		to := min(from+legsMax, len(px))
		err = hs.sumUp(accounts[from:to], instruments[from:to], px[from:to], qty[from:to])
	}
	return err
}

// sumUp takes at most legsMax trades of the present pass.
func (hs *Holdings) sumUp(accounts, instruments []uint64, px, qty []int64) error {
	ids, err := hs.find(accounts, instruments)
	if err != nil {
		return err
	}
	s := hs.sums
	if s.lacksCost != nil {
		s.cover(ids, px, qty)
		return nil
	}
	if err := s.extend(hs.mem, hs.keys.Len()); err != nil {
		return err
	}
	return s.add(ids, px, qty)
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
	paid.Add(t.paid.wide())
	t.paid = total128{paid[0], paid[1]}
	return nil
}

// touch reads the first and the last byte of some items in a short loop, in which their cache misses overlap. The
// compiler keeps the loads only because it cannot see that the caller ignores the sum.
//
//go:noinline
func touch[T any](all []T, ids []uint32) (sum byte) {
	const cachedBytes = 256 << 10
	size := unsafe.Sizeof(all[0])
	if uintptr(len(all))*size <= cachedBytes {
		return 0
	}
	for _, id := range ids {
		first := unsafe.Pointer(&all[id])
		sum += *(*byte)(first) + *(*byte)(unsafe.Add(first, size-1))
	}
	return sum
}

func (s *sums) add(ids []uint32, px, qty []int64) error {
	touch(s.all, ids)
	all, traded, highest := s.all, s.traded, uint64(0)
	px, qty = px[:len(ids)], qty[:len(ids)]
	for i, id := range ids {
		t := &all[id]
		size := max(qty[i], -qty[i])
		t.quantity += qty[i]
		t.traded += size
		t.trades++
		t.paid.addProduct(px[i], qty[i])
		traded += uint64(size)
		highest |= traded
	}
	s.traded = traded
	if highest >= tradedMax {
		return ErrNotSummed
	}
	return nil
}

// cover adds the cost of the parts of the trades that are still open. Which those are is unpredictable, so cover does
// not branch on it. It overwrites ids.
func (s *sums) cover(ids []uint32, px, qty []int64) {
	var places [legsMax]uint16 // of the trades whose holdings lack a cost; most have theirs from the newest trades
	n := 0
	for i, id := range ids {
		ids[n], places[n] = id, uint16(i)
		n += int(s.lacksCost[id])
	}
	touch(s.open, ids[:n])
	for k, id := range ids[:n] {
		part, i := &s.open[id], places[k]
		ifShort := part.lacking & (part.lacking >> 63)
		open := greater(ifShort, -greater(ifShort-part.lacking, -qty[i]))
		part.lacking -= open
		part.cost.addProduct(px[i], open)
		s.lacksCost[id] = oneUnlessZero(part.lacking)
		s.uncovered -= max(open, -open)
	}
}

func oneUnlessZero(n int64) uint8 { return uint8(uint64(n|-n) >> 63) }

// greater is max without a branch. The difference of a and b must fit.
func greater(a, b int64) int64 { return a - (a-b)&((a-b)>>63) }

func (s *sums) totals(id uint32) Totals {
	own := &s.all[id]
	sold := int64((uint64(own.traded) - uint64(own.quantity)) / 2)
	t := Totals{Quantity: exact.Of(own.quantity), Cost: s.open[id].cost.wide(), Realised: own.paid.wide().Neg(),
		Trades: own.trades, Bought: exact.Of(own.traded - sold), Sold: exact.Of(sold)}
	t.Realised.Add(t.Cost)
	return t
}

// Reverse begins the second pass of Rules.InTwoPasses, after a Flush. The caller then adds the same trades again, the
// newest first, until HasCosts holds.
func (hs *Holdings) Reverse() (err error) {
	s := hs.sums
	if s.open, err = budget.MakeDense[openPart](hs.mem, len(s.all)); err != nil {
		return err
	}
	if s.lacksCost, err = budget.Make[uint8](hs.mem, len(s.all)+1); err != nil {
		return err
	}
	for id := range s.all {
		quantity := s.all[id].quantity
		s.open[id].lacking, s.lacksCost[id] = quantity, oneUnlessZero(quantity)
		s.uncovered += max(quantity, -quantity)
	}
	return nil
}

// HasCosts reports whether the second pass has found the cost of each open quantity.
func (hs *Holdings) HasCosts() bool { return hs.sums.uncovered == 0 }

// WithoutCosts returns the indexes of the trades whose holdings still lack a cost, in the memory of dst.
func (hs *Holdings) WithoutCosts(dst []uint32, accounts, instruments []uint64) []uint32 {
	ids, lacksCost, n := dst[:len(accounts)], hs.sums.lacksCost, 0
	hs.keys.Lookup([][]uint64{accounts, instruments}, ids)
	for i, id := range ids {
		ids[n] = uint32(i)
		n += int(lacksCost[min(id, uint32(len(lacksCost)-1))])
	}
	return ids[:n]
}
