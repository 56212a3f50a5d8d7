// Package readers measures the time from an append until another process has the record.
package readers

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"example.com/ledger/bench/internal/measure"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// A trial is one writer and one reading process.
type trial struct {
	job
	gap    time.Duration // between two records
	loaded bool          // a ring's writer also appends each record to a stream, which seals segments
	rest   bool          // the writer sleeps between records instead of watching the clock
}

func must(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

// open returns the function with which the trial's writer sends a record.
func (t trial) open(tb testing.TB) (send func(), closeAll func() error) {
	s, err := stream.Create(filepath.Join(t.Dir, "fills"),
		stream.Options{Schema: shapes.FillSchema(), Durability: stream.Os})
	must(tb, err)
	fills, err := stream.Bind[shapes.Fill](s)
	must(tb, err)
	r, unmap, err := mapRing(filepath.Join(t.Dir, "ring"))
	must(tb, err)
	batch := []shapes.Fill{{Px: 100, Qty: 1}}
	send = func() {
		batch[0].TS = nanotime()
		if t.Through == "ring" {
			r.put(batch[0])
		}
		if t.Through != "ring" || t.loaded {
			if _, _, err := fills.Append(batch); err != nil {
				tb.Fatal(err)
			}
		}
	}
	return send, func() error { return errors.Join(s.Close(), unmap()) }
}

func (t trial) run(tb testing.TB) (measured result) {
	t.Dir = tb.TempDir()
	send, closeAll := t.open(tb)
	defer func() { must(tb, errors.Join(closeAll(), os.RemoveAll(t.Dir))) }()
	send()

	encoded, err := json.Marshal(t.job)
	must(tb, err)
	reader := exec.CommandContext(tb.Context(), os.Args[0])
	reader.Env, reader.Stderr = append(os.Environ(), jobVariable+"="+string(encoded)), os.Stderr
	out, err := reader.StdoutPipe()
	must(tb, err)
	must(tb, reader.Start())
	answers := json.NewDecoder(out)
	must(tb, answers.Decode(&measured)) // it is ready

	due := nanotime()
	for range t.Records - 1 {
		if t.rest {
			time.Sleep(t.gap)
		}
		// After a pause of the machine the writer does not catch up, so the rate is never above the one asked for.
		for due += int64(t.gap); nanotime() < due; {
		}
		due = max(due, nanotime()-int64(t.gap)/2)
		send()
	}
	must(tb, answers.Decode(&measured))
	must(tb, reader.Wait())
	return measured
}

// BenchmarkLatency compares readers with a ring in shared memory that waits in the same way. At 100,000 records per
// second a trial has three rolls, and the 99th percentile is compared with that of a ring under the same load.
func BenchmarkLatency(b *testing.B) {
	for _, spin := range []bool{false, true} {
		for _, rate := range []int{100, 10_000, 100_000} {
			b.Run(fmt.Sprintf("spin=%v/rate=%d", spin, rate), func(b *testing.B) {
				records, readers := rate, []string{"ring", "stream", "store"}
				if rate == 100_000 {
					records, readers = 2*rate, append(readers, "loaded-ring")
				}
				compare(b, trial{Spin: spin, Records: records, gap: time.Second / time.Duration(rate)}, readers)
			})
		}
	}
}

func compare(b *testing.B, t trial, readers []string) {
	p50, p99 := map[string]measure.Series{}, map[string]measure.Series{}
	var allocations measure.Series
	for b.Loop() {
		for _, name := range readers {
			t.Through, t.loaded = name, name == "loaded-ring"
			if t.loaded {
				t.Through = "ring"
			}
			r := t.run(b)
			p50[name], p99[name] = append(p50[name], r.P50), append(p99[name], r.P99)
			if name == "stream" {
				allocations = append(allocations, r.Allocations)
			}
		}
	}
	b.ReportMetric(0, "ns/op")
	for _, name := range readers {
		b.ReportMetric(p50[name].Median(), name+"-p50-µs")
		b.ReportMetric(p99[name].Median(), name+"-p99-µs")
	}
	b.ReportMetric(allocations.Median(), "stream-allocs/record")
	b.ReportMetric(measure.Ratios(p50["stream"], p50["ring"]).Median(), "p50:stream/ring")
	b.ReportMetric(measure.Ratios(p50["store"], p50["ring"]).Median(), "p50:store/ring")
	if loaded := p99["loaded-ring"]; loaded != nil {
		b.ReportMetric(measure.Ratios(p99["stream"], loaded).Median(), "p99:stream/loaded-ring")
	}
}

// BenchmarkIdle reports the processor time of a reader that waits five seconds for a record.
func BenchmarkIdle(b *testing.B) {
	for _, through := range []string{"stream", "store"} {
		b.Run(through, func(b *testing.B) {
			var used measure.Series
			for b.Loop() {
				t := trial{Through: through, Records: 2, gap: 5 * time.Second, rest: true}
				used = append(used, t.run(b).CPU)
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(used.Median(), "%core")
		})
	}
}

// TestTrialsRun checks that every kind of reader gets its records.
func TestTrialsRun(t *testing.T) {
	for _, through := range []string{"ring", "stream", "store"} {
		for _, spin := range []bool{false, true} {
			r := trial{Through: through, Spin: spin, Records: 50, gap: 100 * time.Microsecond}.run(t)
			if r.P50 <= 0 || r.P99 < r.P50 {
				t.Errorf("%s, spinning %v: %+v", through, spin, r)
			}
		}
	}
}
