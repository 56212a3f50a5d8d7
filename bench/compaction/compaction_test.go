// Package compaction measures compaction by key: the speed and memory of a pass, its effect on appends, and
// the disk space of a stream that is compacted in the background.
package compaction

import (
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

const (
	perSegment = stream.CapacityDefault
	// targetRate is the least number of records per second that a pass must read on one core.
	targetRate = 5e6
)

func check(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

// A book is a stream of updates to random orders.
type book struct {
	*stream.Stream
	b    *testing.B
	keys int
	rng  *rand.Rand
	rows []byte
}

func newBook(b *testing.B, keys int, manual bool) *book {
	s, err := stream.Create(b.TempDir(), stream.Options{Schema: shapes.OrderSchema(), Durability: stream.Sealed,
		Compaction: stream.Compaction{Key: "order", Tombstone: "qty == 0", Manual: manual}})
	check(b, err)
	b.Cleanup(func() { check(b, s.Close()) })
	return &book{Stream: s, b: b, keys: keys, rng: rand.New(rand.NewPCG(34, 34))}
}

// batch returns n updates, which are valid until the next call.
func (k *book) batch(n int) []byte {
	s := k.Schema()
	order, _ := s.Index("order")
	qty, _ := s.Index("qty")
	k.rows = slices.Grow(k.rows[:0], n*s.Width())[:n*s.Width()]
	for row := range slices.Chunk(k.rows, s.Width()) {
		schema.PutTime(row, 1)
		_ = s.PutInt(row, order, int64(k.rng.IntN(k.keys))) // both values fit
		_ = s.PutInt(row, qty, 1+k.rng.Int64N(100))
	}
	return k.rows
}

func (k *book) fill(records int) {
	for range records / 4096 {
		_, _, err := k.Append(k.batch(4096))
		check(k.b, err)
	}
	check(k.b, k.Seal())
}

func median[T float64 | time.Duration](values []T) T {
	slices.Sort(values)
	return values[len(values)/2]
}

// BenchmarkPass merges four million new records into a base on one core, including the syncs. x-target must
// be at least 1. MiB-allocated is everything that one pass allocates, which bounds its peak.
func BenchmarkPass(b *testing.B) {
	const records = 64 * perSegment
	for _, keys := range []int{1000, 100_000, 1_000_000} {
		b.Run(fmt.Sprint(keys, "-keys"), func(b *testing.B) {
			k := newBook(b, keys, true)
			var rates, allocated []float64
			for b.Loop() {
				k.fill(records)
				var before, after runtime.MemStats
				procs := runtime.GOMAXPROCS(1)
				runtime.ReadMemStats(&before)
				began := time.Now()
				report, err := k.Compact(b.Context())
				took := time.Since(began)
				runtime.ReadMemStats(&after)
				runtime.GOMAXPROCS(procs)
				check(b, err)
				rates = append(rates, float64(report.Segments*perSegment)/took.Seconds())
				allocated = append(allocated, float64(after.TotalAlloc-before.TotalAlloc)/(1<<20))
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(median(rates)/1e6, "Mrecords/s")
			b.ReportMetric(median(rates)/targetRate, "x-target")
			b.ReportMetric(slices.Max(allocated), "MiB-allocated")
		})
	}
}

// appendP50 appends one record every 10 µs until done, and returns the median time of an append.
func (k *book) appendP50(done func(appends int) bool) time.Duration {
	var times []time.Duration
	for next := time.Now(); len(times) == 0 || !done(len(times)); {
		row := k.batch(1)
		began := time.Now()
		for began.Before(next) {
			began = time.Now()
		}
		_, _, err := k.Append(row)
		times, next = append(times, time.Since(began)), began.Add(10*time.Microsecond)
		check(k.b, err)
	}
	return median(times)
}

// BenchmarkAppend compares the median append during a pass with the one just before. p50-ratio must be at
// most 1.05. It needs two idle cores.
func BenchmarkAppend(b *testing.B) {
	k := newBook(b, 100_000, true)
	var ratios []float64
	var quiet []time.Duration
	for b.Loop() {
		k.fill(64 * perSegment)
		before := k.appendP50(func(appends int) bool { return appends == 10_000 })
		result := make(chan error, 1)
		go func() {
			_, err := k.Compact(b.Context())
			result <- err
		}()
		during := k.appendP50(func(int) bool { return len(result) > 0 })
		check(b, <-result)
		ratios, quiet = append(ratios, float64(during)/float64(before)), append(quiet, before)
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(float64(median(quiet)), "ns-p50-quiet")
	b.ReportMetric(median(ratios), "p50-ratio")
}

// diskUse returns the bytes of all base files and of all but the two newest sealed segments.
func (k *book) diskUse() (bytes int64) {
	entries, err := os.ReadDir(k.Info().Dir)
	check(k.b, err)
	newest := 2
	for _, e := range slices.Backward(entries) {
		isSegment := strings.HasSuffix(e.Name(), ".seg")
		if isSegment && newest > 0 {
			newest--
		} else if info, err := e.Info(); err == nil && (isSegment || strings.Contains(e.Name(), ".base")) {
			bytes += info.Size()
		}
	}
	return bytes
}

// BenchmarkDisk appends a million records per second to half a million keys, with background passes.
// x-live-set is the peak disk use besides the newest segments, and must be at most 3.
func BenchmarkDisk(b *testing.B) {
	k := newBook(b, 500_000, false)
	peak := int64(0)
	for b.Loop() {
		began := time.Now()
		for i := range 1000 {
			time.Sleep(time.Until(began.Add(time.Duration(i) * time.Millisecond)))
			_, _, err := k.Append(k.batch(1000))
			check(b, err)
			peak = max(peak, k.diskUse())
		}
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(float64(peak)/float64(k.keys*k.Schema().Width()), "x-live-set")
}
