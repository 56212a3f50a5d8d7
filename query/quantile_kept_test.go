package query

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/schema"
)

func TestMediansOfAJoinMatchSortedValues(t *testing.T) {
	const orders, fills, groups = 100, 60_000, 7
	r := rand.New(rand.NewPCG(1, 10))
	s := mustSchema(schema.New(schema.Nanosecond, schema.Field{Name: "id", Kind: schema.U32},
		schema.Field{Name: "key", Kind: schema.U32}, schema.Field{Name: "px", Kind: schema.I64}))
	var left, right [][]int64
	for id := range int64(orders) {
		right = append(right, []int64{0, id, 0, r.Int64N(1 << 40)})
	}
	var differences, limits [groups][]int64
	for ts := range int64(fills) {
		id, key, px := r.Int64N(orders+5), r.IntN(groups), r.Int64N(1<<40)
		left = append(left, []int64{ts, id, int64(key) << 24, px})
		if id < orders { // the others have no match
			differences[key], limits[key] = append(differences[key], px-right[id][3]), append(limits[key], right[id][3])
		}
	}
	twiceMedian := func(values []int64) int64 {
		slices.Sort(values)
		return values[(len(values)-1)/2] + values[len(values)/2]
	}
	var want []string
	for key := range groups {
		want = append(want, fmt.Sprint(twiceMedian(differences[key]), twiceMedian(limits[key])))
	}
	ofFills, ofOrders := numbered(t, s, 4096, left...), numbered(t, s, 4096, right...)
	for _, c := range []struct{ workers, memory int }{{1, 1 << 30}, {3, 1 << 30}, {1, 2 << 20}} {
		join := Join{Name: "o", Right: From(ofOrders), On: []string{"id"}}
		q := From(ofFills).AsOf(join).By("key").Workers(c.workers).MaxMemory(int64(c.memory))
		q.share = 1024
		const selected = "round(2 * median(px - o.px), 0), round(2 * median(o.px), 0)"
		aggs := orPanic(Scope{Schema: s, Join: &join}.ParseSelect(selected))
		result := orPanic(q.Run(t.Context(), aggs...))
		var got []string
		for row := range result.Len() {
			got = append(got, fmt.Sprint(result.At(row, 1), result.At(row, 2)))
		}
		wantLines(t, fmt.Sprint(c), got, want)
	}
}
