package digits

import (
	"math"
	"math/big"
	"math/rand/v2"
	"testing"
)

func TestMatchesBigRationals(t *testing.T) {
	values := []uint64{math.MaxUint64, math.MaxInt64, 1 << 63}
	for i, p := 0, uint64(1); i < 20; i, p = i+1, p*10 {
		values = append(values, p-1, p, p+1, -p)
	}
	random := rand.New(rand.NewPCG(1, 2))
	for i := range 256 {
		values = append(values, random.Uint64()>>(i%64))
	}
	for scale, unit := uint8(0), int64(1); scale <= 18; scale, unit = scale+1, unit*10 {
		for _, v := range values {
			want := new(big.Rat).SetFrac(new(big.Int).SetUint64(v), big.NewInt(unit)).FloatString(int(scale))
			if got := string(AppendUint([]byte("x"), v, scale)); got != "x"+want {
				t.Fatalf("got %s, want x%s", got, want)
			}
			want = big.NewRat(int64(v), unit).FloatString(int(scale))
			if got := string(AppendInt([]byte("x"), int64(v), scale)); got != "x"+want {
				t.Fatalf("got %s, want x%s", got, want)
			}
		}
	}
}
