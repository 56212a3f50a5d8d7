package client

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// A wireStream has a handle on one of the server's streams, across reconnects, and the queue of its appends. Its
// methods may be called from any number of goroutines.
type wireStream struct {
	client   *Client
	name     string
	id       [16]byte // that the stream must have
	schema   *schema.Schema
	wanted   *schema.Schema  // streamOptions.Schema
	opened   protocol.Opened // as it was at first
	producer stream.ProducerID
	instance [16]byte
	takeover bool // of the first open; later ones are by the same instance
	fresh    bool // Open declares the producer new until a batch may have been appended
	declared bool // streamOptions.NewProducer: fresh is set when the server asks for it
	random   bool // the producer's id was made for this wireStream, and may be replaced
	ordered  bool
	shared   bool           // other clients may send batches of the producer too: see protocol.Open
	sole     bool           // the producer is a store.Producer, whose numbers no other client may use
	stale    *time.Duration // as in streamOptions, but nil for no bound

	numbers func() (fields string, known bool) // of protocol.Numbers; may be nil
	stated  statedNumbers                      // guarded by appends.mu

	pipelined bool // it is a store.Pipeline, whose caller does not wait

	ctx    context.Context // of run; ends with release or with the Client
	cancel context.CancelFunc

	opening chan struct{}       // taken by who asks for a handle
	room    *semaphore.Weighted // bytes of appends that may be unanswered
	wake    chan struct{}       // for run

	unfit int // nodes in a row that could not open the stream; of open, then of run

	guarding *guarding // nil unless keys are checked; set with both opening and appends.mu

	appends appends
	begun   sync.Once
}

// streamOptions are what an opener of a stream chooses.
type streamOptions struct {
	// Producer is who appends. A program that keeps its id over its restarts, and sends
	// again what it doesn't know to be appended, appends that once: wireStream.Newest tells
	// the number of its last batch. Zero means none, or a random one: see Client.open.
	Producer stream.ProducerID
	// Takeover fences every earlier instance that used the id, connected or not: its appends fail
	// with wire.ErrFenced from then on, also after a restart or failover of the server. Without it
	// Open fails with wire.ErrProducerBusy while another instance is connected.
	Takeover bool
	// NewProducer declares that Producer has never sent a batch, so that it is not mistaken for a
	// forgotten one. Set it only on the first run with that id: see stream.Stream.BeginProducer.
	NewProducer bool
	// StopOnError makes the first refused append final: later ones fail with the same error. Without
	// it the next batch takes the refused one's number. Set it if the program resumes from Newest.
	StopOnError bool
	// MaxStaleness bounds how far the node that opens the stream may lag. nil and store.AnyStaleness are no bound.
	MaxStaleness *time.Duration
	// Schema, if not nil, is the version of the stream's schema that the handle keeps for life, also across
	// reconnects. If there is no such version, the error is stream.ErrSchemaMismatch. Without it the version is 1.
	Schema *schema.Schema
	// ID is the ID that the stream must have. Otherwise the error is stream.ErrStreamChanged.
	ID [16]byte

	shared  bool
	numbers func() (fields string, known bool) // of protocol.Numbers; may be nil
}

// open opens a stream as o.Producer, which may be none. A fresh producer ID has never been used, and is
// random if o has none.
func (c *Client) open(ctx context.Context, name string, o streamOptions, fresh bool) (_ *wireStream, failure error) {
	s := &wireStream{
		client: c, name: name, opening: make(chan struct{}, 1),
		room: semaphore.NewWeighted(unansweredBytes), wake: make(chan struct{}, 1),
		stale: o.MaxStaleness, id: o.ID, producer: o.Producer, takeover: o.Takeover, fresh: fresh,
		declared: o.NewProducer, ordered: o.StopOnError, wanted: o.Schema, shared: o.shared,
		numbers: o.numbers,
	}
	if o.MaxStaleness != nil && *o.MaxStaleness == store.AnyStaleness {
		s.stale = nil
	}
	_, _ = rand.Read(s.instance[:])
	if s.random = fresh && o.Producer == (stream.ProducerID{}); s.random {
		s.chooseProducer()
	}
	s.ctx, s.cancel = context.WithCancel(c.ctx)
	defer func() {
		if failure != nil {
			s.release()
		}
	}()
	said := 0
	for try := 0; ; try++ {
		l, err := c.live(ctx)
		if err == nil {
			_, err = s.handle(ctx, l)
		}
		if err == nil && o.Schema != nil && !o.Schema.Equal(s.schema) {
			return nil, s.mismatch(s.schema, o.Schema)
		}
		if err == nil {
			return s, nil
		}
		if !errors.Is(err, errLost) && !errors.Is(err, wire.ErrShutdown) &&
			!(l != nil && (c.tooOld(l, err, &said) || s.elsewhere(l, err))) {
			return nil, err
		}
		if err := pause(ctx, try); err != nil {
			return nil, err
		}
	}
}

// openTimeout is how long a node of a cluster may take to open a stream: it may have to wait for a
// leader first.
const openTimeout = 2 * nodeTimeout

// limitOpen calls open, and breaks the link to a node of a cluster that exceeds openTimeout: its disk may stand
// still, and another one's not.
func (l *link) limitOpen(ctx context.Context, open func(context.Context) error) error {
	if len(l.client.endpoints) == 1 {
		return open(ctx)
	}
	limited, cancel := context.WithTimeout(ctx, openTimeout)
	defer cancel()
	err := open(limited)
	if err != nil && limited.Err() != nil && ctx.Err() == nil {
		l.fail(errLost)
		return errLost
	}
	return err
}

// elsewhere leaves a node of a cluster that doesn't open the stream, if another one may: it doesn't
// lead, or can't read its own files. What all nodes say, twice, is final.
func (s *wireStream) elsewhere(l *link, err error) bool {
	var refused *protocol.Error
	if !errors.As(err, &refused) || len(s.client.endpoints) == 1 ||
		refused.Code != protocol.CodeOther && !errors.Is(err, wire.ErrDiverged) {
		return s.client.leave(l, err)
	}
	if s.unfit++; s.unfit >= 2*len(s.client.endpoints) {
		return false
	}
	l.fail(err)
	return true
}

// handle returns the stream's handle on a link, which it asks for at first.
func (s *wireStream) handle(ctx context.Context, l *link) (uint32, error) {
	select {
	case s.opening <- struct{}{}:
		defer func() { <-s.opening }()
	case <-ctx.Done():
		return 0, ctx.Err()
	}
	l.mu.Lock()
	number := l.handles[s]
	l.mu.Unlock()
	if number > 0 {
		return number, nil
	}
	if s.ctx.Err() != nil {
		return 0, ErrClosed
	}
	var opened protocol.Opened
	open := &protocol.Open{Producer: s.producer, Instance: s.instance,
		Takeover: s.takeover && s.schema == nil, Fresh: s.fresh && s.appends.untouched(), Name: s.name,
		Stream: s.id, Shared: s.shared}
	if s.stale != nil {
		open.Bounded, open.Stale = true, *s.stale
	}
	if s.wanted != nil {
		open.Tagged, open.Tag = true, s.wanted.Tag(s.id)
	}
	err := l.limitOpen(ctx, func(ctx context.Context) error { return l.call(ctx, open, &opened) })
	if errors.Is(err, stream.ErrStreamChanged) {
		err = fmt.Errorf("%w: %s", errReplaced, s.name)
	}
	first := s.schema == nil
	if err == nil {
		err = s.useSchema(&opened)
	}
	if err != nil {
		return 0, err
	}
	if err := s.guardHandle(ctx, l, opened.Handle, opened.Lineage); err != nil {
		l.release(opened.Handle)
		return 0, err
	}
	if first {
		s.opened = opened
		s.appends.base = opened.Newest + 1
	}
	s.appends.mu.Lock()
	s.appends.lineage = opened.Lineage
	if first {
		s.appends.acknowledgedIn = opened.Lineage
	}
	if s.sole {
		s.appends.stored = opened.Newest
	}
	s.appends.mu.Unlock()
	l.mu.Lock()
	l.handles[s] = opened.Handle
	l.mu.Unlock()
	return opened.Handle, nil
}

// ID returns the stream's own id, which a backup keeps and a successor of the same name doesn't have.
func (s *wireStream) ID() [16]byte { return s.opened.ID }

// ReadOnly reports whether the stream can't be appended to: the server only reads, or
// the credential doesn't allow more.
func (s *wireStream) ReadOnly() bool { return s.opened.ReadOnly }

// Newest returns how many batches the producer had appended to the stream when it was
// opened: the number of the last one.
func (s *wireStream) Newest() uint64 { return s.opened.Newest }

// BatchMax returns how many records an append may have.
func (s *wireStream) BatchMax() int { return int(s.opened.BatchMax) }

// call sends a request that may be carried out twice, once it has a handle for it.
func (s *wireStream) call(ctx context.Context, answer protocol.Message, with func(handle uint32) protocol.Message,
) error {
	return s.client.call(ctx, answer, func(l *link) (protocol.Message, error) {
		handle, err := s.handle(ctx, l)
		return with(handle), err
	})
}
