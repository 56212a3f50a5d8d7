package parquet

import (
	"errors"
	"io"
	"math"
	"strings"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

func TestNanosOfTakenNames(t *testing.T) {
	s, err := schema.New(schema.Nanosecond, schema.Field{Name: "ts_ns", Kind: schema.U8},
		schema.Field{Name: "ts_ns_", Kind: schema.U8}, schema.Field{Name: "venue_ts", Kind: schema.I64})
	if err != nil {
		t.Fatal(err)
	}
	recs := records(s, 0, 10, 10)
	const old = "seq ts ts_ns ts_ns_ venue_ts venue_ts_ns"
	for want, o := range map[string]Options{
		old:               {Iceberg: true},
		old + " ts_ns__":  {Portable: true},
		"ts ts_ns__":      {Iceberg: true, AllNanos: true, Columns: []string{"ts"}},
		"ts_ns ts_ns_ ts": {AllNanos: true, Columns: []string{"ts_ns", "ts_ns_", "ts"}},
	} {
		all := table(t, write(t, s, recs, o))
		var names []string
		for i, f := range all.Schema().Fields() {
			names = append(names, f.Name)
			got := number(t, all.Column(i).Data().Chunk(0), 0)
			if f.Name == "ts_ns__" && got.Int64() != schema.Time(recs) {
				t.Errorf("ts_ns__ is %v, want %d", got, schema.Time(recs))
			}
		}
		if got := strings.Join(names, " "); got != want {
			t.Errorf("columns %s, want %s", got, want)
		}
		all.Release()
	}
}

func TestPortableRefusesTimesOutOfRange(t *testing.T) {
	s, err := schema.New(schema.Millisecond, schema.Field{Name: "expiry_ts", Kind: schema.I64})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		ms   int64
		o    Options
		want error
	}{
		{math.MaxInt64 / 1000, Options{Portable: true}, nil},
		{math.MaxInt64/1000 + 1, Options{Portable: true}, ErrTimeRange},
		{math.MinInt64, Options{Portable: true}, ErrTimeRange},
		{math.MaxInt64, Options{Portable: true, Nulls: map[string]int64{"expiry_ts": math.MaxInt64}}, nil},
		{math.MaxInt64, Options{Iceberg: true}, nil},
	} {
		rec := make([]byte, s.Width())
		w, err := NewWriter(io.Discard, s, c.o)
		if err := errors.Join(err, s.PutInt(rec, 0, c.ms)); err != nil {
			t.Fatal(err)
		}
		if err := w.Write(segment.FromRows(s, 0, rec), nil); !errors.Is(err, c.want) {
			t.Errorf("%d ms with %+v: %v, want %v", c.ms, c.o, err, c.want)
		}
	}
}
