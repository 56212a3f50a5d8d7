package server

import (
	"bytes"
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/cluster"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/faults"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// A member is a node with a server, in this process.
type member struct {
	node     *cluster.Node
	registry *Registry
	server   *Server
	address  string
}

func (m *member) stop(t *testing.T) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // as if it were killed: nothing is answered any more
	_ = m.server.Shutdown(ctx)
	if err := errors.Join(m.registry.Close(), m.node.Close()); err != nil {
		t.Error(err)
	}
	m.node = nil
}

// startMembers makes a cluster of three nodes, each with a server.
func startMembers(t *testing.T, ctx context.Context) []*member {
	t.Helper()
	return startMembersOn(t, ctx, disk.OS())
}

var createNode = cluster.Internal(access.Key{}).Create

// startMembersOn is startMembers with a file system for the first one.
func startMembersOn(t *testing.T, ctx context.Context, fsys disk.FS) []*member {
	t.Helper()
	root := t.TempDir()
	var members []*member
	var nodes []string
	for i := range 3 {
		peers, clients := listenLocal(t), listenLocal(t)
		o := cluster.Options{Listener: peers, Service: clients.Addr().String()}
		dir := filepath.Join(root, string(rune('a'+i)))
		m := &member{address: clients.Addr().String()}
		var err error
		if i == 0 {
			m.node, err = createNode(fsys, dir, o)
		} else {
			m.node, err = cluster.Join(ctx, dir, cluster.JoinOptions{Members: nodes}, o)
		}
		if err != nil {
			t.Fatal(err)
		}
		nodes = append(nodes, peers.Addr().String())
		if m.registry, err = OpenRegistry(dir, RegistryOptions{Node: m.node}); err != nil {
			t.Fatal(err)
		}
		m.server = New(m.registry, Options{Access: TokenAccess(testToken)})
		go func() { _ = m.server.Serve(clients) }()
		members = append(members, m)
	}
	t.Cleanup(func() {
		for _, m := range members {
			if m.node != nil {
				m.stop(t)
			}
		}
	})
	poll.Until(t, "all three vote", func() bool {
		voters := 0
		for _, m := range members[0].node.Status().Members {
			if m.Voter {
				voters++
			}
		}
		return voters == 3
	})
	return members
}

// byLeader has the node that leads do something, which may be another one each time.
func byLeader(t *testing.T, ctx context.Context, members []*member, f func(*cluster.Node) error) {
	t.Helper()
	tries := 0
	poll.UntilNil(t, "a leader responds", func() error {
		err := f(members[tries%len(members)].node)
		tries++
		if err != nil && (!errors.Is(err, cluster.ErrNotLeader) || ctx.Err() != nil) {
			t.Fatal(err)
		}
		return err
	})
}

func listenLocal(t *testing.T) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return l
}

const testToken = "0123456789abcdef0123456789abcdef"

// TestClientFollowsLeader: a client of a cluster appends on while the node that leads dies, each
// batch once and in order, and reads them at any node.
func TestClientFollowsLeader(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	members := startMembers(t, ctx)
	sch, err := schema.New(schema.Nanosecond, schema.Field{Name: "n", Kind: schema.U64})
	if err != nil {
		t.Fatal(err)
	}
	byLeader(t, ctx, members, func(n *cluster.Node) error {
		return n.Create(ctx, "orders", cluster.StreamOptions{Schema: sch, Capacity: 64})
	})
	// The last one doesn't lead yet: the client must find out who does.
	addresses := []string{members[2].address, members[1].address, members[0].address}
	c, err := client.Dial(ctx, strings.Join(addresses, ","), client.Options{Token: testToken})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	s := openStream(t, c, "orders")
	const batches = 300
	var want []byte
	producer := openProducer(t, s, stream.ProducerID{}, store.ProducerOptions{})
	var pending []*store.Pending
	for i := range uint64(batches) {
		if i == batches/2 { // the appends so far are under way
			members[0].stop(t)
		}
		recs := make([]byte, 2*sch.Width())
		for j := range 2 {
			schema.PutSeq(recs[j*sch.Width():], 2*i+uint64(j))
			schema.PutTime(recs[j*sch.Width():], int64(i))
		}
		want = append(want, recs...)
		p, err := producer.Send(ctx, recs)
		if err != nil {
			t.Fatal(err)
		}
		pending = append(pending, p)
	}
	for i, p := range pending {
		if done, err := p.Wait(ctx); err != nil || done[0].First != stream.Seq(2*i) || done[0].End != done[0].First+2 {
			t.Fatalf("batch %d: %v, %v", i, done, err)
		}
	}
	risk, err := s.Consumer(ctx, "risk")
	check(t, err)
	check(t, risk.Commit(ctx, stream.Position{Stream: s.ID(), Seq: 5}))
	for _, m := range members[1:] {
		if err := m.node.Barrier(ctx); err != nil {
			t.Fatal(err)
		}
		one, err := client.Dial(ctx, m.address, client.Options{Token: testToken})
		if err != nil {
			t.Fatal(err)
		}
		defer one.Close()
		r := openStream(t, one, "orders")
		if got := allRows(t, r); !bytes.HasPrefix(got, want) { // the leader takes one more below
			t.Errorf("%s has %d bytes, want %d, or others", m.address, len(got), len(want))
		}
		stats := statsOf(t, r)
		if stats.DurableSeq != stats.NextSeq || stats.DurableSeq < 2*batches || stats.DurableLag != 0 {
			t.Errorf("%s: %+v", m.address, stats)
		}
		if cs := stats.Consumers; len(cs) != 1 || cs[0].Position.Seq != 5 {
			t.Errorf("%s has the consumers %+v", m.address, cs)
		}
		_, err = r.Append(ctx, want[:sch.Width()])
		if leads := m.node.Leader().Here; leads != (err == nil) || !leads && !errors.Is(err, wire.ErrNotLeader) {
			t.Errorf("%s leads: %v; an append: %v", m.address, leads, err)
		}
	}
}

// TestClientFindsNewMember: the client knows one node that is left, and the one that leads has joined
// since. The first tells it where that is.
func TestClientFindsNewMember(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	members := startMembers(t, ctx)
	sch, err := schema.New(schema.Nanosecond, schema.Field{Name: "n", Kind: schema.U64})
	if err != nil {
		t.Fatal(err)
	}
	byLeader(t, ctx, members, func(n *cluster.Node) error {
		return n.Create(ctx, "orders", cluster.StreamOptions{Schema: sch, Capacity: 64})
	})
	gone := listenLocal(t)
	if err := gone.Close(); err != nil {
		t.Fatal(err)
	}
	for _, m := range members { // two of them don't lead
		c, err := client.Dial(ctx, m.address+","+gone.Addr().String(), client.Options{Token: testToken})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if _, err := openStream(t, c, "orders").Append(ctx, make([]byte, sch.Width())); err != nil {
			t.Fatalf("an append by way of %s: %v", m.address, err)
		}
	}
}

// TestLeaderStandsStill: when the disk of the node that leads answers nothing any more, its clients
// hear of it, and append on at another one: they don't wait for the disk.
func TestLeaderStandsStill(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var still atomic.Bool
	gate := make(chan struct{})
	members := startMembersOn(t, ctx, faults.Hooked(disk.OS(), func(op, path string) {
		if still.Load() && (op == "write" || op == "datasync") && strings.Contains(path, ".cluster") {
			<-gate
		}
	}))
	open := sync.OnceFunc(func() { close(gate) })
	t.Cleanup(open) // before the members are stopped
	sch, err := schema.New(schema.Nanosecond)
	if err != nil {
		t.Fatal(err)
	}
	byLeader(t, ctx, members, func(n *cluster.Node) error { return n.Create(ctx, "orders", cluster.StreamOptions{Schema: sch}) })
	c, err := client.Dial(ctx, strings.Join([]string{members[0].address, members[1].address, members[2].address}, ","),
		client.Options{Token: testToken})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	s := openStream(t, c, "orders")
	for i := range stream.Seq(20) {
		if i == 10 {
			still.Store(true)
		}
		if done, err := s.Append(ctx, make([]byte, sch.Width())); err != nil || done[0].First != i {
			t.Fatalf("append %d: %v, %v", i, done, err)
		}
	}
	if members[0].node.Leader().Here {
		t.Error("the node whose disk stands still leads")
	}
}

// TestNodeWithoutItsFiles: a node that can't read a stream's files any more doesn't end the appends of
// clients that come to it: they go to another one.
func TestNodeWithoutItsFiles(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	members := startMembers(t, ctx)
	sch, err := schema.New(schema.Nanosecond)
	if err != nil {
		t.Fatal(err)
	}
	byLeader(t, ctx, members, func(n *cluster.Node) error { return n.Create(ctx, "orders", cluster.StreamOptions{Schema: sch}) })
	if err := members[0].node.Transfer(ctx, 0); err != nil && !errors.Is(err, cluster.ErrNotLeader) {
		t.Fatal(err)
	}
	path := filepath.Join(members[0].registry.root, "orders", "stream.json")
	if err := errors.Join(os.Rename(path, path+".away"), os.Mkdir(path, 0o750)); err != nil {
		t.Fatal(err)
	}
	c, err := client.Dial(ctx, strings.Join([]string{members[0].address, members[1].address, members[2].address}, ","),
		client.Options{Token: testToken})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	s := openStream(t, c, "orders")
	if _, err := s.Append(ctx, make([]byte, sch.Width())); err != nil {
		t.Error(err)
	}
	if err := errors.Join(os.Remove(path), os.Rename(path+".away", path)); err != nil {
		t.Error(err)
	}
}

// TestProducerInCluster: a producer that goes on with its id hears of its newest batch at every
// node, and a batch that is sent again is appended once.
func TestProducerInCluster(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	members := startMembers(t, ctx)
	sch, err := schema.New(schema.Nanosecond)
	if err != nil {
		t.Fatal(err)
	}
	byLeader(t, ctx, members, func(n *cluster.Node) error { return n.Create(ctx, "orders", cluster.StreamOptions{Schema: sch}) })
	id := stream.ProducerID{1}
	for i := range uint64(6) {
		at := members[i%3].address
		c, err := client.Dial(ctx, strings.Join([]string{at, members[0].address, members[1].address}, ","), client.Options{Token: testToken})
		if err != nil {
			t.Fatal(err)
		}
		s := openProducer(t, openStream(t, c, "orders"), id, store.ProducerOptions{Takeover: true})
		if s.Newest() != i {
			t.Errorf("%s: the newest batch is %d, want %d", at, s.Newest(), i)
		}
		if done, err := s.Append(ctx, make([]byte, sch.Width())); err != nil || done[0].First != stream.Seq(i) {
			t.Errorf("%s: append %d got %v, %v", at, i, done, err)
		}
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	}
}

// TestAppendError: a batch that a cluster may have appended is never called untouched, whatever
// became of the one before it, and one that it hasn't is never called unknown.
func TestAppendError(t *testing.T) {
	late := context.DeadlineExceeded
	for _, c := range []struct {
		name   string
		err    error
		broken bool
		want   error
	}{
		{"appended", nil, false, nil},
		{"appended after one whose fate isn't known", nil, true, wire.ErrFateUnknown},
		{"late", errors.Join(cluster.ErrUnknown, late), false, wire.ErrFateUnknown},
		{"late after another one", errors.Join(cluster.ErrUnknown, late), true, wire.ErrFateUnknown},
		{"refused after another one", &stream.ProducerError{Err: stream.ErrProducerGap}, true, wire.ErrAborted},
		{"never proposed", late, false, wire.ErrNotLeader},
		{"not here", &cluster.LeaderError{}, false, wire.ErrNotLeader},
	} {
		err := appendError(c.err, c.broken)
		if !errors.Is(err, c.want) || errors.Is(err, wire.ErrFateUnknown) != (c.want == wire.ErrFateUnknown) {
			t.Errorf("%s: %v, want %v", c.name, err, c.want)
		}
	}
}

// TestStreamRenewed: a stream of a cluster is removed, and another one gets its name while clients have
// the old one open: whoever opens it now gets the new one, at any node, and only he appends to that.
func TestStreamRenewed(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	members := startMembers(t, ctx)
	all, err := client.Dial(ctx, members[0].address+","+members[1].address+","+members[2].address, client.Options{Token: testToken})
	if err != nil {
		t.Fatal(err)
	}
	defer all.Close()
	var old *store.Stream
	for i, kind := range []schema.Kind{schema.U64, schema.I64} {
		sch, err := schema.New(schema.Nanosecond, schema.Field{Name: "n", Kind: kind})
		if err != nil {
			t.Fatal(err)
		}
		byLeader(t, ctx, members, func(n *cluster.Node) error {
			return n.Create(ctx, "orders", cluster.StreamOptions{Schema: sch})
		})
		for k, m := range members {
			if err := m.node.Barrier(ctx); err != nil {
				t.Fatal(err)
			}
			c, err := client.Dial(ctx, m.address, client.Options{Token: testToken})
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			s, err := c.Store().Open(ctx, "orders", store.OpenOptions{})
			if err != nil {
				t.Errorf("stream %d at node %d: %v", i, k, err)
				continue
			}
			if got := s.Schema(); got.String() != sch.String() {
				t.Errorf("stream %d at node %d has %v", i, k, got)
			}
		}
		if i == 0 {
			if old, err = all.Store().Open(ctx, "orders", store.OpenOptions{}); err != nil {
				t.Fatal(err)
			}
			byLeader(t, ctx, members, func(n *cluster.Node) error { return n.Remove(ctx, "orders") })
		}
	}
	if _, err := old.Append(ctx, make([]byte, old.Schema().Width())); !errors.Is(err, stream.ErrStreamChanged) {
		t.Errorf("an append to the old stream: %v", err)
	}
}
