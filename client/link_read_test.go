package client

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"net/http/httptest"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/remote/framing"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A valve forwards connections to a server, and can hold back its bytes. The client needs a plain socket to let its
// callers read, so this cannot be a wrapper in Options.Dial.
type valve struct {
	address string
	limit   atomic.Int64  // if not negative, the next bytes stop after so many
	stopped chan struct{} // they have stopped
	open    chan struct{} // lets them continue
}

func newValve(t *testing.T, to string) *valve {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	v := &valve{address: l.Addr().String(), stopped: make(chan struct{}, 1), open: make(chan struct{})}
	v.limit.Store(-1)
	go func() {
		for {
			near, err := l.Accept()
			if err != nil {
				return
			}
			go v.forward(t.Context(), near, to)
		}
	}()
	return v
}

func (v *valve) forward(ctx context.Context, near net.Conn, to string) {
	defer func() { _ = near.Close() }()
	far, err := net.Dial("tcp", to)
	if err != nil {
		return
	}
	go func() {
		_, _ = io.Copy(far, near)
		_ = far.Close()
	}()
	for buffer := make([]byte, 64<<10); ; {
		n, err := far.Read(buffer)
		if err != nil {
			return
		}
		rest := buffer[:n]
		if limit := min(int(v.limit.Swap(-1)), n); limit >= 0 {
			_, _ = near.Write(rest[:limit])
			rest = rest[limit:]
			v.stopped <- struct{}{}
			select {
			case <-v.open:
			case <-ctx.Done():
			}
		}
		_, _ = near.Write(rest)
	}
}

// A loneCaller appends one record at a time.
type loneCaller struct {
	t      *testing.T
	host   *host
	valve  *valve
	s      *wireStream
	stored *store.Stream // on the same connection
	next   stream.Seq
}

func newLoneCaller(t *testing.T) *loneCaller { return newSecureLoneCaller(t, nil) }

// newSecureLoneCaller uses the configuration at both ends.
func newSecureLoneCaller(t *testing.T, secure *tls.Config) *loneCaller {
	h := newHost(t, newRoot(t, stream.Os, "a"), server.Options{TLS: secure})
	v := newValve(t, h.address)
	c, err := Dial(t.Context(), v.address, Options{Token: "secret", DeadTimeout: 2 * patience, TLS: secure})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return &loneCaller{t: t, host: h, valve: v, s: openWriter(t, c, "a"), stored: open(t, c, "a")}
}

func (c *loneCaller) append() {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), patience)
	defer cancel()
	done, err := c.s.appendBatch(ctx, codeguard.Rows{Bytes: rows(c.s.schema, int(c.next), 1)}, nil)
	if err != nil || done.First != c.next {
		c.t.Fatalf("got record %d, %v; want %d", done.First, err, c.next)
	}
	c.next++
}

// untilCallersRead appends until the link's own reader has stepped aside. On that link all requests count as quick
// and no timer relieves a caller, so a response that its caller does not read or pass on never arrives.
func (c *loneCaller) untilCallersRead() *link {
	c.t.Helper()
	for range 100 {
		l, err := c.s.client.live(c.t.Context())
		if err != nil {
			c.t.Fatal(err)
		}
		l.relay.SetPatience(time.Hour)
		l.mu.Lock()
		l.pace.Gap = time.Hour
		l.mu.Unlock()
		c.append()
		if c.settle(l) {
			return l
		}
	}
	c.t.Fatal("the link's own reader has not stepped aside")
	return nil
}

// settle waits until the link has finished with its responses, and reports whether its own reader has stepped aside.
func (c *loneCaller) settle(l *link) bool {
	c.t.Helper()
	aside := false
	poll.Until(c.t, "the link is idle", func() bool {
		l.mu.Lock()
		idle, steady := len(l.waiting) == 0, l.pace.Steady()
		l.mu.Unlock()
		if l.broken() || idle && !steady {
			return true
		}
		aside = idle && l.relay.Take()
		return aside
	})
	if aside {
		l.relay.Leave()
	}
	return aside
}

func TestEveryKindOfRequestIsRead(t *testing.T) {
	c := newLoneCaller(t)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	for name, request := range map[string]func() error{
		"call":   func() error { _, err := c.s.client.askCluster(ctx, &protocol.Stats{}); return err },
		"invoke": func() error { _, err := c.stored.Describe(ctx); return err },
		"scan": func() error {
			for _, err := range c.stored.Scan(ctx, store.ScanRequest{Limit: 1}) {
				if err != nil {
					return err
				}
			}
			return nil
		},
		"receipt": func() error {
			p, err := c.s.submit(ctx, protocol.AnySeq, codeguard.Rows{Bytes: rows(c.s.schema, int(c.next), 1)})
			if err != nil {
				return err
			}
			c.next++
			_, err = (&receipt{pending: p}).Wait(ctx)
			return err
		},
	} {
		c.untilCallersRead()
		if err := request(); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
	}
}

// A caller that gives up before or within a frame leaves the connection usable.
func TestCancelWhileCallerReads(t *testing.T) {
	t.Run("plain", func(t *testing.T) { cancelWhileReading(t, newLoneCaller(t)) })
	t.Run("TLS", func(t *testing.T) {
		web := httptest.NewTLSServer(nil) // for its certificate
		web.Close()
		secure := &tls.Config{Certificates: web.TLS.Certificates, RootCAs: x509.NewCertPool()}
		secure.RootCAs.AddCert(web.Certificate())
		cancelWhileReading(t, newSecureLoneCaller(t, secure))
	})
}

func cancelWhileReading(t *testing.T, c *loneCaller) {
	for _, limit := range []int64{0, 1, protocol.HeaderSize, protocol.HeaderSize + 1} {
		l := c.untilCallersRead()
		ctx, cancel := context.WithCancel(t.Context())
		c.valve.limit.Store(limit)
		p, err := c.s.submit(ctx, protocol.AnySeq, codeguard.Rows{Bytes: rows(c.s.schema, int(c.next), 1)})
		if err != nil {
			t.Fatal(err)
		}
		<-c.valve.stopped
		p.readResponse(ctx) // as Wait does, which would skip it after the cancellation
		if l.relay.Take() {
			t.Fatalf("after %d bytes: the link is left unread", limit)
		}
		cancel()
		_, _, err = p.Wait(ctx)
		if !errors.Is(err, context.Canceled) || !errors.Is(err, ErrFateUnknown) {
			t.Fatalf("after %d bytes: got %v", limit, err)
		}
		c.next++
		c.valve.open <- struct{}{}
		if c.append(); l.broken() {
			t.Fatalf("after %d bytes: the link broke: %v", limit, context.Cause(l.ctx))
		}
	}
}

func TestSilentServerWhileCallerReads(t *testing.T) {
	c := newLoneCaller(t)
	l := c.untilCallersRead()
	if !l.relay.Take() {
		t.Fatal("the right to read is taken")
	}
	l.in.Watch(20 * time.Millisecond) // only here: a busy machine may need long to connect
	l.relay.Leave()
	c.valve.limit.Store(0)
	if c.append(); !l.broken() {
		t.Fatal("the silent connection was kept")
	}
	c.append() // its number shows that the repeated batch was appended once
}

func TestIdleLinkNoticesDisconnect(t *testing.T) {
	c := newLoneCaller(t)
	l := c.untilCallersRead()
	now, cancel := context.WithCancel(t.Context())
	cancel()
	c.host.stop(now)
	l.relay.SetPatience(framing.Patience)
	select {
	case <-l.ctx.Done():
	case <-time.After(patience):
		t.Fatal("the link has not noticed its end")
	}
}

func TestResponseIsReadWithoutWait(t *testing.T) {
	c := newLoneCaller(t)
	l := c.untilCallersRead()
	p, err := c.s.submit(t.Context(), protocol.AnySeq, codeguard.Rows{Bytes: rows(c.s.schema, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	l.relay.SetPatience(framing.Patience)
	poll.Until(t, "the response is read", p.isFinished)
}

// Tails and other requests begin and end at random points of a caller's appends.
func TestTailSharesLinkWithCaller(t *testing.T) {
	c := newLoneCaller(t)
	random := rand.New(rand.NewPCG(51, 2))
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	for range 50 {
		c.untilCallersRead()
		from, count := c.next, 1+random.IntN(20)
		var others sync.WaitGroup
		others.Go(func() {
			var got []byte
			for step, err := range c.stored.Scan(ctx, store.ScanRequest{From: &from, Follow: true, Limit: uint64(count)}) {
				got = must(must(step, err).AppendRows(got))
			}
			if want := rows(c.s.schema, int(from), count); !slices.Equal(times(c.s.schema, got), times(c.s.schema, want)) {
				t.Errorf("the tail from %d got %v", from, times(c.s.schema, got))
			}
		})
		others.Go(func() {
			if _, _, err := c.s.withinTimes(ctx, 0, from, store.ScanRequest{Until: new(int64(1))}); err != nil {
				t.Error(err)
			}
		})
		for range count {
			c.append()
		}
		others.Wait()
	}
}
