package query

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
)

// checkNarrowing compares a join under a condition with the same join under one that cannot be taken apart.
func checkNarrowing(t *testing.T, joined func() *Query, selected, where string) {
	t.Helper()
	want, _ := rankedRows(t, joined().By("ts"), rankNever, selected, "("+where+") || q.ts != q.ts", "")
	got, _ := rankedRows(t, joined().By("ts"), rankNever, selected, where, "")
	wantLines(t, where, got, want)
}

func TestConditionsNarrowAJoin(t *testing.T) {
	for seed := range longtest.Short[uint64](8, 24) {
		r := rand.New(rand.NewPCG(seed, 6))
		side := func(n int, kind schema.Kind) *Query {
			s := mustSchema(schema.New(schema.Nanosecond, schema.Field{Name: "n", Kind: schema.I32},
				schema.Field{Name: "sym", Kind: kind}))
			records, back := make([][]int64, n), pickOne[int64](r, 0, 0, 9)
			for i := range int64(n) {
				records[i] = []int64{i*40_000/int64(n) - r.Int64N(back+1), i, r.Int64N(8) - 2}
				if i > 20_000 && i < 24_000 { // many are selected after few were
					records[i][1] = 0
				}
			}
			return From(numbered(t, s, n/2+1, records...))
		}
		kinds := []schema.Kind{schema.U8, schema.U32, schema.I8, schema.I64}
		left := side(pickOne(r, 300, 300, 300, 300, 300, 30_000), pickOne(r, kinds...))
		j := Join{Name: "q", Right: side(pickOne(r, 5, 900), pickOne(r, kinds...)), On: []string{"sym"}}
		if seed%2 == 0 {
			j.Texts, j.RightTexts = wordLists{"sym": {"a", "b", "c"}}, wordLists{"sym": {"x", "a", "y", "b"}}
		}
		joined := func() *Query { return new(*left).AsOf(j) }
		for range 4 {
			where := pickOne(r, "sym == 1", "sym in [2, 3, 5]", "sym < 1", "sym > 200", "sym != 2", "n % 61 == 0",
				"(sym == 1 && n > 9 || sym > 3 && n < 99)", "(sym == 1 && n > 9 || n < 99)")
			where += pickOne(r, "", " && n % 3 == 0", " && q.n % 2 == 0", " && if(q.ts is null, 1, n) > 9", " || q.n < 9")
			checkNarrowing(t, joined, "last(n), last(q.n), sum(q.ts)", where)
		}
	}
}

func TestConditionsOnIDsNarrowAJoin(t *testing.T) {
	eachIDWorld(t, func(t *testing.T, w *idWorld) {
		joined := func() *Query {
			return w.from().AsOf(Join{Name: "q", Right: From(w.views...), On: []string{"id=original_order_id"}})
		}
		a, b := w.pool[1], w.pool[2]
		for _, where := range []string{`id == "%s"%.0s`, `id in ["%s", "%s"]`, `id not in ["%s", "%s"]`} {
			checkNarrowing(t, joined, "last(q.ts)", fmt.Sprintf(where, a, b))
		}
	})
}

func TestAConditionOnTheKeySkipsJoinedSegments(t *testing.T) {
	left := numbered(t, fillLike, 4, []int64{9, 0, 0, 1})
	right := numbered(t, fillLike, 2, []int64{1, 5, 0, 1}, []int64{2, 6, 0, 1}, []int64{3, 7, 0, 2}, []int64{4, 8, 0, 2})
	for _, where := range []Pred{Eq("sym", 1), Or(And(Eq("sym", 1), Eq("qty", 0)), Eq("sym", 3))} {
		q := From(left).Where(where).AsOf(Join{Name: "q", Right: From(right), On: []string{"sym"}})
		p := orPanic(q.bind([]Agg{Max("q.px")}, false))
		r, err := p.join.right.Run(t.Context(), Count())
		if got := resultText(r, err); got != "2" {
			t.Errorf("%v: the join reads %s records, want 2", where, got)
		}
	}
}
