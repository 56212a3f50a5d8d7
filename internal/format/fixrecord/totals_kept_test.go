package fixrecord

import (
	"math"
	"math/rand/v2"
	"testing"
)

func TestTotalsAreReadAsTheyWereKept(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 20000 {
		scale := r.IntN(10)
		amount := func() int64 {
			return r.Int64N(int64(math.Pow10(1+r.IntN(9)))) * int64(math.Pow10(r.IntN(2)*scale))
		}
		want := Totals{CumQty: amount(), Leaves: amount(), HasLeaves: true}
		if quantity := amount(); quantity != want.CumQty+want.Leaves && r.IntN(2) == 0 {
			want.Quantity = quantity
		}
		want.Duration = []byte{0, ForTheDay, Lasting}[r.IntN(3)]
		if want.Duration == Lasting && r.IntN(2) == 0 {
			want.Expiry = 20261013
		}
		ref := append(want.Append(nil, uint8(scale)), make([]byte, r.IntN(12))...)
		if got := KeptTotals(ref, uint8(scale)); got != want || KeptCumQty(ref, uint8(scale)) != want.CumQty {
			t.Fatalf("%q with %d decimals gives %+v, want %+v", ref, scale, got, want)
		}
	}
	if got := KeptCumQty([]byte("14=2.5 115=XNYS"), 2); got != 250 {
		t.Errorf("a fill with a shared ID has the CumQty %d", got)
	}
	for _, id := range []string{"CumQty: 12x 151=5      ", "14=1:2        ", "E1", "14="} {
		if got := KeptTotals([]byte(id), 2); got != (Totals{}) || KeptCumQty([]byte(id), 2) != 0 {
			t.Errorf("%q gives %+v", id, got)
		}
	}
}
