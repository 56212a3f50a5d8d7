package query

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"example.com/ledger/shapes"
)

// The products exceed 64 bits and have both signs. The stream of only the selected records takes the dense path.
func TestVWAPOfFewRecords(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 72))
	var all, selected []shapes.Execution
	for i := range 1024 {
		e := shapes.Execution{Px: int64(r.Uint64()), Qty: int64(r.Uint64()), Account: r.Uint32(), Sym: uint32(i % 50)}
		all = append(all, e)
		if e.Sym == 7 {
			selected = append(selected, e)
		}
	}
	totals := func(q *Query) string {
		result := orPanic(q.Run(t.Context(), VWAP("px", "qty"), Sum("qty"), VWAP("px", "account")))
		return fmt.Sprint(result.At(0, 0).Rat(), result.At(0, 1), result.At(0, 2).Rat())
	}
	got, want := totals(executionsOf(t, all)().Where(Eq("sym", 7))), totals(executionsOf(t, selected)())
	if got != want {
		t.Errorf("%s, want %s", got, want)
	}
}
