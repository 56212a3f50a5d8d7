package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/format/producer"
	"example.com/ledger/stream"
)

// Why an instance may not use a producer's ID. They are the same errors as in package wire.
var (
	// ErrProducerBusy means that another instance has a session of the producer.
	ErrProducerBusy = producer.ErrBusy
	// ErrFenced means that another instance has taken the producer over. It is final.
	ErrFenced = producer.ErrFenced
)

// SessionOptions say who opens a Session.
type SessionOptions struct {
	Producer stream.ProducerID
	// Instance is random for each run of the program, and the same when it reconnects.
	Instance [16]byte
	// Takeover fences all other instances that have used the producer.
	Takeover bool
	// New declares that the producer has never sent a batch. Without Takeover, the session then opens
	// without a leader, and owns the producer from its first append.
	New bool
	// Active, if not nil, reports whether the session still keeps other instances out.
	Active func() bool
}

// A Session is one instance's use of a producer of one stream: see AppendOptions.Session. While it is
// open, other instances are refused on every node and the producer is not forgotten.
//
// Below format level 5 a session has effect on its own node only. Its methods are safe for concurrent use.
type Session struct {
	n      *Node
	o      SessionOptions
	key    sessionKey
	id     producer.Session
	newest uint64
	logged atomic.Uint32 // the stream's number, once the log may name the session as an owner
	fenced atomic.Bool   // by a takeover on this node
}

// OpenSession opens a producer's session on any node. Close it. Errors: ErrProducerBusy, ErrFenced,
// stream.ErrNotFound, stream.ErrStreamChanged, ctx's; ErrNotLeader for a takeover below format level 5.
func (p Pinned) OpenSession(ctx context.Context, o SessionOptions) (*Session, error) {
	if p.id == [16]byte{} {
		l, err := p.listed(ctx)
		if err != nil {
			return nil, err
		}
		p.id = l.id
	}
	s := &Session{n: p.n, o: o, key: sessionKey{p.id, producer.ID(o.Producer)}}
	if err := s.open(ctx, p); err != nil {
		s.Close()
		if errors.Is(err, ErrFenced) || errors.Is(err, ErrProducerBusy) {
			err = fmt.Errorf("%w: %x on %s", err, o.Producer, p.name)
		}
		return nil, err
	}
	return s, nil
}

// listed looks the stream up. The node catches up before it reports that there is no such stream.
func (p Pinned) listed(ctx context.Context) (*listed, error) {
	for caughtUp := false; ; caughtUp = true {
		e, err := p.n.current(ctx)
		if err != nil {
			return nil, err
		}
		l := e.catalog.find(p.name)
		if l == nil {
			err = missing(p.name, e.catalog.lookup(p.name) != nil)
		} else {
			err = p.check(l.id)
		}
		if err == nil || caughtUp {
			return l, err
		}
		if err := p.n.Barrier(ctx); err != nil {
			return nil, err
		}
	}
}

// Newest returns the number of the producer's newest batch when the session was opened.
func (s *Session) Newest() uint64 { return s.newest }

// Close ends the session. Other instances are admitted at once; the log follows in the background.
func (s *Session) Close() { s.n.endSession(s) }

func (s *Session) open(ctx context.Context, p Pinned) error {
	rivals := s.n.addSession(s)
	if s.o.New && !s.o.Takeover && len(rivals) == 0 { // only the log knows whether a rival is fenced
		return nil
	}
	if s.n.level.Load() < state.LevelSessions { // the node may not have applied the upgrade yet
		if err := s.n.Barrier(ctx); err != nil {
			return err
		}
	}
	if s.n.level.Load() < state.LevelSessions {
		return s.openLocal(ctx, p.name, rivals)
	}
	l, err := p.listed(ctx)
	if err != nil {
		return err
	}
	for {
		if err := s.claim(ctx, p, l.number, rivals); !errors.Is(err, state.ErrOwnerChanged) {
			return err
		}
	}
}

// claim makes the session the producer's owner in the replicated state.
func (s *Session) claim(ctx context.Context, p Pinned, number uint32, rivals []*Session) (err error) {
	x := state.Claim{Producer: s.key.producer, Session: s.id, Takeover: s.o.Takeover}
	if s.o.Takeover {
		x.Others = s.connectedRivals(ctx)
	} else if x.Idle, err = s.idleOwner(ctx, p, rivals); err != nil {
		return err
	}
	s.logged.Store(number)
	s.newest, err = s.n.submitSession(ctx, number, sessionQuestion{Claim: &x})
	return err
}

// othersMax bounds state.Claim.Others.
const othersMax = 16

// connectedRivals returns the producer's other instances on all nodes that respond. The log does not know
// those that connected below format level 5 or with New, until they append.
func (s *Session) connectedRivals(ctx context.Context) []producer.Instance {
	members := s.n.peers()
	found := make([][]producer.Instance, len(members))
	var asking sync.WaitGroup
	for i, m := range members {
		asking.Go(func() { found[i] = s.n.presenceAt(ctx, m.ID, s.key, s.id.Instance).Others })
	}
	asking.Wait()
	all := append(s.n.presence(s.key, s.id.Instance).Others, slices.Concat(found...)...)
	return all[:min(len(all), othersMax)]
}

// idleOwner returns the producer's owner, if it has one that does not keep this session out.
func (s *Session) idleOwner(ctx context.Context, p Pinned, rivals []*Session) (producer.Session, error) {
	var owner producer.Session
	if err := s.n.Barrier(ctx); err != nil {
		return owner, err
	}
	err := p.look(ctx, func(st *state.Stream) error {
		if st.Fenced(s.key.producer, s.id.Instance) {
			return ErrFenced
		}
		for _, r := range rivals {
			r.fenced.CompareAndSwap(false, st.Fenced(s.key.producer, r.id.Instance))
		}
		owner, _ = st.Owner(s.key.producer)
		return nil
	})
	if err == nil {
		err = busy(rivals)
	}
	remote := owner.Node != 0 && owner.Node != s.id.Node && owner.Instance != s.id.Instance
	if err == nil && remote && s.n.presenceAt(ctx, owner.Node, s.key, owner.Instance).Active {
		err = ErrProducerBusy
	}
	return owner, err
}

// openLocal opens a session below format level 5, where only the leader can grant a takeover.
func (s *Session) openLocal(ctx context.Context, name string, rivals []*Session) (err error) {
	if !s.o.Takeover {
		err = busy(rivals)
	} else if _, err = s.n.leading(ctx); err == nil {
		s.n.o.Logger.Warn("a producer takeover lasts only until the leader changes: run ledgerctl cluster upgrade",
			"stream", name)
		for _, r := range rivals {
			r.fenced.Store(true)
		}
	}
	if err == nil {
		var batch stream.ProducerInfo
		batch, err = s.n.Producer(ctx, name, s.o.Producer)
		s.newest = batch.Newest
	}
	return err
}

func (s *Session) active() bool { return !s.fenced.Load() && (s.o.Active == nil || s.o.Active()) }

func busy(rivals []*Session) error {
	for _, r := range rivals {
		if r.active() {
			return ErrProducerBusy
		}
	}
	return nil
}

// identify adds to a numbered append who sends it.
func (n *Node) identify(ctx context.Context, l *listed, c *command.Command, o AppendOptions) error {
	s := o.Session
	switch {
	case c.Number == 0:
		return nil
	case o.NewProducer:
		if err := n.requireLevel(ctx, state.LevelSessions, "declarations of a new producer"); err != nil {
			return err
		}
		c.New = true
	}
	switch {
	case s == nil:
		return nil
	case s.n != n || s.key != sessionKey{l.id, c.Producer}:
		return fmt.Errorf("%w: the session belongs to another node, stream or producer", stream.ErrOption)
	case s.fenced.Load():
		return ErrFenced
	case n.level.Load() >= state.LevelSessions:
		s.logged.Store(c.Stream)
		c.Session, c.New = s.id, c.New || s.o.New && c.Number == 1
	}
	return nil
}
