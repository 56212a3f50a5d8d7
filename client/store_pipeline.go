package client

import (
	"context"
	"errors"
	"fmt"

	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// A pipeline is a wireStream as a store.Pipeline.
type pipeline struct {
	store.Extension
	*wireStream
	want uint64 // the sequence number that the next batch must get, or protocol.AnySeq

	receipts []receipt // the newest, which share an allocation
	backend  *backend
}

// OpenPipeline implements store.Log.
func (p *part) OpenPipeline(ctx context.Context, id stream.ProducerID,
	o store.ProducerOptions) (store.Pipeline, error) {
	w, err := p.openPipeline(ctx, streamOptions{Producer: id, Takeover: o.Takeover, NewProducer: o.New})
	if err != nil {
		return nil, err
	}
	w.sole = true
	if p.durability == stream.Sealed || p.durability == stream.Os {
		p.d.unsynced.Store(w, nil)
	}
	return w, nil
}

// checkProducers fails if the stream has lost batches that it has acknowledged to an open producer. That one would
// notice with its next batch, but a program discards its input as soon as Sync has returned.
func (p *part) checkProducers(ctx context.Context) error {
	for key := range p.d.unsynced.Range {
		w, _ := key.(*pipeline)
		if w.ID() != p.id {
			continue
		}
		id, acknowledged := w.acknowledgedEarlier()
		if acknowledged == 0 {
			continue
		}
		stored, err := p.Producer(ctx, id)
		if err != nil {
			return err
		}
		if stored < acknowledged && !p.hasOnlyForgotten(ctx, w, id) {
			return fmt.Errorf("%w: %s has %d of a producer's %d batches", errWentBack, p.name, stored, acknowledged)
		}
	}
	return nil
}

// hasOnlyForgotten reports whether the stream has forgotten a producer, and has begun no lineage since its last batch.
func (p *part) hasOnlyForgotten(ctx context.Context, w *pipeline, id stream.ProducerID) bool {
	batch, err := p.NewestBatch(ctx, id)
	if err != nil || !batch.Forgotten {
		return false
	}
	err = w.client.retry(ctx, func(l *link) (bool, error) {
		_, err := w.handle(ctx, l) // learns the present lineage
		return false, err
	})
	w.appends.mu.Lock()
	defer w.appends.mu.Unlock()
	return err == nil && w.appends.lineage == w.appends.acknowledgedIn
}

// acknowledgedEarlier returns the number of the last acknowledged batch, if its connection has ended. It is 0 for a
// producer that has failed already.
func (p *pipeline) acknowledgedEarlier() (id stream.ProducerID, number uint64) {
	a := &p.appends
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.fail != nil || a.acknowledgedOn == nil || !a.acknowledgedOn.broken() {
		return id, 0
	}
	return p.producer, a.base - 1
}

// AppendAhead returns a pipeline whose batches are appended as by calls of Append: the first with o, and the others
// with the numbers that follow. Unlike a store.Producer it holds no name, so identical imports can run at once.
func (p *part) AppendAhead(ctx context.Context, o stream.AppendOptions) (store.Pipeline, error) {
	w, err := p.openPipeline(ctx, streamOptions{Producer: o.Producer, shared: o.Number > 0})
	if err != nil {
		return nil, err
	}
	w.appends.base, w.appends.apart = max(1, o.Number), true
	if o.At != nil {
		w.want = uint64(*o.At)
	}
	return w, nil
}

func (p *part) openPipeline(ctx context.Context, o streamOptions) (*pipeline, error) {
	o.StopOnError, o.ID, o.Schema = true, p.id, p.d.schema
	o.numbers = p.d.numberFields
	anonymous := o.Producer == stream.ProducerID{}
	var s *wireStream
	err := p.d.whileOpen(ctx, func(ctx context.Context) (err error) {
		for try := 0; ; try++ { // the server frees a name shortly after its producer is closed
			s, err = p.d.client.open(ctx, p.name, o, anonymous)
			if !errors.Is(err, wire.ErrProducerBusy) || try == uncertainTries || pause(ctx, try) != nil {
				return err
			}
		}
	})
	if err != nil {
		return nil, err
	}
	if s.ReadOnly() {
		s.release()
		if _, err := p.Producer(ctx, o.Producer); errors.Is(err, wire.ErrAccess) { // a handle gives no reason
			return nil, err
		}
		return nil, wire.ErrReadOnly
	}
	s.pipelined = true
	s.opened.BatchMax = rowsMax // the capacity can change while the handle is open
	return &pipeline{wireStream: s, want: protocol.AnySeq, backend: p.d.backend}, nil
}

// Window returns how many batches may be with the server.
func (p *pipeline) Window() int {
	p.appends.mu.Lock()
	defer p.appends.mu.Unlock()
	return p.appends.window()
}

// Send implements store.Pipeline.
func (p *pipeline) Send(ctx context.Context, rows codeguard.Rows) (store.Receipt, error) {
	r, err := p.submitGuarded(ctx, &submission{rows: rows.Bytes, want: p.want, guard: rows.Guard})
	if err != nil {
		return nil, err
	}
	if p.want != protocol.AnySeq {
		p.want += uint64(r.pending.count)
	}
	if len(p.receipts) == cap(p.receipts) {
		p.receipts = make([]receipt, 0, 32)
	}
	p.receipts = append(p.receipts, r)
	return &p.receipts[len(p.receipts)-1], nil
}

// Close implements store.Pipeline.
func (p *pipeline) Close() {
	p.backend.unsynced.Delete(p)
	p.release()
}

// A receipt is a batch as a store.Receipt. It never withdraws the batch, because that would end the producer.
type receipt struct {
	pending *promise
	place   int // in the bundle that has the promise
}

// current follows a batch out of a bundle that was taken apart. Its promise must be finished, or appends.mu held.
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
