package fixrecord

import (
	"cmp"
	"encoding/binary"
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
		ref = append(ref, make([]byte, 8*UsualWords)...)
		word := func(i int) uint64 { return binary.LittleEndian.Uint64(ref[8*i:]) }
		cumQty, leaves, hasLeaves, ok := UsualTotals(word(0), word(1), word(2), word(3), uint8(scale))
		unit := int64(math.Pow10(scale))
		isUsual := want.CumQty%unit == 0 && want.Leaves%unit == 0 && max(want.CumQty, want.Leaves)/unit < 1e6 &&
			want.Quantity == 0
		if ok != isUsual || (ok && (cumQty != want.CumQty || leaves != want.Leaves || !hasLeaves)) {
			t.Fatalf("%q with %d decimals has the usual totals %d, %d, %v, %v", ref, scale, cumQty, leaves, hasLeaves, ok)
		}
		if cumQty, ok := UsualCumQty(word(0), word(1), uint8(scale)); (isUsual && !ok) || (ok && cumQty != want.CumQty) {
			t.Fatalf("%q with %d decimals has the usual CumQty %d, %v", ref, scale, cumQty, ok)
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

// A node of an earlier release stops at the ExpireTime, so it must have read the date or the duration by then.
func TestAnExpireTimeFollowsTheOtherTotals(t *testing.T) {
	const expiresAt = 1791817200 // 2026-10-12T15:00:00Z
	for text, totals := range map[string]Totals{
		"CumQty: 1 151=9 432=20261012 @54000":  {Expiry: 20261012, Duration: Lasting},
		"CumQty: 1 151=9 432=20261011 @140400": {Expiry: 20261011, Duration: Lasting},
		"CumQty: 1 151=9 59=0 126=1791817200":  {Duration: ForTheDay},
		"CumQty: 1 151=9 126=1791817200":       {},
	} {
		totals.CumQty, totals.Leaves, totals.HasLeaves, totals.ExpiresAt = 1, 9, true, expiresAt
		if got := string(totals.Append(nil, 0)); got != text {
			t.Errorf("%+v is kept as %q, want %q", totals, got, text)
		}
		totals.Expiry = cmp.Or(totals.Expiry, 20261012)
		if got := KeptTotals([]byte(text), 0); got != totals {
			t.Errorf("%q gives %+v, want %+v", text, got, totals)
		}
	}
}
