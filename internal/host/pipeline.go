package host

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/engine/unique"
	"example.com/ledger/internal/format/producer"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A pipeline implements store.Pipeline with the engine's asynchronous appends, whose writes and syncs are shared.
type pipeline struct {
	store.Extension
	log     log
	id      stream.ProducerID
	session Session // nil for an anonymous producer, which needs no numbers because nothing is sent twice
	newest  uint64

	mu      sync.Mutex
	number  uint64 // of the last batch
	chain   [1]Batch
	failure error    // final
	guarded *Guarded // nil unless keys are checked
}

func (l log) OpenPipeline(ctx context.Context, id stream.ProducerID, o store.ProducerOptions) (store.Pipeline, error) {
	return with(ctx, l, NeedAppend, func(part Part) (_ store.Pipeline, err error) {
		p := &pipeline{log: l, id: id}
		if id == (stream.ProducerID{}) {
			return p, nil
		}
		// This instance cannot outlive the writer's lock, so no later takeover has to remember it.
		p.session, err = part.Writer().OpenSession(ctx, SessionOptions{Producer: id, Takeover: o.Takeover, New: o.New,
			Instance: producer.Anonymous(producer.ID(id)), Active: func() bool { return true }})
		if err != nil {
			return nil, err
		}
		p.newest, err = p.session.Newest(ctx)
		if err != nil {
			p.Close()
			return nil, err
		}
		p.number = p.newest
		return p, nil
	})
}

func (p *pipeline) Newest() uint64 { return p.newest }

// Guard makes the writer check the batches against those of other producers. It precedes the first Send.
func (p *pipeline) Guard(ctx context.Context, r unique.Rule, known stream.Seq) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.failure != nil {
		return p.failure
	}
	var err error
	p.guarded, err = with(ctx, p.log, NeedAppend, func(part Part) (*Guarded, error) {
		w, ok := part.Writer().(*heldWriter)
		if !ok {
			return nil, errors.ErrUnsupported
		}
		guarded, err := w.guards.Join(w.Stream.Info(), p.log.d.schema, r, known)
		if err == nil {
			guarded.Announce(ctx, w)
		}
		return guarded, err
	})
	return err
}

// Send appends a batch under the next number. A producer's numbers have no holes, and a number that may be stored is
// never given to other records. So a failure takes one of two paths:
//
//   - The batch is certainly not stored, and the producer can continue: see isHarmless. Send returns the error, and
//     the next batch gets the number.
//   - Any other failure is final. The receipt reports it, as with a server, and all later batches fail. The batch uses
//     its number, because it may be stored: after ErrPoisoned, the caller compares that number with Newest of the
//     reopened producer.
func (p *pipeline) Send(ctx context.Context, rows codeguard.Rows) (store.Receipt, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.failure != nil {
		return nil, p.failure
	}
	r := new(receipt)
	r.appended, r.err = with(ctx, p.log, NeedAppend, func(part Part) (store.Appended, error) {
		if err := p.log.d.CheckCodes(rows.Guard); err != nil {
			return store.Appended{}, err
		}
		r.writer = part.Writer()
		return p.append(ctx, r.writer, rows.Bytes)
	})
	// Only a directory's own writer proves that nothing was stored. A cluster may commit a batch after ctx has ended.
	if _, local := r.writer.(*heldWriter); local && r.err != nil && isHarmless(ctx, r.err) {
		return nil, r.err
	}
	p.number++
	r.number = p.number
	p.failure = r.err
	return r, nil
}

// isHarmless reports whether a guard has refused a batch, or the context has ended a wait before its append.
func isHarmless(ctx context.Context, err error) bool {
	_, refused := errors.AsType[*unique.Refusal](err)
	return refused || errors.Is(err, ctx.Err())
}

func (p *pipeline) append(ctx context.Context, w Writer, rows []byte) (store.Appended, error) {
	p.chain[0] = Batch{Rows: rows, Count: uint32(len(rows) / p.log.d.schema.Width()),
		Options: stream.AppendOptions{Async: true}}
	if p.session != nil {
		p.chain[0].Options.Producer, p.chain[0].Options.Number = p.id, p.number+1
	}
	if p.guarded != nil {
		p.guarded.AppendChain(ctx, w, p.session, p.chain[:])
	} else {
		w.AppendChain(ctx, p.session, p.chain[:])
	}
	return p.chain[0].Appended, p.chain[0].Err
}

func (p *pipeline) Close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.failure = stream.ErrClosed
	if p.guarded != nil {
		p.guarded.Leave()
	}
	if p.session != nil {
		p.session.Close()
	}
}

// A receipt implements store.Receipt. Like any append in this process, it waits for the disk whatever the context.
type receipt struct {
	writer   Writer
	appended store.Appended
	number   uint64
	err      error
}

func (r *receipt) Wait(context.Context) (store.Appended, error) {
	if r.err != nil {
		return store.Appended{}, r.err
	}
	if durable, err := r.writer.Acknowledge(r.appended.End); err != nil && durable < r.appended.End {
		return store.Appended{}, fmt.Errorf("%w: %w", store.ErrFateUnknown, err)
	}
	return r.appended, nil
}

// Number is store.Pending.Number.
func (r *receipt) Number() uint64 {
	if r.err != nil && !errors.Is(r.err, stream.ErrPoisoned) {
		return 0
	}
	return r.number
}
