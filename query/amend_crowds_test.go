package query

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/shapes"
)

// crowdedExecutions is randomExecutions with two IDs, more orders, and copies and captured trades.
func crowdedExecutions(r *rand.Rand, n int) []shapes.Execution {
	list, orders := randomExecutions(r, n), pickOne(r, 1, 5, 200)
	for i := range list {
		e := &list[i]
		e.Exec, e.Order = id40("EXECUTION-%d", r.IntN(2)), id40("O%d", r.IntN(orders))
		e.Client = id40("C%d", r.IntN(3))
		switch {
		case e.Flags != 0:
			e.Ref = id40(pickOne(r, "EXECUTION-%d", "EXECUTION-%d", "TION-%d"), r.IntN(2))
			if r.IntN(4) > 0 {
				e.Exec = id40("AMENDMENT-%d", i)
			}
		case e.Kind == shapes.Memo:
			e.Flags, e.Prior = shapes.FlagReplay, id40("EXECUTION-%d", r.IntN(2))
		}
		if r.IntN(8) == 0 {
			e.Flags |= fixrecord.Capture
			e.Side = pickOne(r, e.Side, shapes.NoSide)
		}
	}
	return list
}

func TestCrowdsFindTheTargetsOfAllPairs(t *testing.T) {
	defer func(usual int) { crowdedAbove = usual }(crowdedAbove)
	for seed := range longtest.Short[uint64](3, 8) {
		stored := executionsOf(t, crowdedExecutions(rand.New(rand.NewPCG(seed, 85)), 900))
		results := func(above int) (lines []string) {
			crowdedAbove = above
			o := &AmendmentOptions{OnAmendment: func(m Amendment) { lines = append(lines, fmt.Sprintf("%+v", m)) }}
			positions := orPanic(stored().Positions(t.Context(), PositionOptions{Amendments: o}))
			slices.Sort(lines)
			return append(lines, fmt.Sprint(positions))
		}
		got, want := results(0), results(math.MaxInt)
		if len(got) != len(want) || len(got) < 100 {
			t.Fatalf("seed %d: %d amendments, want %d", seed, len(got), len(want))
		}
		for i := range got {
			if got[i] != want[i] {
				t.Fatalf("seed %d:\n got %s\nwant %s", seed, got[i], want[i])
			}
		}
	}
}

func TestBustOfACopyVoidsTheFillWithItsValues(t *testing.T) {
	fill := shapes.Execution{Kind: shapes.Execute, Exec: id40("1"), Order: id40("O1"), Px: 10, Qty: 100}
	second := fill
	second.Order, second.Qty = id40("O2"), 7
	routed := shapes.Execution{Kind: shapes.Memo, Flags: shapes.FlagReplay, Session: 1, Exec: id40("X"),
		Prior: id40("1"), Order: id40("P2"), Px: 10, Qty: 7}
	bust := shapes.Execution{Kind: shapes.Execute, Flags: shapes.FlagBust, Session: 1, Exec: id40("B"),
		Ref: id40("X"), Order: id40("P2")}
	stored := executionsOf(t, []shapes.Execution{fill, second, routed, bust})
	positions := orPanic(stored().Positions(t.Context(), PositionOptions{}))
	if len(positions) != 1 || positions[0].Bought.num[0] != 100 {
		t.Errorf("got %v, want a purchase of 100", positions)
	}
}

func TestLifecycleOfALongChainOfReplacements(t *testing.T) {
	const replacements = 300
	var all []shapes.Execution
	for i := range replacements {
		for _, chain := range []string{"A", "B"} {
			all = append(all, shapes.Execution{TS: int64(i), Day: uint32(i / 200), Kind: shapes.Replace,
				Order: id40("O%s%d", chain, i), Client: id40("%s%d", chain, i+1), Prior: id40("%s%d", chain, i)})
		}
	}
	stored := executionsOf(t, all)
	for _, name := range []string{"A0", "OA150", "A300"} {
		events := orPanic(Lifecycle(t.Context(), stored(), nil, 0, LifecycleOptions{Name: name}))
		isStranger := func(e Event) bool { return e.Seq%2 == 1 || e.Order != 0 }
		if len(events) != replacements || slices.ContainsFunc(events, isStranger) {
			t.Errorf("%s has %d events, want the %d of its chain", name, len(events), replacements)
		}
	}
}
