package partition

import (
	"context"
	"errors"
	"math/rand/v2"
	"path/filepath"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

func must[T any](t testing.TB) func(T, error) T {
	return func(v T, err error) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

// tick is the schema of the tests: a key, and which of its key's records it is.
func tick(t testing.TB) *schema.Schema {
	return must[*schema.Schema](t)(schema.New(schema.Nanosecond, schema.Field{Name: "sym", Kind: schema.U16},
		schema.Field{Name: "n", Kind: schema.U32}))
}

// TestMerge: random batches over random partitions are read back as a slice has them: by a
// tail that follows the writer, by one that begins late, by a snapshot and by a consumer
// that breaks off and goes on. Each id stands for the record that it was given to.
func TestMerge(t *testing.T) {
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	random := rand.New(rand.NewPCG(seed, 0))
	for round := range 6 {
		dir := filepath.Join(t.TempDir(), "ticks")
		sch := tick(t)
		s := must[*Stream](t)(Create(dir, Options{Partitions: 1 + random.IntN(5), Key: "sym",
			Options: stream.Options{Schema: sch, Capacity: 16, Durability: stream.Durability(min(round, 2))}}))
		total := 600
		if round == 0 { // with a sync for each batch
			total = 100
		}
		live := make(chan error, 1)
		go func() { live <- follow(t.Context(), s, total) }()

		ids := make(map[ID]uint64) // to key<<32 | n
		count := make([]uint64, 20)
		var order []ID
		for ts := int64(0); len(order) < total; ts++ {
			batch := make([]byte, 0, 8*sch.Width())
			for range min(1+random.IntN(8), total-len(order)-len(batch)/sch.Width()) {
				r := make([]byte, sch.Width())
				key := random.Uint64N(uint64(len(count)))
				schema.PutTime(r, ts)
				if err := errors.Join(sch.PutUint(r, 0, key), sch.PutUint(r, 1, count[key])); err != nil {
					t.Fatal(err)
				}
				count[key]++
				batch = append(batch, r...)
			}
			ranges := must[[]Range](t)(s.Append(batch))
			got := make(map[int]stream.Seq)
			for _, r := range ranges {
				got[r.Partition] = r.First
			}
			for at := 0; at < len(batch); at += sch.Width() {
				r := batch[at:]
				id := ID{s.of(r), stream.Seq(schema.Seq(r))}
				if id.Seq != got[id.Partition] {
					t.Fatalf("a record got the number %v, and Append returned %d", id, got[id.Partition])
				}
				got[id.Partition]++
				ids[id] = sch.Uint(r, 0)<<32 | sch.Uint(r, 1)
				order = append(order, id)
			}
		}
		if err := <-live; err != nil {
			t.Error(err)
		}
		check := func(name string, got []ID) {
			t.Helper()
			if len(got) != total {
				t.Fatalf("%s: %d records of %d", name, len(got), total)
			}
		}
		snap := must[Snapshot](t)(s.Snapshot())
		for name, records := range map[string]func(func(Entry, error) bool){
			"snapshot": snap.Records(), "tail": s.Tail(t.Context(), TailOptions{}),
		} {
			var got []ID
			last := Entry{Time: -1}
			for e, err := range records {
				if err != nil {
					t.Fatal(err)
				}
				if e.Time < last.Time || e.Time == last.Time && e.Partition < last.Partition || e.Late {
					t.Fatalf("%s: %v at %d came after %v at %d", name, e.ID, e.Time, last.ID, last.Time)
				}
				if want := ids[e.ID]; sch.Uint(e.Record, 0)<<32|sch.Uint(e.Record, 1) != want {
					t.Fatalf("%s: %v is another record", name, e.ID)
				}
				last.ID, last.Time = e.ID, e.Time
				if got = append(got, e.ID); len(got) == total {
					break
				}
			}
			check(name, got)
		}
		if err := snap.Close(); err != nil {
			t.Fatal(err)
		}
		consumed := make(map[ID]bool)
		for len(consumed) < total {
			left := 1 + random.IntN(200)
			for e, err := range s.Consume(t.Context(), "c", ConsumeOptions{}) {
				if err != nil {
					t.Fatal(err)
				}
				consumed[e.ID] = true
				if left--; left == 0 || len(consumed) == total {
					break
				}
			}
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// follow tails the partitions while they are written, and checks that each key has its
// records in order, without a gap.
func follow(ctx context.Context, s *Stream, total int) error {
	next := make(map[uint64]uint64)
	n := 0
	for e, err := range s.Tail(ctx, TailOptions{}) {
		if err != nil {
			return err
		}
		key, at := s.Schema().Uint(e.Record, 0), s.Schema().Uint(e.Record, 1)
		if at != next[key] {
			return errors.New("a key's records are out of order")
		}
		next[key]++
		if n++; n == total {
			break
		}
	}
	return nil
}
