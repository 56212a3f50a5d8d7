package query

import (
	"errors"
	"testing"

	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// A keyedRecord has the fields key and n.
type keyedRecord struct{ ts, key, n int64 }

// A keyedStream describes a stream of keyedRecords.
type keyedStream struct {
	layout   segment.Layout
	capacity int
	kind     schema.Kind // of n
	scale    uint8
}

var (
	smallKeyed = keyedStream{capacity: 2, kind: schema.I64}
	largeKeyed = keyedStream{layout: segment.Packed, capacity: 3000, kind: schema.I64}
)

func orPanic[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// snapshot stores the records, and drops the segments that have only negative times.
func (k keyedStream) snapshot(t *testing.T, records []keyedRecord) *stream.Snapshot {
	t.Helper()
	s := orPanic(schema.New(schema.Nanosecond, schema.Field{Name: "key", Kind: schema.I16},
		schema.Field{Name: "n", Kind: k.kind, Scale: k.scale}))
	st := orPanic(stream.Create(t.TempDir(),
		stream.Options{Schema: s, Capacity: k.capacity, Layout: k.layout, Durability: stream.Os}))
	row := make([]byte, s.Width())
	for _, r := range records {
		schema.PutTime(row, r.ts)
		invalid := errors.Join(s.PutBits(row, 0, r.key), s.PutBits(row, 1, r.n))
		if _, _, err := st.Append(row); err != nil || invalid != nil {
			t.Fatal(err, invalid)
		}
	}
	orPanic(st.Retain(retention.Policy{BeforeTime: new(int64)}, false))
	v := orPanic(st.Snapshot())
	t.Cleanup(func() {
		if err := errors.Join(v.Close(), st.Close()); err != nil {
			t.Error(err)
		}
	})
	return v
}
