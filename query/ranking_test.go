package query

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// rankedRows runs a query with Top in one of the ways that Run chooses from, and reports whether it ranked.
func rankedRows(t *testing.T, q *Query, use rankingUse, selected, where, having string) (rows []string, ranked bool) {
	t.Helper()
	scope := Scope{Schema: q.s, Join: q.join}
	aggs := orPanic(scope.ParseSelect(selected))
	run := attempt{Query: *q, ranks: use}
	run.Where(orPanic(scope.ParseWhere(where))).Having(orPanic(scope.ParseHaving(having, aggs...)))
	for {
		r, err := run.run(t.Context(), run.memory(), aggs)
		switch {
		case errors.Is(err, errSpread):
			run.spread = true
		case errors.Is(err, errUnordered):
			run.indexed = true
		case errors.Is(err, errUnranked):
			run.ranks = rankNever
		case err != nil:
			t.Fatalf("%s where %s: %v", selected, where, err)
		default:
			return append(idResult(r, nil), fmt.Sprint(r.Stats.Unmatched)), run.canRank(r.p)
		}
	}
}

// The table of all groups is the model. Other tests compare it with a naive one.
func TestRankingAgainstAllGroups(t *testing.T) {
	ranked := 0
	for seed := range longtest.Short[uint64](3, 12) {
		r := rand.New(rand.NewPCG(seed, 53))
		var views []*stream.Snapshot
		for i := range uint64(1 + seed%3) {
			recs := makeRows(allKinds, 0, pickOne(r, 0, 40, 900, 6000), pickOne(r, "small", "edges", "mixed"),
				pickOne(r, "sorted", "jitter"), 3*seed+i)
			o := stream.Options{Capacity: pickOne(r, 100, 2500), Layout: pickOne(r, segment.Columns, segment.Packed)}
			v, done := snapshot(t, allKinds, recs, o, r.IntN(2) == 0)
			t.Cleanup(done)
			views = append(views, v)
		}
		for range 25 {
			by := pickOne(r, []string{"seq"}, []string{"ts", "seq"}, []string{"a", "seq"}, []string{"h"},
				[]string{"e", "b"})
			q := From(views...).By(by...).Top(pickOne(r, 1, 3, 50), 0).Null("qty", int64(r.IntN(2)))
			value := pickOne(r, "px", "h", "ts", "qty", "-qty", "-px", "-h", "a % b", "wpx * wqty", "px / 3", "0 * px")
			if r.IntN(5) == 0 {
				q.AsOf(Join{Name: "q", Right: From(views[0]), On: []string{"b"}})
				value = "px - q.e"
			}
			function := pickOne(r, "max", "max", "max", "min", "first", "latest", "avg", "median", "sum")
			if function == "median" && value == "wpx * wqty" { // it has too many digits
				function = "last"
			}
			selected := fmt.Sprintf("%s(%s), count(), last(g)", function, value)
			where, having := pickOne(r, "", "c > 0", "d < e"), pickOne(r, "", "", "max(a) > 0", "min(seq) > 5990")
			want, _ := rankedRows(t, q, rankNever, selected, where, having)
			got, did := rankedRows(t, q, rankAlways, selected, where, having)
			wantLines(t, fmt.Sprintf("seed %d: %s by %v where %s having %s", seed, selected, by, where, having), got, want)
			ranked += int(bit(did))
		}
	}
	if ranked < longtest.Short(35, 150) {
		t.Errorf("only %d queries used a ranking", ranked)
	}
}

func TestRankingOfIDs(t *testing.T) {
	eachIDWorld(t, func(t *testing.T, w *idWorld) {
		for _, by := range [][]string{{"id"}, {"n", "id"}, {"original_order_id", "seq"}} {
			q := w.from().By(by...).Top(pickOne(w.r, 1, 4), 0)
			want, _ := rankedRows(t, q, rankNever, "max(qty), count(), latest(id)", "", "")
			got, did := rankedRows(t, q, rankAlways, "max(qty), count(), latest(id)", "", "")
			wantLines(t, fmt.Sprint(by), got, want)
			if !did {
				t.Errorf("by %v: no ranking", by)
			}
		}
	})
}

func TestLargestRecordsNeedConstantMemory(t *testing.T) {
	const n = 150_000
	records := make([][]int64, n)
	for i := range int64(n) {
		records[i] = []int64{i, 7, i * 7919 % n, 0, 0, 0, n - i}
	}
	whole := []*stream.Snapshot{numbered(t, fillLike, 1<<15, records...)}
	halves := []*stream.Snapshot{numbered(t, fillLike, 1<<15, records[:n/2]...),
		numbered(t, fillLike, 1<<15, records[n/2:]...)}
	for _, views := range [][]*stream.Snapshot{whole, halves} {
		for _, c := range []struct{ by, selected, want string }{
			{"seq", "max(qty)", "149999 149998"},
			{"seq", "max(-qty)", "0 -1"},
			{"seq", "max(ts)", "149999 149998"},
			{"seq", "first(px)", "0.07 0.07"},
			{"1m", "max(qty * px)", "10499.93 10499.86"},
		} {
			r, err := runText(From(views...).By(c.by).Top(2, 0).MaxMemory(1<<20), c.selected, "", "")
			if err != nil {
				t.Fatalf("%d snapshots, %s by %s: %v", len(views), c.selected, c.by, err)
			}
			if got := fmt.Sprint(r.At(0, 1), r.At(1, 1)); got != c.want {
				t.Errorf("%d snapshots, %s by %s: %s, want %s", len(views), c.selected, c.by, got, c.want)
			}
		}
	}
	_, err := runText(From(whole...).By("seq").Top(1, 0).MaxGroups(9), "max(ts)", "", "")
	if !errors.Is(err, ErrTooMany) {
		t.Errorf("MaxGroups: %v", err)
	}
}

func TestRankingSkipsSegments(t *testing.T) {
	v, done := snapshot(t, allKinds, makeRows(allKinds, 0, 500, "small", "sorted", 1), stream.Options{Capacity: 100}, true)
	defer done()
	for _, selected := range []string{"max(ts)", "max(-ts)", "max(px)"} { // every segment has the largest px
		r, err := runText(From(v).By("seq").Top(2, 0), selected, "", "")
		if err != nil || r.Stats.Read != 1 || r.Stats.Skipped != 4 {
			t.Errorf("%s: the bounds should rule out all segments but one: %+v, %v", selected, r, err)
		}
	}
}

// Of each pair of records with one sequence number, the minimum is small where the maximum is large.
func TestRankingNoticesGroupsThatItLeftOut(t *testing.T) {
	const n = 3 * spareGroups
	var rising, falling [][]int64
	for i := range int64(n) {
		rising, falling = append(rising, []int64{i, 0, i}), append(falling, []int64{i, 0, n - i})
	}
	q := From(numbered(t, fillLike, n, rising...), numbered(t, fillLike, n, falling...)).By("seq").Top(1, 0)
	if got, want := resultText(runText(q, "min(qty)", "", "")), fmt.Sprint(n/2, ",", n/2); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestRankingAndRetention(t *testing.T) {
	v := aroundRetention(t)
	run := func(dropAt int) (text string, checks int) {
		gaps := 0
		q := From(v[0], v[0]).OnMissing(func(*stream.DroppedError) { gaps++ }).By("seq").Top(2, 0)
		ctx := hookedContext{t.Context(), func() {
			checks++
			if checks > dropAt {
				q.several[1] = v[1]
			}
		}}
		aggs := orPanic(ParseSelect(allKinds, "max(-seq), count()"))
		return fmt.Sprint(resultText(q.Run(ctx, aggs...)), " with gaps: ", gaps), checks
	}
	_, checks := run(math.MaxInt)
	for at := range checks {
		if got, _ := run(at); got != "0,0,2,1,-1,2 with gaps: 0" && !strings.Contains(got, ErrOvertaken.Error()) {
			t.Fatalf("dropped at check %d: %s", at, got)
		}
	}
}
