package query

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/shapes"
)

// strangersBusts returns amendments that concern no query of these tests, and so make a screen pay.
func strangersBusts(n int) []shapes.Execution {
	list := make([]shapes.Execution, n)
	for i := range list {
		list[i] = shapes.Execution{TS: 1 << 40, Day: 99, Kind: shapes.Execute, Flags: shapes.FlagBust, Account: 99,
			Sym: 99, Session: 99, Px: 99, Exec: id40("Y%d", i), Ref: id40("STRANGER-%d", i), Qty: int64(i)}
	}
	return list
}

func TestScreenedQueriesMatchNaiveFills(t *testing.T) {
	longtest.Sequential(t)
	fillsOf := func(q *Query) (fills []string) {
		q = q.Where(Eq("kind", int(shapes.Execute))).By("ts", "account")
		r := orPanic(q.Run(t.Context(), Sum("px"), Sum("qty")))
		for i := range r.Len() {
			fills = append(fills, fmt.Sprint(r.At(i, 0), r.At(i, 1), r.At(i, 2), r.At(i, 3)))
		}
		return fills
	}
	conditions := []Pred{Eq("account", 1), Eq("account", 2), Eq("sym", 1), Eq("session", 1), Eq("session", 2),
		Eq("px", 1), Eq("px", 2), Lt("day", 2), Lt("ts", 40)}
	for seed := range longtest.Pick[uint64](1, 22, 300) {
		r := rand.New(rand.NewPCG(seed, 123))
		log, net := indirectlyAmended(r, 3)
		if seed%2 == 1 {
			log = pickOne(r, dailyExecutions(r, 3), randomExecutions(r, 128))
			net = naiveFills(log)[0]
		}
		stored, model := executionsOf(t, append(strangersBusts(640), log...)), executionsOf(t, net)
		for _, first := range conditions {
			for _, where := range []Pred{first, And(first, pickOne(r, conditions...))} {
				got, want := fillsOf(stored().Where(where).Amend(AmendmentOptions{})), fillsOf(model().Where(where))
				if !slices.Equal(got, want) {
					t.Fatalf("seed %d, where %v:\n got %q\nwant %q", seed, where, got, want)
				}
			}
		}
	}
}

func TestScreenLeavesOtherColumnsUnread(t *testing.T) {
	q := executionsOf(t, strangersBusts(128))()
	sealed := parts(nil, q.v, 0, 128)[0]
	g := orPanic(sealed.Acquire())
	defer sealed.Release()
	file := g.File()
	orPanic(q.Where(Eq("account", 1)).Amend(AmendmentOptions{}).Run(t.Context(), Count()))
	read := file.Touched()
	if !slices.Contains(read, q.role("ref").Index+1) || slices.Contains(read, q.role("qty").Index) {
		t.Errorf("the columns %v were read, which should include ref but not qty", read)
	}
}
