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
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
)

// A producerSite is a location whose connections can be broken, and whose servers can be stopped.
type producerSite struct {
	*testing.T
	ctx   context.Context
	kind  string
	root  string
	nodes []*producerNode
	peers []string
	db    *store.Store
	notes atomic.Int64

	received atomic.Int64 // bytes that clients have read
	written  atomic.Int64

	mu    sync.Mutex
	conns []net.Conn
	deaf  chan struct{} // clients read nothing until it is closed; nil if they do
}

// A producerNode is a server, which may be a cluster's node.
type producerNode struct {
	first    string // the address that clients know
	address  atomic.Value
	node     *cluster.Node
	registry *server.Registry
	server   *server.Server
	limits   server.Limits
	log      *slog.Logger
}

func producerSites(t *testing.T, test func(*producerSite), kinds ...string) {
	if kinds == nil {
		kinds = []string{"directory", "server", "cluster"}
	}
	for _, kind := range kinds {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
			t.Cleanup(cancel)
			s := &producerSite{T: t, ctx: ctx, kind: kind, root: t.TempDir()}
			for range map[string]int{"server": 1, "cluster": 1, "three nodes": 3}[kind] {
				s.peers = s.addNode(s.peers)
			}
			s.db = s.connect()
			test(s)
		})
	}
}

func (s *producerSite) addNode(peers []string) []string {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	n, dir := &producerNode{first: l.Addr().String()}, s.root
	if s.kind != "server" {
		o := cluster.Options{Listener: must(net.Listen("tcp", "127.0.0.1:0")), Service: n.first,
			Logger: slog.New(slog.DiscardHandler)}
		if peers == nil {
			n.node = must(cluster.Create(dir, o))
			must(n.node.Lead(s.ctx))
		} else {
			dir = s.TempDir()
			n.node = must(cluster.Join(s.ctx, dir, cluster.JoinOptions{Members: peers}, o))
		}
		peers = append(peers, o.Listener.Addr().String())
	}
	n.serve(dir, l)
	s.nodes = append(s.nodes, n)
	s.Cleanup(func() { check(s.T, n.stop()) })
	return peers
}

func (n *producerNode) serve(dir string, l net.Listener) {
	n.registry = must(server.OpenRegistry(dir, server.RegistryOptions{Node: n.node, Stream: patientWrites}))
	s := server.New(n.registry, server.Options{Access: server.TokenAccess("secret"), Limits: n.limits, Logger: n.log})
	n.server = s
	n.address.Store(l.Addr().String())
	go func() { _ = s.Serve(l) }() // a failure shows in the requests
}

// stop ends the server without answering anything more.
func (n *producerNode) stop() error {
	if n.server == nil {
		return nil
	}
	ended, cancel := context.WithCancel(context.Background())
	cancel()
	_ = n.server.Shutdown(ended) // it returns the context's error
	n.server = nil
	err := n.registry.Close()
	if n.node != nil {
		err = errors.Join(err, n.node.Close())
	}
	return err
}

// restart replaces a standalone server. Clients reach the new one at the old address.
func (s *producerSite) restart() {
	check(s.T, s.nodes[0].stop())
	s.nodes[0].serve(s.root, must(net.Listen("tcp", "127.0.0.1:0")))
}

func (s *producerSite) connect() *store.Store {
	var addresses []string
	for _, n := range s.nodes {
		addresses = append(addresses, n.first)
	}
	location := s.root
	if addresses != nil {
		location = "ledger://" + strings.Join(addresses, ",")
	}
	o := client.Options{Token: "secret", Dial: s.dial, DeadTimeout: poll.Patience}
	db := must(connect.Open(s.ctx, location, connect.Options{Client: o,
		OnNote: func(string) { s.notes.Add(1) }}))
	s.Cleanup(func() {
		s.hear()
		_ = db.Close() // it repeats the errors of producers that a test has left open
	})
	return db
}

func (s *producerSite) dial(ctx context.Context, network, address string) (net.Conn, error) {
	i := slices.IndexFunc(s.nodes, func(n *producerNode) bool { return n.first == address })
	c, err := new(net.Dialer).DialContext(ctx, network, s.nodes[i].address.Load().(string))
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.conns = append(s.conns, c)
	return producerConn{c, s}, nil
}

type producerConn struct {
	net.Conn
	site *producerSite
}

func (c producerConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.site.received.Add(int64(n))
	c.site.mu.Lock()
	deaf := c.site.deaf
	broken := !slices.Contains(c.site.conns, c.Conn)
	c.site.mu.Unlock()
	if broken { // this goroutine may not have run between its read and hear
		return 0, net.ErrClosed
	}
	if deaf == nil {
		return n, err
	}
	<-deaf
	if _, closed := c.Write(nil); closed != nil {
		return 0, closed
	}
	return n, err
}

func (c producerConn) Write(b []byte) (int, error) {
	c.site.written.Add(int64(len(b)))
	return c.Conn.Write(b)
}

// deafen holds back all answers until hear is called. They are lost if the connection breaks before.
func (s *producerSite) deafen() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.deaf = make(chan struct{})
}

func (s *producerSite) hear() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.deaf != nil {
		close(s.deaf)
		s.deaf = nil
	}
}

func (s *producerSite) breakConnections() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.conns {
		_ = c.Close() // the client may have closed it
	}
	s.conns = nil
}

// create makes the stream "s", and opens it.
func (s *producerSite) create(c store.Config) store.Typed[tick] {
	c.Schema = tickSchema
	if c.Partitions > 0 {
		c.Key = "key"
	}
	check(s.T, s.db.Create(s.ctx, "s", c))
	return s.open(s.db, "s")
}

func (s *producerSite) open(db *store.Store, name string) store.Typed[tick] {
	return must(store.Bind[tick](must(db.Open(s.ctx, name, store.OpenOptions{MaxStaleness: new(time.Duration)}))))
}

func (s *producerSite) producer(t store.Typed[tick], name string) *store.Producer[tick] {
	return must(t.OpenProducer(s.ctx, name, store.ProducerOptions{}))
}

// stored returns N of all records.
func (s *producerSite) stored(t store.Typed[tick]) (all []uint32) {
	for ticks, err := range t.Scan(s.ctx, store.ScanRequest{}) {
		check(s.T, err)
		for _, tick := range ticks {
			all = append(all, tick.N)
		}
	}
	return all
}

// holds checks that the records are those of the batches 1 to n.
func (s *producerSite) holds(t store.Typed[tick], n uint64) {
	s.Helper()
	var want []uint32
	for number := uint64(1); number <= n; number++ {
		for _, tick := range producerBatch(number) {
			want = append(want, tick.N)
		}
	}
	if got := s.stored(t); !slices.Equal(got, want) {
		s.Fatalf("the stream has %d records, and batches 1 to %d have %d:\n%v", len(got), n, len(want), got)
	}
}

// producerBatch returns the 1 to 3 records of a batch.
func producerBatch(number uint64) (ticks []tick) {
	for i := range 1 + number%3 {
		n := uint32(4*number + i)
		ticks = append(ticks, tick{TS: int64(n), Key: n % 23, N: n})
	}
	return ticks
}

// send sends the batches from first to last, and returns the last one.
func (s *producerSite) send(p *store.Producer[tick], first, last uint64) (pending *store.Pending) {
	for number := first; number <= last; number++ {
		pending = must(p.Send(s.ctx, producerBatch(number)))
	}
	return pending
}
