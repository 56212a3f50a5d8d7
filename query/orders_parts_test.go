package query

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

func TestPartsHaveTheOrdersOfTheWholeList(t *testing.T) {
	const orders, memory = 12_000, 2 << 20
	describe := func(list *OrderList) (all []string, parts int) {
		for ; ; list = orPanic(list.Next(t.Context())) {
			parts++
			for o := range list.All {
				all = append(all, fmt.Sprint(o.ID, string(o.IDText), o.Client, string(o.ClientText), o.Price, o.Quantity,
					o.Filled, o.Open, o.Average, o.Entry, o.Last, o.Status, o.Notes))
			}
			if list.Next == nil {
				return all, parts
			}
		}
	}
	generators := []func(*rand.Rand, int) (own, fills *tableOf){randomStates, randomBook, randomReports}
	for seed := range longtest.Pick(2, 3, 60) {
		own, fills := generators[seed%3](rand.New(rand.NewPCG(uint64(seed), 7)), orders)
		v, o := own.snapshot(t), OrderOptions{InParts: true}
		var ofFills *Query
		if fills != nil {
			ofFills, o.FillFields = From(fills.snapshot(t)), []string{"maker"}
		}
		want, _ := describe(orPanic(Orders(t.Context(), From(v), ofFills, o)))
		got, parts := describe(orPanic(Orders(t.Context(), From(v).MaxMemory(memory), ofFills, o)))
		if parts < 2 || len(got) != len(want) {
			t.Fatalf("seed %d: %d parts have %d orders, want %d", seed, parts, len(got), len(want))
		}
		if !slices.Equal(got, want) {
			at := 0
			for got[at] == want[at] {
				at++
			}
			t.Errorf("seed %d: row %d is %s, want %s", seed, at, got[at], want[at])
		}
	}
}
