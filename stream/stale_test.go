package stream

import (
	"errors"
	"iter"
	"math"
	"path/filepath"
	"testing"

	"example.com/ledger/segment"
)

func succeed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// sealedAndActive creates a stream with 2,048 sealed records and 3 in memory.
func sealedAndActive(t *testing.T, dir string, layout segment.Layout) *Stream {
	t.Helper()
	s := must[*Stream](t)(Create(dir, Options{Schema: stampSchema, Capacity: 2048, Durability: Os, Layout: layout}))
	t.Cleanup(func() { _ = s.Close() })
	put(t, s, 2048)
	succeed(t, s.Seal())
	put(t, s, 3)
	return s
}

func errorOf[T any](_ T, err error) error { return err }

func panicError(f func()) (err error) {
	defer func() { err, _ = recover().(error) }()
	f()
	return nil
}

// keepSegment checks that g is readable, and returns a check that it no longer is.
func keepSegment(t *testing.T, g segment.Segment) (wantStale func()) {
	c := must[segment.Column[int64]](t)(segment.ColumnOf[int64](g, "ts"))
	v := must[segment.Values](t)(g.Values(segment.TimeField))
	check := func(want error) {
		errs := map[string]error{
			"Rows":         errorOf(g.Rows(nil, 0, 1)),
			"Record":       errorOf(g.Slice(0, 1).Record(nil, 0)),
			"ColumnOf":     errorOf(segment.ColumnOf[int64](g, "ts")),
			"Column.Slice": panicError(func() { c.Slice() }),
			"Values.Slice": panicError(func() { v.Slice() }),
			"Values.Copy":  panicError(func() { v.Copy(make([]byte, 8), 0) }),
		}
		if eager {
			errs["Column.At"] = panicError(func() { c.At(0) })
			errs["Values.At"] = panicError(func() { v.At(0) })
		}
		for name, err := range errs {
			if !errors.Is(err, want) {
				t.Errorf("%s at record %d: got %v, want %v", name, g.First(), err, want)
			}
		}
	}
	check(nil)
	return func() { check(ErrStale) }
}

func TestStaleBatch(t *testing.T) {
	s := sealedAndActive(t, t.TempDir(), segment.Columns)
	r := must[*Reader](t)(OpenReader(s.dir))
	snap := must[*Snapshot](t)(s.Snapshot())
	for name, batches := range map[string]iter.Seq2[Batch, error]{
		"Tail": s.Tail(t.Context(), 0), "Reader.Tail": r.Tail(t.Context(), 0),
		"Consume": Consume(t.Context(), s.dir, "c", ConsumeOptions{}),
		"Range":   snap.Range(0, snap.End()), "Backward": snap.Backward(0, snap.End()),
		"TimeRange": snap.TimeRange(math.MinInt64, math.MaxInt64),
	} {
		t.Run(name, func(t *testing.T) {
			var last Batch
			wantStale, left := func() {}, int(snap.End())
			for b, err := range batches {
				succeed(t, err)
				wantStale()
				last, wantStale = b, keepSegment(t, b.Segment())
				if left -= b.Len(); left == 0 {
					break
				}
			}
			wantStale()
			if rows, err := last.Rows(nil); !errors.Is(err, ErrStale) || rows != nil || last.Next().Seq != last.End() {
				t.Errorf("kept batch: %d bytes, %v, next %v", len(rows), err, last.Next())
			}
		})
	}
	succeed(t, errors.Join(snap.Close(), r.Close()))
}

func TestStaleAfterClose(t *testing.T) {
	for _, layout := range []segment.Layout{segment.Columns, segment.Rows, segment.Packed} {
		s := sealedAndActive(t, t.TempDir(), layout)
		snap := must[*Snapshot](t)(s.Snapshot())
		succeed(t, s.Close()) // a snapshot outlives its stream
		for p, _ := range snap.Parts(0, snap.End()) {
			defer keepSegment(t, must[segment.Segment](t)(p.Acquire()))()
			p.Release()
		}
		for b, _ := range snap.Range(0, 1) {
			wantStale := keepSegment(t, b.Segment())
			succeed(t, snap.Close())
			wantStale()
		}

		f := must[*segment.File](t)(segment.Open(filepath.Join(s.dir, segment.Name(0)), s.schema, s.tag))
		wantStale := keepSegment(t, must[segment.Segment](t)(f.Acquire()))
		f.Release()
		f.Evict()
		wantStale()
		if _, err := f.Record(nil, 0); !errors.Is(err, ErrStale) {
			t.Errorf("%v: File.Record: got %v, want ErrStale", layout, err)
		}
	}
}
