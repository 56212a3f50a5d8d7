package kernel

import (
	"math/rand/v2"
	"slices"
	"testing"
)

var vectorLengths = []int{0, 1, 3, 4, 15, 16, 17, 31, 32, 33, 63, 64, 65, 2048, 16389}

func checkWiden[T uint8 | uint16 | uint32, S int8 | int16 | int32](t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, n := range vectorLengths {
		src := make([]T, n+1)[1:] // unaligned
		want := map[bool][]uint64{}
		for i := range src {
			src[i] = T(r.Uint32())
			want[false], want[true] = append(want[false], uint64(src[i])), append(want[true], uint64(S(src[i])))
		}
		for _, isSigned := range []bool{false, true} {
			got := slices.Repeat([]uint64{7}, n+1)
			if Widen(got, src, isSigned); !slices.Equal(got, append(want[isSigned], 7)) {
				t.Errorf("%T of %d, signed %v: wrong values", src, n, isSigned)
			}
		}
	}
}

func TestWiden(t *testing.T) {
	checkWiden[uint8, int8](t)
	checkWiden[uint16, int16](t)
	checkWiden[uint32, int32](t)
}

func checkCombine[T Word](t *testing.T) {
	eachForm(func(r *rand.Rand, n int) {
		for k, op := range []byte("+-&|") {
			for target := range 3 { // a, b or another slice
				v := [3][]T{randomWords[T](r, n+1), randomWords[T](r, n+1), randomWords[T](r, n+1)}
				want := slices.Clone(v[target])
				for i := range n {
					a, b := v[0][i], v[1][i]
					want[i] = [...]T{a + b, a - b, a & b, a | b}[k]
				}
				if Combine(op, v[target][:n], v[0], v[1]); !slices.Equal(v[target], want) {
					t.Errorf("%c of %d into %T %d: wrong values", op, n, want, target)
				}
			}
		}
		places, src, base, radix := randomWords[uint16](r, n+1), randomWords[T](r, n), T(r.Uint64()), uint16(r.Uint32())
		want := slices.Clone(places)
		for i, x := range src {
			want[i] = want[i]*radix + uint16(x-base)
		}
		if AppendPlaces(places[:n], src, base, radix); !slices.Equal(places, want) {
			t.Errorf("AppendPlaces of %d %T: wrong values", n, src)
		}
	})
}

func TestCombine(t *testing.T) {
	checkCombine[uint8](t)
	checkCombine[uint16](t)
	checkCombine[uint32](t)
	checkCombine[uint64](t)
}

func TestProducts(t *testing.T) {
	eachForm(func(r *rand.Rand, n int) {
		a, b, radix, base := randomWords[uint64](r, n), randomWords[uint64](r, n), r.Uint32(), r.Uint64()
		products, digits := make([]uint64, n), make([]uint64, n)
		for i := range n {
			a[i], b[i] = uint64(int32(a[i])), uint64(int32(b[i]))
			products[i] = a[i] * b[i]
			digits[i] = products[i]%(1<<32)*uint64(radix) + b[i] - base
		}
		if MultiplySmall(a, a, b); !slices.Equal(a, products) {
			t.Errorf("MultiplySmall of %d: wrong values", n)
		}
		if AppendDigits(a, b, radix, base); !slices.Equal(a, digits) {
			t.Errorf("AppendDigits of %d: wrong values", n)
		}
	})
}

func TestMix(t *testing.T) {
	if got := MixOne(0x9e3779b97f4a7c15); got != 0xe220a8397b1dcdaf { // the first value of SplitMix64 from the seed 0
		t.Errorf("MixOne gives %#x", got)
	}
	eachForm(func(r *rand.Rand, n int) {
		a, b, want := randomWords[uint64](r, n), randomWords[uint64](r, n), make([]uint64, n)
		for i := range n {
			want[i] = MixOne(a[i] ^ b[i])
		}
		if Mix(a, b); !slices.Equal(a, want) {
			t.Errorf("%d values: wrong result", n)
		}
	})
}

func TestAbsoluteAndBlend(t *testing.T) {
	eachForm(func(r *rand.Rand, n int) {
		a, b, mask := randomWords[uint64](r, n), randomWords[uint64](r, n), randomWords[uint64](r, Words(n))
		clear(mask[:len(mask)/2])
		want := slices.Clone(b)
		for i, x := range a {
			if int64(x) < 0 {
				x = -x
			}
			if mask[i/64]>>(i%64)&1 == 1 {
				want[i] = x
			}
		}
		Absolute(a, a)
		if Blend(a, mask, a, b); !slices.Equal(a, want) {
			t.Errorf("%d values: wrong result", n)
		}
	})
}

func TestCellsOfLargeValues(t *testing.T) {
	eachForm(func(r *rand.Rand, n int) {
		keys, p, q, want := make([]uint16, n), make([]int64, n), make([]int64, n), uint64(0)
		for i := range n {
			p[i], q[i] = int64(r.Uint64()), int64(r.Uint64())
			want += uint64(p[i] * q[i])
		}
		cells, prices := new([TableSize]Pair), &[TableSize]Prices{NoPrices}
		AddCells(cells, keys, p, q)
		AddCandles(prices, cells, keys, p, q)
		if got := cells[0].Sum().Lo; got != 2*want ||
			n > 0 && prices[0] != (Prices{slices.Min(p), slices.Max(p), p[0], p[n-1]}) {
			t.Errorf("%d records: sum %d, want %d; prices %+v", n, got, 2*want, prices[0])
		}
	})
}

func checkDifferenceInRange[T uint32 | uint64](t *testing.T) {
	eachForm(func(r *rand.Rand, n int) {
		a, b, lo, span := randomWords[T](r, n), randomWords[T](r, n), T(r.Uint64()), T(r.Uint64())
		got, want := slices.Repeat([]uint64{7}, Words(n)+1), append(make([]uint64, Words(n)), 7)
		for i := range n {
			if edge := r.IntN(8); edge < 4 {
				a[i] = b[i] + lo + [...]T{^T(0), 0, span, span + 1}[edge]
			}
			if a[i]-b[i]-lo <= span {
				want[i/64] |= 1 << (i % 64)
			}
		}
		DifferenceInRange(got, a, b, lo, span)
		if !slices.Equal(got, want) {
			t.Errorf("%d of %T: wrong bits", n, a)
		}
	})
}

func TestDifferenceInRange(t *testing.T) {
	checkDifferenceInRange[uint32](t)
	checkDifferenceInRange[uint64](t)
}

// Most dividends are at or next to a point where the rounding changes.
func TestDivideSmall(t *testing.T) {
	eachForm(func(r *rand.Rand, n int) {
		a, b, want := make([]uint64, n), make([]uint64, n), make([]uint64, n)
		for i := range n {
			d := 1 + r.Int64N(DivideSmallMax-1)>>r.IntN(52)
			x := r.Int64N(DivideSmallMax) >> r.IntN(3)
			x = max(0, min(x/d*d+d/2+r.Int64N(3)-1, DivideSmallMax-1))
			q := x / d
			if twice := 2 * (x % d); twice > d || twice == d && q%2 == 1 {
				q++
			}
			sign := 1 - 2*r.Int64N(2)
			a[i], b[i], want[i] = uint64(sign*x), uint64(d), uint64(sign*q)
		}
		DivideSmall(a, a, b)
		if !slices.Equal(a, want) {
			t.Errorf("%d quotients: wrong values", n)
		}
	})
}

// Most dividends are at or next to a multiple of the divisor.
func TestRemainder(t *testing.T) {
	eachForm(func(r *rand.Rand, n int) {
		for _, largest := range []int64{1000, remainderSmallMax - 1, 1 << 62} {
			d := 1 + r.Int64N(largest)>>r.IntN(52)
			a, want := make([]uint64, n), make([]uint64, n)
			for i := range n {
				x := min(r.Int64N(largest)/d*d+r.Int64N(3)-1, largest) * (1 - 2*r.Int64N(2))
				a[i], want[i] = uint64(x), uint64(x%d)
			}
			Remainder(a, a, uint64(d), float64(largest))
			if !slices.Equal(a, want) {
				t.Errorf("%d values up to %d: wrong remainders of %d", n, largest, d)
			}
		}
	})
}
