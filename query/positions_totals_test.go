package query

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/schema"
)

func TestTwoPassesEqualBookedFills(t *testing.T) {
	aggregated := 0
	for seed := range uint64(48) {
		r := rand.New(rand.NewPCG(seed, 182))
		parties := []string{"note other", "account other", "taker_acct maker_acct", "buyer seller"}[seed%4]
		own := newTableOf("sym side:code px qty " + parties)
		own.fields[2].Kind, own.fields[3].Kind = schema.I32, schema.I64
		unit := 1
		if seed%5 == 0 { // the sums overflow
			unit = math.MaxInt / 16
		}
		for n := range 1 + r.IntN(3000) {
			own.add(n/3, r.IntN(1+r.IntN(40)), pickOne(r, 0, 0, 0, 1, 1, 1, 2), r.IntN(6)-1, r.IntN(9)*unit,
				r.IntN(4), r.IntN(4))
		}
		own.delay(r, pickOne(r, 0, 0, 1))
		v, where := own.snapshot(t), pickOne(r, Pred{}, Ge("px", 2))
		positions := func(share int) string {
			q, order := From(v).Workers(1).Where(where), new(FillOrder)
			q.share, q.env.ChecksFills = share, true
			o := PositionOptions{ByTime: seed%3 != 0, Order: order}
			run := orPanic(q.oneBudget().newPositionRun(o))
			if gains := run.firstOfTwoPasses(t.Context(), 1) != nil; gains != (share == 1) {
				t.Fatalf("seed %d: two passes are %v with the share %d", seed, gains, share)
			}
			aggregated += int(bit(run.allowsAggregate(t.Context())))
			return fmt.Sprint(orPanic(q.Positions(t.Context(), o)), *order)
		}
		if got, want := positions(1), positions(shareMin); got != want {
			t.Errorf("seed %d:\n got %s\nwant %s", seed, got, want)
		}
	}
	if aggregated < 10 {
		t.Errorf("only %d runs allow an aggregate", aggregated)
	}
}

func TestLateTradeKeepsTheBuyerAndTheSellerWithAccount0(t *testing.T) {
	trades := newTableOf("px qty buyer seller")
	trades.add(2, 12, 5, 1, 0)
	trades.add(1, 10, 3, 1, 2)
	trades.add(3, 11, 1, 0, 2)
	var got []string
	for _, p := range orPanic(From(trades.snapshot(t)).Positions(t.Context(), PositionOptions{ByTime: true})) {
		got = append(got, fmt.Sprintf("%d:%v", p.Account, p.Quantity))
	}
	if want := []string{"0:-4", "1:8", "2:-4"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
