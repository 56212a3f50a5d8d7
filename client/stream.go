package client

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"example.com/ledger/internal/codeguard"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
	"golang.org/x/sync/semaphore"
)

// A Stream is one of the server's streams. Its methods may be called from any number of
// goroutines.
type Stream struct {
	client   *Client
	name     string
	schema   *schema.Schema
	wanted   *schema.Schema // StreamOptions.Schema
	history  *schema.History
	opened   protocol.Opened // as it was at first
	producer stream.ProducerID
	instance [16]byte
	takeover bool // of the first open; later ones are by the same instance
	fresh    bool // Open declares the producer new until a batch may have been appended
	declared bool // StreamOptions.NewProducer: fresh is set when the server asks for it
	random   bool // the producer's id was made for this Stream, and may be replaced
	ordered  bool
	numbers  string // the fields of protocol.Numbers
	watch    *codeWatch
	repeat   bool
	shared   bool           // other clients may send batches of the producer too: see protocol.Open
	sole     bool           // the producer is a store.Producer, whose numbers no other client may use
	stale    *time.Duration // as in StreamOptions, but nil for no bound

	linearizable bool // the options have no MaxStaleness

	pipelined bool // it is a store.Pipeline, whose caller does not wait

	ctx    context.Context // of run; ends with release or with the Client
	cancel context.CancelFunc

	opening chan struct{}       // taken by who asks for a handle
	room    *semaphore.Weighted // bytes of appends that may be unanswered
	wake    chan struct{}       // for run

	// Guarded by opening.
	id      [16]byte // that the stream must have; zero until it is known
	address string   // of the server that opened it last
	lineage uint64   // that it had there

	unfit int // nodes in a row that could not open the stream; of OpenWith, then of run

	guarding *guarding // nil unless keys are checked; set with both opening and appends.mu

	appends appends
	begun   sync.Once
}

// StreamOptions are what an opener of a stream chooses.
type StreamOptions struct {
	// Producer is who appends. A program that keeps its id over its restarts, and sends
	// again what it doesn't know to be appended, appends that once: Stream.Newest tells
	// the number of its last batch. Zero means a random one for each Open.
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
	// Repeat begins with the producer's newest batch, if there is one, and not after it: the
	// program sends that first, as it was. Append returns where it is or, for other records,
	// stream.ErrProducer. So a program that doesn't know what it had sent can find out.
	Repeat bool
	// MaxStaleness bounds how old what is read may be: a cluster's node that lacks, or
	// may lack, what was acknowledged longer ago is left for another one, and the error is
	// wire.ErrStale if all do. With 0 each read sees all that was acknowledged before, which costs the
	// node a question to a majority. The bound holds for all of a Tail. If it is nil, Range and Span have the
	// bound 0, and other reads have none. With store.AnyStaleness nodes read what they have.
	MaxStaleness *time.Duration
	// Schema, if not nil, is the schema that the program was written for. Unless a version of the stream's
	// schema has the same time unit, field names, kinds and scales, the error is stream.ErrSchemaMismatch. Set it
	// unless records are built from Stream.Schema: bytes alone do not show which schema they were made for.
	// Without it the Stream uses version 1. It keeps its version for life, also across reconnects.
	Schema *schema.Schema
	// ID, if not zero, is the ID that the stream must have. Otherwise the error is stream.ErrStreamChanged.
	ID [16]byte

	shared bool
	watch  *codeWatch
}

// Open opens a stream of the server. Errors: those of stream.Open, and wire.ErrAccess.
func (c *Client) Open(ctx context.Context, name string) (*Stream, error) {
	return c.OpenWith(ctx, name, StreamOptions{})
}

// OpenWith is Open with options.
func (c *Client) OpenWith(ctx context.Context, name string, o StreamOptions) (*Stream, error) {
	if o.Producer == (stream.ProducerID{}) {
		return c.open(ctx, name, o, true)
	}
	if o.Schema != nil { // a program with the wrong schema must not fence the producer's current owner
		probe, err := c.open(ctx, name, StreamOptions{Schema: o.Schema, ID: o.ID, MaxStaleness: o.MaxStaleness}, false)
		if err != nil {
			return nil, err
		}
		o.ID = probe.ID()
	}
	return c.open(ctx, name, o, false)
}

// open opens a stream as o.Producer, which may be none. A fresh producer ID has never been used, and is
// random if o has none.
func (c *Client) open(ctx context.Context, name string, o StreamOptions, fresh bool) (_ *Stream, failure error) {
	s := &Stream{
		client: c, name: name, opening: make(chan struct{}, 1),
		room: semaphore.NewWeighted(unansweredBytes), wake: make(chan struct{}, 1), repeat: o.Repeat,
		stale: o.MaxStaleness, id: o.ID, producer: o.Producer, takeover: o.Takeover, fresh: fresh,
		declared: o.NewProducer, ordered: o.StopOnError, wanted: o.Schema, shared: o.shared,
		numbers: strings.Join(codeguard.Numbers(ctx), ","),
	}
	s.linearizable = o.MaxStaleness == nil
	if !s.linearizable && *o.MaxStaleness == store.AnyStaleness {
		s.stale = nil
	}
	if s.numbers == "" && o.watch != nil {
		s.numbers, s.watch = o.watch.fields, o.watch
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
			if o.ID != [16]byte{} || !l.welcome.Versions {
				return nil, s.mismatch(s.schema, o.Schema)
			}
			s.release()
			o.ID = s.ID() // the tag that names a version depends on it
			return c.open(ctx, name, o, fresh)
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
func (s *Stream) elsewhere(l *link, err error) bool {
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
func (s *Stream) handle(ctx context.Context, l *link) (uint32, error) {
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
	if s.shared && !l.welcome.Shared {
		return 0, fmt.Errorf("a shared producer: %w", errLegacy)
	}
	var opened protocol.Opened
	open := &protocol.Open{Producer: s.producer, Instance: s.instance,
		Takeover: s.takeover && s.schema == nil, Fresh: s.fresh && s.appends.untouched(), Name: s.name,
		IDFields: l.welcome.IDFields, Shared: s.shared}
	if s.stale != nil {
		open.Bounded, open.Stale = true, *s.stale
	}
	if l.welcome.StreamIDs {
		open.Stream = s.id
	}
	s.nameVersion(l, open)
	err := l.limitOpen(ctx, func(ctx context.Context) error { return l.call(ctx, open, &opened) })
	if errors.Is(err, stream.ErrStreamChanged) {
		err = fmt.Errorf("%w: %s", errReplaced, s.name)
	} else if err == nil {
		err = s.checkStream(l, &opened)
	}
	first := s.schema == nil
	if err == nil {
		err = s.useSchema(&opened)
	}
	if err != nil {
		return 0, err
	}
	if err := s.guardHandle(ctx, l, opened.Handle); err != nil {
		l.release(opened.Handle)
		return 0, err
	}
	if s.numbers != "" {
		l.out.Put(0, &protocol.Numbers{Handle: opened.Handle, Fields: s.numbers})
	}
	if first {
		s.opened = opened
		if s.appends.base = opened.Newest + 1; s.repeat && opened.Newest > 0 {
			s.appends.base--
		}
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

// Name returns the stream's name.
func (s *Stream) Name() string { return s.name }

// Schema returns the version of the stream's schema in which s appends and reads.
func (s *Stream) Schema() *schema.Schema { return s.schema }

// ID returns the stream's own id, which a backup keeps and a successor of the same name doesn't have.
func (s *Stream) ID() [16]byte { return s.opened.ID }

// Durability returns what is on disk when an append is answered.
func (s *Stream) Durability() stream.Durability { return s.opened.Durability }

// ReadOnly reports whether the stream can't be appended to: the server only reads, or
// the credential doesn't allow more.
func (s *Stream) ReadOnly() bool { return s.opened.ReadOnly }

// Newest returns how many batches the producer had appended to the stream when it was
// opened: the number of the last one.
func (s *Stream) Newest() uint64 { return s.opened.Newest }

// BatchMax returns how many records an append may have.
func (s *Stream) BatchMax() int { return int(s.opened.BatchMax) }

// call sends a request that may be carried out twice, once it has a handle for it.
func (s *Stream) call(ctx context.Context, answer protocol.Message, with func(handle uint32) protocol.Message) error {
	return s.client.call(ctx, answer, func(l *link) (protocol.Message, error) {
		handle, err := s.handle(ctx, l)
		return with(handle), err
	})
}

// WaitDurable returns nil when all records below end are on disk. See
// stream.Stream.WaitDurable. When ctx ends first, what became of them is not known.
func (s *Stream) WaitDurable(ctx context.Context, end stream.Seq) error {
	for {
		var now protocol.End
		err := s.call(ctx, &now, func(handle uint32) protocol.Message { return &protocol.Wait{Handle: handle, End: uint64(end)} })
		if !errors.Is(err, context.DeadlineExceeded) || ctx.Err() != nil { // the server's own limit
			return err
		}
	}
}

// Figures are what Stats returns: what the stream is, and how it fares.
type Figures struct {
	Name       string           `json:"name"`
	Capacity   int              `json:"capacity"` // records a segment
	Durability string           `json:"durability"`
	Layout     string           `json:"layout"`
	SyncEvery  time.Duration    `json:"sync_every_ns"`
	Retention  retention.Policy `json:"retention"`
	AppendTime bool             `json:"append_time"` // the engine sets ts
	Stats      stream.Stats     `json:"stats"`       // but for ConsumersErr

	// Staleness is how old that may be: what was acknowledged longer ago is in it. Only a cluster's
	// node may lack any, and knows.
	Staleness *time.Duration `json:"staleness_ns"`

	// Texts are what the numbers of some fields stand for, by the field's name: that
	// of number n is at n−1.
	Texts map[string][]Text `json:"texts"`
}

// A Text is what a number stands for, such as a symbol, and with how many decimals
// prices and quantities were seen with it.
type Text struct {
	Text     string `json:"text"`
	PxScale  uint8  `json:"px_scale"`
	QtyScale uint8  `json:"qty_scale"`
}

// Stats returns the stream's figures.
func (s *Stream) Stats(ctx context.Context) (Figures, error) {
	var m protocol.Stats
	if err := s.call(ctx, &m,
		func(handle uint32) protocol.Message { return &protocol.Stats{Handle: handle} }); err != nil {
		return Figures{}, err
	}
	var f Figures
	if err := json.Unmarshal(m.JSON, &f); err != nil {
		return Figures{}, fmt.Errorf("%w: %w", wire.ErrProtocol, err)
	}
	return f, nil
}

// Cursors returns how far the stream is. See stream.Cursors: Appended is what a reader
// may know of, Published.
func (s *Stream) Cursors(ctx context.Context) (stream.Cursors, error) {
	var now protocol.End
	if err := s.call(ctx, &now,
		func(handle uint32) protocol.Message {
			return &protocol.Read{Handle: handle,
				Lineage: protocol.AnyLineage}
		}); err != nil {
		return stream.Cursors{}, err
	}
	return stream.Cursors{Appended: stream.Seq(now.Published), Published: stream.Seq(now.Published),
		Durable: stream.Seq(now.Durable)}, nil
}
