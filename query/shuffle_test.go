package query

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// unevenSet returns partitions of different sizes, among which many times are equal.
func unevenSet(t *testing.T, times string) (all []*stream.Snapshot) {
	for i, n := range []int{2500, 0, 1900, 130} {
		recs := makeRows(allKinds, 0, n, "small", times, uint64(i+1))
		for rec := range slices.Chunk(recs, allKinds.Width()) {
			schema.PutTime(rec, schema.Time(rec)/4000*4000)
		}
		v, done := snapshot(t, allKinds, recs, stream.Options{Capacity: 300}, i == 0)
		t.Cleanup(done)
		all = append(all, v)
	}
	return all
}

// attemptText runs a query without the retry by a plain scan, which would hide a shuffle that always fails.
func attemptText(t *testing.T, run attempt, aggs []Agg) (string, error) {
	r, err := run.run(t.Context(), run.memory(), aggs)
	switch {
	case errors.Is(err, errSpread) && !run.spread:
		run.spread = true
		return attemptText(t, run, aggs)
	case errors.Is(err, errUnordered) && !run.indexed:
		run.indexed = true
		return attemptText(t, run, aggs)
	case err != nil:
		return "", err
	}
	text := fmt.Appendln(nil, r.Stats)
	for i := range r.Len() {
		for c := range r.Columns {
			text = append(r.At(i, c).Append(text), ' ')
		}
	}
	return string(text), nil
}

func TestShufflesOfSetsEqualPlainScans(t *testing.T) {
	longtest.Slow(t)
	random := rand.New(rand.NewPCG(3, 4))
	keys := [][]string{nil, {"a"}, {"b", "qty"}, {"g"}, {"seq"}}
	for _, times := range []string{"sorted", "jitter"} {
		set := unevenSet(t, times)
		for range casesOf(100) {
			list := []string{pickOne(random, "count()", "sum(seq)", "first(px)", "last(qty)", "earliest(px)",
				"latest(g)", "median(px)", "distinct(ts)", "twap(px)", "sum(if(seq > 700, px, qty))")}
			q, scope := From(set...).By(pickOne(random, keys...)...), Scope{Schema: allKinds}
			where := pickOne(random, "seq >= 0", "qty > 0", "seq > 450")
			if random.IntN(3) > 0 {
				scope.Join = &Join{Name: "r", Right: From(set[:1+random.IntN(4)]...).Where(Ne("d", 1)),
					On: pickOne(random, keys...), Offset: pickOne(random, 0, -8*time.Millisecond, time.Second)}
				q.AsOf(*scope.Join)
				list = append(list, pickOne(random, "sum(r.seq)", "median(px-r.px)", "last(r.px)", "twap(r.px)"))
				where += pickOne(random, "", " && r.px > px", " || r.qty > 3")
			}
			if random.IntN(5) == 0 {
				q.Every(500 * time.Millisecond)
			}
			q.Where(orPanic(scope.ParseWhere(where))).share = 1
			aggs := orPanic(scope.ParseSelect(strings.Join(list, ", ")))
			want := orPanic(attemptText(t, attempt{Query: *q.Workers(1), plain: true}, aggs))
			for _, workers := range []int{1, 2, 64} {
				q.Workers(workers).atOnce = pickOne[int64](random, 0, atOnceMax)
				if got, err := attemptText(t, attempt{Query: *q}, aggs); got != want {
					t.Fatalf("%s: %v by %v where %s, join %+v, %d workers: %v\n%.300s\nwant %.300s",
						times, list, q.by, where, scope.Join, workers, err, got, want)
				}
			}
		}
	}
}

func TestShuffledPositionsOfSetsEqualPlainOnes(t *testing.T) {
	set := unevenSet(t, "sorted")
	for variant := range casesOf(12) {
		o := PositionOptions{Taker: "a", Instrument: "b", Fee: "qty", Lots: true, Maker: []string{"", "c"}[variant%2]}
		if variant&2 != 0 {
			earlier := orPanic(From(set...).Seqs(0, 100).Positions(t.Context(), o))
			o.Opening = &Opening{Seqs: []stream.Seq{100, 0, 100, 100}, Positions: earlier}
		}
		want := orPanic(From(set...).Workers(1).Positions(t.Context(), o))
		q := From(set...).Workers([]int{2, 5, 64}[variant/4])
		q.share = 1
		p := orPanic(q.trades().oneBudget().newPositionRun(o))
		got := slices.Collect(orPanic(p.bookShuffled(t.Context(), p.divide(t.Context()), orPanic(p.newAccounts()))))
		if len(want) < 2 || !reflect.DeepEqual(got, want) {
			t.Errorf("variant %d: %d positions differ from the %d of one worker", variant, len(got), len(want))
		}
	}
}

func TestRunsAreMergedStably(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 6))
	for range 500 {
		times, ends, want := []uint64{0}, []int{1}, []uint32{0}
		far := pickOne[int64](random, 1, 1<<61) // such times leave no bits for a position
		for range random.IntN(10) {
			from := len(times)
			for range random.IntN(20) {
				want = append(want, uint32(len(times)))
				times = append(times, uint64(random.Int64N(9)+far*(random.Int64N(7)-3)))
			}
			slices.Sort(signed64(times)[from:])
			ends = append(ends, len(times))
		}
		slices.SortStableFunc(want, func(a, b uint32) int { return cmp.Compare(int64(times[a]), int64(times[b])) })
		got := make([]uint32, len(times))
		if err := new(runMerger).merge(NewBudget(nil, 1<<20), got, times, ends); !slices.Equal(got, want) {
			t.Fatalf("runs %v of %v: %v, %v", ends, times, got, err)
		}
	}
}

func TestWorkersLeaveScarceMemoryToOthers(t *testing.T) {
	shared := SharedBudget(64 << 20)
	for _, c := range [][2]int64{{0, 5}, {48 << 20, 3}, {15 << 20, 1}} {
		orPanic(0, shared.Reserve(c[0]))
		if n := affordable(NewBudget(shared, 32<<20), 16); n != int(c[1]) {
			t.Errorf("%d workers while others hold %d bytes", n, shared.Used())
		}
	}
}

func TestSetsFitTheBudgetOfOneWorker(t *testing.T) {
	set := unevenSet(t, "sorted")
	join := Join{Name: "r", Right: From(set...), On: []string{"a"}}
	aggs := orPanic(Scope{Schema: allKinds, Join: &join}.ParseSelect("last(r.px), sum(r.seq)"))
	want := orPanic(outcomeOf(t, From(set...).Workers(1).By("a").AsOf(join), aggs))
	for memory := int64(1 << 14); memory <= 1<<24; memory *= 4 {
		q := From(set...).By("a").AsOf(join).MaxMemory(memory)
		q.share = 1
		_, errPlain := attemptText(t, attempt{Query: *q.Workers(1), plain: true}, aggs)
		for _, workers := range []int{1, 2, 64} {
			got, err := outcomeOf(t, q.Workers(workers), aggs)
			bothRefuse := errors.Is(errPlain, ErrMemory) && errors.Is(err, ErrMemory)
			if got != want && !bothRefuse {
				t.Errorf("%d workers in %d bytes: %v, %.200s", workers, memory, err, got)
			}
		}
	}
}
