package stream

import (
	"fmt"
	"iter"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/internal/format/index"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/segment"
)

// TestPartsAt: a filter on times yields what Parts does, gaps included, but for the files whose times are
// outside, and counts those.
func TestPartsAt(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	all := 0
	for range 2000 {
		snap, end := &Snapshot{v: &version{}}, uint64(0)
		snap.counted = &snap.stats
		for range 1 + r.IntN(8) {
			first := end
			if r.IntN(4) == 0 {
				end += 3
				snap.v.drops = append(snap.v.drops, metafile.Drop{From: first, To: end})
				continue
			}
			end += 1 + r.Uint64N(4)
			from := r.Int64N(10)
			snap.v.files = append(snap.v.files, sealed{File: new(segment.File), first: first, end: end,
				min: from, max: from + r.Int64N(5)})
		}
		snap.end = r.Uint64N(end + 1)
		from, to := Seq(r.Uint64N(end+1)), Seq(r.Uint64N(end+2))
		lo := r.Int64N(12)
		hi := lo + r.Int64N(4)

		within := func(i int) bool { f := &snap.v.files[i]; return f.min <= hi && f.max >= lo }
		want, outside := list(snap.Parts(from, to), within)
		passed := 0
		got, more := list(partsAt(snap, from, to, lo, hi, &passed), within)
		if !slices.Equal(got, want) || passed != outside || more != 0 {
			t.Fatalf("[%d, %d) at %d to %d: %v and %d passed over, %d not; want %v and %d",
				from, to, lo, hi, got, passed, more, want, outside)
		}
		if uncounted, _ := list(partsAt(snap, from, to, lo, hi, nil), within); !slices.Equal(uncounted, want) {
			t.Fatalf("without a counter: %v, want %v", uncounted, want)
		}
		if n := snap.Stats().SegmentsSkipped; n != 2*passed {
			t.Fatalf("Stats has %d skipped, want %d", n, 2*passed)
		}
		all += passed
		if _, n := list(partsAt(snap, from, to, math.MinInt64, math.MaxInt64, nil), within); n != outside {
			t.Fatalf("%d files are outside, want %d", n, outside)
		}
	}
	if all == 0 {
		t.Fatal("no file was passed over")
	}
}

// list returns the parts that are within, and errors, as text, and the number of the others.
func list(parts iter.Seq2[Part, error], within func(file int) bool) (out []string, others int) {
	for p, err := range parts {
		if err == nil && !within(p.index) {
			others++
			continue
		}
		out = append(out, fmt.Sprint(p.First, p.End, p.index, err))
	}
	return out, others
}

func partsAt(snap *Snapshot, from, to Seq, first, last int64, passed *int) iter.Seq2[Part, error] {
	return snapshotAPI{}.PartsWhere(snap, from, to,
		index.Filter{First: first, Last: last, Passed: passed}, func(Part) bool { return true })
}
