package query

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/shapes"
)

// dailyExecutions returns the logs of many days, each of one segment, in random order. ExecIDs restart every day.
// An amendment refers to a record of the last few days, and may have the time of its trade or name no order.
func dailyExecutions(r *rand.Rand, days int) []shapes.Execution {
	const perDay = 128
	var all []shapes.Execution
	for i := range days * perDay {
		e := shapes.Execution{TS: int64(i), Px: 1 + r.Int64N(5), Qty: 1 + r.Int64N(9), Kind: shapes.Execute,
			Exec: id40("%d", i%perDay), Order: id40("O%d", i), Day: uint32(i / perDay), Account: 1 + r.Uint32N(2),
			Sym: r.Uint32N(3), Side: shapes.Side(r.IntN(2))}
		if i > 0 && r.IntN(5) == 0 {
			target := all[i-1-r.IntN(min(i, 3*perDay))]
			e.Ref, e.Sym = target.Exec, target.Sym
			e.Order = pickOne(r, target.Order, target.Order, target.Order, e.Order)
			e.TS = pickOne(r, e.TS, e.TS, target.TS, target.TS-perDay)
			e.Flags = pickOne[uint32](r, shapes.FlagBust, shapes.FlagCorrect, shapes.FlagCorrect)
		}
		all = append(all, e)
	}
	logs := slices.Collect(slices.Chunk(all, perDay))
	r.Shuffle(days, func(i, j int) { logs[i], logs[j] = logs[j], logs[i] })
	return slices.Concat(logs...)
}

func TestAmendedViewMatchesNaiveFills(t *testing.T) {
	longtest.SlowSequential(t)
	for seed := range longtest.Pick[uint64](1, 4, 40) {
		r := rand.New(rand.NewPCG(seed, 71))
		log := dailyExecutions(r, 14)
		stored, model := executionsOf(t, log), executionsOf(t, naiveFills(log)...)
		for _, where := range []Pred{{}, Eq("day", 1), Eq("day", 11), Between("ts", 300, 500), Ge("ts", 1500),
			Eq("sym", 1), And(Eq("account", 1), Gt("px", 2)), Eq("exec", "7"), Or(Eq("day", 3), Eq("qty", 9))} {
			got := viewResults(t, func() *Query { return stored().Where(where).Amend(AmendmentOptions{}) })
			want := viewResults(t, func() *Query { return model().Where(where) })
			for i := range want {
				if got[i] != want[i] || want[i] == "" {
					t.Fatalf("seed %d, where %v, result %d:\n got %.300s\nwant %.300s", seed, where, i, got[i], want[i])
				}
			}
		}
	}
}

// viewResults returns what each way to read a query gives, without sequence numbers.
func viewResults(t *testing.T, q func() *Query) (results []string) {
	ctx := t.Context()
	for _, rows := range []*Query{q(), q().Reverse().Limit(50), q().Last(50)} {
		var text []byte
		for run, err := range rows.Rows(ctx, "ts") {
			for i := range orPanic(run, err).Len() {
				rec := orPanic(run.Record(nil, i))
				text = fmt.Appendf(text, "%x\n", rec[8:])
			}
		}
		results = append(results, string(text))
	}
	for _, r := range []*Result{
		orPanic(q().Run(ctx, Count(), Min("px"), Max("qty"), VWAP("px", "qty"), Quantile("px", 0.3))),
		orPanic(q().By("account", "sym").Top(3, 0).Run(ctx, Sum("qty"), First("px"), Last("px"), Distinct("order"))),
		orPanic(q().AsOf(Join{Name: "b", Right: q(), On: []string{"sym"}, Offset: -1}).Run(ctx, Sum("b.px"))),
	} {
		var text []byte
		for i := range r.Len() * len(r.Columns) {
			text = fmt.Appendln(text, r.At(i/len(r.Columns), i%len(r.Columns)))
		}
		results = append(results, string(text))
	}
	latest := orPanic(q().LatestBy(ctx, LatestOptions{Keys: []string{"exec", "account"}}))
	var text []byte
	for i := range latest.Len() {
		text = fmt.Appendf(text, "%x\n", latest.Record(i)[8:])
	}
	return append(results, string(text))
}

// Each day has two busts, and all IDs restart.
func TestOneDayCostsTheSameInALongHistory(t *testing.T) {
	cost := func(days int) (memory int64, segments int) {
		var log []shapes.Execution
		for i := range days * 128 {
			e := shapes.Execution{TS: int64(i), Px: 1, Qty: 1, Kind: shapes.Execute, Day: uint32(i / 128),
				Exec: id40("E%d", i%128), Order: id40("O%d", i%128)}
			if i%64 == 63 {
				e.Flags, e.Ref, e.Order = shapes.FlagBust, log[i-1].Exec, log[i-1].Order
			}
			log = append(log, e)
		}
		from, mem := executionsOf(t, log), NewBudget(nil, MemoryDefault)
		for _, day := range []int{days - 1, 5} {
			q := func() *Query { return from().Within(mem).Times(int64(day)*128, int64(day+1)*128) }
			if c := orPanic(q().Every(128).Candles(t.Context(), CandleOptions{})); len(c) != 1 || c[0].Count != 124 {
				t.Fatalf("day %d of %d: %v", day, days, c)
			}
			segments = cmp.Or(segments, from().v.Stats().SegmentsRead)
			events := orPanic(Lifecycle(t.Context(), q(), nil, 0, LifecycleOptions{Name: "O62", History: true}))
			if len(events) != 2 || events[1].Filled.Rat().Sign() != 0 {
				t.Fatalf("day %d of %d: %v", day, days, events)
			}
		}
		return mem.Used(), segments
	}
	memory, segments := cost(15)
	if moreMemory, moreSegments := cost(150); moreMemory > memory || moreSegments > segments {
		t.Errorf("%d bytes and %d segments became %d and %d", memory, segments, moreMemory, moreSegments)
	}
}

func TestLongChainBeyondTheSelection(t *testing.T) {
	log := []shapes.Execution{{Kind: shapes.Execute, Exec: id40("0"), Qty: 1}}
	for i := 1; i <= 3*roundsMax; i++ {
		log = append(log, shapes.Execution{TS: int64(i), Day: uint32(i), Kind: shapes.Execute, Qty: int64(i),
			Exec: id40("%d", i), Ref: id40("%d", i-1), Flags: shapes.FlagCorrect})
	}
	r := orPanic(executionsOf(t, log)().Times(0, 1).Amend(AmendmentOptions{}).Run(t.Context(), Sum("qty")))
	if qty, _ := r.At(0, 0).Int64(); qty != 3*roundsMax {
		t.Errorf("quantity %d", qty)
	}
}

func TestLimitOfLatestAppliesAfterHaving(t *testing.T) {
	from := executionsOf(t, dailyExecutions(rand.New(rand.NewPCG(1, 1)), 1))
	o := LatestOptions{Keys: []string{"exec"}, Having: Lt("seq", 3)}
	if n := orPanic(from().MaxGroups(3).LatestBy(t.Context(), o)).Len(); n != 3 {
		t.Errorf("%d records", n)
	}
	if _, err := from().MaxGroups(2).LatestBy(t.Context(), o); !errors.Is(err, ErrTooMany) {
		t.Errorf("error %v", err)
	}
}
