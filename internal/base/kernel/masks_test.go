package kernel

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestBitmap(t *testing.T) {
	eachForm(func(r *rand.Rand, n int) {
		for _, b := range []Bitmap{{Factor: 1, Last: 900}, {Factor: r.Uint64(), Shift: 54, Last: 1023}} {
			b.Base, b.Words = r.Uint64(), randomWords[uint64](r, int(b.Last/64+1))
			src, want, got := make([]uint64, n), make([]uint64, Words(n)), randomWords[uint64](r, Words(n))
			for i := range src {
				offset := r.Uint64N(1100) - 100
				at := min(offset*b.Factor>>b.Shift, b.Last)
				src[i] = b.Base + offset
				want[i/64] |= b.Words[at/64] >> (at % 64) & 1 << (i % 64)
			}
			if b.Test(got, src); !slices.Equal(got, want) {
				t.Fatalf("%d values, factor %d: wrong mask", n, b.Factor)
			}
		}
	})
}

// checkSelection compares Select, Take and SumMasked with a loop, for masks of several densities.
func checkSelection[T Word](t *testing.T) {
	eachForm(func(r *rand.Rand, n int) {
		for _, density := range []func(i int) int{
			func(int) int { return 1 }, func(int) int { return 2 }, func(int) int { return 300 },
			func(i int) int { return 1 + 5000*max(0, 1-i/2048) }, // sparse only where it is sampled
		} {
			src, mask := randomWords[T](r, n), slices.Repeat([]uint64{1<<64 - 1}, Words(n))
			at, values, sum := []uint32{77}, []T{}, int64(0)
			for i, x := range src {
				if r.IntN(density(i)) == 0 {
					at, values, sum = append(at, uint32(i)), append(values, x), sum+signed(x)
				} else {
					mask[i/64] &^= 1 << (i % 64)
				}
			}
			taken := make([]T, len(values))
			Take(taken, src, at[1:])
			if !slices.Equal(Select([]uint32{77}, mask, n), at) || !slices.Equal(taken, values) {
				t.Fatalf("%T of %d: wrong positions or values", src, n)
			}
			if got := SumMasked(src, mask, true); got != sum {
				t.Fatalf("%T of %d: sum %d, want %d", src, n, got, sum)
			}
		}
	})
}

func TestSelections(t *testing.T) {
	checkSelection[uint8](t)
	checkSelection[uint16](t)
	checkSelection[uint32](t)
	checkSelection[uint64](t)
}
