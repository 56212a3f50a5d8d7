package ledger

import (
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// TestTape: the tape is what sorting by time gives, where each stream's own
// times don't go back, and keeps each stream's order where they do.
func TestTape(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	sch := shapes.FillSchema()
	type key struct {
		time   int64
		stream int
		seq    stream.Seq
	}
	for _, sorted := range []bool{true, false} {
		var snaps []*stream.Snapshot
		var want []key
		for i := range 4 {
			s, err := stream.Create(filepath.Join(t.TempDir(), "s"), stream.Options{Schema: sch,
				Capacity: 100, Durability: stream.Os})
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			now := int64(0)
			for seq := range rng.IntN(2000) {
				if now += rng.Int64N(3); !sorted {
					now = rng.Int64N(100)
				}
				rec := make([]byte, sch.Width())
				schema.PutTime(rec, now)
				if _, _, err := s.Append(rec); err != nil {
					t.Fatal(err)
				}
				want = append(want, key{now, i, stream.Seq(seq)})
			}
			if i == 1 { // one that has lost its beginning
				if err := s.Seal(); err != nil {
					t.Fatal(err)
				}
				if _, err := s.Retain(retention.Policy{BeforeSeq: 150}, false); err != nil {
					t.Fatal(err)
				}
				want = slices.DeleteFunc(want, func(k key) bool { return k.stream == 1 && k.seq < 100 })
			}
			n, err := s.Snapshot()
			if err != nil {
				t.Fatal(err)
			}
			defer n.Close()
			snaps = append(snaps, n)
		}
		var got []key
		for e, err := range Tape(snaps...) {
			if err != nil {
				t.Fatal(err)
			}
			if schema.Time(e.Record) != e.Time || stream.Seq(schema.Seq(e.Record)) != e.Seq {
				t.Fatalf("entry %+v doesn't fit its record", e)
			}
			got = append(got, key{e.Time, e.Stream, e.Seq})
		}
		if !sorted { // each stream's own order, and all of it
			slices.SortStableFunc(got, func(a, b key) int { return a.stream - b.stream })
			if !slices.Equal(got, want) {
				t.Fatal("a stream's records are not in its own order, or not all there")
			}
			continue
		}
		slices.SortStableFunc(want, func(a, b key) int {
			if a.time != b.time {
				return int(a.time - b.time)
			}
			return a.stream - b.stream
		})
		if !slices.Equal(got, want) {
			t.Fatal("the tape is not in the order of time")
		}
	}
}

// TestTapeDamaged: a tape ends with an error where a segment is damaged, after all that
// comes before it. The stream is closed before its file is changed: what a writer still
// has in memory, or could write again from its journal, would hide the damage.
func TestTapeDamaged(t *testing.T) {
	dir := t.TempDir()
	s, err := stream.Create(dir, stream.Options{Schema: shapes.FillSchema(), Capacity: 100,
		Durability: stream.Sealed})
	if err != nil {
		t.Fatal(err)
	}
	for range 3 {
		if _, _, err := s.Append(make([]byte, 100*shapes.FillSchema().Width())); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(s.Seal(), s.Close()); err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(filepath.Join(dir, "*.seg"))
	if err != nil || len(files) != 3 {
		t.Fatalf("%d files, %v; want 3", len(files), err)
	}
	b, err := os.ReadFile(files[1])
	if err != nil {
		t.Fatal(err)
	}
	b[len(b)/2] ^= 1
	if err := os.WriteFile(files[1], b, 0o600); err != nil {
		t.Fatal(err)
	}
	r, err := stream.OpenReader(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	n, err := r.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	records, ended := 0, error(nil)
	for _, err := range Tape(n) {
		if ended = err; err == nil {
			records++
		}
	}
	if records != 100 || !errors.Is(ended, stream.ErrCorrupt) {
		t.Errorf("%d records, then %v; want 100 and the damage", records, ended)
	}
}
