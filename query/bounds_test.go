package query

import (
	"context"
	"testing"

	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// TestBounds: Seqs, Times and a condition on seq choose the right records of a segment that is only partly in
// the range, sealed and in memory, whether times are sorted or not.
func TestBounds(t *testing.T) {
	s, err := schema.New(schema.Nanosecond, schema.Field{Name: "n", Kind: schema.U32})
	if err != nil {
		t.Fatal(err)
	}
	const records = 19 // two sealed segments of 8, and 3 in memory
	for _, jumps := range []int64{0, 3} {
		st, err := createOn(sim.New().FS(), "/b", stream.Options{Schema: s, Capacity: 8, Durability: stream.Os})
		if err != nil {
			t.Fatal(err)
		}
		time := func(i int) int64 { return int64(10*i) - int64(i%2)*10*jumps }
		rows := make([]byte, records*s.Width())
		for i := range records {
			r := rows[i*s.Width():]
			schema.PutTime(r, time(i))
			if err := s.PutUint(r, 0, 1<<i); err != nil { // a sum tells which records it is of
				t.Fatal(err)
			}
		}
		if _, _, err := st.Append(rows[:16*s.Width()]); err != nil {
			t.Fatal(err)
		}
		if err := st.Seal(); err != nil { // only sealed segments know whether times are sorted
			t.Fatal(err)
		}
		if _, _, err := st.Append(rows[16*s.Width():]); err != nil {
			t.Fatal(err)
		}
		snap, err := st.Snapshot()
		if err != nil {
			t.Fatal(err)
		}
		one := func(q *Query, a Agg) uint64 {
			r, err := q.Run(context.Background(), a)
			if err != nil {
				t.Fatal(err)
			}
			v, _ := r.At(0, 0).Uint64()
			return v
		}
		sum := func(q *Query) uint64 { return one(q, Sum("n")) }
		for from := range records + 1 {
			for to := from; to <= records; to++ {
				var seqs, times, upTo uint64
				for i := range records {
					if from <= i && i < to {
						seqs |= 1 << i
					}
					if int64(10*from) <= time(i) && time(i) < int64(10*to) {
						times |= 1 << i
					}
					if int64(10*from) <= time(i) && time(i) <= int64(10*to) {
						upTo |= 1 << i
					}
				}
				if got := sum(From(snap).Seqs(stream.Seq(from), stream.Seq(to))); got != seqs {
					t.Errorf("Seqs(%d, %d) takes records %b, want %b", from, to, got, seqs)
				}
				if got := sum(From(snap).Where(And(Ge("seq", from), Lt("seq", to)))); got != seqs {
					t.Errorf("%d <= seq < %d takes records %b, want %b", from, to, got, seqs)
				}
				if got := sum(From(snap).Where(And(Ge("ts", 10*from), Le("ts", 10*to)))); got != upTo {
					t.Errorf("%d <= ts <= %d takes records %b, want %b", 10*from, 10*to, got, upTo)
				}
				if from < to {
					if got := one(From(snap).Seqs(stream.Seq(from), stream.Seq(to)),
						Max("n")); got != 1<<(to-1) {
						t.Errorf("the largest of Seqs(%d, %d) is %b", from, to, got)
					}
					if got := sum(From(snap).Where(In("seq", from, to-1))); got != 1<<from|1<<(to-1) {
						t.Errorf("seq in (%d, %d) takes records %b", from, to-1, got)
					}
				}
				if got := sum(From(snap).Times(int64(10*from), int64(10*to))); got != times {
					t.Errorf("jumps %d: Times(%d, %d) takes records %b, want %b", jumps,
						10*from, 10*to, got, times)
				}
			}
		}
		if err := snap.Close(); err != nil {
			t.Fatal(err)
		}
		if err := st.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// TestTimesUneven: ranges of time take the right records of sorted segments in which times
// stand still, jump, and grow faster and faster.
func TestTimesUneven(t *testing.T) {
	s, err := schema.New(schema.Nanosecond, schema.Field{Name: "n", Kind: schema.U32})
	if err != nil {
		t.Fatal(err)
	}
	st, err := createOn(sim.New().FS(), "/b", stream.Options{Schema: s, Capacity: 500, Durability: stream.Os})
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	r := rng(3)
	times := make([]int64, 2000)
	rows := make([]byte, len(times)*s.Width())
	at := int64(-1 << 62)
	for i := range times {
		at += int64(r.next() >> (63 - r.next()%50)) // from nothing to 2^50
		times[i] = at
		schema.PutTime(rows[i*s.Width():], at)
	}
	for half := range 2 {
		if _, _, err := st.Append(rows[half*len(rows)/2:][:len(rows)/2]); err != nil {
			t.Fatal(err)
		}
	}
	if err := st.Seal(); err != nil {
		t.Fatal(err)
	}
	snap, err := st.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	defer snap.Close()
	for range 2000 {
		from := times[r.next()%2000] + int64(r.next()%3) - 1
		to := times[r.next()%2000] + int64(r.next()%3) - 1
		want := uint64(0)
		for _, x := range times {
			if from <= x && x < to {
				want++
			}
		}
		res, err := From(snap).Times(from, to).Run(context.Background(), Count())
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := res.At(0, 0).Uint64(); got != want {
			t.Fatalf("Times(%d, %d) takes %d records, want %d", from, to, got, want)
		}
	}
}
