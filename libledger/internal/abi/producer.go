package abi

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/store"
)

type openProducer struct {
	node
	stream   *openStream
	producer *store.Producer[byte]

	sending sync.Mutex // gives tickets the order of the batches
	scratch scratch

	mu        sync.Mutex       // apart from sending, which may wait for a server
	last      int64            // the newest ticket
	forgotten int64            // the newest that has left pending
	pending   []*store.Pending // a ring of twice the batches that can be on their way

	deadline atomic.Pointer[sharedDeadline]
}

// A sharedDeadline is the context of the sends that begin within a short time. A timer for each would cost more than
// the send.
type sharedDeadline struct {
	ctx  context.Context
	made time.Time
}

func (p *openProducer) sendContext() context.Context {
	if p.timeout == 0 {
		return p.ctx
	}
	d, shared := p.deadline.Load(), min(p.timeout/100, 50*time.Millisecond)
	if d == nil || time.Since(d.made) > shared {
		now := time.Now()
		ctx, cancel := context.WithDeadline(p.ctx, now.Add(p.timeout).Add(shared))
		context.AfterFunc(ctx, cancel) // no earlier, because a send may still be waiting
		d = &sharedDeadline{ctx, now}
		p.deadline.Store(d)
	}
	return d.ctx
}

func (*openProducer) kind() string   { return "producer" }
func (p *openProducer) close() error { return p.producer.Close() }

// Producer implements ledger_producer.
func Producer(h Handle, name string, list []string) (_ Handle, newest uint64, _ error) {
	s, err := lookup[*openStream](h)
	if err != nil {
		return 0, 0, err
	}
	var o store.ProducerOptions
	err = options{
		"takeover":   into(&o.Takeover, flag),
		"new":        into(&o.New, flag),
		"unique":     into(&o.Unique, verbatim),
		"window":     into(&o.Window, duration),
		"allow_gaps": into(&o.AllowGaps, flag),
	}.parse(list)
	if err != nil {
		return 0, 0, err
	}
	ctx, cancel := s.call()
	defer cancel()
	opened, err := s.stream.OpenProducer(ctx, name, o)
	if err != nil {
		return 0, 0, err
	}
	s.noteWriting()
	h, err = register(&openProducer{node: s.newNode(), stream: s, producer: opened, scratch: scratch{queued: true},
		pending: make([]*store.Pending, 1)})
	return h, opened.Newest(), err
}

// Send implements ledger_send.
func Send(h Handle, rows Rows) (ticket int64, _ error) {
	p, err := lookup[*openProducer](h)
	if err != nil {
		return 0, err
	}
	if err := p.stream.checkWidth(rows); err != nil {
		return 0, err
	}
	if ticket, err = p.send(p.sendContext(), rows.Bytes); err != nil {
		return 0, fated{err, notStored} // any doubt is about an earlier batch
	}
	return ticket, nil
}

func (p *openProducer) send(ctx context.Context, rows []byte) (ticket int64, _ error) {
	p.sending.Lock()
	defer p.sending.Unlock()
	guard, err := p.stream.encode(ctx, &p.scratch, rows)
	if err != nil {
		return 0, err
	}
	pending, window, err := stores.Send(ctx, p.producer, codeguard.Rows{Bytes: p.scratch.records, Guard: guard})
	if err != nil {
		return 0, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.last++
	if len(p.pending) < 2*window {
		p.pending = slices.Repeat(p.pending, 2*window/len(p.pending)) // which puts each ticket into its new slot
	}
	p.pending[p.last%int64(len(p.pending))] = pending
	p.forgotten = max(p.forgotten, p.last-int64(len(p.pending)))
	return p.last, nil
}

func (p *openProducer) batch(ticket int64) (*store.Pending, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if ticket <= p.forgotten || ticket > p.last {
		return nil, fmt.Errorf("%w: %d is not one of the last %d tickets, which end with %d; ledger_flush covers all",
			ErrArgument, ticket, p.last-p.forgotten, p.last)
	}
	return p.pending[ticket%int64(len(p.pending))], nil
}

// Wait implements ledger_wait. ranges is zeroed.
func Wait(h Handle, ticket int64, ranges []Range, timeout time.Duration) (int, error) {
	p, err := lookup[*openProducer](h)
	if err != nil {
		return 0, InDoubt(err)
	}
	pending, err := p.batch(ticket)
	if err != nil {
		return 0, InDoubt(err)
	}
	ctx, cancel := p.within(timeout)
	defer cancel()
	results, err := pending.Wait(ctx)
	return putRanges(ranges, results), err
}

// Flush implements ledger_flush.
func Flush(h Handle, timeout time.Duration) error {
	p, err := lookup[*openProducer](h)
	if err != nil {
		return InDoubt(err)
	}
	ctx, cancel := p.within(timeout)
	defer cancel()
	return p.producer.Flush(ctx)
}

// Settled implements ledger_settled.
func Settled(h Handle) (ticket int64, _ error) {
	p, err := lookup[*openProducer](h)
	if err != nil {
		return 0, err
	}
	p.notePoll()
	p.mu.Lock()
	defer p.mu.Unlock()
	return min(p.last, int64(p.producer.Settled())), nil // a batch can be done before it has its ticket
}

// Number implements ledger_number.
func Number(h Handle, ticket int64) (int64, error) {
	p, err := lookup[*openProducer](h)
	if err != nil {
		return 0, err
	}
	pending, err := p.batch(ticket)
	if err != nil {
		return 0, err
	}
	return int64(pending.Number()), nil
}

// Last implements ledger_last.
func Last(h Handle, row Rows) (found int, _ error) {
	p, err := lookup[*openProducer](h)
	if err != nil {
		return 0, err
	}
	if err := p.stream.checkWidth(row); err != nil {
		return 0, err
	}
	ctx, cancel := p.call()
	defer cancel()
	r := newReader(p.stream)
	defer r.cancel()
	err = stores.Last(ctx, p.producer, func(records store.Records) error {
		found, r.step.Records = 1, records
		return r.decode(records, row.Bytes, true)
	})
	return found, err
}
