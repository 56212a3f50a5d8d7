package client

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync/atomic"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/server"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func failure[T any](_ T, err error) error { return err }

func wantError(t *testing.T, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Fatalf("got error %v, want %v", err, want)
	}
}

// A fixture is the stream "s" on a server, through connections that a test can observe and break.
type fixture struct {
	*store.Stream
	ctx    context.Context
	host   *host
	client *Client
	db     *store.Store
	direct *store.Stream // the same stream without the network
	notes  []string

	lose         atomic.Bool  // the next read breaks its connection
	budget       atomic.Int64 // if positive, a connection breaks after it has read so many bytes
	bytes, dials atomic.Int64
}

type observedConn struct {
	net.Conn
	f    *fixture
	read int64
}

func (c *observedConn) Write(b []byte) (int, error) {
	c.f.bytes.Add(int64(len(b)))
	return c.Conn.Write(b)
}

func (c *observedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.read += int64(n)
	c.f.bytes.Add(int64(n))
	if budget := c.f.budget.Load(); budget > 0 && c.read > budget || n > 0 && c.f.lose.Swap(false) {
		return 0, net.ErrClosed
	}
	return n, err
}

func newFixture(t *testing.T, partitions int) *fixture {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	f := &fixture{ctx: ctx, host: newHost(t, t.TempDir(), server.Options{})}
	c := store.Config{Schema: shapes.FillSchema(), Capacity: 16384, Durability: stream.Os, Partitions: partitions}
	if partitions > 0 {
		c.Key = "taker"
	}
	who, _ := f.host.o.Access.Token("secret")
	wantError(t, f.host.registry.Store(who).Create(ctx, "s", c), nil)
	f.direct = must(f.host.registry.Store(who).Open(ctx, "s", store.OpenOptions{}))
	f.client = f.host.dial(Options{
		PingInterval: patience,
		OnNote:       func(text string) { f.notes = append(f.notes, text) },
		Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
			f.dials.Add(1)
			conn, err := new(net.Dialer).DialContext(ctx, network, address)
			return &observedConn{Conn: conn, f: f}, err
		}})
	f.db = f.client.Store()
	f.Stream = must(f.db.Open(ctx, "s", store.OpenOptions{}))
	return f
}

// eachKind runs a test with a plain stream and a set.
func eachKind(t *testing.T, test func(*testing.T, *fixture)) {
	t.Run("plain", func(t *testing.T) { test(t, newFixture(t, 0)) })
	t.Run("set", func(t *testing.T) { test(t, newFixture(t, 3)) })
}

// fill appends records with the times from first up to end.
func (f *fixture) fill(first, end int) {
	var all []shapes.Fill
	for n := first; n < end; n++ {
		all = append(all, shapes.Fill{TS: int64(n), Px: 100, Qty: int32(1 + n%5), Taker: uint32(n), Sym: 1})
	}
	for batch := range slices.Chunk(all, f.BatchMax()) {
		must(must(store.Bind[shapes.Fill](f.direct)).Append(f.ctx, batch))
	}
}

func (f *fixture) disconnect() { must(f.client.live(f.ctx)).fail(errLost) }

// scan returns the times of the records, the negated sizes of the gaps, and the last cursor.
func (f *fixture) scan(s *store.Stream, r store.ScanRequest) (list []int64, cursor store.Cursor) {
	r.Checkpoints = true
	for step, err := range s.Scan(f.ctx, r) {
		if gap, ok := errors.AsType[*stream.DroppedError](err); ok {
			list, err = append(list, -int64(gap.To-gap.From)), nil
		}
		for record := range slices.Chunk(must(must(step, err).AppendRows(nil)), s.Schema().Width()) {
			list = append(list, schema.Time(record))
		}
		cursor = slices.Clone(step.Cursor)
	}
	return list, cursor
}
