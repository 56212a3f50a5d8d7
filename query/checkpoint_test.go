package query

import (
	"reflect"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// TestBookCheckpoints: books that begin at a checkpoint are those that begin with the first
// record, of requests and of events, and the checkpoint stays as it was.
func TestBookCheckpoints(t *testing.T) {
	longtest.SlowSequential(t)
	const records = 3 * checkpointRecords
	for _, kind := range []Records{Requests, Events} {
		s := shapes.OrderSchema()
		fields := map[string]int{}
		for _, name := range []string{"sym", "kind", "side", "px", "qty", "order"} {
			fields[name], _ = s.Index(name)
		}
		kinds := []shapes.Kind{shapes.Limit, shapes.Limit, shapes.Cancel, shapes.Reduce, shapes.Replace, shapes.IOC}
		r, width := rng(5), s.Width()
		recs := make([]byte, records*width)
		for i := range records {
			rec := recs[i*width : (i+1)*width]
			schema.PutTime(rec, int64(i))
			for name, v := range map[string]uint64{"sym": r.next() % 2, "kind": uint64(kinds[r.next()%6]),
				"side": r.next() % 2, "px": 100 + r.next()%50, "qty": 1 + r.next()%9,
				"order": uint64(i/3) + r.next()%200} {
				if err := s.PutInt(rec, fields[name], int64(v)); err != nil {
					t.Fatal(err)
				}
			}
		}
		v, done := snapshot(t, s, recs, stream.Options{Capacity: 1 << 14}, false)
		defer done()
		var saved []*BookCheckpoint
		books := func(end stream.Seq, o BookOptions) []Book {
			t.Helper()
			o.Records = kind
			list, err := From(v).Seqs(0, end).Where(Ge("qty", 2)).Books(t.Context(), o)
			if err != nil {
				t.Fatal(err)
			}
			return list
		}
		want := books(records, BookOptions{OnCheckpoint: func(c *BookCheckpoint) { saved = append(saved, c) }})
		if len(saved) < 2 {
			t.Fatalf("%d checkpoints", len(saved))
		}
		for _, c := range saved {
			for range 2 {
				if got := books(records, BookOptions{From: c}); !reflect.DeepEqual(got, want) {
					t.Errorf("from %d on the books are %v, want %v", c.Seq(), got, want)
				}
			}
			if got, want := books(c.Seq(), BookOptions{From: c}), books(c.Seq(), BookOptions{}); !reflect.DeepEqual(got, want) {
				t.Errorf("at %d the books are %v, want %v", c.Seq(), got, want)
			}
			if c.Size() < 100 {
				t.Errorf("a checkpoint of %d bytes", c.Size())
			}
		}
	}
}
