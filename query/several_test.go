package query

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// spread puts records over several snapshots, by sym or at random, and into one in the
// order that they have together: by time, then by snapshot.
func spread(t *testing.T, s *schema.Schema, recs []byte, n int, bySym bool) (several []*stream.Snapshot, one *stream.Snapshot) {
	w := s.Width()
	sym, _ := s.Index("sym")
	parts := make([][]byte, n)
	type record struct {
		ts   int64
		part int
		rec  []byte
	}
	var order []record
	for ; len(recs) > 0; recs = recs[w:] {
		p := rand.IntN(n)
		if bySym {
			p = int(s.Uint(recs, sym)) % n
		}
		parts[p] = append(parts[p], recs[:w]...)
		order = append(order, record{schema.Time(recs), p, recs[:w]})
	}
	slices.SortStableFunc(order, func(a, b record) int {
		return cmp.Or(cmp.Compare(a.ts, b.ts), a.part-b.part)
	})
	var together []byte
	for _, r := range order {
		together = append(together, r.rec...)
	}
	for _, p := range append(parts, together) {
		v, done := snapshot(t, s, p, stream.Options{Capacity: 50}, false)
		t.Cleanup(done)
		several = append(several, v)
	}
	return several[:n], several[n]
}

// TestSeveral: a query of several snapshots has the answer of one that has all of their
// records, by time.
func TestSeveral(t *testing.T) {
	s := shapes.TradeSchema()
	for round := range 12 {
		var in []trade
		for range 400 {
			in = append(in, trade{px: rand.Int64N(50), qty: 1 + rand.Int64N(9), side: rand.Int64N(2),
				sym: rand.Int64N(7), taker: rand.Int64N(3), maker: rand.Int64N(3)})
		}
		recs := tradeRows(t, s, in)
		for i, ts := 0, int64(0); i < len(in); i++ {
			ts += rand.Int64N(3) * 100_000_000
			schema.PutTime(recs[i*s.Width():], ts)
		}
		several, one := spread(t, s, recs, 1+round%5, round%2 == 0)
		for name, ask := range map[string]func(q *Query) string{
			"all":     func(q *Query) string { return tableText(t, q) },
			"by sym":  func(q *Query) string { return tableText(t, q.By("sym")) },
			"by side": func(q *Query) string { return tableText(t, q.By("side").Where(Gt("qty", 3))) },
			"top":     func(q *Query) string { return tableText(t, q.By("sym").Top(3, 1)) },
			"session": func(q *Query) string { return tableText(t, q.Session(9*time.Second, 20*time.Second, nil)) },
			"candles": func(q *Query) string { return candleText(t, q.Every(5*time.Second), CandleOptions{}) },
			"candles by sym": func(q *Query) string {
				return candleText(t, q.By("sym").Every(7*time.Second), CandleOptions{Empty: CarryEmpty})
			},
			"positions": func(q *Query) string {
				p, err := q.Positions(t.Context(), PositionOptions{Lots: true})
				return fmt.Sprint(p, err)
			},
			"rows":    func(q *Query) string { return rowText(t, q) },
			"limit":   func(q *Query) string { return rowText(t, q.Limit(33)) },
			"last":    func(q *Query) string { return rowText(t, q.Last(70)) },
			"between": func(q *Query) string { return rowText(t, q.Last(70).Limit(20).Where(Eq("side", 1))) },
			"reverse": func(q *Query) string { return rowText(t, q.Reverse().Limit(50)) },
			"none":    func(q *Query) string { return rowText(t, q.Where(Gt("qty", 100))) + tableText(t, q) },
		} {
			if got, want := ask(From(several...)), ask(From(one)); got != want {
				t.Errorf("%s of %d snapshots:\n%s\nof one:\n%s", name, len(several), got, want)
			}
		}
	}
}

// TestSeveralBooks: the same of order books.
func TestSeveralBooks(t *testing.T) {
	s := shapes.OrderSchema()
	var recs []byte
	for i := range int64(500) {
		recs = append(recs, orderRow(t, s, i/3, map[string]int64{"px": 100 + rand.Int64N(20), "qty": 1 + rand.Int64N(9),
			"order": i + 1, "kind": int64(shapes.Limit), "side": rand.Int64N(2), "sym": rand.Int64N(5)})...)
	}
	several, one := spread(t, s, recs, 3, true)
	books := func(v ...*stream.Snapshot) string {
		list, err := From(v...).Books(t.Context(), BookOptions{})
		for i := range list {
			if len(v) > 1 && list[i].Stream != int(list[i].Instrument)%len(v) {
				t.Errorf("the book of %d is said to be of stream %d", list[i].Instrument, list[i].Stream)
			}
			list[i].Seq, list[i].Stream = 0, 0
		}
		return fmt.Sprint(list, err)
	}
	if got, want := books(several...), books(one); got != want {
		t.Errorf("books of several snapshots:\n%s\nof one:\n%s", got, want)
	}
}

// TestSeveralRefuses: what can't be one question is an error.
func TestSeveralRefuses(t *testing.T) {
	a, done := snapshot(t, shapes.FillSchema(), nil, stream.Options{}, false)
	defer done()
	b, done := snapshot(t, shapes.OrderSchema(), nil, stream.Options{}, false)
	defer done()
	for name, q := range map[string]*Query{"none": From(), "other fields": From(a, b)} {
		_, err := q.Run(t.Context(), Count())
		rows := error(nil)
		for _, rows = range q.Rows(t.Context()) {
		}
		if !isInvalid(err) || !isInvalid(rows) {
			t.Errorf("%s: %v, %v", name, err, rows)
		}
	}
}

func tableText(t *testing.T, q *Query) string {
	t.Helper()
	r, err := q.Run(t.Context(), Count(), Sum("qty"), VWAP("px", "qty"), First("px"), Last("px"),
		Earliest("qty"), Latest("qty"), Distinct("px"), Stddev("px"), Min("px"), Max("px"))
	if err != nil {
		return err.Error()
	}
	var b strings.Builder
	for _, c := range r.Columns {
		fmt.Fprint(&b, c.Name, " ")
	}
	for i := range r.Len() {
		fmt.Fprintln(&b)
		for c := range r.Columns {
			fmt.Fprint(&b, r.At(i, c), " ")
		}
	}
	return b.String()
}

func candleText(t *testing.T, q *Query, o CandleOptions) string {
	t.Helper()
	list, err := q.Candles(t.Context(), o)
	var b strings.Builder
	for _, c := range list {
		fmt.Fprintln(&b, c.Keys, c.text())
	}
	return fmt.Sprint(b.String(), err)
}

// rowText prints records without their numbers, in both ways in which Rows has them.
func rowText(t *testing.T, q *Query) string {
	t.Helper()
	var b strings.Builder
	for r, err := range q.Rows(t.Context(), "px", "sym") {
		if err != nil {
			return err.Error()
		}
		for i := range r.Len() {
			rec, err := r.Record(nil, i)
			if err != nil || schema.Seq(rec) != uint64(r.Seq(i)) {
				t.Fatalf("record %d of stream %d is %x, %v", r.Seq(i), r.Stream(i), rec, err)
			}
			fmt.Fprintln(&b, r.At(i, 0), r.At(i, 1), rec[8:])
		}
	}
	return b.String()
}
