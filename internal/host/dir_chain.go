package host

import (
	"context"
	"errors"
	"fmt"

	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// AppendChain implements Writer. The stored batches are always the first ones of the chain, and Err gives the outcome
// of each:
//
//   - nil: it is stored, now or by an earlier attempt. It is as durable as the stream promises only after Acknowledge.
//   - stream.ErrPoisoned: unknown. A write has failed midway, and recovery may or may not keep the batch.
//   - wire.ErrAborted: it was not tried, because an earlier batch has failed.
//   - any other error: it was refused, and this call has stored nothing of it.
//
// A client may give the number of an aborted or refused batch to other records. So a batch that may be stored must
// never get one of those outcomes.
func (w *DirWriter) AppendChain(ctx context.Context, s Session, chain []Batch) {
	for len(chain) > 0 {
		n := w.appendFirst(ctx, s, chain)
		failed := chain[n-1].Err != nil
		chain = chain[n:]
		if failed {
			break
		}
	}
	for i := range chain {
		chain[i].Err = wire.ErrAborted
	}
}

// appendFirst gives the first batches their outcomes, at least one, and returns how many those are. If one has
// failed, so has the last.
func (w *DirWriter) appendFirst(ctx context.Context, s Session, chain []Batch) int {
	b := &chain[0]
	if width := w.Stream.Schema().Width(); len(b.Rows) != int(b.Count)*width {
		b.Err = fmt.Errorf("%w: %d records in %d bytes, and a record has %d",
			stream.ErrBatchSize, b.Count, len(b.Rows), width)
		return 1
	}
	if b.Options.Number > 0 && s != nil {
		b.Err = s.(*dirSession).prepare(w, &b.Options)
		if b.Err != nil {
			return 1
		}
	}
	if n := w.combinable(chain); n > 1 {
		return w.appendCombined(chain[:n])
	}
	b.Err = w.admit(b.Rows, &b.Options)
	if b.Err == nil {
		a := &b.Appended
		a.First, a.End, a.Repeated, b.Err = streams.AppendFor(ctx, w.Stream, b.Rows, &b.Options, false)
	}
	return 1
}

// combinable is Combinable for batches that need nothing of admit.
func (w *DirWriter) combinable(chain []Batch) int {
	if len(chain) == 1 {
		return 0
	}
	n := Combinable(chain, w.Stream.Schema().Width())
	if n < 2 || w.Layout.Key == "" {
		return n
	}
	route, _, err := w.router()
	if err != nil {
		return 0 // admit reports it
	}
	for i := range chain[:n] {
		if w.strayTo(route, chain[i].Rows) != w.Index {
			return i
		}
	}
	return n
}

// appendCombined is appendFirst for batches that are combinable.
func (w *DirWriter) appendCombined(chain []Batch) int {
	c := Combine(chain)
	defer c.Release()
	o := chain[0].Options
	o.Async = chain[len(chain)-1].Options.Async
	stored := 0
	remembered, err := streams.AppendChain(w.Stream, c.Rows, c.Counts, &o, func(first stream.Seq, repeated bool) {
		b := &chain[stored]
		b.Appended.First, b.Appended.End, b.Appended.Repeated = first, first+stream.Seq(b.Count), repeated
		stored++
	})
	chain[0].Remembered = remembered
	if err == nil {
		return len(chain)
	}
	failed := chain[stored : stored+1]
	if errors.Is(err, stream.ErrPoisoned) {
		// The failed write may have held any of the remaining batches, so none of them is reported as aborted.
		failed = chain[stored:]
	}
	for i := range failed {
		failed[i].Err = err
	}
	return stored + len(failed)
}
