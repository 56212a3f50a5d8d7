package packed

import (
	"fmt"
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"
	"unsafe"

	"example.com/ledger/internal/base/kernel"
)

// bothWays runs f with assembly, where there is any, and without.
func bothWays(t *testing.T, f func(t *testing.T)) {
	was := fast
	defer func() { fast = was }()
	t.Run("fast", f)
	fast = false
	t.Run("portable", f)
}

// blockOf makes values whose differences from base have up to width bits, the
// smallest and the largest among them.
func blockOf[T kernel.Word](r *rand.Rand, base T, width int) []T {
	largest := T(1)<<width - 1
	v := make([]T, Block)
	for style, i := r.IntN(3), 0; i < Block; i++ {
		switch {
		case style == 0:
			v[i] = base + T(r.Uint64())&largest
		case style == 1 || r.IntN(2) == 0:
			v[i] = base + largest
		default:
			v[i] = base
		}
	}
	v[r.IntN(Block/2)], v[Block/2+r.IntN(Block/2)] = base, base+largest
	return v
}

// bytes returns values as they are stored.
func bytes[T kernel.Word](v []T) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(&v[0])), len(v)*bitsOf[T]()/8)
}

// checkPack packs blocks of every width, and reads them in all ways.
func checkPack[T kernel.Word](t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	size := bitsOf[T]()
	for _, w := range widths {
		if w > size {
			break
		}
		largest := T(1)<<w - 1
		for _, base := range []T{0, kernel.Top[T](), ^T(0) - largest, T(0) - largest/2 - 1, T(r.Uint64())} {
			for range 3 {
				what := fmt.Sprintf("%d of %d bits from %d", w, size, base)
				want := blockOf(r, base, w)
				// What follows must be left alone.
				words, got := make([]T, Block*w/size+1), make([]T, Block+1)
				words[Block*w/size], got[Block] = 77, 77
				Pack(bytes(words), bytes(want), uint64(base), w, size)
				v := View{Bits: bytes(words)[:Size(w)], Width: w, Size: size, Min: int64(base)}
				v.Unpack(bytes(got), uint64(base))
				if !slices.Equal(got[:Block], want) || got[Block] != 77 || words[Block*w/size] != 77 {
					t.Fatalf("%s: unpacked %v and %d, %d; want %v", what, got[:Block], got[Block],
						words[Block*w/size], want)
				}
				for i, x := range want {
					if y := T(v.Value(i)) + T(v.Base()); y != x {
						t.Fatalf("%s: value %d is %d by itself, want %d", what, i, y, x)
					}
				}
				if plain := make([]T, Block*w/size); w > 0 && w < size {
					packGo(plain, want, base, w)
					if !slices.Equal(plain, words[:len(plain)]) {
						t.Fatalf("%s: packed otherwise than by plain Go", what)
					}
				}
				checkRanges(t, v, want, r)
			}
		}
	}
}

// checkRanges compares packed values with ranges, the widest and the narrowest among them.
func checkRanges[T kernel.Word](t *testing.T, v View, want []T, r *rand.Rand) {
	t.Helper()
	largest := uint64(1)<<v.Width - 1
	some, more := r.Uint64()&largest, r.Uint64()&largest
	for _, x := range [][2]uint64{{0, largest}, {0, 0}, {largest, largest}, {min(some, more), max(some, more)},
		{some, some}, {0, some}, {some, largest}} {
		var mask [Block / 64]uint64
		mask[3] = r.Uint64() // of before
		v.InRange(&mask, x[0], x[1]-x[0])
		for i, y := range want {
			less := uint64(y - T(v.Base()))
			if in := x[0] <= less && less <= x[1]; mask[i/64]>>(i%64)&1 == 1 != in {
				t.Fatalf("%d of %d bits: %d from %d to %d: %v", v.Width, v.Size, less, x[0], x[1], !in)
			}
		}
	}
}

// TestPack: each width of each size comes back, with the extremes of differences
// and of bases, and assembly packs the same bits as plain Go.
func TestPack(t *testing.T) {
	bothWays(t, func(t *testing.T) {
		checkPack[uint8](t)
		checkPack[uint16](t)
		checkPack[uint32](t)
		checkPack[uint64](t)
	})
}

// TestWidth: a width holds what it is for, and is Valid.
func TestWidth(t *testing.T) {
	for _, size := range []int{8, 16, 32, 64} {
		for need := 0; need <= size; need++ {
			if w := Width(need, size); w < need || !Valid(w, size) {
				t.Errorf("%d of %d bits get %d, valid %v", need, size, w, Valid(w, size))
			}
		}
	}
	if Valid(12, 8) || Valid(3, 64) || Valid(-1, 8) {
		t.Error("a width that is none, or too large, is valid")
	}
}

// TestDot: sums over packed values are exact at every pair of widths that is Small, with
// all of them at their largest, too.
func TestDot(t *testing.T) {
	bothWays(t, func(t *testing.T) {
		r := rand.New(rand.NewPCG(2, 2))
		for _, most := range [][2]uint32{{0, 0}, {1, 1<<15 - 1}, {1<<15 - 1, 1<<10 - 1}, {1 << 10, 1<<15 - 1},
			{1<<12 - 1, 1<<12 - 1}, {5792, 5793}, {77, 3}, {15, 255}, {3, 0}} {
			if !Small(uint64(most[0]), uint64(most[1])) {
				t.Fatalf("%v aren't small", most)
			}
			a, b := make([]uint32, Block), make([]uint32, Block)
			for i := range a {
				a[i], b[i] = most[0], most[1]
			}
			checkDot(t, a, b, r)
			for i := range a {
				a[i], b[i] = uint32(r.Uint64N(uint64(most[0])+1)), uint32(r.Uint64N(uint64(most[1])+1))
			}
			checkDot(t, a, b, r)
		}
	})
	for _, most := range [][2]uint64{{1 << 15, 1}, {0, 1 << 15}, {5793, 5793}, {1 << 32, 1 << 32}} {
		if Small(most[0], most[1]) {
			t.Errorf("%v are small", most)
		}
	}
}

// viewOf packs values of 32 bits that are their own differences.
func viewOf(v []uint32) *View {
	w := Width(bits.Len32(slices.Max(v)), 32)
	words := make([]uint32, Block*w/32+1)
	Pack(bytes(words), bytes(v), 0, w, 32)
	return &View{Bits: bytes(words)[:Size(w)], Width: w, Size: 32}
}

func checkDot(t *testing.T, a, b []uint32, r *rand.Rand) {
	t.Helper()
	some := new([Block / 64]uint64)
	for i := range some {
		some[i] = r.Uint64() & -uint64(i%3)
	}
	for _, mask := range []*[Block / 64]uint64{nil, some, new([Block / 64]uint64)} {
		var want [3]int64
		for i, x := range a {
			if mask == nil || mask[i/64]>>(i%64)&1 == 1 {
				x, y := int64(x), int64(b[i])
				want = [3]int64{want[0] + x, want[1] + y, want[2] + x*y}
			}
		}
		if sa, sb, ab := Dot(viewOf(a), viewOf(b), mask, new([2]Pairs)); want != [3]int64{sa, sb, ab} {
			t.Fatalf("mask %x: %d, %d, %d; want %d", mask, sa, sb, ab, want)
		}
	}
}
