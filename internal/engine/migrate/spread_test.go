package migrate

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/internal/testkit/volumetest"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// spreadRule spreads the records of these tests over three streams by sym.
func spreadRule(t testing.TB) (Options, Rule) {
	o := changes(t)
	return o, Rule{ID: "test", Of: func(rec []byte) int { return int(o.Schema.Uint(rec, 0) % 3) }}
}

// appendTurn appends n records to one of two streams, whose times are their common number.
func appendTurn(t testing.TB, d disk.FS, next *int, dir string, n int) {
	t.Helper()
	s, err := openOn(d, dir, stream.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	for range n {
		if _, _, err := s.Append(row(s.Schema(), *next)); err != nil {
			t.Fatal(err)
		}
		*next++
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}

// spreadContent checks what the new streams have: all records up to next, each in its stream, by time.
func spreadContent(t testing.TB, fsys disk.FS, to []string, next int) {
	t.Helper()
	for i, dir := range to {
		var wanted []string
		for seq := range next {
			if (1+seq%3)%3 == i {
				wanted = append(wanted, fmt.Sprint(len(wanted), want(seq, seq+1)[0][len(fmt.Sprint(seq)):]))
			}
		}
		if got := texts(t, fsys, dir); !slices.Equal(got, wanted) {
			t.Fatalf("%s has\n%q, want\n%q", dir, got, wanted)
		}
	}
}

// TestSpreadInterrupted: wherever the power is cut, the next run brings the new streams to their end,
// also one that brings what has come since.
func TestSpreadInterrupted(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	from, to := []string{"/a", "/b"}, []string{"/0", "/1", "/2"}
	o, by := spreadRule(t)
	for cut := 1; ; cut += longtest.Pick(41, 9, 3) { // odd and even
		d, next := sim.New(), 0
		for _, dir := range from {
			s, err := createOn(d.FS(), dir, stream.Options{Capacity: 4,
				Schema: fields(t, schema.Nanosecond, "px:i64:2", "qty:i32", "sym:u16")})
			if err = errors.Join(err, s.Close()); err != nil {
				t.Fatal(err)
			}
			appendTurn(t, d.FS(), &next, dir, 10)
		}
		if cut%2 == 0 {
			if _, err := spreadOn(t.Context(), d.FS(), from, to, by, o); err != nil {
				t.Fatal(err)
			}
			spreadContent(t, d.FS(), to, next)
			appendTurn(t, d.FS(), &next, "/a", 13)
		}
		var ops atomic.Int64 // background work calls the hook too
		d.SetHook(func(sim.Op) error {
			if ops.Add(1) >= int64(cut) {
				d.Crash()
			}
			return nil
		})
		_, err := spreadOn(t.Context(), d.FS(), from, to, by, o)
		complete := err == nil && ops.Load() < int64(cut)
		d = d.CutRandom(rng, 0.5)
		for _, dir := range from { // their writers start again
			appendTurn(t, d.FS(), &next, dir, 0)
		}
		if _, err := spreadOn(t.Context(), d.FS(), from, to, by, o); err != nil {
			t.Fatalf("after a cut at operation %d: %v", cut, err)
		}
		spreadContent(t, d.FS(), to, next)
		if complete && cut > 2 {
			if cut < 40 {
				t.Fatalf("it took only %d operations", cut)
			}
			return
		}
	}
}

// TestSpreadRefused: directories of another rule, or that were written to, are left alone.
func TestSpreadRefused(t *testing.T) {
	root := t.TempDir()
	from, to := []string{filepath.Join(root, "a")}, []string{filepath.Join(root, "0"), filepath.Join(root, "1"), filepath.Join(root, "2")}
	s, err := stream.Create(from[0], stream.Options{Schema: fields(t, schema.Nanosecond, "px:i64:2", "qty:i32", "sym:u16")})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	appendRows(t, s, 7)
	o, by := spreadRule(t)
	if _, err := Spread(t.Context(), from, to, by, o); err != nil {
		t.Fatal(err)
	}
	other := by
	other.ID = "other"
	if _, err := Spread(t.Context(), from, to, other, o); !errors.Is(err, ErrOther) {
		t.Errorf("by another rule: %v, want ErrOther", err)
	}
	if _, err := Run(t.Context(), from[0], to[1], o); !errors.Is(err, ErrOther) {
		t.Errorf("a migration of one stream: %v, want ErrOther", err)
	}
	n, err := stream.Open(to[1], stream.OpenOptions{})
	if err = errors.Join(err, n.Close()); err != nil {
		t.Fatal(err)
	}
	if _, err := Spread(t.Context(), from, to, by, o); !errors.Is(err, ErrOther) {
		t.Errorf("one that was opened: %v, want ErrOther", err)
	}
}

// The copy has records that a rollback of the source's volume took, and others have their numbers now.
func TestSpreadAfterVolumeRollback(t *testing.T) {
	root := t.TempDir()
	from := []string{filepath.Join(root, "a")}
	to := []string{filepath.Join(root, "0"), filepath.Join(root, "1"), filepath.Join(root, "2")}
	sc := fields(t, schema.Nanosecond, "px:i64:2", "qty:i32", "sym:u16")
	s, err := stream.Create(from[0], stream.Options{Schema: sc, Capacity: 64})
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	next := 0
	appendTurn(t, disk.OS(), &next, from[0], 5)
	rollBack := volumetest.Snapshot(t, from[0])
	appendTurn(t, disk.OS(), &next, from[0], 5)
	o, by := spreadRule(t)
	if _, err := Spread(t.Context(), from, to, by, o); err != nil {
		t.Fatal(err)
	}
	rollBack()
	appendTurn(t, disk.OS(), &next, from[0], 10)
	if _, err := Spread(t.Context(), from, to, by, o); !errors.Is(err, ErrOther) || !errors.Is(err, stream.ErrRewound) {
		t.Errorf("got %v, want ErrOther and ErrRewound", err)
	}
}

func TestSpreadTellsAConsumerOfLostRecords(t *testing.T) {
	noError := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	root := t.TempDir()
	from := filepath.Join(root, "a")
	to := []string{filepath.Join(root, "0"), filepath.Join(root, "1"), filepath.Join(root, "2")}
	sc := fields(t, schema.Nanosecond, "px:i64:2", "qty:i32", "sym:u16")
	s, err := stream.Create(from, stream.Options{Schema: sc, Capacity: 64})
	noError(err)
	noError(s.Close())
	next := 0
	appendTurn(t, disk.OS(), &next, from, 6)
	commits := map[string]stream.Seq{"ahead": 9, "level": 6}
	for name, seq := range commits {
		c, err := stream.OpenConsumer(from, name)
		noError(err)
		noError(c.Commit(seq))
	}
	o, by := spreadRule(t)
	_, err = Spread(t.Context(), []string{from}, to, by, o)
	noError(err)
	for _, dir := range to {
		r, err := stream.OpenReader(dir)
		noError(err)
		snap, err := r.Snapshot()
		noError(err)
		for name, seq := range commits {
			c, err := stream.OpenConsumer(dir, name)
			noError(err)
			err = snap.Check(c.Position())
			if c.Position().Seq != 2 || errors.Is(err, stream.ErrRewound) != (seq > 6) {
				t.Errorf("in %s, %s continues at %d with %v", dir, name, c.Position().Seq, err)
			}
		}
		noError(errors.Join(snap.Close(), r.Close()))
	}
}
