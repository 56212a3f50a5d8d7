package lots

import (
	"cmp"
	"math"
	"math/big"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/format/exact"
)

func TestAverageCostAgainstBigIntegers(t *testing.T) {
	r := rand.New(rand.NewPCG(2, 0))
	for range 400 {
		var h holding
		var open, cost big.Int
		shift := []uint64{0, 1, 30, 60}[r.Uint64()%4]
		for range 30 {
			px, qty := int64(r.Uint64())>>shift, cmp.Or(int64(r.Uint64())>>shift, 1)
			h.tradeAverage(px, qty)
			h.count(px, qty)
			n := big.NewInt(qty)
			switch after := new(big.Int).Add(&open, n); {
			case open.Sign() != -n.Sign():
				cost.Add(&cost, n.Mul(n, big.NewInt(px)))
			case after.Sign() != open.Sign():
				cost.Mul(after, big.NewInt(px))
			default:
				cost.Sub(&cost, exact.DivHalfEven(n.Mul(n.Abs(n), &cost), new(big.Int).Abs(&open)))
			}
			if open.Add(&open, big.NewInt(qty)); h.cost.Big().Cmp(&cost) != 0 {
				t.Fatalf("cost %v, want %v", h.cost.Big(), &cost)
			}
		}
	}
}

func TestFIFOClosesMoreThan64Bits(t *testing.T) {
	const most = math.MaxInt64
	var s holdingShard
	s.holdings = new([shardHoldings]holding)
	for i, qty := range []int64{most, most, most, -most, -most, -5, -most, -most, -most, most, most} {
		s.pending = append(s.pending, pendingLeg{px: int64(i), qty: qty})
	}
	err := s.finish(budget.New(nil, 1<<20), true, 0)
	h := &s.holdings[0]
	lots := slices.Collect(s.lots.all(h.lots))
	if err != nil || !slices.Equal(lots, []Lot{{8, 5}}) || h.cost != exact.Of(-40) {
		t.Errorf("lots %v, cost %v, error %v", lots, h.cost.Big(), err)
	}
}
