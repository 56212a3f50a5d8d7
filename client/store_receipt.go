package client

import (
	"context"
	"fmt"

	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A receipt is a batch as a store.Receipt. It never withdraws the batch, because that would end the producer.
type receipt struct {
	pending *Pending
	place   int // in the bundle that has the Pending
}

// current follows a batch out of a bundle that was taken apart. Its Pending must be finished, or appends.mu held.
func (r *receipt) current() receipt {
	if r.place == 0 {
		return *r
	}
	if d := r.pending.details.Load(); d != nil && d.unbundled != nil {
		return receipt{pending: &d.unbundled[r.place-1]}
	}
	return *r
}

// Wait implements store.Receipt.
func (r *receipt) Wait(ctx context.Context) (store.Appended, error) {
	s := r.pending.s
	if !r.pending.await(ctx) || !r.current().pending.await(ctx) {
		return store.Appended{}, fmt.Errorf("%w: %w", ErrFateUnknown, s.client.explain(ctx.Err()))
	}
	own := r.current()
	first, end, err := own.pending.outcome()
	before := stream.Seq(own.place) * (end - first)
	var a store.Appended
	a.First, a.End = first+before, end+before
	a.Repeated = own.pending.isRepeated() && !s.random // as in part.Append
	return a, err
}

// Number is store.Pending.Number.
func (r *receipt) Number() uint64 {
	a := &r.pending.s.appends
	a.mu.Lock()
	defer a.mu.Unlock()
	own := r.current()
	if own.pending.isFinished() {
		return own.pending.number + uint64(own.place)
	}
	earlier := a.queue[:a.indexOf(own.pending)]
	return a.base + uint64(batchesIn(earlier)+own.place)
}
