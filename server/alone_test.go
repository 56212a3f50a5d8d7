package server

import (
	"bytes"
	"context"
	"net"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// A stallingDisk stalls the first sync that a connection's reading goroutine makes.
type stallingDisk struct {
	disk.FS
	once    atomic.Bool
	stalled chan struct{}
	resumed chan struct{}
}

type stallingFile struct {
	disk.File
	d *stallingDisk
}

func (d *stallingDisk) wrap(f disk.File, err error) (disk.File, error) {
	if err != nil {
		return nil, err
	}
	return stallingFile{f, d}, nil
}

func (d *stallingDisk) OpenRW(path string) (disk.File, error) { return d.wrap(d.FS.OpenRW(path)) }
func (d *stallingDisk) Create(path string) (disk.File, error) { return d.wrap(d.FS.Create(path)) }

// DataSync skips the real sync, which these tests do not need.
func (f stallingFile) DataSync() error {
	if bytes.Contains(debug.Stack(), []byte("appendAlone")) && f.d.once.CompareAndSwap(false, true) {
		close(f.d.stalled)
		<-f.d.resumed
	}
	return nil
}

// A stalledConn is a connection whose reading goroutine is stalled in the sync of an append to the stream "a".
type stalledConn struct {
	*raw
	server  *Server
	a, b    uint32  // handles
	opened  *opened // of a
	request uint64  // of the stalled append
	first   uint64  // its sequence number
	resume  func()
}

// dialStalling connects to a server with the Commit streams "a" and "b", and the Os stream "os".
func dialStalling(t *testing.T) (*stalledConn, *stallingDisk) {
	d := &stallingDisk{FS: disk.OS(), stalled: make(chan struct{}), resumed: make(chan struct{})}
	registry := newRegistry(t, t.TempDir(), RegistryOptions{})
	for name, durability := range map[string]stream.Durability{"a": stream.Commit, "b": stream.Commit, "os": stream.Os} {
		s, err := stream.Create(registry.dir(name),
			stream.Options{Schema: shapes.FillSchema(), Capacity: 8192, Durability: durability})
		check(t, err)
		check(t, s.Close())
	}
	registry.own = func(dir string, o stream.OpenOptions) (*stream.Stream, error) { return openOn(d, dir, o) }
	l, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	limits := Limits{HandshakeTimeout: patience, DeadTimeout: patience}
	c := &stalledConn{server: New(registry, Options{Access: TokenAccess("secret"), Limits: limits}),
		resume: sync.OnceFunc(func() { close(d.resumed) })}
	go func() { _ = c.server.Serve(l) }()
	t.Cleanup(func() {
		c.resume()
		check(t, c.server.Shutdown(context.Background()))
	})
	c.raw = dialRaw(t, l.Addr().String())
	check(t, c.hello("secret"))
	c.a, c.b = c.open(&protocol.Open{Name: "a"}).Handle, c.open(&protocol.Open{Name: "b"}).Handle
	c.server.mu.Lock()
	defer c.server.mu.Unlock()
	for n := range c.server.conns {
		n.mu.Lock()
		n.pace.Gap = time.Hour // all appends count as quick
		c.opened = n.handles[c.a]
		n.mu.Unlock()
	}
	return c, d
}

// settle waits until the next append to "a" is alone: a response can leave before its append stops counting.
func (c *stalledConn) settle(t *testing.T) {
	poll.Until(t, "the queue is empty", func() bool { return c.opened.waiting.Load() == 0 })
}

func stallReader(t *testing.T) *stalledConn {
	c, d := dialStalling(t)
	for ; c.first < 100; c.first++ {
		c.settle(t)
		c.request = c.ask(oneRecord(c.a, 0))
		arrived := make(chan error, 1)
		go func() { arrived <- c.awaitFrame() }()
		select {
		case err := <-arrived:
			check(t, err)
			c.wantAppended(c.request, c.first)
		case <-d.stalled:
			c.send(0, protocol.Bare(protocol.TypePing))
			check(t, <-arrived)
			check(t, c.want(0, protocol.Bare(protocol.TypePong)))
			return c
		}
	}
	t.Fatal("the reading goroutine has not synced an append")
	return nil
}

// awaitFrame waits until next has something to return.
func (c *stalledConn) awaitFrame() error {
	for {
		b, err := c.in.Peek(protocol.HeaderSize)
		if err != nil {
			return err
		}
		h, err := protocol.DecodeHeader(b, protocol.BodyMax)
		if err != nil || h.Type != protocol.TypePing && h.Type != protocol.TypeGrant {
			return err
		}
		if _, err := c.in.Discard(protocol.HeaderSize + int(h.Length)); err != nil {
			return err
		}
	}
}

func (c *stalledConn) wantAppended(request, first uint64) {
	c.t.Helper()
	var got protocol.Appended
	check(c.t, c.want(request, &got))
	if got.First != first || got.Durable <= first {
		c.t.Fatalf("request %d: got %+v, want record %d on disk", request, got, first)
	}
}

func TestStalledSyncDoesNotStallTheConnection(t *testing.T) {
	c := stallReader(t)
	behind := c.ask(oneRecord(c.a, 0))
	for i := range uint64(20) {
		c.wantAppended(c.ask(oneRecord(c.b, 0)), i)
	}
	tail := c.ask(followCall("b"))
	check(t, c.want(tail, &protocol.Result{}))
	c.send(tail, protocol.Bare(protocol.TypeCancel))
	wantError(t, "a cancelled tail", c.failureOfCall(tail), context.Canceled)
	c.resume()
	c.wantAppended(c.request, c.first)
	c.wantAppended(behind, c.first+1)
	c.wantAppended(c.ask(oneRecord(c.a, 0)), c.first+2)
}

// appendElsewhere gives the connection's other goroutines time to do what they must not.
func (c *stalledConn) appendElsewhere() {
	c.t.Helper()
	for i := range uint64(50) {
		c.wantAppended(c.ask(oneRecord(c.b, 0)), i)
	}
}

func TestAppendsKeepTheirOrderBehindStalledSync(t *testing.T) {
	c := stallReader(t)
	turn := c.opened.turn.Load()
	const behind = 2 * groupRequests
	for range behind {
		c.ask(oneRecord(c.a, 0))
		c.send(0, protocol.Bare(protocol.TypePing)) // so that each append arrives by itself
		check(t, c.want(0, protocol.Bare(protocol.TypePong)))
	}
	c.appendElsewhere()
	if c.opened.turn.Load() != turn {
		t.Error("the queue has begun to append during the stalled sync")
	}
	c.resume()
	for i := range uint64(1 + behind) {
		c.wantAppended(c.request+i, c.first+i)
	}
}

func TestReleaseWaitsForStalledSync(t *testing.T) {
	for _, behind := range []uint64{0, 3} {
		c := stallReader(t)
		closed := func() bool {
			c.opened.mu.Lock()
			defer c.opened.mu.Unlock()
			return c.opened.closed
		}
		for range behind {
			c.ask(oneRecord(c.a, 0))
		}
		c.send(0, &protocol.Release{Handle: c.a})
		wantError(t, "a released handle", c.want(c.ask(oneRecord(c.a, 0)), &protocol.Appended{}), wire.ErrNoHandle)
		c.appendElsewhere()
		if closed() {
			t.Errorf("with %d appends behind it: the handle was closed during the stalled sync", behind)
		}
		c.resume()
		for i := range 1 + behind {
			c.wantAppended(c.request+i, c.first+i)
		}
		poll.Until(t, "the handle is closed", closed)
	}
}

func TestShutdownAnswersStalledSync(t *testing.T) {
	c := stallReader(t)
	ended := make(chan error, 1)
	go func() { ended <- c.server.Shutdown(bounded(t)) }()
	check(t, c.want(0, protocol.Bare(protocol.TypeGoAway)))
	c.resume()
	c.wantAppended(c.request, c.first)
	c.closed("after the last response")
	check(t, c.Close())
	check(t, <-ended)
}

func TestDisconnectIsNoticedDuringStalledSync(t *testing.T) {
	c := stallReader(t)
	check(t, c.Conn.(*net.TCPConn).CloseWrite())
	c.closed("during the sync")
}

// Otherwise the other requests would wait for a sync each time.
func TestSharedConnectionSyncsInTheQueue(t *testing.T) {
	c, d := dialStalling(t)
	c.resume()
	unsynced := c.open(&protocol.Open{Name: "os"}).Handle
	for _, other := range []struct{ request, response protocol.Message }{
		{oneRecord(c.b, 0), &protocol.Appended{}},
		{oneRecord(unsynced, 0), &protocol.Appended{}},
		{&protocol.Stats{}, &protocol.Stats{}},
	} {
		for range 100 {
			c.settle(t)
			check(t, c.want(c.ask(oneRecord(c.a, 0)), &protocol.Appended{}))
			check(t, c.want(c.ask(other.request), other.response))
		}
		if d.once.Load() {
			t.Fatalf("the reading goroutine synced between requests like %+v", other.request)
		}
	}
}
