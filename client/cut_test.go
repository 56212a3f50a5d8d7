package client

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"sync"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/server"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// A cutter is a proxy that cuts each connection after a random number of bytes, in the
// middle of a frame as a rule. Later ones carry more, so that long frames arrive, too.
type cutter struct {
	l      net.Listener
	target func() string
	mu     sync.Mutex
	random *rand.Rand
	begun  int // directions of connections
	cuts   int
}

func newCutter(t *testing.T, seed uint64, target func() string) *cutter {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p := &cutter{l: l, target: target, random: rand.New(rand.NewPCG(seed, 1))}
	var all sync.WaitGroup
	all.Go(func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			all.Go(func() { p.serve(c) })
		}
	})
	t.Cleanup(func() {
		_ = l.Close()
		all.Wait()
	})
	return p
}

// copy carries bytes in one direction of a connection until it is cut.
func (p *cutter) copy(to, from net.Conn) {
	p.mu.Lock()
	p.begun++
	allowance := 100 + p.random.Int64N(4000*int64(p.begun))
	p.mu.Unlock()
	if n, _ := io.CopyN(to, from, allowance); n == allowance {
		p.mu.Lock()
		p.cuts++
		p.mu.Unlock()
	}
	_ = to.Close()
	_ = from.Close()
}

func (p *cutter) serve(c net.Conn) {
	defer c.Close()
	s, err := net.Dial("tcp", p.target())
	if err != nil {
		return
	}
	defer s.Close()
	var both sync.WaitGroup
	both.Go(func() { p.copy(s, c) })
	both.Go(func() { p.copy(c, s) })
	both.Wait()
}

// TestCutConnections: whatever byte a connection breaks at, each batch is appended once
// and in order, and a tail misses nothing and gets nothing twice.
func TestCutConnections(t *testing.T) {
	h := newHost(t, newRoot(t, stream.Os, "a"), server.Options{})
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	p := newCutter(t, seed, func() string { return h.address })
	dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, p.l.Addr().String())
	}
	const clients, batches = 3, 150
	var writers sync.WaitGroup
	for k := range clients {
		s := openThrough(t, h, dial)
		producer := must(s.OpenProducer(t.Context(), "", store.ProducerOptions{}))
		writers.Go(func() {
			var pending []*store.Pending
			for i := range batches {
				b := rows(s.Schema(), i, 1+i%5)
				for at := 0; at < len(b); at += s.Schema().Width() {
					binary.LittleEndian.PutUint64(b[at+8:], uint64(k*batches+i))
				}
				q, err := producer.Send(context.Background(), b)
				if err != nil {
					t.Errorf("client %d, batch %d: %v", k, i, err)
					return
				}
				pending = append(pending, q)
			}
			for i, q := range pending {
				if _, err := q.Wait(context.Background()); err != nil {
					t.Errorf("client %d, batch %d: %v", k, i, err)
				}
			}
		})
	}
	total := 0
	for i := range batches {
		total += clients * (1 + i%5)
	}
	reader := openThrough(t, h, dial)
	var tailed []byte
	seen := make(map[int64]int)
	newest := make([]int64, clients)
	for step, err := range reader.Scan(t.Context(), store.ScanRequest{Follow: true}) {
		got := must(must(step, err).AppendRows(nil))
		tailed = append(tailed, got...)
		for _, at := range times(reader.Schema(), got) {
			seen[at]++
			if k := at / batches; at%batches < newest[k] {
				t.Fatalf("client %d: batch %d came after batch %d", k, at%batches, newest[k])
			} else {
				newest[k] = at % batches
			}
		}
		if len(tailed) >= total*reader.Schema().Width() {
			break
		}
	}
	writers.Wait()
	for k := range clients {
		for i := range batches {
			if got := seen[int64(k*batches+i)]; got != 1+i%5 {
				t.Errorf("client %d, batch %d: %d records, want %d", k, i, got, 1+i%5)
			}
		}
	}
	stored, _ := scanAll(t, open(t, h.dial(Options{}), "a"), store.ScanRequest{})
	if !bytes.Equal(stored, tailed) {
		t.Errorf("the tail had %d bytes, and the stream has %d others", len(tailed), len(stored))
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.cuts < clients { // what each sends is more than its first connection carries
		t.Errorf("only %d connections were cut", p.cuts)
	}
}

// openThrough connects through a proxy, which may cut the first tries, too.
func openThrough(t *testing.T, h *host,
	dial func(ctx context.Context, network, address string) (net.Conn, error)) *store.Stream {
	t.Helper()
	for {
		c, err := Dial(t.Context(), h.address, Options{Token: "secret", Dial: dial, DeadTimeout: patience})
		if err == nil {
			t.Cleanup(func() { _ = c.Close() })
			return open(t, c, "a")
		}
		if errors.Is(err, wire.ErrUnauthorized) || t.Context().Err() != nil {
			t.Fatal(err)
		}
	}
}

// TestProducerRestarts: a program that keeps its id finds out what it had appended, and
// one program at a time has the id.
func TestProducerRestarts(t *testing.T) {
	longtest.Slow(t) // a busy name is tried for seconds
	t.Parallel()
	h := newHost(t, newRoot(t, stream.Commit, "a"), server.Options{})
	ctx, record := t.Context(), rows(shapes.FillSchema(), 0, 1)
	claim := func(c *Client, o store.ProducerOptions) (*store.Producer[byte], error) {
		return open(t, c, "a").OpenProducer(ctx, "gateway", o)
	}
	first := h.dial(Options{})
	p := must(claim(first, store.ProducerOptions{}))
	for range 3 {
		must(p.Append(ctx, record))
	}
	wantError(t, failure(claim(h.dial(Options{}), store.ProducerOptions{})), wire.ErrProducerBusy)
	wantError(t, first.Close(), nil)
	c := h.dial(Options{})
	poll.UntilNil(t, "the server has noticed the close", func() (err error) {
		p, err = claim(c, store.ProducerOptions{})
		return err
	})
	if p.Newest() != 3 {
		t.Fatalf("the newest number is %d, want 3", p.Newest())
	}
	if at := must(p.Append(ctx, record))[0].First; at != 3 {
		t.Fatalf("Append: %d; want 3", at)
	}
	must(claim(h.dial(Options{}), store.ProducerOptions{Takeover: true}))
	wantError(t, failure(p.Append(ctx, record)), wire.ErrFenced)
}

// TestServerRestarts: clients go on with the next server as if nothing had happened.
func TestServerRestarts(t *testing.T) {
	h := newHost(t, newRoot(t, stream.Commit, "a"), server.Options{})
	s := open(t, h.dial(Options{}), "a")
	const batches = 300
	done := make(chan error, 1)
	progress := make(chan int, batches)
	go func() {
		defer close(done)
		for i := range batches {
			if done, err := s.Append(context.Background(), rows(s.Schema(), i, 1)); err != nil || int(done[0].First) != i {
				t.Errorf("batch %d: %v, %v", i, done, err)
				return
			}
			progress <- i
		}
	}()
	for _, orderly := range []bool{true, false} {
		for i := 0; i < batches/4; i++ {
			select {
			case <-progress:
			case <-done:
				return
			}
		}
		ctx, cancel := context.WithTimeout(t.Context(), patience)
		if !orderly {
			cancel()
		}
		h.stop(ctx)
		cancel()
		h.start()
	}
	<-done
}
