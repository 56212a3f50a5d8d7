package server

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"example.com/ledger/internal/host"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// producers are the ids that number appends at present, each for one stream.
type producers struct {
	mu     sync.Mutex
	by     map[producerKey]*seat
	guests map[producerKey]*guests

	opening map[producerKey]chan struct{} // a handle is taking the seat; closed when it is done
}

// guests are appends under a producer's id that no connection has.
type guests struct {
	n    int
	gone chan struct{} // closed when there are none any more
}

type producerKey struct {
	stream   string
	streamID [16]byte // a new stream with the same name has its own producers
	id       stream.ProducerID
}

// A seat is a producer's place at a stream: one handle at a time has it, and
// another one can't append under the producer's id.
type seat struct {
	producers *producers
	key       producerKey
	options   host.SessionOptions
	session   host.Session

	appending sync.Mutex // held by the owner while it appends

	// Under producers.mu.
	owner *opened
	final bool // the last owner gave way to another instance
}

// take gives the seat to a handle. A live one of the same instance is an older
// connection of the same program and gives way; one of another instance does so
// only for a takeover, or if its principal has lost the append role.
func (p *producers) take(ctx context.Context, o *opened, h *Handle, m *protocol.Open) (*seat, error) {
	key := producerKey{o.name, o.id, m.Producer}
	old, done, err := p.reserve(ctx, key)
	if err != nil {
		return nil, err
	}
	defer done()
	options := host.SessionOptions{Producer: m.Producer, Instance: m.Instance, Takeover: m.Takeover, New: m.Fresh,
		Active: o.mayAppend}
	next := &seat{producers: p, key: key, options: options, owner: o}
	if old != nil && old.options.Instance != m.Instance {
		options.Rival = new(old.options)
	}
	if next.session, err = h.writer.OpenSession(ctx, options); err != nil {
		return nil, err
	}
	p.mu.Lock()
	if old != nil {
		old.owner, old.final = nil, options.Rival != nil
	}
	p.by[key] = next
	p.mu.Unlock()
	if old != nil { // what it is appending comes before all that the new one does
		old.appending.Lock()
		defer old.appending.Unlock()
	}
	return next, nil
}

// reserve waits until no other handle is taking the seat and no guest is appending, and keeps both
// out until done is called. It returns the current seat, if there is one.
func (p *producers) reserve(ctx context.Context, key producerKey) (current *seat, done func(), err error) {
	mine := make(chan struct{})
	p.mu.Lock()
	for p.opening[key] != nil {
		other := p.opening[key]
		p.mu.Unlock()
		select {
		case <-other:
		case <-ctx.Done():
			return nil, nil, ctx.Err()
		}
		p.mu.Lock()
	}
	if p.by == nil {
		p.by, p.opening = make(map[producerKey]*seat), make(map[producerKey]chan struct{})
	}
	p.opening[key] = mine
	current, busy := p.by[key], p.guests[key]
	p.mu.Unlock()
	if busy != nil {
		<-busy.gone
	}
	return current, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.opening, key)
		close(mine)
	}, nil
}

// visit lets somebody append under the id of a producer that no connection has, until he
// calls leave. Otherwise it is wire.ErrProducerBusy.
func (p *producers) visit(key producerKey) (leave func(), err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if old := p.by[key]; old != nil && !old.owner.mayAppend() {
		old.owner, old.final = nil, true
		delete(p.by, key)
	}
	if p.by[key] != nil || p.opening[key] != nil {
		return nil, fmt.Errorf("%w: %x on %s", wire.ErrProducerBusy, key.id, key.stream)
	}
	g := p.guests[key]
	if g == nil {
		g = &guests{gone: make(chan struct{})}
		if p.guests == nil {
			p.guests = make(map[producerKey]*guests)
		}
		p.guests[key] = g
	}
	g.n++
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		if g.n--; g.n == 0 {
			delete(p.guests, key)
			close(g.gone)
		}
	}, nil
}

// Append appends for a request that no connection of the wire protocol stands for. A
// producer that has one there is refused: wire.ErrProducerBusy. See stream.AppendWith. Only
// an append to a cluster ends with ctx.
func (h *Handle) Append(ctx context.Context, recs []byte, o stream.AppendOptions) (first, end stream.Seq, err error) {
	if err := h.writable(); err != nil {
		return 0, 0, err
	}
	a, err := requestWriter{h.writer, h}.Append(ctx, recs, o)
	return a.First, a.End, err
}

// A requestWriter is the writer for a request without a connection. It keeps out of the way of producers that
// have one.
type requestWriter struct {
	host.Writer
	h *Handle
}

func (w requestWriter) Append(ctx context.Context, rows []byte, o stream.AppendOptions) (store.Appended, error) {
	r := w.h.registry
	defer r.family(w.h.Name()).arrivals.add().Done()
	r.scans.idle.noteAppend()
	if o.Number > 0 {
		leave, err := r.producers.visit(producerKey{w.h.Name(), w.h.entry.id, o.Producer})
		if err != nil {
			return store.Appended{}, err
		}
		defer leave()
	}
	if r.owns { // an open stream would follow its directory to where no client can read it
		if err := r.checkIdentity(w.h.entry); err != nil {
			return store.Appended{}, err
		}
	}
	return w.Writer.Append(ctx, rows, o)
}

// OpenSession refuses, because only a connection can hold a producer's seat.
func (w requestWriter) OpenSession(context.Context, host.SessionOptions) (host.Session, error) {
	return nil, fmt.Errorf("%w: inside its server, a producer of %s cannot have a name: connect to the server, or "+
		"number the batches with AppendWith", errors.ErrUnsupported, w.h.Name())
}

// begin lets the owner append until it calls appending.Unlock. The error is
// wire.ErrFenced where another instance has the seat, and wire.ErrAborted where a
// newer connection of this one has it.
func (s *seat) begin(o *opened) error {
	s.appending.Lock()
	s.producers.mu.Lock()
	defer s.producers.mu.Unlock()
	if s.owner == o {
		return nil
	}
	s.appending.Unlock()
	if s.final {
		return fmt.Errorf("%w: %x on %s", wire.ErrFenced, s.key.id, s.key.stream)
	}
	return fmt.Errorf("%w: a newer connection has taken over", wire.ErrAborted)
}

// leave gives the seat up.
func (s *seat) leave(o *opened) {
	s.session.Close()
	s.producers.mu.Lock()
	defer s.producers.mu.Unlock()
	if s.owner == o {
		s.owner = nil
		delete(s.producers.by, s.key)
	}
}
