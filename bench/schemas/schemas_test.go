// Package schemas measures schema changes: the time of alter, and scans over several versions.
//
//	go test ./schemas -run - -bench . -benchtime 15x
package schemas

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"testing"
	"time"

	"example.com/ledger/bench/internal/measure"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

const batch = 1000

// changes lead from version 1 to version 3.
var changes = []schema.Change{
	{Widen: []schema.Field{{Name: "px", Kind: schema.I64, Scale: 2}}},
	{Add: []schema.NewField{{Field: schema.Field{Name: "fee", Kind: schema.I64, Scale: 8}, Default: 5}}},
}

func check(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

// create writes a sealed stream of n records in version 1 of the schema. The changes are made before the
// first record, or, if mixed, after each third. It returns a handle in version 3.
func create(b *testing.B, n int, layout segment.Layout, mixed bool) *stream.Stream {
	first, err := schema.New(0, schema.Field{Name: "px", Kind: schema.I32, Scale: 2},
		schema.Field{Name: "qty", Kind: schema.I32}, schema.Field{Name: "sym", Kind: schema.U16})
	check(b, err)
	s, err := stream.Create(filepath.Join(b.TempDir(), "s"),
		stream.Options{Schema: first, Durability: stream.Sealed, Layout: layout})
	check(b, err)
	b.Cleanup(func() { check(b, s.Close()) })
	rng, rows, done := rand.New(rand.NewPCG(1, 2)), make([]byte, batch*first.Width()), 0
	for at := 0; at < n; at += batch {
		for ; done < len(changes) && (!mixed || at >= (done+1)*n/3); done++ {
			_, err = s.Alter(stream.Change{Schema: &changes[done]})
			check(b, err)
		}
		for i := range batch {
			row := rows[i*first.Width():]
			schema.PutTime(row, int64(at+i)*1e6)
			for field, v := range []int64{6_400_000 + rng.Int64N(1000), 1 + rng.Int64N(500), rng.Int64N(8)} {
				check(b, first.PutInt(row, field, v))
			}
		}
		_, _, err = s.Append(rows)
		check(b, err)
	}
	check(b, s.Seal())
	s, err = s.WithSchema(s.Info().Versions().Newest().Schema)
	check(b, err)
	return s
}

// compare runs both functions in turns, and reports their median times and the median of second / first.
func compare(b *testing.B, unit string, first, second func()) {
	var took [2]measure.Series
	for b.Loop() {
		for i, f := range []func(){first, second} {
			start := time.Now()
			f()
			took[i] = append(took[i], time.Since(start).Seconds()*1e3)
		}
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(took[0].Median(), "first-ms")
	b.ReportMetric(took[1].Median(), "second-ms")
	b.ReportMetric(measure.Ratios(took[1], took[0]).Median(), unit)
}

// BenchmarkAlter renames a field at 10 thousand and at 10 million records, with one batch not yet sealed.
func BenchmarkAlter(b *testing.B) {
	alter := func(n int) func() {
		s, name, round := create(b, n, segment.Columns, false), "qty", 0
		rows := make([]byte, batch*s.Schema().Width())
		return func() {
			_, _, err := s.Append(rows)
			check(b, err)
			round++
			rename := schema.Rename{From: name, To: fmt.Sprint("qty", round)}
			_, err = s.Alter(stream.Change{Schema: &schema.Change{Rename: []schema.Rename{rename}}})
			check(b, err)
			name = rename.To
		}
	}
	compare(b, "time-10M/10k", alter(10_000), alter(10_000_000))
}

// BenchmarkScan reads 10 million records in three versions, and the same records in one. It reports the
// speed of the former over that of the latter.
func BenchmarkScan(b *testing.B) {
	run := func(by []string, aggs ...query.Agg) func(*testing.B, *stream.Snapshot) string {
		return func(b *testing.B, snap *stream.Snapshot) string {
			r, err := query.From(snap).By(by...).Workers(1).Run(b.Context(), aggs...)
			check(b, err)
			return r.At(0, r.Keys).String()
		}
	}
	scans := []struct {
		name string
		scan func(*testing.B, *stream.Snapshot) string
	}{
		{"unchanged-field", run(nil, query.Sum("qty"))},
		{"added-field", run(nil, query.Sum("fee"))},
		{"widened-field", run(nil, query.Sum("px"))},
		{"vwap", run(nil, query.VWAP("px", "qty"))},
		{"by-symbol", run([]string{"sym"}, query.VWAP("px", "qty"), query.Sum("fee"))},
		{"records", copyRecords},
	}
	for _, layout := range []segment.Layout{segment.Columns, segment.Packed} {
		b.Run(layout.String(), func(b *testing.B) {
			mixed, unmixed := snapshot(b, layout, true), snapshot(b, layout, false)
			for _, s := range scans {
				b.Run(s.name, func(b *testing.B) {
					if got, want := s.scan(b, mixed), s.scan(b, unmixed); got != want {
						b.Fatalf("mixed: %s; unmixed: %s", got, want)
					}
					compare(b, "speed-mixed/unmixed", func() { s.scan(b, mixed) }, func() { s.scan(b, unmixed) })
				})
			}
		})
	}
}

func snapshot(b *testing.B, layout segment.Layout, mixed bool) *stream.Snapshot {
	snap, err := create(b, 10_000_000, layout, mixed).Snapshot()
	check(b, err)
	b.Cleanup(func() { check(b, snap.Close()) })
	return snap
}

// copyRecords copies all records in row form, and returns the last one.
func copyRecords(b *testing.B, snap *stream.Snapshot) string {
	var rows []byte
	for records, err := range snap.Range(0, snap.End()) {
		check(b, err)
		rows, err = records.Rows(rows[:0])
		check(b, err)
	}
	return fmt.Sprintf("%x", rows[len(rows)-snap.Schema().Width():])
}
