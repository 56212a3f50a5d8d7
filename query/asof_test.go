package query

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// wordLists is a Dictionary.
type wordLists map[string][]string

func (w wordLists) Has(field string) bool { return len(w[field]) > 0 }
func (w wordLists) Len(field string) int  { return len(w[field]) }

func (w wordLists) Number(field, text string) (uint64, bool) {
	at := slices.Index(w[field], text)
	return uint64(at + 1), at >= 0
}

func (w wordLists) Text(field string, code uint64) (string, bool) {
	if code-1 >= uint64(len(w[field])) {
		return "", false
	}
	return w[field][code-1], true
}

func TestFieldsCompareByName(t *testing.T) {
	v := numbered(t, fillLike, 2, []int64{0, 1, 1, 1}, []int64{0, 2, 1, 2}, []int64{0, 4, 2, 1}, []int64{0, 8, 3, 3})
	texts := wordLists{"qty": {"a", "b", "c"}, "sym": {"b", "a", "d"}}
	p, err := ParseWhereTexts(fillLike, "qty == sym", texts)
	if got := resultText(From(v).Where(p).Run(t.Context(), Sum("px"))); err != nil || got != "0.06" {
		t.Errorf("got %s, %v", got, err)
	}
	for _, text := range []string{"qty < sym", "sym == px", "if(px > 0, qty, sym) == 1", "if(px > 0, qty, 0) == sym"} {
		if _, err := ParseWhereTexts(fillLike, text, texts); !isInvalid(err) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

// A joinSide is records of time, id and symbol, split by symbol.
type joinSide struct {
	records [][]int64
	query   *Query
	tick    int64
}

func randomSide(t *testing.T, r *rand.Rand, n int) (side joinSide) {
	unit, back := pickOne(r, schema.Microsecond, schema.Millisecond), pickOne[int64](r, 0, 0, 4)
	s := mustSchema(schema.New(unit, schema.Field{Name: "id", Kind: schema.I32},
		schema.Field{Name: "sym", Kind: schema.U8}))
	side.tick = 1e9 / unit.PerSecond()
	parts := make([][][]int64, 1+r.IntN(2))
	for i := range int64(n) {
		ts := (i*200/int64(n) - 100 - r.Int64N(back+1)) * 5e5
		if i == int64(n)-1 && r.IntN(4) == 0 {
			ts = 0 // the only record that is out of order comes last
		}
		rec := []int64{ts / side.tick, i, 1 + r.Int64N(3)}
		at := int(rec[2]) % len(parts)
		side.records, parts[at] = append(side.records, rec), append(parts[at], rec)
	}
	var snapshots []*stream.Snapshot
	for _, part := range parts {
		snapshots = append(snapshots, numbered(t, s, n/3+2, part...))
	}
	side.query = From(snapshots...)
	return side
}

func TestAsOfAgainstModel(t *testing.T) {
	for seed := range 2 * expressionStreams() {
		r := rand.New(rand.NewPCG(seed, 5))
		left, right := randomSide(t, r, pickOne(r, 9, 300)), randomSide(t, r, pickOne(r, 0, 20, 300, 700))
		j := Join{Name: "q", Right: right.query, On: []string{"sym"}, Texts: wordLists{"sym": {"a", "b", "c"}},
			RightTexts: wordLists{"sym": {"b", "a", "x"}}, Offset: time.Duration(r.IntN(5)-2) * time.Millisecond,
			Tolerance: pickOne(r, nil, new(time.Duration), new(1500*time.Microsecond))}
		var want []string
		unmatched := int64(0)
		for _, l := range left.records[2:] {
			at, best := l[0]*left.tick+int64(j.Offset), []int64(nil)
			for _, x := range right.records {
				if age := at - x[0]*right.tick; x[2] == 3-l[2] && age >= 0 &&
					(j.Tolerance == nil || age <= int64(*j.Tolerance)) && (best == nil || x[0] >= best[0]) {
					best = x
				}
			}
			if best == nil {
				want, unmatched = append(want, fmt.Sprint(l[1], ",,,0")), unmatched+1
			} else {
				want = append(want, fmt.Sprintf("%d,%d,%d,1", l[1], best[1], l[0]*left.tick-best[0]*right.tick))
			}
		}
		selected := fmt.Sprintf("max(q.id), round(min(ts - q.ts) * %d), distinct(q.id)", left.tick)
		result, err := runText(left.query.AsOf(j).By("id"), selected, "id >= 2", "")
		if got := resultText(result, err); got != strings.Join(want, ",") || result.Stats.Unmatched != unmatched {
			t.Fatalf("seed %d:\n got %.600s\nwant %.600s", seed, got, strings.Join(want, ","))
		}
	}
}

func TestAsOfConvertsEveryTime(t *testing.T) {
	timed := func(unit schema.Unit, second int64) *Query {
		s := mustSchema(schema.New(unit, schema.Field{Name: "recv_ts", Kind: schema.I64},
			schema.Field{Name: "venue_ts", Kind: schema.U32}))
		return From(numbered(t, s, 2, []int64{second * unit.PerSecond(), second * unit.PerSecond(), 7}))
	}
	joined := func(on ...string) *Query {
		return timed(schema.Microsecond, 3).AsOf(Join{Name: "q", Right: timed(schema.Millisecond, 2), On: on})
	}
	got := resultText(runText(joined(), "min(recv_ts - q.recv_ts), max(q.venue_ts)", "q.recv_ts == 2s", ""))
	if got != "1000000,7" {
		t.Errorf("got %s", got)
	}
	if _, err := runText(joined("recv_ts"), "count", "", ""); !isInvalid(err) {
		t.Errorf("keys in different units: %v", err)
	}
	for _, c := range [][2]string{{"q.recv_ts > 10m", ""}, {"", "max(recv_ts) > 1h"}} {
		if _, err := runText(joined(), "count", c[0], c[1]); !isInvalid(err) {
			t.Errorf("%q: %v", c, err)
		}
	}
}

func TestNullsInJoinsAndGroups(t *testing.T) {
	v := numbered(t, fillLike, 2, []int64{1, 100, 1, 0}, []int64{2, 300, 2, 1}, []int64{3, 0, 4, 1})
	join := func(right *Query, on ...string) *Query { return From(v).AsOf(Join{Name: "q", Right: right, On: on}) }
	priced, err := ParseWhere(fillLike, "px - 5 < 0")
	if err != nil {
		t.Fatal(err)
	}
	for i, c := range []struct {
		q                      *Query
		selected, having, want string
	}{
		{join(From(v).Null("px", 0)), "count(q.px)", "", "2"},
		{join(From(v).Where(priced)).Null("q.px", 0), "sum(q.qty)", "", "5"},
		{join(From(v), "sym").Null("sym", 0), "sum(q.qty)", "", "6"},
		{join(From(v), "sym").Null("q.sym", 1), "sum(q.qty)", "", "1"},
		{From(v).By("sym").Null("sym", 0), "sum(qty)", "sym is null", "0,1"},
		{From(v).By("sym").Null("sym", 0), "sum(qty)", "sym + 1 > 0", "1,6"},
		{From(v).By("sym").Null("sym", 0), "sum(qty) + sym", "sym == 0", "0,"},
	} {
		if got := resultText(runText(c.q, c.selected, "", c.having)); got != c.want {
			t.Errorf("case %d: got %s, want %s", i, got, c.want)
		}
	}
	if _, err := runText(From(v).By("sym"), "count", "", "sym is null"); !isInvalid(err) {
		t.Errorf("a key without a null: %v", err)
	}
}
