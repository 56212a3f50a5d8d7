package kernel

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// eachForm runs f for every length, with assembly and without.
func eachForm(f func(r *rand.Rand, n int)) {
	for _, simd := range []bool{true, false} {
		was, r := SetFast(simd), rand.New(rand.NewPCG(5, 6))
		for _, n := range append([]int{71, 72, 512, 1025}, vectorLengths...) {
			f(r, n)
		}
		SetFast(was)
	}
}

func randomWords[T Word](r *rand.Rand, n int) []T {
	out := make([]T, n+1)[1:] // unaligned
	for i := range out {
		out[i] = T(r.Uint64())
	}
	return out
}

var tableSizes = []int{3, CachedBytes / 3}

func TestLanes(t *testing.T) {
	longtest.Sequential(t)
	eachForm(func(r *rand.Rand, n int) {
		for _, size := range tableSizes {
			rows, ids, values, flip := make([]uint64, 4*size), make([]uint32, n), randomWords[uint64](r, n), r.Uint64()
			for i := 2; i < len(rows); i += 4 {
				rows[i] = math.MaxUint64
			}
			want := slices.Clone(rows)
			for i := range ids {
				ids[i], values[i] = uint32(r.IntN(size)), uint64(int64(values[i])>>16)
				w := want[4*ids[i]:]
				w[0], w[1], w[2], w[3] = w[0]+1, w[1]+values[i], min(w[2], values[i]^flip), max(w[3], values[i]^flip)
			}
			Lane{rows, 4}.Count(ids)
			added := Lane{rows[1:], 4}.Add(ids, values)
			Lane{rows[2:], 4}.Min(ids, values, flip)
			Lane{rows[3:], 4}.Max(ids, values, flip)
			if added != n || !slices.Equal(rows, want) {
				t.Fatalf("%d values in %d rows: %d added, or wrong rows", n, size, added)
			}
		}
	})
}

func TestLanesStopAtOverflowAndMismatch(t *testing.T) {
	eachForm(func(r *rand.Rand, _ int) {
		for _, size := range tableSizes {
			const n = 200
			stop, sign := r.IntN(n), int64(1-2*r.IntN(2))
			l, ids := Lane{make([]uint64, size), 1}, slices.Repeat([]uint32{1}, n)
			full := uint64(math.MaxInt64) + uint64(1-sign)/2
			l.Rows[1] = full - uint64(sign*int64(stop))
			if got := l.Add(ids, slices.Repeat([]uint64{uint64(sign)}, n)); got != stop || l.Rows[1] != full {
				t.Fatalf("Add stopped at %d with %x, want %d with %x", got, l.Rows[1], stop, full)
			}
			values := slices.Repeat([]uint64{full}, n)
			for i := range stop {
				if r.IntN(2) == 0 {
					ids[i], values[i] = math.MaxUint32, 5
				}
			}
			values[stop]++
			if got := l.Match(ids, values); got != stop {
				t.Fatalf("Match = %d, want %d", got, stop)
			}
		}
	})
}

func TestLookUp(t *testing.T) {
	eachForm(func(r *rand.Rand, n int) {
		for _, size := range tableSizes {
			index, at, want, base := make([]uint32, size+1), make([]uint64, n), make([]uint32, n), r.Uint64()
			for i := range size {
				index[i] = uint32(size - i)
			}
			for i := range at {
				p := r.IntN(size)
				at[i], want[i] = base+uint64(p), uint32(size-p-1)
			}
			outside := n > 0 && r.IntN(2) == 0
			if i := r.IntN(n + 1); outside {
				at[i%n], want[i%n] = base-1-r.Uint64N(2)<<62, math.MaxUint32
			}
			got := make([]uint32, n)
			if missing := LookUp(got, index, at, base); missing != outside || !slices.Equal(got, want) {
				t.Fatalf("%d of %d: missing is %v, or wrong ids", n, size, missing)
			}
		}
	})
}

func TestNearest(t *testing.T) {
	eachForm(func(r *rand.Rand, n int) {
		values, buckets, want := randomWords[uint64](r, n), make([]*Bucket, n), make([]uint64, n)
		for i := range buckets {
			buckets[i], want[i] = (*Bucket)(randomWords[uint64](r, 4)), r.Uint64N(1000)
			buckets[i][r.IntN(4)] = values[i] ^ want[i]
		}
		if Nearest(values, buckets); !slices.Equal(values, want) {
			t.Fatalf("%d values: wrong result", n)
		}
	})
}
