package partition

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/engine/migrate"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// fill appends records whose times count from ts on, of nine symbols in turn; price counts those of
// a symbol.
func fill(t *testing.T, s *Stream, ts *int64, n int) {
	t.Helper()
	sch := s.Schema()
	for range n {
		r := make([]byte, sch.Width())
		schema.PutTime(r, *ts)
		if err := errors.Join(sch.PutUint(r, 0, uint64(*ts%9)), sch.PutUint(r, 1, uint64(*ts/9))); err != nil {
			t.Fatal(err)
		}
		must[[]Range](t)(s.Append(r))
		*ts++
	}
}

// spreadAs checks that partitions have all records up to ts: by time, those of a key in order, and
// each where its key belongs.
func spreadAs(t *testing.T, dir string, n int, ts int64) {
	t.Helper()
	r := must[*Reader](t)(OpenReader(dir))
	defer r.Close()
	snap := must[Snapshot](t)(r.Snapshot())
	defer snap.Close()
	if r.Len() != n {
		t.Fatalf("%d partitions, want %d", r.Len(), n)
	}
	next := int64(0)
	for e, err := range snap.Records() {
		if err != nil {
			t.Fatal(err)
		}
		key, _ := r.Schema().Index(r.set.Key)
		if e.Time != next || e.Partition != Of(r.Schema().Uint(e.Record, key), n) {
			t.Fatalf("%v has time %d and key %d; time %d is next", e.ID, e.Time, r.Schema().Uint(e.Record, key), next)
		}
		next++
	}
	if next != ts {
		t.Fatalf("%d records, want %d", next, ts)
	}
}

// TestSpread: the records of partitions, to which some were added, are in another number of them, with
// another schema, by another key; a second run brings what is new. Texts and consumers go along.
func TestSpread(t *testing.T) {
	root := t.TempDir()
	dir := filepath.Join(root, "old")
	o := Options{Partitions: 3, Key: "sym", Options: stream.Options{Schema: tick(t), Durability: stream.Os, Capacity: 8}}
	s, ts := must[*Stream](t)(Create(dir, o)), int64(0)
	fill(t, s, &ts, 100)
	if err := errors.Join(s.Close(), GrowWith(dir, 5, GrowOptions{})); err != nil {
		t.Fatal(err)
	}
	s = must[*Stream](t)(Open(dir, OpenOptions{}))
	defer s.Close()
	fill(t, s, &ts, 100)
	for i := range s.Len() { // the newest text is in one only
		d := dictionary.New(s.Partition(i).Info().ID)
		for text := range 9 {
			if text < 8 || i == 2 {
				must[uint64](t)(d.Assign("sym", fmt.Sprint("S", text)))
			}
		}
		if err := d.Save(s.Partition(i).Info().Dir); err != nil {
			t.Fatal(err)
		}
	}
	dealt := map[string]int{}
	for e, err := range s.Consume(t.Context(), "risk", ConsumeOptions{}) {
		if err != nil {
			t.Fatal(err)
		}
		if dealt[string(e.Record[8:])]++; e.Time == 120 {
			break
		}
	}
	other := must[*schema.Schema](t)(schema.New(schema.Nanosecond, schema.Field{Name: "symbol", Kind: schema.U32},
		schema.Field{Name: s.Schema().Field(1).Name, Kind: schema.U64}))
	for i, c := range []SpreadOptions{
		{Partitions: 2},
		{Partitions: 7, Options: migrate.Options{Schema: other, Renamed: map[string]string{"symbol": "sym"}}},
		{Key: s.Schema().Field(1).Name},
	} {
		dest := filepath.Join(root, fmt.Sprint(i))
		n := c.Partitions
		if n == 0 {
			n = 5
		}
		must[[]migrate.Report](t)(Spread(t.Context(), dir, dest, c))
		spreadAs(t, dest, n, ts)
		fill(t, s, &ts, 50)
		must[[]migrate.Report](t)(Spread(t.Context(), dir, dest, c))
		spreadAs(t, dest, n, ts)
		if c.Partitions++; i == 0 {
			if _, err := Spread(t.Context(), dir, dest, c); !errors.Is(err, migrate.ErrOther) {
				t.Errorf("into one more: %v, want ErrOther", err)
			}
		}
	}

	n := must[*Stream](t)(Open(filepath.Join(root, "0"), OpenOptions{}))
	defer n.Close()
	for i := range n.Len() {
		d := must[*dictionary.Dictionary](t)(dictionary.Of(n.Partition(i)))
		if text, _ := d.Text("sym", 9); text != "S8" {
			t.Errorf("partition %d has %q for text 9", i, text)
		}
	}
	left := 250 // what the first destination has
	for e, err := range n.Consume(t.Context(), "risk", ConsumeOptions{}) {
		if err != nil {
			t.Fatal(err)
		}
		dealt[string(e.Record[8:])]++
		if e.Time == int64(left-1) {
			break
		}
	}
	if again := 0; len(dealt) != left {
		t.Errorf("the consumer got %d of %d records", len(dealt), left)
	} else {
		for _, times := range dealt {
			again += times - 1
		}
		if again > 100 {
			t.Errorf("it got %d records again", again)
		}
	}
}

// TestSpreadStream: one stream becomes partitions.
func TestSpreadStream(t *testing.T) {
	root := t.TempDir()
	dir, dest := filepath.Join(root, "old"), filepath.Join(root, "new")
	s := must[*stream.Stream](t)(stream.Create(dir, stream.Options{Schema: tick(t), Durability: stream.Os, Capacity: 8}))
	defer s.Close()
	for ts := range int64(60) {
		r := make([]byte, s.Schema().Width())
		schema.PutTime(r, ts)
		if err := s.Schema().PutUint(r, 0, uint64(ts%9)); err != nil {
			t.Fatal(err)
		}
		if _, _, err := s.Append(r); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := Spread(t.Context(), dir, dest, SpreadOptions{Partitions: 4}); !errors.Is(err, ErrKey) {
		t.Errorf("without a key: %v, want ErrKey", err)
	}
	must[[]migrate.Report](t)(Spread(t.Context(), dir, dest, SpreadOptions{Partitions: 4, Key: "sym"}))
	spreadAs(t, dest, 4, 60)
	if is, err := Is(dest); !is || err != nil || !slices.Equal(must[[]string](t)(Dirs(dest)), []string{Dir(dest, 0), Dir(dest, 1),
		Dir(dest, 2), Dir(dest, 3)}) {
		t.Errorf("%s: %v, %v", dest, is, err)
	}
}
