package query

import (
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/shapes"
)

// Corrections move fills between many accounts, so that most amendments are passed over.
func TestRareValuesMatchNaiveFills(t *testing.T) {
	const accounts = 24
	for seed := range longtest.Pick[uint64](1, 2, 30) {
		r := rand.New(rand.NewPCG(seed, 72))
		log := dailyExecutions(r, 6)
		for i := range log {
			log[i].Account = r.Uint32N(accounts)
		}
		stored, model := executionsOf(t, log), executionsOf(t, naiveFills(log)...)
		for account := range accounts {
			narrower := pickOne(r, Pred{}, Pred{}, Lt("day", 3), Eq("sym", 1), Gt("px", 2), Eq("flags", 0))
			where := And(Eq("account", account), narrower)
			got := viewResults(t, func() *Query { return stored().Where(where).Amend(AmendmentOptions{}) })
			want := viewResults(t, func() *Query { return model().Where(where) })
			if !slices.Equal(got, want) {
				t.Fatalf("seed %d, where %v:\n got %.300s\nwant %.300s", seed, where, got, want)
			}
		}
	}
}

func TestOtherAccountsAmendmentsArePassedOver(t *testing.T) {
	var log []shapes.Execution
	for account := uint32(1); account <= 20; account++ {
		fill := shapes.Execution{Kind: shapes.Execute, Qty: 1, Account: account, Exec: id40("E%d", account)}
		correction := shapes.Execution{Kind: shapes.Execute, Qty: 5, Account: account, Exec: id40("C%d", account),
			Ref: fill.Exec, Flags: shapes.FlagCorrect}
		log = append(log, fill, correction)
	}
	examined := 0
	o := AmendmentOptions{OnAmendment: func(Amendment) { examined++ }}
	r := orPanic(executionsOf(t, log)().Where(Eq("account", 7)).Amend(o).Run(t.Context(), Sum("qty")))
	if qty, _ := r.At(0, 0).Int64(); qty != 5 || examined != 1 {
		t.Errorf("quantity %d after %d amendments", qty, examined)
	}
}
