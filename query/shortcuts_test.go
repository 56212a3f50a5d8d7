package query

import (
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// These tests make sure that a query takes a faster path, and compare its result with a naive model.

// Nine of ten values are one of three round lots, so the ends of each guessed range are mostly ties.
func TestQuantilesOfTiesNeedOnePassAfterTheSample(t *testing.T) {
	const capacity, segments = 1 << 14, 20
	r := rand.New(rand.NewPCG(3, 160))
	records, groups := make([][4]int64, capacity*segments), make([][]int64, 4)
	for i := range records {
		group, qty := r.IntN(len(groups)), pickOne[int64](r, 100, 200, 500)*1e8
		if r.IntN(10) == 0 {
			qty = pickOne(r, r.Int64N(1000e8), r.Int64N(1000e8), absentPx)
		}
		records[i] = [4]int64{int64(i), int64(group), 0, qty}
		if qty != absentPx {
			groups[group] = append(groups[group], qty)
		}
	}
	v := keyedSegments(t, capacity, records)
	for _, level := range []int64{0, 310, 318, 500, 632, 940, 1000} { // some are where one lot ends
		for _, workers := range []int{1, 3} {
			before := v.Stats().SegmentsRead
			q := From(v).By("account").Null("qty", absentPx).Workers(workers)
			result := orPanic(q.Run(t.Context(), Quantile("qty", float64(level)/1000)))
			if passes := (v.Stats().SegmentsRead - before) / segments; passes > 3 {
				t.Errorf("level %d‰ took %d passes, want the first, the sample and one more", level, passes)
			}
			for group, values := range groups {
				slices.Sort(values)
				at := level * int64(len(values)-1)
				lower, upper := values[at/1000], values[(at+999)/1000]
				want := big.NewRat(1000*lower+(upper-lower)*(at%1000), 1000)
				if got := result.At(group, 1); got.Rat().Cmp(want) != 0 {
					t.Errorf("group %d, level %d‰, %d workers: got %v, want %v", group, level, workers, got, want)
				}
			}
		}
	}
}

// Each account has one record, so the groups fill several batches.
func TestHavingWithAlternativesMatchesModel(t *testing.T) {
	records := lateRecords(rand.New(rand.NewPCG(4, 160)), 3000, 0)
	for i := range records {
		records[i][1] = int64(i)
	}
	v := keyedSegments(t, 512, records)
	for having, holds := range map[string]func(px, qty int64) bool{
		"sum(qty) > 7 || max(px) < 7 || min(px) is null": func(px, qty int64) bool { return qty > 7 || px < 7 },
		"!(sum(qty) < 8 && max(px) != 7)":                func(px, qty int64) bool { return qty >= 8 || px == 7 },
		"sum(qty) == 0 || (avg(px) > 7 && (sum(qty) == 1 || sum(qty) * 2 == 4))": func(px, qty int64) bool {
			return qty == 0 || (px > 7 && (qty == 1 || qty == 2))
		},
	} {
		var want []string
		for _, rec := range records {
			if holds(rec[2], rec[3]) {
				want = append(want, fmt.Sprint(rec[1], ",1"))
			}
		}
		for _, workers := range []int{1, 3} {
			q := From(v).By("account").Null("px", absentPx).Workers(workers)
			q.share = 100
			q.Having(orPanic(Scope{Schema: keyedFills}.ParseHaving(having)))
			if got := resultText(q.Run(t.Context(), Count())); got != strings.Join(want, ",") {
				t.Errorf("%s, %d workers: got %.200s, want %.200s", having, workers, got, want)
			}
		}
	}
}

// The conditions on ts hold for whole segments, for none of a segment's records, and for some.
func TestConditionalProductsMatchModel(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 160))
	records := lateRecords(r, 3000, 30)
	for i := range records {
		records[i][3] = pickOne(r, records[i][3], math.MaxInt64, math.MinInt64)
	}
	v := keyedSegments(t, 256, records)
	for _, c := range []struct {
		sum      string
		hasNull  bool
		includes func(rec [4]int64) bool
	}{
		{"sum(if(account == 2, px * qty, 0))", false, func(rec [4]int64) bool { return rec[1] == 2 }},
		{"sum(if(ts < 500us, 0, px * qty))", false, func(rec [4]int64) bool { return rec[0] >= 500 }},
		{"sum(if(ts < 500us && account > 0, px * qty, 0))", true,
			func(rec [4]int64) bool { return rec[0] < 500 && rec[1] > 0 && rec[2] != absentPx }},
	} {
		want := new(big.Int)
		for _, rec := range records {
			if c.includes(rec) {
				want.Add(want, new(big.Int).Mul(big.NewInt(rec[2]), big.NewInt(rec[3])))
			}
		}
		aggs := orPanic(ParseSelect(keyedFills, c.sum))
		for _, workers := range []int{1, 3} {
			q := From(v).Workers(workers)
			q.share = 100
			if c.hasNull {
				q.Null("px", absentPx)
			}
			isDot := slices.ContainsFunc(orPanic(q.bind(aggs, false)).accumulators, func(x accumulator) bool {
				return x.op == accDot
			})
			if got := resultText(q.Run(t.Context(), aggs...)); got != want.String() || isDot == c.hasNull {
				t.Errorf("%s, %d workers: got %s, want %v; as a product: %v", c.sum, workers, got, want, isDot)
			}
		}
	}
}

// A sixth of the records are fills, and they name more orders than an exact list takes.
func TestJoinByHashedIDsMatchesModel(t *testing.T) {
	for seed, kind := range []schema.Kind{schema.Char24, schema.UUID, schema.Char8} {
		w := &idWorld{r: rand.New(rand.NewPCG(uint64(seed), 160)), s: idSchema(kind, false)}
		name := map[schema.Kind]string{schema.Char24: "ORDER-ID-%d", schema.UUID: "ffffffff-0000-0000-0000-%012d",
			schema.Char8: "%d"}[kind]
		var records []idRecord
		latest := map[string]int64{}
		var matched, sum int64
		for i := range 7 * exactIDsMax {
			rec := idRecord{ts: int64(i), qty: w.r.Int64N(1000), id: fmt.Sprintf(name, w.r.IntN(i+1))}
			if w.r.IntN(50) == 0 {
				rec.id = ""
			}
			if qty, isKnown := latest[rec.id]; i%6 != 5 {
				latest[rec.id] = rec.qty
			} else if rec.n = 1; isKnown && rec.id != "" {
				matched, sum = matched+1, sum+qty
			}
			records = append(records, rec)
		}
		var rows []byte
		for _, rec := range records {
			rows = append(rows, w.row(rec)...)
		}
		v, done := snapshot(t, w.s, rows, stream.Options{Capacity: 2400}, seed == 0)
		t.Cleanup(done)
		for _, workers := range []int{1, 3} {
			join := Join{Name: "o", Right: From(v).Where(Eq("n", 0)), On: []string{"id"}}
			aggs := orPanic(Scope{Schema: w.s, Join: &join}.ParseSelect("count(o.qty), sum(o.qty)"))
			q := From(v).Where(Eq("n", 1)).AsOf(join).Workers(workers)
			q.share = 1000
			result, err := q.Run(t.Context(), aggs...)
			if got, want := resultText(result, err), fmt.Sprint(matched, ",", sum); got != want {
				t.Fatalf("%v, %d workers: got %s, want %s", kind, workers, got, want)
			}
			if listed := result.p.join.leftIDs; listed <= exactIDsMax {
				t.Errorf("%v: the join has listed %d IDs", kind, listed)
			}
		}
	}
}

func TestLongListOfAJoinAsksTheIndexOfALongStream(t *testing.T) {
	s := idSchema(schema.Char8, false)
	ids := make([]uint64, exactIDsMax+1)
	for i := range ids {
		ids[i] = uint64(i + 1)
	}
	matcher := indexMatcher{s: s, history: schema.NewHistory(s), fields: 1}
	for records, want := range map[int64]int{100_000: 0, 100_000_000: len(ids)} {
		got := 0
		if m := matcher.match(looseIDs(0, 1, ids, records)); m != nil {
			got = len(m.Hashes)
		}
		if got != want {
			t.Errorf("among %d records, the index is asked for %d IDs, want %d", records, got, want)
		}
	}
}
