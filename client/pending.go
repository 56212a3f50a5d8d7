package client

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/stream"
)

// An append has two parts. The caller may keep its promise for ever, so that is as small as it can be. Its batch is
// needed only while it is in the queue, and is then used for another append.

// A promise is an append under way.
type promise struct {
	s       *wireStream
	first   stream.Seq // set before state
	number  uint64     // the same; 0 if it is not stored
	count   uint32
	state   atomic.Uint32
	details atomic.Pointer[pendingDetails] // set once, under appends.mu
}

// The bits of a promise's state.
const (
	finished = 1 << iota
	repeated
)

// pendingDetails are what most batches of a pipeline never need.
type pendingDetails struct {
	lone        *link // if it was sent at once as the stream's only unanswered append
	loneRequest uint64

	done chan struct{} // made under appends.mu by the first who has to wait, and closed when it is finished
	err  error         // set before the state

	unbundled []promise // of the batches that had joined it; set before the state
}

// Wait returns when the batch is appended, or why it was not. When ctx ends and the batch is on its way, the error is
// ErrFateUnknown as well as the context's, and the Client goes on trying to append the batch until it is closed.
func (p *promise) Wait(ctx context.Context) (first, end stream.Seq, err error) {
	if p.await(ctx) {
		return p.outcome()
	}
	if p.s.withdraw(p) {
		return 0, 0, p.s.client.explain(ctx.Err())
	}
	if p.isFinished() {
		return p.outcome()
	}
	return 0, 0, fmt.Errorf("%w: %w", ErrFateUnknown, p.s.client.explain(ctx.Err()))
}

func (p *promise) isFinished() bool { return p.state.Load()&finished != 0 }

// isRepeated reports whether the server had the batch from an earlier attempt.
func (p *promise) isRepeated() bool { return p.state.Load()&repeated != 0 }

// outcome is Wait for an append that is finished.
func (p *promise) outcome() (first, end stream.Seq, err error) {
	if d := p.details.Load(); d != nil && d.err != nil {
		return 0, 0, d.err
	}
	return p.first, p.first + stream.Seq(p.count), nil
}

// await waits for the outcome, and reports false if ctx ends first.
func (p *promise) await(ctx context.Context) bool {
	p.readResponse(ctx)
	if p.isFinished() {
		return true
	}
	select {
	case <-p.done():
	case <-ctx.Done():
	}
	return p.isFinished()
}

// readResponse lets the caller that waits for the append read its response.
func (p *promise) readResponse(ctx context.Context) {
	if d := p.details.Load(); d != nil && d.lone != nil && !p.isFinished() {
		d.lone.readResponse(ctx, d.loneRequest)
	}
}

// done returns a channel that is closed once the append is finished.
func (p *promise) done() <-chan struct{} {
	p.s.appends.mu.Lock()
	defer p.s.appends.mu.Unlock()
	d := p.ownDetails()
	if d.done == nil {
		d.done = make(chan struct{})
		if p.isFinished() {
			close(d.done)
		}
	}
	return d.done
}

// ownDetails returns the details, which it makes if necessary. appends.mu must be held.
func (p *promise) ownDetails() *pendingDetails {
	if p.details.Load() == nil {
		p.details.Store(new(pendingDetails))
	}
	return p.details.Load()
}

// finish sets the outcome. appends.mu must be held.
func (p *promise) finish(first stream.Seq, again bool, err error) {
	p.first = first
	if err != nil {
		p.ownDetails().err = err
	}
	state := uint32(finished)
	if again {
		state |= repeated
	}
	p.state.Store(state)
	if d := p.details.Load(); d != nil && d.done != nil {
		close(d.done)
	}
}

// A batch is an append in a stream's queue. It is guarded by appends.mu, and nothing may refer to it or to its rows
// outside of that.
type batch struct {
	pending *promise
	rows    []byte
	frame   []byte // of a large batch: room for the header and the fields, and then rows
	want    uint64
	weight  int64 // in the stream's room
	count   uint32
	joined  int // further batches of that count, whose records follow in rows: see append_bundle.go

	given    bool // to a link, which may still be writing the frame
	unknown  bool // it may have been appended
	shifted  bool // an earlier attempt had a different batch number, and may have been appended under it
	repeated bool
	request  uint64
	number   uint64 // under which it was sent last

	guard      *codeguard.Guard // nil if the caller chose the codes
	verifiedOn *link
}

// batchLists hold unused batches. A stream takes a whole list while it has a queue, because a pool's operations for
// each batch would be a tenth of a Send.
var batchLists = sync.Pool{New: func() any { return new([]*batch) }}

// frameOf returns a frame with a copy of the records, or nil if they are a small batch.
func frameOf(recs []byte) []byte {
	if len(recs) <= smallBatchBytes {
		return nil
	}
	return append(emptyFields[:len(emptyFields):len(emptyFields)], recs...) // make would zero it first
}

// newBatch returns a batch with the result of frameOf, or else with a copy of the records. mu must be held.
func (a *appends) newBatch(recs, frame []byte) *batch {
	if a.spareBatches == nil {
		a.spareBatches = batchLists.Get().(*[]*batch)
	}
	spare := a.spareBatches
	if len(*spare) == 0 {
		a.addSpares(len(recs))
	}
	b := (*spare)[len(*spare)-1]
	*spare = (*spare)[:len(*spare)-1]
	if frame != nil {
		b.frame, b.rows = frame, frame[len(emptyFields):]
	} else {
		b.rows = append(b.rows, recs...)
	}
	return b
}

// addSpares makes batches for so many bytes of records. In a long queue they share their allocations, because the
// collector would otherwise chase two objects for each.
func (a *appends) addSpares(size int) {
	const atOnce = 128
	if size > smallBatchBytes {
		size = 0 // its frame has the records
	}
	batches := make([]batch, min(len(a.queue)+1, atOnce))
	rows := make([]byte, len(batches)*size)
	for i := range batches {
		batches[i].rows = rows[i*size:][:0:size]
		*a.spareBatches = append(*a.spareBatches, &batches[i])
	}
}

// release ends the use of a batch that has left the queue. A small one keeps its memory for the next.
func (a *appends) release(b *batch) {
	rows := b.rows[:0]
	if b.frame != nil {
		rows = nil
	}
	*b = batch{}
	b.rows = rows
	*a.spareBatches = append(*a.spareBatches, b)
	if len(a.queue) == 0 {
		batchLists.Put(a.spareBatches)
		a.spareBatches = nil
	}
}
