package query

import (
	"fmt"
	"math/big"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/schema"
)

// Many shares differ from a half, and from each other, by less than a float64 can tell.
func TestSharesOfWideSumsAreComparedExactly(t *testing.T) {
	const groups, large = 3000, 1 << 61
	r := rand.New(rand.NewPCG(1, 9))
	s := mustSchema(schema.New(schema.Nanosecond, schema.Field{Name: "key", Kind: schema.I32},
		schema.Field{Name: "a", Kind: schema.I64, Scale: 8}, schema.Field{Name: "b", Kind: schema.I64, Scale: 8},
		schema.Field{Name: "qty", Kind: schema.I64, Scale: 8}))
	var records [][]int64
	var shares []*big.Rat // nil for null
	for key := range int64(groups) {
		a := pickOne(r, large+r.Int64N(5)-2, r.Int64N(large), -large, 0)
		b := pickOne[int64](r, 2*large, 2*large, -2*large, 0)
		records, shares = append(records, []int64{key, key, a, b, 1 + r.Int64N(1<<40)}), append(shares, nil)
		if b != 0 {
			shares[key] = big.NewRat(a, b)
		}
	}
	v, scope := numbered(t, s, 1024, records...), Scope{Schema: s}
	const share = "sum(a * qty) / sum(b * qty)"
	keysOf := func(q *Query) (keys []string) {
		result := orPanic(q.By("key").Run(t.Context(), orPanic(scope.ParseSelect(share))...))
		for row := range result.Len() {
			keys = append(keys, result.At(row, 0).String())
		}
		return keys
	}
	for text, signs := range map[string][]int{"%s > 0.5": {1}, "%s <= 0.5": {-1, 0}, "!(%s != 0.5)": {0}} {
		var want []string
		for key, x := range shares {
			if x != nil && slices.Contains(signs, x.Cmp(big.NewRat(1, 2))) {
				want = append(want, fmt.Sprint(key))
			}
		}
		wantLines(t, text, keysOf(From(v).Having(orPanic(scope.ParseHaving(fmt.Sprintf(text, share))))), want)
	}
	var ranked []int
	for key, x := range shares {
		if x != nil {
			ranked = append(ranked, key)
		}
	}
	slices.SortStableFunc(ranked, func(x, y int) int { return shares[y].Cmp(shares[x]) })
	var want []string
	for _, key := range ranked[:150] {
		want = append(want, fmt.Sprint(key))
	}
	wantLines(t, "top", keysOf(From(v).Top(len(want), 0)), want)
}
