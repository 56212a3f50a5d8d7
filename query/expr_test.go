package query

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/format/exact"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

var expressionSeeds = flag.Uint64("expressions", 24, "the number of streams for random expressions")

func expressionStreams() uint64 { return longtest.Flag("expressions", 6, *expressionSeeds) }

// beyondLimits reports whether an error is one of the documented refusals.
func beyondLimits(err error) bool {
	return err != nil &&
		regexp.MustCompile("191 bits|cannot be exact|too many digits|40 decimals").MatchString(err.Error())
}

func randomStream(t *testing.T, r *rand.Rand, n int) ([]byte, *stream.Snapshot) {
	recs := makeRows(allKinds, 0, n, pickOne(r, "small", "mixed", "edges"), pickOne(r, "sorted", "jitter"), r.Uint64())
	for rec := range slices.Chunk(recs, allKinds.Width()) {
		putBits(allKinds, rec, 1, r.Uint64N(3))
	}
	layout := pickOne(r, segment.Rows, segment.Columns, segment.Packed)
	v, done := snapshot(t, allKinds, recs, stream.Options{Capacity: n*3/5 + 2, Layout: layout}, r.IntN(2) == 0)
	t.Cleanup(done)
	return recs, v
}

func recordModeller(r *rand.Rand, withNull bool) modeller[[]byte] {
	return modeller[[]byte]{r, func() modelValue[[]byte] {
		return modelField(pickOne(r, names(allKinds)...), withNull)
	}}
}

func TestConditionsAgainstModel(t *testing.T) {
	for seed := range expressionStreams() {
		r := rand.New(rand.NewPCG(seed, 1))
		recs, _ := randomStream(t, r, 70)
		for range 20 {
			model := recordModeller(r, false).test(2)
			p, err := ParseWhere(allKinds, model.text)
			if beyondLimits(err) {
				continue
			}
			printed, errPrinted := ParseWhere(allKinds, p.String())
			f, errBound := NewFilter(allKinds, printed)
			if err = errors.Join(err, errPrinted, errBound); err != nil {
				t.Fatalf("%s: %v", model.text, err)
			}
			selected, err := f.Select(nil, segment.FromRows(allKinds, 0, recs))
			for rec := range slices.Chunk(recs, allKinds.Width()) {
				want, seq := model.of(rec) > 0, uint32(schema.Seq(rec))
				if err != nil || f.Match(rec) != want || slices.Contains(selected, seq) != want {
					t.Fatalf("seed %d: %s is not %v for record %d: %v", seed, model.text, want, seq, err)
				}
			}
		}
	}
}

func runText(q *Query, selected, where, having string) (*Result, error) {
	scope := Scope{Schema: q.s, Join: q.join}
	if q.join != nil {
		scope.Texts = q.join.Texts
	}
	aggs, errSelect := scope.ParseSelect(selected)
	p, errWhere := scope.ParseWhere(where)
	f, errHaving := scope.ParseHaving(having, aggs...)
	if err := cmp.Or(errSelect, errWhere, errHaving); err != nil {
		return nil, err
	}
	return q.Where(p).Having(f).Run(context.Background(), aggs...)
}

func checkColumns(t *testing.T, got *Result, groups []*naiveGroup, columns ...modelValue[[][]byte]) {
	t.Helper()
	if got.Len() != len(groups) {
		t.Fatalf("%d rows, want %d", got.Len(), len(groups))
	}
	for row, g := range groups {
		for k, column := range columns {
			v, want := got.At(row, got.Keys+k), column.of(g.recs)
			var stored [1]int64
			if n, ok := v.Int64(); got.Int64s(stored[:], row, got.Keys+k) && (!ok || n != stored[0]) {
				t.Fatalf("row %d: %s is %v, but Int64s has %d", row, column.text, v, stored[0])
			}
			digits := int(got.Columns[got.Keys+k].Scale)
			if got.Rounded(stored[:], row, got.Keys+k) &&
				intValue(exact.Of(stored[0]), uint8(digits)).String() != v.String() {
				t.Fatalf("row %d: %s is %v, but Rounded has %d", row, column.text, v, stored[0])
			}
			if v.IsNull() != (want == nil) ||
				want != nil && (v.Rat().Cmp(want) != 0 || v.String() != roundHalfEven(want, digits)) {
				t.Fatalf("row %d: %s is %v (%v), want %v", row, column.text, v, v.Rat(), want)
			}
		}
	}
}

func TestExpressionsAgainstModel(t *testing.T) {
	answered := uint64(0)
	for seed := range expressionStreams() {
		r := rand.New(rand.NewPCG(seed, 2))
		recs, v := randomStream(t, r, pickOne(r, 5, 130))
		records := recordModeller(r, true)
		groups := modeller[[][]byte]{r, func() modelValue[[][]byte] {
			return modelAggregate(pickOne(r, modelFunctions...), records.value(r.IntN(3)))
		}}
		for range 16 {
			where, having, x, y := records.test(1), groups.test(r.IntN(2)), groups.value(0), groups.value(1)
			q := From(v).Null("a", 1).Workers(1 + r.IntN(2)).By(pickOne(r, nil, []string{"b"}, []string{"b", "h"})...)
			q.share = 1
			got, err := runText(q, x.text+", "+y.text, where.text, having.text)
			if beyondLimits(err) {
				continue
			} else if answered++; err != nil {
				t.Fatal(err)
			}
			kept := slices.DeleteFunc(slices.Collect(slices.Chunk(recs, allKinds.Width())),
				func(rec []byte) bool { return where.of(rec) < 1 })
			want := naiveRun(allKinds, slices.Concat(kept...), Pred{}, q.by, 0)
			checkColumns(t, got,
				slices.DeleteFunc(want, func(g *naiveGroup) bool { return having.of(g.recs) < 1 }), x, y)
		}
	}
	if answered < 8*expressionStreams() {
		t.Errorf("only %d queries were within the limits", answered)
	}
}

// A small budget makes the histograms coarse, so that a quantile takes many passes.
func TestFurtherPassesAgainstModel(t *testing.T) {
	for seed := range expressionStreams() / 3 {
		r := rand.New(rand.NewPCG(seed, 3))
		recs, v := randomStream(t, r, 600+r.IntN(2))
		for _, field := range []string{"c", "g", "h", "seq"} {
			x, by := modelField(field, false), pickOne(r, nil, []string{"b"})
			got, err := From(v).By(by...).MaxMemory(40<<10).Run(t.Context(),
				Median(field), Quantile(field, 0.93), Median(field))
			if err != nil {
				t.Fatal(err)
			}
			checkColumns(t, got, naiveRun(allKinds, recs, Pred{}, by, 0), modelAggregate("median(X)", x),
				modelAggregate("quantile(X)", x), modelAggregate("median(X)", x))
		}
	}
}

func TestManyGroups(t *testing.T) {
	r := rand.New(rand.NewPCG(6, 6))
	var records [][]int64
	for range 9000 {
		records = append(records, []int64{r.Int64N(50), r.Int64N(99) - 9, (r.Int64N(7000) - 99) << 15})
	}
	v := numbered(t, fillLike, 3000, records...)
	slices.SortStableFunc(records, func(a, b []int64) int { return cmp.Compare(a[0], b[0]) })
	sum, latest := map[int64]int64{}, map[int64]int64{}
	for _, rec := range records {
		sum[rec[2]], latest[rec[2]] = sum[rec[2]]+rec[1], rec[1]
	}
	if got := resultText(From(v).Run(t.Context(), Distinct("qty"))); got != fmt.Sprint(len(sum)) {
		t.Errorf("%s different keys, want %d", got, len(sum))
	}
	want := slices.DeleteFunc(slices.Sorted(maps.Keys(sum)),
		func(k int64) bool { return latest[k] < 20 || sum[k] == 150 })
	slices.SortStableFunc(want, func(a, b int64) int { return cmp.Compare(sum[b], sum[a]) })
	for workers := 1; workers < 3; workers++ {
		q := From(v).By("qty").Top(600, 0).Workers(workers)
		q.share = 1
		result, err := runText(q, "sum(px), earliest(px)", "", "!(latest(px) < 0.2 || sum(px) == 1.5)")
		if got := make([]int64, 600); err != nil || !result.Int64s(got, 0, 0) || !slices.Equal(got, want[:600]) {
			t.Errorf("%d workers: wrong keys, %v", workers, err)
		}
	}
}

func TestLongLists(t *testing.T) {
	r := rand.New(rand.NewPCG(4, 4))
	for range 4 {
		recs, v := randomStream(t, r, 300)
		for _, field := range []string{"a", "d", "qty", "f", "h", "seq"} {
			var values []string
			for range 40 {
				values = append(values, naiveValue(allKinds, recs[r.IntN(300)*allKinds.Width():], field).String())
			}
			in := In(field, values...)
			From(v).Where(pickOne(r, in, Not(in))).compare(t, recs, []Agg{Sum("seq")})
		}
	}
}

// numbered returns a stream whose records hold ts and then the first fields.
func numbered(t *testing.T, s *schema.Schema, capacity int, records ...[]int64) *stream.Snapshot {
	recs := make([]byte, len(records)*s.Width())
	for i, values := range records {
		schema.PutTime(recs[i*s.Width():], values[0])
		for f, x := range values[1:] {
			putBits(s, recs[i*s.Width():], f, uint64(x))
		}
	}
	v, done := snapshot(t, s, recs, stream.Options{Capacity: capacity}, false)
	t.Cleanup(done)
	return v
}

func resultText(r *Result, err error) string {
	if err != nil {
		return err.Error()
	}
	var cells []string
	for i := range r.Len() * len(r.Columns) {
		cells = append(cells, r.At(i/len(r.Columns), i%len(r.Columns)).String())
	}
	return strings.Join(cells, ",")
}

func TestExpressionTexts(t *testing.T) {
	v := numbered(t, fillLike, 2, []int64{0, 100, 1, 1, 0}, []int64{2e6, 250, 4, 1, 1}, []int64{8e6, 300, 5, 2, 0})
	for _, c := range [][4]string{
		{"sum(px - qty), sum(qty-1-1), sum(2*qty+1), sum(qty)/count", "", "", "-3.50,4,23,3.3333"},
		{`sum(if(side == "buy", qty, 0)) / sum(qty), round(avg(px), 1)`, "", "", "0.6000,2.2"},
		{"twap(px), median(px), quantile(qty, 1), stddev(qty / 2)", "", "", "2.125000,2.500000,5.0000,1.04083"},
		{"sum(qty)", "ts - seq between 1.5ms and 1m && qty & 0x1 != 0", "", "5"},
		{"sum(qty)", "qty in [sym, 5] && (px + 1) * 2 > 4", "", "5"},
		{"sum(qty), sum(qty) / sum(side)", "qty / side is null", "", "6,"},
		{"sum(qty) as v", "", `v > 9.5 && max(ts) < 1h && last(side) == "buy"`, "10"},
		{"sum(qty) as v", "", "v is null", ""},
		{"avg(qty)", "", "avg(qty) > 3.3333 && avg(px) < 2.166667 && sum(qty) >= 10", "3.3333"},
		{"stddev(qty) * 10000, round(stddev(qty), 16)", "", "stddev(qty) < 2.08167", "20816.6600,2.0816659994661327"},
		{"sum(px / qty)", "", "", "round(px / qty, 8)"},
		{"sum(px * qty) as v", "", "v > 1.5m", "write the number in full"},
		{"count()", "px * qty > 1m", "", "write the number in full"},
		{"count()", "px * qty > 0 && qty * 1s < 1m", "max(ts) - min(ts) < 1m", "3"},
		{"sum(px & 1)", "", "", "needs whole numbers"},
		{"sum(sum(px))", "", "", "belong in having"},
		{"px - qty", "", "", "first(px - qty)"},
		{"quantile(px, 99)", "", "", `not "99"`},
		{"count()", "", "px > 1", "nor inside an aggregate"},
		{"count()", "px is null", "", "the stored value"},
		{"count()", "ts > 01/05/2026", "", "2026-10-12T09:30:00Z"},
		{"count()", "ts > 2026-1-5", "", "ms or s"},
		{"count()", "seq * seq * seq > 0", "", "fewer 64-bit values"},
		{"count()", "px" + strings.Repeat("+1", 1001) + " > 0", "", "1000 operations"},
	} {
		r, err := runText(From(v), c[0], c[1], c[2])
		if got := resultText(r, err); got != c[3] && (!isInvalid(err) || !strings.HasSuffix(got, " "+c[3])) {
			t.Errorf("%.80q: got %.200s", c, got)
		}
	}
}

// FuzzExpressions runs whatever the parser accepts.
func FuzzExpressions(f *testing.F) {
	for _, text := range []string{"px * qty > 1m", "if(sym in [1, side], -px, abs(qty % 3)) / 2", "ts-1h <= ts|0x4",
		"round(sum(px) / count, 3)", "quantile(px,0.1) is not null", "q.px - px", "twap(q.ts) between 1 and sym",
		"(ts) in [now - 1s, ('1m'), 1m + qty] or ts between 1h and now", `sym in ["a", q.sym]`,
		"sum(qty) as v, if(sym is null, 0, vwap(px, q.qty)) - stddev(seq) * distinct(ts)"} {
		f.Add(text)
	}
	v, done := snapshot(f, fillLike, makeRows(fillLike, 0, 70, "mixed", "jitter", 1),
		stream.Options{Capacity: 99}, false)
	f.Cleanup(done)
	join := Join{Name: "q", Right: From(v), Texts: wordLists{"sym": {"a", "b"}}, RightTexts: wordLists{"sym": {"b"}}}
	f.Fuzz(func(t *testing.T, text string) {
		resolved := ResolveTimes(text, fillLike.Unit())
		_, before := ParseWhere(fillLike, text)
		if _, after := ParseWhere(fillLike, resolved); before == nil && after != nil {
			t.Fatalf("%q became %q: %v", text, resolved, after)
		}
		for _, c := range [][3]string{{text}, {"count", text}, {"count", "", text},
			{fmt.Sprintf("sum(%s), median(%[1]s), last(%[1]s)", text)}} {
			r, err := runText(From(v).By("sym").Null("sym", 1).Null("q.qty", 0).AsOf(join), c[0], c[1], c[2])
			e, syntax := errors.AsType[*SyntaxError](err)
			if got := resultText(r, err); err != nil && !isInvalid(err) ||
				syntax && (e.Pos < 0 || e.Pos > len(e.Text)) {
				t.Fatalf("%q: %s", c, got)
			}
		}
	})
}
