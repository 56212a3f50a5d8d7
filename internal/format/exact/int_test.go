package exact

import (
	"math"
	"math/big"
	"testing"

	"pgregory.net/rapid"
)

var edges = []uint64{0, 1, 2, math.MaxUint64, math.MaxInt64, 1 << 63, 1<<63 + 1, 1 << 32, 1<<31 - 1}

func edgy() *rapid.Generator[uint64] {
	return rapid.OneOf(rapid.SampledFrom(edges), rapid.Uint64())
}

func bigBits(v uint64, isSigned bool) *big.Int {
	if isSigned {
		return big.NewInt(int64(v))
	}
	return new(big.Int).SetUint64(v)
}

// TestWide does the same sums with Int and with math/big.
func TestWide(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var w Int
		want := new(big.Int)
		for range rapid.IntRange(1, 30).Draw(t, "steps") {
			a, b := edgy().Draw(t, "a"), edgy().Draw(t, "b")
			as, bs := rapid.Bool().Draw(t, "a signed"), rapid.Bool().Draw(t, "b signed")
			switch rapid.IntRange(0, 2).Draw(t, "op") {
			case 0:
				w.AddMul(a, b, as, bs)
				want.Add(want, new(big.Int).Mul(bigBits(a, as), bigBits(b, bs)))
			case 1:
				w.Add(FromBits(a, as))
				want.Add(want, bigBits(a, as))
			case 2:
				w.AddInt(int64(a))
				want.Add(want, big.NewInt(int64(a)))
			}
			if w.Big().Cmp(want) != 0 || w.Sign() != want.Sign() || FromBig(want) != w {
				t.Fatalf("got %v (sign %d), want %v", w.Big(), w.Sign(), want)
			}
			if n := w.Neg(); n.Big().Cmp(new(big.Int).Neg(want)) != 0 {
				t.Fatalf("-%v = %v", want, n.Big())
			}
			o := FromBits(b, bs)
			if w.Cmp(o) != want.Cmp(o.Big()) || o.Cmp(w) != o.Big().Cmp(want) {
				t.Fatalf("%v against %v: %d", want, o.Big(), w.Cmp(o))
			}
			v, ok := w.Int64()
			if ok != want.IsInt64() || ok && v != want.Int64() {
				t.Fatalf("%v as int64: %d, %v", want, v, ok)
			}
		}
	})
}

func TestWideDecimalsAgreeWithBig(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := Int{edgy().Draw(t, "low"), edgy().Draw(t, "middle"), edgy().Draw(t, "high")}
		if rapid.Bool().Draw(t, "has many zeros") {
			n = rapid.SampledFrom(PowersOfTen[:]).Draw(t, "power")
			n.AddInt(rapid.Int64Range(-1, 1).Draw(t, "beside"))
		}
		scale := rapid.Uint8Max(20).Draw(t, "scale")
		want := new(big.Rat).SetFrac(n.Big(), PowersOfTen[scale].Big()).FloatString(int(scale))
		if got := string(n.AppendDecimal([]byte("x"), scale)); got != "x"+want {
			t.Fatalf("got %s, want x%s", got, want)
		}
	})
}

func TestFloatOfSumIsNear(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := Int{edgy().Draw(t, "low"), edgy().Draw(t, "middle"), uint64(int64(edgy().Draw(t, "high")) >> 2)}
		v := int64(edgy().Draw(t, "addend"))
		want, _ := new(big.Int).Add(n.Big(), big.NewInt(v)).Float64()
		if got := n.FloatOfSum(v); math.Abs(got-want) > 0x1p-50*math.Abs(want) {
			t.Fatalf("%v + %d is %g, want %g", n.Big(), v, got, want)
		}
		small := Of(v)
		if got := small.FloatOfSum(0); got != float64(v) || small.Approximate() != math.Abs(float64(v)) {
			t.Fatalf("%d is %g, with the magnitude %g", v, got, small.Approximate())
		}
	})
}
