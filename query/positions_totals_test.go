package query

import (
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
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

// Most runs here have only ordinary fills, which are summed without a copy. Their amounts exceed 64 bits, and the
// second pass skips the busy positions while it looks for the old fills of the rare ones.
func TestTwoPassesOverBusyAndRarePositions(t *testing.T) {
	for seed := range uint64(6) {
		r := rand.New(rand.NewPCG(seed, 187))
		own := newTableOf("sym side:code px qty account")
		own.fields[2].Kind, own.fields[3].Kind = schema.I64, schema.I64
		const large = math.MaxInt >> 20
		for n := range 3 * rowsWindow {
			px, qty := r.IntN(math.MaxInt), 1+r.IntN(large)
			if r.IntN(rowsWindow) == 0 {
				px, qty = -px, pickOne(r, 0, qty)
			}
			own.add(n, r.IntN(1+r.IntN(1+r.IntN(60))), r.IntN(2), px, qty, r.IntN(1+r.IntN(20)))
		}
		v, where := own.snapshot(t), []Pred{{}, Ge("qty", large/3)}[seed%2]
		positions := func(share int) []Position {
			q := From(v).Workers(1).Where(where)
			q.share = share
			run := orPanic(q.oneBudget().newPositionRun(PositionOptions{}))
			if gains := run.firstOfTwoPasses(t.Context(), 1) != nil; gains != (share == 1) {
				t.Fatalf("seed %d: two passes are %v with the share %d", seed, gains, share)
			}
			return orPanic(q.Positions(t.Context(), PositionOptions{}))
		}
		if got, want := positions(1), positions(shareMin); len(got) < 100 || !reflect.DeepEqual(got, want) {
			t.Errorf("seed %d:\n got %v\nwant %v", seed, got, want)
		}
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
