package everywhere

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/cluster"
	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/engine/follow"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/wiretest"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// A consumerSite is a location with the stream "s", at which a test starts programs and breaks things.
type consumerSite struct {
	*fixture
	t        *testing.T
	location string
	nodes    []*consumerNode
	pipes    *wiretest.Pipes // nil: TCP
}

// A consumerNode is a standalone server or a node of a cluster.
type consumerNode struct {
	address  string
	node     *cluster.Node
	registry *server.Registry
	stop     func()
}

func consumerSites(t *testing.T, kinds string, partitions int, test func(*testing.T, *consumerSite)) {
	for kind := range strings.FieldsSeq(kinds) {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			test(t, newConsumerSite(t, kind, partitions, server.Limits{}))
		})
	}
}

func newConsumerSite(t *testing.T, kind string, partitions int, limits server.Limits) *consumerSite {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute) // for the race detector under load
	t.Cleanup(cancel)
	s := &consumerSite{fixture: &fixture{root: t.TempDir(), ctx: ctx}, t: t}
	c := store.Config{Schema: tickSchema, Capacity: 1024, Partitions: partitions}
	var o client.Options
	switch kind {
	case "directory":
		s.location, c.Durability = s.root, stream.Os
	case "server":
		s.serve(s.root, must(net.Listen("tcp", "127.0.0.1:0")), nil, limits)
		s.location = "ledger://" + s.nodes[0].address
	case "server in memory":
		s.pipes = wiretest.NewPipes()
		s.serve(s.root, s.pipes, nil, limits)
		s.location = "ledger://" + s.nodes[0].address
		o.Dial = s.pipes.Dial
	case "cluster":
		s.startCluster()
	}
	if partitions > 0 {
		c.Key = "key"
	}
	s.db = s.connect(o)
	check(t, s.db.Create(ctx, "s", c))
	s.Stream = s.open("s")
	s.ticks = must(store.Bind[tick](s.Stream))
	return s
}

func (s *consumerSite) serve(root string, l net.Listener, node *cluster.Node, limits server.Limits) {
	registry := must(server.OpenRegistry(root, server.RegistryOptions{Node: node, Stream: patientWrites}))
	running := server.New(registry, server.Options{Access: server.TokenAccess("secret"), Limits: limits})
	go func() { _ = running.Serve(l) }() // a failure shows in the requests
	stop := sync.OnceFunc(func() {
		ended, cancel := context.WithCancel(s.ctx)
		cancel()
		_ = running.Shutdown(ended) // it reports that it did not wait for the clients
		check(s.t, registry.Close())
		if node != nil {
			check(s.t, node.Close())
		}
	})
	s.t.Cleanup(stop)
	s.nodes = append(s.nodes, &consumerNode{address: l.Addr().String(), node: node, registry: registry, stop: stop})
}

func (s *consumerSite) startCluster() {
	var addresses []string
	for i := range 3 {
		root, l := s.t.TempDir(), must(net.Listen("tcp", "127.0.0.1:0"))
		o := cluster.Options{Listener: must(net.Listen("tcp", "127.0.0.1:0")), Service: l.Addr().String(),
			Logger: slog.New(slog.DiscardHandler)}
		var node *cluster.Node
		if i == 0 {
			node = must(cluster.Create(root, o))
			must(node.Lead(s.ctx))
		} else {
			join := cluster.JoinOptions{Members: []string{s.nodes[0].node.Status().Members[0].Address}}
			node = must(cluster.Join(s.ctx, root, join, o))
		}
		s.serve(root, l, node, server.Limits{})
		addresses = append(addresses, o.Service)
	}
	s.location = "ledger://" + strings.Join(addresses, ",")
	poll.Until(s.t, "all three vote", func() bool {
		members := s.leader().node.Status().Members
		return len(members) == 3 && !slices.ContainsFunc(members, func(m cluster.MemberStatus) bool { return !m.Voter })
	})
}

func (s *consumerSite) leader() *consumerNode {
	at := -1
	poll.Until(s.t, "a node leads", func() bool {
		at = slices.IndexFunc(s.nodes, func(n *consumerNode) bool { return n.node == nil || n.node.Leader().Here })
		return at >= 0
	})
	return s.nodes[at]
}

// failOver stops the leader, or restarts the standalone server.
func (s *consumerSite) failOver() {
	old := s.leader()
	old.stop()
	s.nodes = slices.DeleteFunc(s.nodes, func(n *consumerNode) bool { return n == old })
	if old.node == nil {
		s.serve(s.root, must(net.Listen("tcp", old.address)), nil, server.Limits{})
	}
}

// handOver changes the leader, and breaks no connection.
func (s *consumerSite) handOver() {
	old := s.leader()
	next := s.nodes[(slices.Index(s.nodes, old)+1)%len(s.nodes)]
	poll.Until(s.t, "the next node leads", func() bool {
		return next.node.Leader().Here || s.leader().node.Transfer(s.ctx, next.node.ID()) == nil
	})
}

func (s *consumerSite) connect(o client.Options) *store.Store {
	o.Token = "secret"
	o.DeadTimeout = poll.Patience // or a pause of the process would cost a loop its connection and its name
	db := must(connect.Open(s.ctx, s.location, connect.Options{Client: o}))
	s.t.Cleanup(func() { check(s.t, db.Close()) })
	return db
}

// A consumerProgram has its own store, and so its own connection.
type consumerProgram struct {
	store.Typed[tick]
	pipes  *wiretest.Pipes // nil: TCP
	mu     sync.Mutex
	conns  []net.Conn
	silent atomic.Bool // nothing that it sends arrives
}

func (s *consumerSite) program(name string) *consumerProgram {
	p := &consumerProgram{pipes: s.pipes}
	db := s.connect(client.Options{Dial: p.dial})
	p.Typed = must(store.Bind[tick](must(db.Open(s.ctx, name, store.OpenOptions{}))))
	return p
}

func (p *consumerProgram) dial(ctx context.Context, network, address string) (net.Conn, error) {
	dial := new(net.Dialer).DialContext
	if p.pipes != nil {
		dial = p.pipes.Dial
	}
	c, err := dial(ctx, network, address)
	if err != nil {
		return nil, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.conns = append(p.conns, c)
	return consumerConn{c, p}, nil
}

// disconnect closes the program's connections. It connects again.
func (p *consumerProgram) disconnect() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range p.conns {
		_ = c.Close() // some are closed already
	}
	p.conns = nil
}

type consumerConn struct {
	net.Conn
	program *consumerProgram
}

func (c consumerConn) Write(b []byte) (int, error) {
	if c.program.silent.Load() {
		return len(b), nil
	}
	return c.Conn.Write(b)
}

// A consumerLoop runs Consume for the name "c", and stays in the loop's body after each step until proceed.
type consumerLoop struct {
	site   *consumerSite
	steps  chan []tick
	resume chan struct{}
	stop   func() // leaves the loop without a commit

	refusals atomic.Int64     // of the name
	program  *consumerProgram // set by afterEachLoss
}

func (s *consumerSite) loop(ticks store.Typed[tick], o store.ConsumeOptions) *consumerLoop {
	ctx, cancel := context.WithCancel(s.ctx)
	l := &consumerLoop{site: s, steps: make(chan []tick, 1), resume: make(chan struct{})}
	ctx = wait.OnStandby(ctx, func() { l.refusals.Add(1) })
	var running sync.WaitGroup
	running.Go(func() {
		for step, err := range ticks.Consume(ctx, "c", o) {
			if err != nil {
				if !errors.Is(err, context.Canceled) {
					s.t.Errorf("the loop ended: %v", err)
				}
				return
			}
			l.steps <- step
			select {
			case <-l.resume:
			case <-ctx.Done():
				return
			}
		}
	})
	l.stop = func() {
		cancel()
		running.Wait()
	}
	s.t.Cleanup(l.stop)
	return l
}

func (l *consumerLoop) proceed() { l.resume <- struct{}{} }

// wantStep waits for a step that begins with the record n.
func (l *consumerLoop) wantStep(n uint32) {
	t := l.site.t
	t.Helper()
	select {
	case step := <-l.steps:
		if step[0].N != n {
			t.Fatalf("a step began with record %d, want %d", step[0].N, n)
		}
	case <-l.site.ctx.Done():
		t.Fatalf("no step with record %d", n)
	}
}

// wantNothing waits until the loop is refused the name, and checks that it has received no step.
func (l *consumerLoop) wantNothing() {
	t := l.site.t
	t.Helper()
	enough := l.refusals.Load() + 2 // the first may answer a request from before this call
	poll.Until(t, "the loop stands by", func() bool { return l.refusals.Load() >= enough || len(l.steps) > 0 })
	if len(l.steps) > 0 {
		step := <-l.steps
		t.Fatalf("a standby received record %d", step[0].N)
	}
}

// position returns the committed positions of "c", added over the partitions.
func (s *consumerSite) position() (sum stream.Seq) {
	for _, part := range must(s.Parts(s.ctx)) {
		p, _, err := must(part.Consumer(s.ctx, "c")).Position(s.ctx)
		for errors.Is(err, wire.ErrStale) { // an election
			p, _, err = must(part.Consumer(s.ctx, "c")).Position(s.ctx)
		}
		check(s.t, err)
		sum += p.Seq
	}
	return sum
}

// add appends one record, also during an election.
func (s *consumerSite) add(n int) {
	must(s.ticks.Append(follow.Patient(s.ctx), []tick{{TS: int64(n), Key: uint32(n % 23), N: uint32(n)}}))
}
