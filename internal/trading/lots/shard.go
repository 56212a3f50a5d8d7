package lots

import (
	"math"
	"slices"

	"example.com/ledger/internal/base/budget"
)

// shardHoldings is small enough that a shard with its lots fits in a core's cache.
const shardHoldings = 1024

// A holdingShard collects the trades of some holdings and books many at once. Booking each trade
// on arrival would cost several cache misses.
type holdingShard struct {
	pending  []pendingLeg
	holdings *[shardHoldings]holding
	lots     lotPool
	touched  int64 // keeps prefetching loads from being optimised away
}

type pendingLeg struct {
	px, qty int64
	holding uint32
}

// makeRoom empties or enlarges pending.
func (s *holdingShard) makeRoom(mem *budget.Budget, isFIFO bool, shards int) (err error) {
	if len(s.pending) > 0 && 4*len(s.pending) > budget.PendingLimit(mem, shards) {
		return s.book(mem, isFIFO)
	}
	s.pending, err = budget.Grow(mem, s.pending, max(16, 3*len(s.pending)))
	return err
}

// book applies the pending trades.
func (s *holdingShard) book(mem *budget.Budget, isFIFO bool) error {
	if len(s.pending) >= shardHoldings {
		s.prefetch()
	}
	for legs := range slices.Chunk(s.pending, 128) {
		if err := s.lots.reserve(mem, len(legs)); err != nil {
			return err
		}
		if isFIFO {
			s.bookFIFO(legs)
			continue
		}
		for _, l := range legs {
			h := &s.holdings[l.holding%shardHoldings]
			h.tradeAverage(l.px, l.qty)
			h.count(l.px, l.qty)
		}
	}
	s.pending = s.pending[:0]
	return nil
}

// bookFIFO overwrites legs with the lots that they open. Whether a trade opens or closes is
// unpredictable, so the loop does not branch on it.
func (s *holdingShard) bookFIFO(legs []pendingLeg) {
	n := uint64(0)
	for _, l := range legs {
		h := &s.holdings[l.holding%shardHoldings]
		closes, opens := h.split(l.qty)
		if closes > math.MaxInt64-h.closed {
			s.openLots(legs[:n])
			h.closed, n = s.lots.take(&h.lots, h.closed), 0
		}
		h.closed += closes
		h.count(l.px, l.qty)
		legs[n] = pendingLeg{l.px, opens, l.holding}
		n += uint64(-opens) >> 63
	}
	s.openLots(legs[:n])
}

// openLots adds lots. It removes a holding's closed lots only when its last chunk is full.
func (s *holdingShard) openLots(lots []pendingLeg) {
	for _, l := range lots {
		h := &s.holdings[l.holding%shardHoldings]
		if endsChunk(h.lots.tail) {
			h.closed = s.lots.take(&h.lots, h.closed)
		}
		s.lots.push(&h.lots, l.px, l.qty)
	}
}

// prefetch reads the shard in sequence, which is much faster than in the order of the trades.
func (s *holdingShard) prefetch() {
	var sum int64
	for i := range s.holdings {
		sum += int64(s.holdings[i].lots.head) + s.holdings[i].trades
	}
	if int(s.lots.used) < 2*chunkLots*len(s.pending) {
		for i := uint32(0); i < s.lots.used; i += chunkLots {
			sum += s.lots.at(i).Qty
		}
	} else {
		for i := range s.holdings {
			sum += s.lots.at(s.holdings[i].lots.head).Qty + s.lots.at(s.holdings[i].lots.tail).Qty
		}
	}
	s.touched = sum
}

// finish books the remaining trades and adds up the cost of the open lots.
func (s *holdingShard) finish(mem *budget.Budget, isFIFO bool, lotBytes int64) error {
	if err := s.book(mem, isFIFO); err != nil {
		return err
	}
	mem.Release(int64(cap(s.pending)) * budget.Footprint[pendingLeg]())
	s.pending = nil
	lots := int64(0)
	for i := range s.holdings {
		h := &s.holdings[i]
		h.closed = s.lots.take(&h.lots, h.closed)
		for l := range s.lots.all(h.lots) {
			h.cost.AddProduct(l.Px, int64(h.quantity.Sign())*l.Qty)
			lots++
		}
	}
	return mem.Reserve(lots * lotBytes)
}
