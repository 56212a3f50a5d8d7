package query

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// appendIDs appends records whose last field is an ID, unless the text is empty.
func appendIDs(w *stream.Stream, count int, text func(i int) string) {
	members := w.Schema().Members()
	for i := range count {
		row := make([]byte, w.Schema().Width())
		copy(members[len(members)-1].Bytes(row), text(i))
		_, _, err := w.Append(row)
		orPanic(0, err)
	}
}

func TestIDsThatWereAddedAndRenamed(t *testing.T) {
	for _, layout := range []segment.Layout{segment.Packed, segment.Columns, segment.Rows} {
		s := orPanic(schema.New(schema.Nanosecond, schema.Field{Name: "qty", Kind: schema.I64}))
		dir := t.TempDir()
		w := orPanic(stream.Create(dir,
			stream.Options{Schema: s, Capacity: 2048, Layout: layout, Durability: stream.Os}))
		alter := func(c schema.Change) *schema.Schema {
			info := orPanic(w.Alter(stream.Change{Schema: &c}))
			orPanic(0, w.Close())
			w = orPanic(stream.Open(dir, stream.OpenOptions{Schema: info.Schema}))
			return w.Schema()
		}
		order := func(i int) string { return fmt.Sprint("DESK-20261012-", i%2) }
		appendIDs(w, 2100, func(int) string { return "" })
		older := alter(schema.Change{Add: []schema.NewField{{Field: schema.Field{Name: "id", Kind: schema.Char24}}}})
		appendIDs(w, 2100, order)
		alter(schema.Change{Rename: []schema.Rename{{From: "id", To: "order"}}})
		appendIDs(w, 10, order)
		for name, version := range map[string]*schema.Schema{"id": older, "order": w.Schema()} {
			v := orPanic(w.SnapshotWith(stream.ReadOptions{Schema: version}))
			check := func(p Pred, want ...string) {
				wantLines(t, p.String(), idResult(From(v).Where(p).By(name).Run(t.Context(), Count())), want)
			}
			check(Eq(name, order(1)), "DESK-20261012-1|1055|")
			check(Ne(name, order(1)), "|2100|", "DESK-20261012-0|1055|")
			check(In(name, "", order(1)), "|2100|", "DESK-20261012-1|1055|")
			check(Not(In(name, order(0), order(1))), "|2100|")
			orPanic(0, v.Close())
		}
		orPanic(0, w.Close())
	}
}

func TestLatestByAnIDThatIsTheCompactionKey(t *testing.T) {
	s := orPanic(schema.New(schema.Nanosecond, schema.Field{Name: "id", Kind: schema.Char16}))
	w := orPanic(stream.Create(t.TempDir(), stream.Options{Schema: s, Capacity: 64, Durability: stream.Os,
		Compaction: stream.Compaction{Key: "id", Manual: true}}))
	appendIDs(w, 400, func(i int) string { return fmt.Sprint("ORDER-00", i/4) })
	orPanic(0, w.Seal())
	orPanic(w.Compact(t.Context()))
	v := orPanic(w.Snapshot())
	defer func() { orPanic(0, errors.Join(v.Close(), w.Close())) }()
	o := LatestOptions{Keys: []string{"id"}}
	if r := orPanic(From(v).LatestBy(t.Context(), o)); v.Horizon() == 0 || r.Len() != 100 {
		t.Errorf("%d keys, and the horizon is %d", r.Len(), v.Horizon())
	}
	for _, p := range []Pred{Eq("id", "ORDER-002"), In("id", "ORDER-002", "ORDER-012")} {
		if r := orPanic(From(v).Where(p).LatestBy(t.Context(), o)); r.Len() != 1 || schema.Seq(r.Record(0)) != 11 {
			t.Errorf("%v: %d records", p, r.Len())
		}
		wantLines(t, p.String(), idResult(From(v).Where(p).Run(t.Context(), Last("seq"))), []string{"11|"})
	}
}

func TestIDsAmongUnsealedRecords(t *testing.T) {
	s := orPanic(schema.New(schema.Nanosecond, schema.Field{Name: "qty", Kind: schema.I64},
		schema.Field{Name: "id", Kind: schema.Char24}))
	w := orPanic(stream.Create(t.TempDir(), stream.Options{Schema: s, Capacity: 8192, Durability: stream.Sealed}))
	defer func() { orPanic(0, w.Close()) }()
	text := func(n int) string { return fmt.Sprint("DESK-20261012-", n%3001) }
	for stored, round := 0, 0; round < 16; round++ {
		appendIDs(w, 700, func(i int) string { return text(stored + i) })
		stored += 700
		v := orPanic(w.Snapshot())
		for n := round; n < 3001; n += 173 {
			from, other := stream.Seq(n%5*300), text(n+511)
			where := []Pred{In("id", text(n), other), Or(Eq("id", text(n)), And(Eq("id", other), Eq("qty", 0)))}[n%2]
			var got, want []stream.Seq
			for seq := from; seq < stream.Seq(stored); seq++ {
				if id := text(int(seq)); id == text(n) || id == other {
					want = append(want, seq)
				}
			}
			for rows, err := range From(v).Where(where).Where(Ge("seq", from)).Rows(t.Context(), "seq") {
				for i := range orPanic(rows, err).Len() {
					got = append(got, rows.Seq(i))
				}
			}
			if !slices.Equal(got, want) {
				t.Fatalf("%v among %d records: got %v, want %v", where, stored, got, want)
			}
		}
		absent := orPanic(From(v).filter(Eq("id", "none")))
		listed := recordsIn(candidateParts(nil, v, 0, uint64(stored), absent.t, nil))
		if stored > 2000 && stored < 8192 && listed > stored/2 {
			t.Errorf("%d of %d records are scanned for an ID that none has", listed, stored)
		}
		orPanic(0, v.Close())
	}
}
