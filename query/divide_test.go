package query

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"sort"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/stream"
)

// outcomeOf returns all that a caller can see of a run.
func outcomeOf(t *testing.T, q *Query, aggs []Agg) (string, error) {
	var text []byte
	q.OnMissing(func(gap *stream.DroppedError) { text = fmt.Appendln(text, gap) })
	r, err := q.Run(t.Context(), aggs...)
	if err != nil {
		return string(text), err
	}
	text = fmt.Appendln(text, r.Stats)
	for i := range r.Len() {
		for c := range r.Columns {
			text = append(r.At(i, c).Append(text), ' ')
		}
	}
	return string(text), nil
}

// sameForAllWorkers checks that 2 and 16 workers have the outcome of one. With a budget, they may also succeed where
// one runs out of memory.
func sameForAllWorkers(t *testing.T, name string, v *stream.Snapshot, memory int64, ask func(*Query) (string, error)) {
	t.Helper()
	with := func(workers int) (string, error) {
		q := From(v).Workers(workers).MaxMemory(memory)
		q.share = 1
		return ask(q)
	}
	want, wantErr := with(1)
	if memory == MemoryDefault && errors.Is(wantErr, ErrMemory) {
		t.Fatalf("%s: %v", name, wantErr)
	}
	for _, workers := range []int{2, 16} {
		got, err := with(workers)
		if errors.Is(wantErr, ErrMemory) && err == nil {
			continue
		}
		if got != want || fmt.Sprint(err) != fmt.Sprint(wantErr) {
			t.Errorf("%s in %d bytes:\n%d workers: %v, %.300s\none: %v, %.300s", name, memory, workers, err, got,
				wantErr, want)
		}
	}
}

func TestAggregatesDoNotDependOnWorkers(t *testing.T) {
	longtest.Slow(t)
	selects := []string{"count()", "sum(g)", "vwap(wpx,wqty)", "first(px)", "last(qty)", "latest(px)", "max(h)",
		"median(px)", "quantile(g,0.9)", "median(px-qty)", "distinct(a)", "distinct(g)", "distinct(px+qty)",
		"twap(px)", "stddev(qty)", "sum(px)/count()"}
	joined := []string{"sum(r.qty)", "median(px-r.px)", "distinct(r.g)", "last(r.px)", "twap(r.px)"}
	keys := [][]string{nil, {"a"}, {"qty"}, {"b", "qty"}, {"g"}, {"seq"}}
	random := rand.New(rand.NewPCG(1, 2))
	succeeded := 0
	for _, shape := range [][2]string{{"small", "sorted"}, {"mixed", "sorted"}, {"small", "jitter"}} {
		recs := makeRows(allKinds, 0, 6000, shape[0], shape[1], 11)
		v, done := snapshot(t, allKinds, recs, stream.Options{Capacity: 300}, true)
		for range casesOf(80) {
			by, on := keys[random.IntN(len(keys))], keys[random.IntN(len(keys))]
			list := []string{selects[random.IntN(len(selects))], selects[random.IntN(len(selects))] + " as second"}
			var join *Join
			if random.IntN(3) == 0 {
				join = &Join{Name: "r", Right: From(v).Where(Ne("d", 1)), On: on, Offset: -time.Millisecond}
				list = append(list, joined[random.IntN(len(joined))])
			}
			aggs, err := Scope{Schema: allKinds, Join: join}.ParseSelect(strings.Join(list, ", "))
			if err != nil {
				t.Fatal(err)
			}
			variant := random.IntN(6)
			memory := []int64{MemoryDefault, MemoryDefault, 9 << 20, 1 << (16 + random.IntN(6))}[random.IntN(4)]
			name := fmt.Sprint(shape, list, " by ", by, " on ", on, " variant ", variant)
			sameForAllWorkers(t, name, v, memory, func(q *Query) (string, error) {
				q.By(by...)
				if join != nil {
					q.AsOf(*join)
				}
				switch variant {
				case 0:
					q.Where(Gt("qty", 0))
				case 1:
					q.Top(7, 0)
				case 2:
					q.Every(500 * time.Millisecond)
				}
				text, err := outcomeOf(t, q, aggs)
				succeeded += int(bit(err == nil))
				return text, err
			})
		}
		done()
	}
	if succeeded < casesOf(400) {
		t.Errorf("only %d runs have a result", succeeded)
	}
}

// Further workers need several MiB more, and guess quantiles from samples only among many records.
func TestWorkersFitTheBudgetOfOne(t *testing.T) {
	longtest.SlowSequential(t) // the other tests run the same workers on fewer records
	recs := makeRows(allKinds, 0, 300_000, "mixed", "sorted", 5)
	v, done := snapshot(t, allKinds, recs, stream.Options{Capacity: 10_000}, true)
	defer done()
	for by, text := range map[string]string{"seq": "sum(qty)", "a": "distinct(g)", "d": "median(px)"} {
		aggs, err := Scope{Schema: allKinds}.ParseSelect(text)
		if err != nil {
			t.Fatal(err)
		}
		ask := func(q *Query) (string, error) { return outcomeOf(t, q.By(by).Top(20, 0), aggs) }
		if by == "seq" {
			ask = func(q *Query) (string, error) { return outcomeOf(t, q.By(by, "a").Where(Gt("seq", 50_000)), aggs) }
		}
		for _, memory := range []int64{8 << 20, 16 << 20, 200 << 20} {
			sameForAllWorkers(t, text, v, memory, ask)
		}
	}
}

// Workers that run out of memory turn to a ranking. For a long list, that needs more than the table of one worker.
func TestLongTopFitsTheBudgetOfOne(t *testing.T) {
	longtest.Slow(t)
	records := make([][4]int64, 340_000)
	for i := range int64(len(records)) {
		records[i] = [4]int64{i, 0, i % 2000, i / 2 * 0x1_0000_0001}
	}
	v := keyedSnapshot(t, records...)
	ask := func(q *Query) (string, error) { return outcomeOf(t, q.By("qty").Top(100_000, 0), []Agg{Max("px")}) }
	const step = 256 << 10
	steps := sort.Search(128, func(n int) bool {
		_, err := From(v).Workers(1).MaxMemory(int64(n+1)*step).By("qty").Top(100_000, 0).Run(t.Context(), Max("px"))
		return err == nil
	})
	if steps == 128 {
		t.Fatal("one worker has no result")
	}
	sameForAllWorkers(t, "top", v, int64(steps+1)*step, ask)
}

func TestPositionsDoNotDependOnWorkers(t *testing.T) {
	longtest.Slow(t)
	for _, times := range []string{"sorted", "jitter"} {
		recs := makeRows(allKinds, 0, 6000, "small", times, 7)
		v, done := snapshot(t, allKinds, recs, stream.Options{Capacity: 300}, true)
		for variant := 0; variant < 32; variant += 32 / casesOf(32) {
			o := PositionOptions{Taker: "a", Instrument: "b", Lots: true, ByTime: variant&1 != 0,
				Method: CostMethod(variant >> 1 & 1)}
			if variant&4 != 0 {
				o.Maker = "c"
			}
			if variant&8 != 0 {
				earlier := orPanic(From(v).Seqs(0, 900).Positions(t.Context(), o))
				o.Opening = &Opening{Seq: 900, Positions: earlier}
			}
			memory := []int64{MemoryDefault, 9 << 20}[variant>>4]
			sameForAllWorkers(t, fmt.Sprint(times, variant), v, memory, func(q *Query) (string, error) {
				o.Order = new(FillOrder)
				list, err := q.Positions(t.Context(), o)
				if err == nil && len(list) < 2 {
					t.Fatalf("%d positions", len(list))
				}
				return fmt.Sprint(list, *o.Order), err
			})
		}
		done()
	}
}

// casesOf returns fewer cases for the short tier under the race detector, which slows 16 workers thirtyfold.
func casesOf(all int) int {
	if longtest.RaceDetector && testing.Short() {
		return all / 10
	}
	return all
}
