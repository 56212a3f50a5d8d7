package query

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"example.com/ledger/schema"
)

func TestTotalsEqualBookedFills(t *testing.T) {
	for seed := range uint64(12) {
		r := rand.New(rand.NewPCG(seed, 182))
		own := newTableOf("sym side:code px qty")
		own.fields[2].Kind = schema.I32
		for n := range 1 + r.IntN(3000) {
			own.add(n/3, r.IntN(1+r.IntN(40)), pickOne(r, 0, 0, 0, 1, 1, 1, 2), r.IntN(6)-1, r.IntN(9))
		}
		v := own.snapshot(t)
		positions := func(share int) string {
			q, o := From(v).Workers(1).Where(pickOne(rand.New(rand.NewPCG(seed, 0)), Pred{}, Ge("px", 2))), new(FillOrder)
			q.share = share
			options := PositionOptions{Lots: true, ByTime: true, Order: o}
			p := orPanic(q.oneBudget().newPositionRun(options))
			if takes := p.takesTotals(t.Context(), orPanic(p.newAccounts())); takes != (share == 1) {
				t.Fatalf("seed %d: takesTotals is %v with the share %d", seed, takes, share)
			}
			return fmt.Sprint(orPanic(q.Positions(t.Context(), options)), *o)
		}
		if got, want := positions(1), positions(shareMin); got != want {
			t.Errorf("seed %d:\n got %s\nwant %s", seed, got, want)
		}
	}
}
