package httpapi

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/cluster"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// A gate is a loopback listener that can drop all its connections.
type gate struct {
	net.Listener
	mu    sync.Mutex
	shut  bool
	conns []net.Conn
}

func newGate(t testing.TB) *gate {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	return &gate{Listener: l}
}

func (g *gate) Accept() (net.Conn, error) {
	c, err := g.Listener.Accept()
	if err == nil {
		g.mu.Lock()
		defer g.mu.Unlock()
		if g.conns = append(g.conns, c); g.shut {
			_ = c.Close()
		}
	}
	return c, err
}

func (g *gate) setShut(shut bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.shut = shut; shut {
		for _, c := range g.conns {
			_ = c.Close()
		}
		g.conns = nil
	}
}

// A fleetNode is a node with its wire and HTTP servers.
type fleetNode struct {
	*api
	node           *cluster.Node
	peers, clients *gate
}

// A fleet is a cluster in this process, with the stream "trades".
type fleet struct {
	t     *testing.T
	ctx   context.Context
	nodes []*fleetNode
}

func newFleet(t *testing.T, size int) *fleet {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	t.Cleanup(cancel)
	f := &fleet{t: t, ctx: ctx}
	for range size {
		f.add(newGate(t), false)
	}
	poll.Until(t, "all nodes vote", func() bool {
		members := f.nodes[0].node.Status().Members
		return len(members) == size &&
			!slices.ContainsFunc(members, func(m cluster.MemberStatus) bool { return !m.Voter })
	})
	must(t, f.nodes[0].node.Barrier(ctx)) // a leader has been elected
	err := f.dial(0, size).Store().Create(ctx, "trades", store.Config{Schema: tradeSchema(t), Capacity: capacity})
	if !errors.Is(err, stream.ErrExists) { // the client repeats a request after a second of silence
		must(t, err)
	}
	return f
}

func (f *fleet) add(peers *gate, learner bool) *fleetNode {
	t := f.t
	t.Helper()
	n, root := &fleetNode{peers: peers, clients: newGate(t)}, t.TempDir()
	o := cluster.Options{Listener: peers, Service: n.clients.Addr().String()}
	var err error
	if len(f.nodes) == 0 {
		n.node, err = cluster.Create(root, o)
	} else {
		j := cluster.JoinOptions{Members: []string{f.nodes[0].peers.Addr().String()}, Learner: learner}
		n.node, err = cluster.Join(f.ctx, root, j, o)
	}
	must(t, err)
	t.Cleanup(func() { _ = n.node.Close() })
	access := server.TokenAccess(token)
	n.api = serveRoot(t, root, server.RegistryOptions{Node: n.node}, Options{Access: access,
		LeaderURL: func(context.Context) string { return fmt.Sprintf("https://node%d/", n.node.Leader().Node) }})
	s := server.New(n.h.registry, server.Options{Access: access})
	go func() { _ = s.Serve(n.clients) }()
	t.Cleanup(func() { _ = s.Shutdown(f.ctx) })
	f.nodes = append(f.nodes, n)
	return n
}

// dial connects to count nodes, the given one first.
func (f *fleet) dial(first, count int) *client.Client {
	f.t.Helper()
	var addresses []string
	for i := range count {
		addresses = append(addresses, f.nodes[(first+i)%len(f.nodes)].clients.Addr().String())
	}
	c, err := client.Dial(f.ctx, strings.Join(addresses, ","), client.Options{Token: token})
	must(f.t, err)
	f.t.Cleanup(func() { _ = c.Close() })
	return c
}

// put appends record number i through c.
func (f *fleet) put(c *client.Client, i int) {
	f.t.Helper()
	s, err := c.Store().Open(f.ctx, "trades", store.OpenOptions{})
	must(f.t, err)
	_, err = s.AppendWith(f.ctx, trades(f.t, s.Schema(), i, 1), stream.AppendOptions{At: new(stream.Seq(i))})
	must(f.t, errors.Join(err, s.Close()))
}

// awaitStatus polls a probe without a token, by GET and HEAD.
func (a *api) awaitStatus(path string, want int) {
	a.t.Helper()
	stranger := *a
	stranger.token = ""
	poll.Until(a.t, fmt.Sprintf("%s is %d", path, want), func() bool {
		var get, head int
		together(func() { get = stranger.do(http.MethodGet, path, "").StatusCode },
			func() { head = stranger.do(http.MethodHead, path, "").StatusCode })
		return get == want && head == want
	})
}

// together runs checks at once, because each may wait for a quorum.
func together(checks ...func()) {
	var all sync.WaitGroup
	for _, check := range checks {
		all.Go(check)
	}
	all.Wait()
}
