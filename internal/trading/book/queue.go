package book

import (
	"math/bits"

	"example.com/ledger/shapes"
)

// An orderQueue is a 4-ary heap of one side's orders by price, then time. The entry of an order
// that no longer rests stays until it reaches the top or the queue is rebuilt.
type orderQueue []queuedOrder

const queueFanout = 4

type queuedOrder struct {
	rank  uint64 // see priceRank
	stamp uint64
	id    uint64
}

// priceRank maps better prices of a side to lower numbers.
func priceRank(side shapes.Side, px int64) uint64 { return uint64(px) ^ 1<<63 ^ (uint64(side) - 1) }

// ahead returns 1 if e has priority over o, else 0.
func (e *queuedOrder) ahead(o *queuedOrder) int {
	_, borrow := bits.Sub64(e.stamp, o.stamp, 0)
	_, borrow = bits.Sub64(e.rank, o.rank, borrow)
	return int(borrow)
}

func (q *orderQueue) push(e queuedOrder) {
	*q = append(*q, e)
	q.raise(len(*q)-1, e)
}

// raise stores e at the free index i or above it.
func (q orderQueue) raise(i int, e queuedOrder) {
	for ; i > 0 && e.ahead(&q[(i-1)/queueFanout]) != 0; i = (i - 1) / queueFanout {
		q[i] = q[(i-1)/queueFanout]
	}
	q[i] = e
}

// pop removes the top.
func (q *orderQueue) pop() {
	h, i := *q, 0
	last := h[len(h)-1]
	if *q = h[:len(h)-1]; len(h) == 1 {
		return
	}
	h = *q
	for first := 1; first < len(h); first = i*queueFanout + 1 {
		best := first
		for c := first + 1; c < min(first+queueFanout, len(h)); c++ {
			best += (c - best) & -h[c].ahead(&h[best])
		}
		if last.ahead(&h[best]) != 0 {
			break
		}
		h[i], i = h[best], best
	}
	h[i] = last
}
