package client

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/restoring"
	"example.com/ledger/schema"
	"example.com/ledger/server"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func TestClient(t *testing.T) {
	for _, d := range []stream.Durability{stream.Commit, stream.Sealed, stream.Os} {
		t.Run(d.String(), func(t *testing.T) {
			ctx, c := t.Context(), newHost(t, newRoot(t, d, "a", "b"), server.Options{}).dial(Options{})
			if names, err := c.Store().List(ctx); err != nil || !slices.Equal(names, []string{"a", "b"}) {
				t.Fatalf("List: %v, %v", names, err)
			}
			s := open(t, c, "a")
			if !s.Schema().Equal(shapes.FillSchema()) {
				t.Fatalf("opened %v", s.Schema())
			}
			if done := must(s.Append(ctx, rows(s.Schema(), 0, 3)))[0]; done.First != 0 || done.End != 3 {
				t.Fatalf("Append: %+v; want 0, 3", done)
			}
			_, err := s.AppendWith(ctx, rows(s.Schema(), 9, 1), stream.AppendOptions{At: new(stream.Seq(2))})
			if !errors.Is(err, stream.ErrSeqMismatch) || errors.Is(err, ErrFateUnknown) {
				t.Fatalf("append at 2: %v, want ErrSeqMismatch", err)
			}
			done := must(s.AppendWith(ctx, rows(s.Schema(), 3, 1), stream.AppendOptions{At: new(stream.Seq(3))}))[0]
			if done.First != 3 || done.End != 4 {
				t.Fatalf("append at 3: %+v; want 3, 4", done)
			}
			wantError(t, failure(s.Append(ctx, make([]byte, 5))), stream.ErrBatchSize)
			all, _ := scanAll(t, s, store.ScanRequest{From: new(stream.Seq(1)), To: new(stream.Seq(99))})
			if got := times(s.Schema(), all); !slices.Equal(got, []int64{1, 2, 3}) {
				t.Fatalf("Scan: %v", got)
			}
			now := must(s.Describe(ctx))[0]
			if now.Stats.Records != 4 || now.Config.Capacity != 8192 || now.Config.Durability != d {
				t.Fatalf("Describe: %+v", now)
			}
			wantError(t, failure(c.Store().Open(ctx, "none", store.OpenOptions{})), stream.ErrNotFound)
			wantError(t, c.Close(), nil)
			wantError(t, failure(s.Append(ctx, rows(s.Schema(), 4, 1))), ErrClosed)
		})
	}
}

// TestClusterIsWatched: a client of a cluster notices within a second that a machine is lost, unless
// it is told to wait longer.
func TestClusterIsWatched(t *testing.T) {
	h := newHost(t, t.TempDir(), server.Options{})
	for _, x := range []struct {
		address    string
		ping, want time.Duration
	}{
		{h.address, 0, 15 * time.Second},
		{h.address + "," + h.address, 0, time.Second},
		{h.address + "," + h.address, time.Second, 3 * time.Second},
	} {
		c, err := Dial(t.Context(), x.address, Options{Token: "secret", PingInterval: x.ping})
		if err != nil {
			t.Fatal(err)
		}
		if c.o.DeadTimeout != x.want {
			t.Errorf("%s, pings after %v: the server is given up after %v, want %v", x.address, x.ping, c.o.DeadTimeout, x.want)
		}
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	}
}

// TestTail: a tail gets what is there, and then each record once, in order.
func TestTail(t *testing.T) {
	h := newHost(t, newRoot(t, stream.Commit, "a"), server.Options{})
	s, reader := open(t, h.dial(Options{}), "a"), open(t, h.dial(Options{}), "a")
	const batches, size = 200, 7
	p := must(s.OpenProducer(t.Context(), "", store.ProducerOptions{}))
	must(p.Append(t.Context(), rows(s.Schema(), 0, size)))
	go func() {
		for i := 1; i < batches; i++ {
			if _, err := p.Send(context.Background(), rows(s.Schema(), i*size, size)); err != nil {
				t.Error(err)
				return
			}
		}
	}()
	all, _ := scanAll(t, reader, store.ScanRequest{Follow: true, Limit: batches * size})
	if got := times(s.Schema(), all); !slices.Equal(got, times(s.Schema(), rows(s.Schema(), 0, batches*size))) {
		t.Errorf("the tail got %v", got)
	}
}

// wantRewind checks that a tail from record 8 goes back to record 5, which has the time 90 now.
func wantRewind(t *testing.T, s *store.Stream, at store.Cursor) {
	t.Helper()
	var rewound *stream.RewoundError
	for step, err := range s.Scan(t.Context(), store.ScanRequest{Resume: at, Follow: true}) {
		if rewound == nil {
			if !errors.As(err, &rewound) || rewound.From != 8 || rewound.To != 5 {
				t.Fatalf("the first pair has %v, want a rewind from 8 to 5", err)
			}
			continue
		}
		if record := must(must(step, err).AppendRows(nil)); schema.Seq(record) != 5 || schema.Time(record) != 90 {
			t.Fatalf("after the rewind: record %d at %d", schema.Seq(record), schema.Time(record))
		}
		break
	}
}

// TestRewound: a reader hears that numbers which it has passed belong to other records.
func TestRewound(t *testing.T) {
	ctx, root := t.Context(), newRoot(t, stream.Os, "a")
	h := newHost(t, root, server.Options{})
	s := open(t, h.dial(Options{}), "a")
	must(s.Append(ctx, rows(s.Schema(), 0, 5)))
	h.stop(ctx)
	dir, backup := filepath.Join(root, "a"), filepath.Join(t.TempDir(), "backup")
	must(restoring.Copy(ctx, dir, backup))
	h.start()
	must(s.Append(ctx, rows(s.Schema(), 5, 3)))
	_, at := scanAll(t, s, store.ScanRequest{})
	h.stop(ctx) // and the backup is restored
	wantError(t, errors.Join(os.RemoveAll(dir), os.Rename(backup, dir)), nil)
	h.start()
	must(open(t, h.dial(Options{}), "a").Append(ctx, rows(s.Schema(), 90, 4)))
	wantRewind(t, s, at)
	at[0].Next.Stream[0]++
	for _, err := range s.Scan(ctx, store.ScanRequest{Resume: at, Follow: true}) {
		wantError(t, err, stream.ErrStreamChanged)
	}
}

// TestLargeBatches: appends and reads beyond the credit of a connection, and appends
// larger than that.
func TestLargeBatches(t *testing.T) {
	h := newHost(t, newRoot(t, stream.Os, "a"), server.Options{})
	s := open(t, h.dial(Options{}), "a")
	p := must(s.OpenProducer(t.Context(), "", store.ProducerOptions{}))
	const batches = 12
	batch := rows(s.Schema(), 0, s.BatchMax())
	var pending []*store.Pending
	for range batches {
		pending = append(pending, must(p.Send(t.Context(), batch)))
	}
	for i, p := range pending {
		if first := must(p.Wait(t.Context()))[0].First; first != stream.Seq(i*s.BatchMax()) {
			t.Fatalf("batch %d: first %d", i, first)
		}
	}
	all, _ := scanAll(t, s, store.ScanRequest{})
	if !slices.Equal(times(s.Schema(), all), slices.Repeat(times(s.Schema(), batch), batches)) {
		t.Fatalf("%d bytes of records, want %d, or others", len(all), batches*len(batch))
	}
	wantError(t, failure(s.Append(t.Context(), append(batch, batch...))), stream.ErrBatchTooLarge)
}
