package query

import (
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// Windows grow where few records are selected, and must shrink again where many are.
func TestSelectiveConditions(t *testing.T) {
	const n = 70_000
	r := rand.New(rand.NewPCG(2, 3))
	recs := make([]byte, n*fillLike.Width())
	var want []int64
	for i := range int64(n) {
		sym, qty := r.Int64N(300), r.Int64N(9)-4
		if i > 40_000 && i < 47_000 {
			sym = 7
		}
		px, rec := i%7-3, recs[int(i)*fillLike.Width():]
		schema.PutTime(rec, i)
		for f, x := range []int64{px, qty, sym} {
			putBits(fillLike, rec, f, uint64(x))
		}
		if sym == 7 && qty != 0 && qty < 3 && px >= qty {
			want = append(want, i)
		}
	}
	// Single values are fetched only from the columns of sealed segments.
	v, done := snapshot(t, fillLike, recs, stream.Options{Capacity: 1 << 16, Layout: segment.Columns}, true)
	defer done()
	p := orPanic(ParseWhere(fillLike, "sym == 7 && qty != 0 && qty < 3 && px >= qty / 100"))
	counts := resultText(From(v).Where(p).Run(t.Context(), Count(), Distinct("ts")))
	if counts != fmt.Sprint(len(want), ",", len(want)) {
		t.Errorf("got %s records, want %d", counts, len(want))
	}
	for _, q := range []*Query{From(v), From(v).Reverse()} {
		var got []int64
		for rows, err := range q.Where(p).Rows(t.Context(), "ts") {
			if err != nil || rows.Len() > rowsWindow {
				t.Fatalf("a batch of more than %d records, or %v", rowsWindow, err)
			}
			got = append(got, rows.Bits(0)...)
		}
		if !slices.Equal(got, want) {
			t.Errorf("reverse %v: got %d records, want %d", q.reverse, len(got), len(want))
		}
		slices.Reverse(want)
	}
}

// A difference is tested in its fields' size only if it cannot wrap around, or if that does not matter.
func TestComparisonsOfTwoFields(t *testing.T) {
	const n = 300
	r := rand.New(rand.NewPCG(9, 8))
	kinds := []schema.Kind{schema.I32, schema.U32, schema.I64, schema.U64}
	for round := range 64 {
		s := mustSchema(schema.New(schema.Nanosecond, schema.Field{Name: "x", Kind: kinds[round%4]},
			schema.Field{Name: "y", Kind: kinds[round/4%4]}))
		recs := makeRows(s, 0, n, "small", "sorted", 1)
		for rec := range slices.Chunk(recs, s.Width()) {
			for f := range 2 {
				most := uint64(math.MaxUint64) >> (64 - 8*s.Field(f).Kind.Size() + round/16)
				x := pickOne(r, 0, 1, most, most/2, most/2+1)
				if s.Field(f).Kind.Signed() && r.IntN(2) == 0 {
					x = ^x
				}
				putBits(s, rec, f, x)
			}
		}
		layout := pickOne(r, segment.Columns, segment.Packed)
		v, done := snapshot(t, s, recs, stream.Options{Capacity: n, Layout: layout}, true)
		for _, c := range []struct {
			text  string
			k     int64
			signs []int
		}{
			{"x == y", 0, []int{0}}, {"x != y", 0, []int{-1, 1}}, {"x >= y", 0, []int{0, 1}},
			{"x - y == 1", 1, []int{0}}, {"x - y < -2147483648", math.MinInt32, []int{-1}},
		} {
			want := 0
			for rec := range slices.Chunk(recs, s.Width()) {
				difference := new(big.Int).Sub(naiveValue(s, rec, "x"), naiveValue(s, rec, "y"))
				want += int(bit(slices.Contains(c.signs, difference.Cmp(big.NewInt(c.k)))))
			}
			if got := resultText(runText(From(v), "count()", c.text, "")); got != fmt.Sprint(want) {
				t.Fatalf("round %d, %v: %s: %s records, want %d", round, s, c.text, got, want)
			}
		}
		done()
	}
}
