package index

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/internal/base/disk"
)

const benchRecords, benchSegments = 1 << 16, 300

// benchKeys has the ID of a record, by its number.
var benchKeys = map[string]func(seq uint64) uint64{
	"counters": func(seq uint64) uint64 { return seq },
	"random":   func(uint64) uint64 { return rand.Uint64() },
	"repeated": func(seq uint64) uint64 { return seq/3000*1000 + seq%1000 }, // each three times
}

// aged is a stream in which every listed segment exists.
type aged struct{}

func (aged) Holds(Segment) bool     { return true }
func (aged) State(_, _ uint64) any  { return nil }
func (aged) Local(_, _ uint64) bool { return true }

// benchModel returns the segments that buildAged repeats.
func benchModel(keyOf func(uint64) uint64) model {
	m := make(model, fanIn)
	for seq := range uint64(fanIn * benchRecords) {
		m[seq/benchRecords] = append(m[seq/benchRecords], keyOf(seq))
	}
	return m
}

// agedBuilder returns a function that builds an index in a new directory.
func agedBuilder(b *testing.B, m model) func() Place {
	rows := make([]func(*Builder, Segment) error, len(m))
	for i := range m {
		g := m.records(i)
		rows[i] = func(into *Builder, s Segment) error { return into.Add(s, g) }
	}
	return func() Place {
		p := Place{FS: disk.OS(), Dir: b.TempDir(), Awaited: true}
		check(b, p.FS.Mkdir(p.folder()))
		into := &Builder{Place: p, Cache: new(Cache), Source: aged{}, Fields: 1, Capacity: benchRecords, Pause: noPause}
		for i := range benchSegments {
			check(b, rows[i%len(rows)](into, Segment{First: uint64(i) * benchRecords, Count: benchRecords}))
			check(b, into.Step())
		}
		check(b, into.Finish())
		return p
	}
}

func BenchmarkBuild(b *testing.B) {
	for name, keyOf := range benchKeys {
		b.Run("ids="+name, func(b *testing.B) {
			build := agedBuilder(b, benchModel(keyOf))
			var bytes int64
			for b.Loop() {
				_, bytes = new(Cache).View(build(), aged{}).Coverage(1)
			}
			const records = benchRecords * benchSegments
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/records, "ns/record")
			b.ReportMetric(float64(bytes)/records, "B/record")
		})
	}
}

func BenchmarkSearch(b *testing.B) {
	var c Cache
	defer c.Close()
	p := agedBuilder(b, benchModel(benchKeys["random"]))()
	for name, ids := range map[string]int{"1": 1, "10000": 10_000} {
		b.Run("ids="+name, func(b *testing.B) {
			hashes := make([]uint64, ids)
			for b.Loop() {
				for i := range hashes {
					hashes[i] = rand.Uint64()
				}
				slices.Sort(hashes)
				l := c.View(p, aged{}).Lookup(&Match{Hashes: hashes})
				for seq := uint64(0); seq < benchRecords*benchSegments; {
					to, _ := l.Skip(seq, math.MaxUint64)
					seq = max(to, seq+benchRecords)
				}
			}
		})
	}
}
