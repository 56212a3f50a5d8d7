package query

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/big"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/stream"
)

// keyedSegments stores lists of ts, account, px and qty. Only full segments are sealed.
func keyedSegments(t *testing.T, capacity int, records [][4]int64) *stream.Snapshot {
	t.Helper()
	var lists [][]int64
	for i := range records {
		lists = append(lists, records[i][:])
	}
	return numbered(t, keyedFills, capacity, lists...)
}

const (
	periodInterval = 50 // microseconds
	absentPx       = math.MinInt64
)

// lateRecords are roughly in the order of time, from before 1970 on. They have ties, nulls and extreme prices.
func lateRecords(r *rand.Rand, n int, delay int64) (records [][4]int64) {
	for i := range int64(n) {
		px := pickOne(r, 7, 7, r.Int64N(20), absentPx, math.MaxInt64, math.MinInt64+1)
		records = append(records, [4]int64{i - 1000 - r.Int64N(delay+1), r.Int64N(6), px, r.Int64N(9)})
	}
	return records
}

// naivePeriodRows returns sum(qty), sum(px) and distinct(px) by interval and account, where the first exceeds least.
func naivePeriodRows(records [][4]int64, least int64, top int) string {
	groups := map[[2]int64][][4]int64{}
	for _, rec := range records {
		key := [2]int64{floorDiv(rec[0], periodInterval) * periodInterval, rec[1]}
		groups[key] = append(groups[key], rec)
	}
	type row struct {
		qty   int64
		cells string
	}
	var rows []row
	byKey := func(a, b [2]int64) int { return slices.Compare(a[:], b[:]) }
	for _, key := range slices.SortedFunc(maps.Keys(groups), byKey) {
		qty, px, different := int64(0), new(big.Int), map[int64]bool{}
		for _, rec := range groups[key] {
			qty += rec[3]
			if rec[2] != absentPx {
				px.Add(px, big.NewInt(rec[2]))
				different[rec[2]] = true
			}
		}
		sum := px.String()
		if len(different) == 0 {
			sum = Value{}.String()
		}
		if qty > least {
			rows = append(rows, row{qty, fmt.Sprintf("%d,%d,%d,%s,%d", key[0], key[1], qty, sum, len(different))})
		}
	}
	if top > 0 {
		slices.SortStableFunc(rows, func(a, b row) int { return cmp.Compare(b.qty, a.qty) })
		rows = rows[:top]
	}
	var cells []string
	for _, r := range rows {
		cells = append(cells, r.cells)
	}
	return strings.Join(cells, ",")
}

func periodQuery(least int64, workers int, views ...*stream.Snapshot) *Query {
	having := orPanic(Scope{Schema: keyedFills}.ParseHaving(fmt.Sprint("sum(qty) > ", least)))
	q := From(views...).Null("px", absentPx).Every(periodInterval * 1000).By("account").Having(having).Workers(workers)
	q.share = 200
	return q
}

// byPeriods runs a query in periods, or fails.
func byPeriods(t *testing.T, q *Query, spread bool, aggs ...Agg) (*Result, error) {
	p := orPanic(q.bind(aggs, spread))
	p.mem = q.memory()
	return q.runPeriods(t.Context(), p, len(aggs))
}

func TestPeriodsMatchModel(t *testing.T) {
	for seed := range longtest.Pick[uint64](6, 24, 200) {
		r := rand.New(rand.NewPCG(seed, 160))
		records := lateRecords(r, 9001, pickOne[int64](r, 0, 30))
		partitions := make([][][4]int64, 1+seed%3)
		for _, rec := range records {
			at := r.IntN(len(partitions))
			partitions[at] = append(partitions[at], rec)
		}
		var views []*stream.Snapshot
		for _, part := range partitions {
			v := keyedSegments(t, 128, part)
			views = append(views, v)
		}
		for _, workers := range []int{1, 3} {
			top := pickOne(r, 0, 25)
			q := periodQuery(40, workers, views...).Top(top, 0)
			got := resultText(byPeriods(t, q, false, Sum("qty"), Sum("px"), Distinct("px")))
			if want := naivePeriodRows(records, 40, top); got != want {
				t.Fatalf("seed %d, %d workers:\ngot  %.300s\nwant %.300s", seed, workers, got, want)
			}
			// The aggregates that depend on the order of records must be as in one table.
			ordered := []Agg{Sum("qty"), First("px"), Last("px"), Median("px"), TWAP("qty")}
			whole := periodQuery(40, 1, views...)
			whole.share = math.MaxInt32
			got = resultText(byPeriods(t, periodQuery(40, workers, views...), len(views) > 1, ordered...))
			if want := resultText(whole.Run(t.Context(), ordered...)); got != want {
				t.Fatalf("seed %d, %d workers:\ngot  %.300s\nwant %.300s", seed, workers, got, want)
			}
		}
	}
}

func TestPeriodsCountEachSegmentOnce(t *testing.T) {
	v := keyedSegments(t, 128, lateRecords(rand.New(rand.NewPCG(1, 160)), 40*128, 30))
	before := v.Stats().SegmentsRead
	r := orPanic(byPeriods(t, periodQuery(40, 2, v), false, Sum("qty"), Median("px")))
	if read := v.Stats().SegmentsRead - before; read != 40 || r.Stats.Read != 40 || r.Stats.Skipped != 0 {
		t.Errorf("the stream counts %d reads of 40 segments, and the result %+v", read, r.Stats)
	}
}

func TestPeriodsKeepTheLimitsOfAQuery(t *testing.T) {
	r := rand.New(rand.NewPCG(2, 160))
	records := lateRecords(r, 9000, 30)
	v := keyedSegments(t, 128, records)
	_, err := byPeriods(t, periodQuery(40, 2, v).MaxGroups(500), false, Sum("qty"))
	if !errors.Is(err, ErrTooMany) {
		t.Errorf("over 1,000 groups with a limit of 500: %v", err)
	}

	// Another division takes over if the periods lack memory, or if every segment has the times of all others.
	r.Shuffle(len(records), func(i, j int) { records[i], records[j] = records[j], records[i] })
	shuffled := keyedSegments(t, 128, records)
	aggs := []Agg{Sum("qty"), Sum("px"), Distinct("px")}
	for name, q := range map[string]*Query{
		"little memory": periodQuery(0, 1, v).MaxMemory(600 << 10), "shuffled": periodQuery(0, 2, shuffled)} {
		if _, err := byPeriods(t, q, false, aggs...); !errors.Is(err, errNoPeriods) {
			t.Errorf("%s: the periods end with %v", name, err)
		}
		if got, want := resultText(q.Run(t.Context(), aggs...)), naivePeriodRows(records, 0, 0); got != want {
			t.Errorf("%s:\ngot  %.300s\nwant %.300s", name, got, want)
		}
	}
}
