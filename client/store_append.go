package client

import (
	"context"
	"errors"
	"fmt"
	"time"

	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/remote/wirecall"
	"example.com/ledger/partition"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// rowsMax is the size of the largest batch. It leaves room in the frame for a call's request.
const rowsMax = protocol.BodyMax - 512

func (p *part) setBatchMax(n int) { p.batchMax.Store(int64(min(n, rowsMax/p.d.schema.Width()))) }

// BatchMax implements store.Log.
func (p *part) BatchMax() int { return int(p.batchMax.Load()) }

// MaxAge returns the age limit of wirecall.Opened.
func (p *part) MaxAge() time.Duration { return time.Duration(p.maxAge.Load()) }

// Durability returns that of wirecall.Opened.
func (p *part) Durability() stream.Durability { return p.durability }

// Append implements store.Log. It waits for durability even with Async, because a later Sync could
// reach a restarted server that has lost the batch.
func (p *part) Append(ctx context.Context, rows codeguard.Rows, o stream.AppendOptions) (store.Appended, error) {
	if len(rows.Bytes) > rowsMax {
		return store.Appended{}, fmt.Errorf("%w: %d records, and the server accepts %d",
			stream.ErrBatchTooLarge, len(rows.Bytes)/p.d.schema.Width(), p.BatchMax())
	}
	if o.Number > 0 {
		return p.appendNumbered(ctx, rows, o)
	}
	if err := p.d.slots.Acquire(ctx, 1); err != nil {
		return store.Appended{}, err
	}
	defer p.d.slots.Release(1)
	var w *wireStream
	err := p.locked(ctx, func() (err error) {
		if p.writer == nil || p.writer.ended() {
			err = p.d.whileOpen(ctx, p.openWriter)
		}
		w = p.writer
		return err
	})
	if err != nil {
		return store.Appended{}, err
	}
	done, err := w.appendBatch(ctx, rows, o.At)
	done.Repeated = false // a retry under the handle's own producer is not the caller's
	return done, err
}

func (p *part) openWriter(ctx context.Context) (err error) {
	if p.writer != nil {
		p.writer.release()
	}
	o := streamOptions{ID: p.id, Schema: p.d.schema, numbers: p.d.numberFields}
	p.writer, err = p.d.client.open(ctx, p.name, o, true)
	if err == nil {
		// Roles and capacity can change while the handle is open, so the server checks each batch.
		p.writer.opened.ReadOnly, p.writer.opened.BatchMax = false, rowsMax
	}
	return err
}

func (s *wireStream) appendBatch(ctx context.Context, rows codeguard.Rows,
	at *stream.Seq) (done store.Appended, err error) {
	want := uint64(protocol.AnySeq)
	if at != nil {
		want = uint64(*at)
		if want == protocol.AnySeq {
			return done, fmt.Errorf("%w: %d", stream.ErrSeqMismatch, want)
		}
	}
	pending, err := s.submit(ctx, want, rows)
	if err == nil {
		done.First, done.End, err = pending.Wait(ctx)
	}
	done.Repeated = err == nil && pending.isRepeated()
	return done, err
}

// appendNumbered sends a batch of the caller's producer. Its number makes a retry safe.
func (p *part) appendNumbered(ctx context.Context, rows codeguard.Rows,
	o stream.AppendOptions) (done store.Appended, err error) {
	r := p.address(wirecall.Request{Op: wirecall.OpAppend.Name}, 0)
	r.Producer, r.Number, r.New, r.At, r.Rows = o.Producer, o.Number, o.NewProducer, o.At, rows.Bytes
	unknown, err := p.d.mutate(ctx, r, &done, func(l *link) error { return p.verifyCodes(ctx, l, rows) })
	decided := err == nil || refusedAfterLookup(err) || errors.Is(err, stream.ErrProducerWindow)
	if unknown && !decided && !errors.Is(err, ErrFateUnknown) {
		err = fmt.Errorf("%w: %w", ErrFateUnknown, err)
	}
	return done, err
}

// refusedAfterLookup reports whether the server refused a batch after it had looked up its number.
// Then no earlier attempt appended the batch under that number.
func refusedAfterLookup(err error) bool {
	return errors.Is(err, stream.ErrSeqMismatch) || errors.Is(err, stream.ErrProducer) ||
		errors.Is(err, partition.ErrKey)
}

// Sync implements store.Log.
func (p *part) Sync(ctx context.Context) error {
	_, err := wirecall.OpSync.Send(ctx, p, wirecall.Request{})
	if err != nil {
		return err
	}
	return p.checkProducers(ctx)
}

// Producer implements store.Log.
func (p *part) Producer(ctx context.Context, id stream.ProducerID) (uint64, error) {
	return wirecall.OpProducer.Send(ctx, p, wirecall.Request{Producer: id})
}
