package client

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/testkit/restoring"
	"example.com/ledger/schema"
	"example.com/ledger/server"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

func TestClient(t *testing.T) {
	for _, d := range []stream.Durability{stream.Commit, stream.Sealed, stream.Os} {
		t.Run(d.String(), func(t *testing.T) {
			h := newHost(t, newRoot(t, d, "a", "b"), server.Options{})
			c := h.dial(Options{})
			ctx := t.Context()
			if names, err := c.Streams(ctx); err != nil || !slices.Equal(names, []string{"a", "b"}) {
				t.Fatalf("Streams: %v, %v", names, err)
			}
			s := open(t, c, "a")
			if !s.Schema().Equal(shapes.FillSchema()) || s.Durability() != d || s.ReadOnly() {
				t.Fatalf("opened %v, %v", s.Schema(), s.Durability())
			}
			first, end, err := s.Append(ctx, rows(s.Schema(), 0, 3))
			if err != nil || first != 0 || end != 3 {
				t.Fatalf("Append: %d, %d, %v; want 0, 3", first, end, err)
			}
			if _, _, err := s.AppendAt(ctx, 2, rows(s.Schema(), 9, 1)); !errors.Is(err,
				stream.ErrSeqMismatch) || errors.Is(err, ErrFateUnknown) {
				t.Fatalf("AppendAt 2: %v, want ErrSeqMismatch", err)
			}
			if first, end, err = s.AppendAt(ctx, 3, rows(s.Schema(), 3, 1)); err != nil ||
				first != 3 || end != 4 {
				t.Fatalf("AppendAt 3: %d, %d, %v; want 3, 4", first, end, err)
			}
			if _, _, err := s.Append(ctx, make([]byte, 5)); !errors.Is(err, stream.ErrBatchSize) {
				t.Fatalf("5 bytes: %v, want ErrBatchSize", err)
			}
			if err := s.WaitDurable(ctx, 9); !errors.Is(err, stream.ErrRange) {
				t.Fatalf("WaitDurable above the end: %v, want ErrRange", err)
			}
			now, err := s.Cursors(ctx)
			if err != nil || now.Published != 4 || d == stream.Commit && now.Durable != 4 {
				t.Fatalf("Cursors: %+v, %v", now, err)
			}
			var got []int64
			for b, err := range s.Range(ctx, 1, 99) {
				if err != nil {
					t.Fatal(err)
				}
				if b.First != 1 || b.End() != 4 || b.Len() != 3 {
					t.Errorf("batch [%d, %d)", b.First, b.End())
				}
				got = append(got, times(s.Schema(), b.Rows)...)
			}
			if !slices.Equal(got, []int64{1, 2, 3}) {
				t.Fatalf("Range: %v", got)
			}
			f, err := s.Stats(ctx)
			if err != nil || f.Name != "a" || f.Stats.Records != 4 || f.Capacity != 8192 ||
				f.Durability != d.String() {
				t.Fatalf("Stats: %+v, %v", f, err)
			}
			if _, err := c.Open(ctx, "none"); !errors.Is(err, stream.ErrNotFound) {
				t.Fatalf("Open of none: %v, want ErrNotFound", err)
			}
			if err := c.Close(); err != nil {
				t.Fatal(err)
			}
			if _, _, err := s.Append(ctx, rows(s.Schema(), 4, 1)); !errors.Is(err, ErrClosed) {
				t.Fatalf("Append after Close: %v, want ErrClosed", err)
			}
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
	s := open(t, h.dial(Options{}), "a")
	reader := open(t, h.dial(Options{}), "a")
	const batches, size = 200, 7
	if _, _, err := s.Append(t.Context(), rows(s.Schema(), 0, size)); err != nil {
		t.Fatal(err)
	}
	go func() {
		for i := 1; i < batches; i++ {
			if _, err := s.AppendAsync(context.Background(), rows(s.Schema(), i*size, size)); err != nil {
				t.Error(err)
				return
			}
		}
	}()
	next := int64(0)
	for b, err := range reader.Tail(t.Context(), 0) {
		if err != nil {
			t.Fatal(err)
		}
		for _, at := range times(s.Schema(), b.Rows) {
			if at != next {
				t.Fatalf("record %d came where %d was due", at, next)
			}
			next++
		}
		if next == batches*size {
			break
		}
	}
}

// TestRewound: a reader hears that numbers which it has passed belong to other records.
func TestRewound(t *testing.T) {
	root := newRoot(t, stream.Os, "a")
	h := newHost(t, root, server.Options{})
	c := h.dial(Options{})
	s := open(t, c, "a")
	if _, _, err := s.Append(t.Context(), rows(s.Schema(), 0, 5)); err != nil {
		t.Fatal(err)
	}
	h.stop(t.Context())
	dir, backup := filepath.Join(root, "a"), filepath.Join(t.TempDir(), "backup")
	if _, err := restoring.Copy(t.Context(), dir, backup); err != nil {
		t.Fatal(err)
	}
	h.start()
	if _, _, err := s.Append(t.Context(), rows(s.Schema(), 5, 3)); err != nil {
		t.Fatal(err)
	}
	var at stream.Position
	for b, err := range s.Range(t.Context(), 0, 8) {
		if err != nil {
			t.Fatal(err)
		}
		at = b.Next()
	}
	h.stop(t.Context()) // and the backup is restored
	if err := errors.Join(os.RemoveAll(dir), os.Rename(backup, dir)); err != nil {
		t.Fatal(err)
	}
	h.start()
	if _, _, err := open(t, h.dial(Options{}), "a").Append(t.Context(), rows(s.Schema(), 90, 4)); err != nil {
		t.Fatal(err)
	}
	var rewound *stream.RewoundError
	for b, err := range s.Resume(t.Context(), at) {
		if rewound == nil {
			if !errors.As(err, &rewound) || rewound.From != 8 || rewound.To != 5 {
				t.Fatalf("the first pair has %v, want a rewind from 8 to 5", err)
			}
			continue
		}
		if err != nil || b.First != 5 || schema.Time(b.Rows) != 90 {
			t.Fatalf("after the rewind: record %d, %v", b.First, err)
		}
		break
	}
	at.Stream[0]++
	for _, err := range s.Resume(t.Context(), at) {
		if !errors.Is(err, stream.ErrStreamChanged) {
			t.Fatalf("another stream's position: %v, want ErrStreamChanged", err)
		}
	}
}

// TestLargeBatches: appends and reads beyond the credit of a connection, and appends
// larger than that.
func TestLargeBatches(t *testing.T) {
	h := newHost(t, newRoot(t, stream.Os, "a"), server.Options{})
	s := open(t, h.dial(Options{}), "a")
	const batches = 12
	batch := rows(s.Schema(), 0, s.BatchMax())
	var pending []*Pending
	for range batches {
		p, err := s.AppendAsync(t.Context(), batch)
		if err != nil {
			t.Fatal(err)
		}
		pending = append(pending, p)
	}
	for i, p := range pending {
		if first, _, err := p.Wait(t.Context()); err != nil || first != stream.Seq(i*s.BatchMax()) {
			t.Fatalf("batch %d: first %d, %v", i, first, err)
		}
	}
	end := stream.Seq(0)
	for b, err := range s.Range(t.Context(), 0, protocol.AnySeq) {
		if err != nil {
			t.Fatal(err)
		}
		if b.First != end {
			t.Fatalf("a batch begins at %d, want %d", b.First, end)
		}
		end = b.End()
	}
	if want := stream.Seq(batches * s.BatchMax()); end != want {
		t.Fatalf("%d records, want %d", end, want)
	}
	if _, _, err := s.Append(t.Context(), append(batch, batch...)); !errors.Is(err, stream.ErrBatchTooLarge) {
		t.Fatalf("twice the largest batch: %v, want ErrBatchTooLarge", err)
	}
}
