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

func TestCombine(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	for _, n := range vectorLengths {
		for k, op := range []byte("+-&|") {
			for target := range 3 { // a, b or another slice
				v, want := [3][]uint64{}, []uint64{}
				for range n + 1 {
					a, b := r.Uint64(), r.Uint64()
					v[0], v[1], v[2] = append(v[0], a), append(v[1], b), append(v[2], 7)
					want = append(want, [...]uint64{a + b, a - b, a & b, a | b}[k])
				}
				want[n] = v[target][n]
				if Combine(op, v[target][:n], v[0], v[1]); !slices.Equal(v[target], want) {
					t.Errorf("%c of %d into slice %d: wrong values", op, n, target)
				}
			}
		}
	}
}
