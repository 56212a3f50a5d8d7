package query

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// An idRecord is the model of a record with two IDs of one kind.
type idRecord struct {
	ts, n, qty int64
	id, other  string
}

// An idWorld is a few partitions of records whose IDs are made of few words, so that every word of an ID
// also occurs in other IDs.
type idWorld struct {
	r       *rand.Rand
	kind    schema.Kind
	s       *schema.Schema
	pool    []string
	records []idRecord // by ts
	views   []*stream.Snapshot
}

// idSchema pads the schema with other IDs, up to 62 columns.
func idSchema(kind schema.Kind, padded bool) *schema.Schema {
	var fields []schema.Field
	for left := 60 - kind.Size()/4; padded && left > 0; left -= 8 {
		pad := schema.Char8 + schema.Kind(min(left, 8)-1)
		fields = append(fields, schema.Field{Name: fmt.Sprint("pad", left), Kind: pad})
	}
	return orPanic(schema.New(schema.Nanosecond, append(fields, schema.Field{Name: "id", Kind: kind},
		schema.Field{Name: "n", Kind: schema.I16}, schema.Field{Name: "original_order_id", Kind: kind},
		schema.Field{Name: "qty", Kind: schema.I64})...))
}

func (w *idWorld) randomID() string {
	var stored []byte
	for range w.kind.Size() / 8 {
		stored = append(stored, pickOne(w.r, "AAAAAAAZ", "ZAAAAAAA", "000000é")...)
	}
	if w.kind != schema.UUID && w.r.IntN(3) == 0 {
		stored = append(stored[:len(stored)-8], "0001'"[:w.r.IntN(6)]...)
	} else if w.kind == schema.UUID && w.r.IntN(3) == 0 {
		clear(stored[8*w.r.IntN(2):][:8]) // a word of zeros does not make it null
	}
	return string(schema.Field{Kind: w.kind}.AppendID(nil, stored))
}

func newIDWorld(t *testing.T, seed uint64) *idWorld {
	w := &idWorld{r: rand.New(rand.NewPCG(seed, 49)), pool: []string{""}}
	w.kind = []schema.Kind{schema.UUID, schema.Char8, schema.Char16, schema.Char24, schema.Char64}[seed%5]
	w.s = idSchema(w.kind, seed%3 == 0)
	for range pickOne(w.r, 3, 40) {
		w.pool = append(w.pool, w.randomID())
	}
	count := pickOne(w.r, 30, 5000)
	for i := range count {
		// An ID occurs in a part of the stream only, so that segments and windows can be skipped.
		near := func() string { return w.pool[(i*len(w.pool)/count+w.r.IntN(3))%len(w.pool)] }
		w.records = append(w.records, idRecord{int64(i), w.r.Int64N(3) - 1, 1 + w.r.Int64N(9), near(), near()})
	}
	parts := make([][]idRecord, 1+w.r.IntN(2))
	for _, rec := range w.records {
		at := w.r.IntN(len(parts))
		parts[at] = append(parts[at], rec)
	}
	for _, part := range parts {
		w.views = append(w.views, w.store(t, part))
	}
	return w
}

func (w *idWorld) row(rec idRecord) []byte {
	row := make([]byte, w.s.Width())
	m := w.s.Members()
	m = m[len(m)-4:]
	schema.PutTime(row, rec.ts)
	orPanic(0, errors.Join(m[0].PutID(m[0].Bytes(row), []byte(rec.id)), w.s.PutBits(row, m[1].Index, rec.n),
		m[2].PutID(m[2].Bytes(row), []byte(rec.other)), w.s.PutBits(row, m[3].Index, rec.qty)))
	return row
}

func (w *idWorld) store(t *testing.T, records []idRecord) *stream.Snapshot {
	var rows []byte
	for _, rec := range records {
		rows = append(rows, w.row(rec)...)
	}
	o := stream.Options{Capacity: pickOne(w.r, 300, 2100),
		Layout: pickOne(w.r, segment.Packed, segment.Columns, segment.Rows)}
	v, done := snapshot(t, w.s, rows, o, w.r.IntN(2) == 0)
	t.Cleanup(done)
	return v
}

func (w *idWorld) from() *Query {
	q := From(w.views...).Workers(1 + w.r.IntN(3))
	q.share = 1
	return q
}

func eachIDWorld(t *testing.T, check func(t *testing.T, w *idWorld)) {
	for seed := range longtest.Short[uint64](5, 30) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { check(t, newIDWorld(t, seed)) })
	}
}

func (r idRecord) hasBoth() bool { return r.id != "" && r.other != "" }

// idsOf returns the IDs of the records that have one, and how many are different.
func idsOf(records []idRecord, field func(idRecord) string) (first, last string, count, different int) {
	seen := map[string]bool{}
	for _, rec := range records {
		if id := field(rec); id != "" {
			first, last, seen[id] = cmp.Or(first, id), id, true
			count++
		}
	}
	return first, last, count, len(seen)
}

// condition returns a random condition as text, and functions for it and its negation. Null satisfies neither.
func (w *idWorld) condition(depth int) (_ string, holds, fails func(idRecord) bool) {
	total := func(text string, f func(idRecord) bool) (string, func(idRecord) bool, func(idRecord) bool) {
		return text, f, func(r idRecord) bool { return !f(r) }
	}
	var list, quoted []string
	for range pickOne(w.r, 0, 1, 2, 3, 25) + 1 {
		id := pickOne(w.r, w.pool[w.r.IntN(len(w.pool))], w.randomID())
		list, quoted = append(list, id), append(quoted, `"`+id+`"`)
	}
	switch w.r.IntN(7 + 3*min(depth, 1)) {
	case 0:
		return total("id == "+quoted[0], func(r idRecord) bool { return r.id == list[0] })
	case 1:
		return total("original_order_id != "+quoted[0], func(r idRecord) bool { return r.other != list[0] })
	case 2:
		return total("id in ["+strings.Join(quoted[1:], ",")+"]",
			func(r idRecord) bool { return slices.Contains(list[1:], r.id) })
	case 3:
		return "id not in [original_order_id, " + strings.Join(quoted, ",") + "]",
			func(r idRecord) bool { return !slices.Contains(list, r.id) && r.id != r.other && r.hasBoth() },
			func(r idRecord) bool { return slices.Contains(list, r.id) || r.id == r.other && r.hasBoth() }
	case 4:
		return "id == original_order_id", func(r idRecord) bool { return r.id == r.other && r.hasBoth() },
			func(r idRecord) bool { return r.id != r.other && r.hasBoth() }
	case 5:
		return total("id is null", func(r idRecord) bool { return r.id == "" })
	case 6:
		return total("n < 1", func(r idRecord) bool { return r.n < 1 })
	}
	a, holdsA, failsA := w.condition(depth - 1)
	b, holdsB, failsB := w.condition(depth - 1)
	if w.r.IntN(2) == 0 {
		return "(" + a + " && " + b + ")", func(r idRecord) bool { return holdsA(r) && holdsB(r) },
			func(r idRecord) bool { return failsA(r) || failsB(r) }
	}
	return "!(" + a + " || " + b + ")", func(r idRecord) bool { return failsA(r) && failsB(r) },
		func(r idRecord) bool { return holdsA(r) || holdsB(r) }
}

func idResult(r *Result, err error) (rows []string) {
	if err != nil {
		return []string{err.Error()}
	}
	for i := range r.Len() {
		var row []byte
		for c := range r.Columns {
			row = append(r.At(i, c).Append(r.AppendID(row, i, c)), '|')
		}
		rows = append(rows, string(row))
	}
	return rows
}

func idLine(cells ...any) string { return fmt.Sprintf(strings.Repeat("%v|", len(cells)), cells...) }

func wantLines(t *testing.T, what string, got, want []string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Fatalf("%.300s:\n got %d: %.500s\nwant %d: %.500s", what, len(got), fmt.Sprint(got), len(want),
			fmt.Sprint(want))
	}
}

func TestIDConditionsMatchModel(t *testing.T) {
	eachIDWorld(t, func(t *testing.T, w *idWorld) {
		for range 12 {
			text, holds, _ := w.condition(2)
			p := orPanic(ParseWhere(w.s, orPanic(ParseWhere(w.s, text)).String()))
			filter := orPanic(NewFilter(w.s, p))
			var got, want []string
			for i, rec := range w.records {
				if holds(rec) {
					want = append(want, idLine(rec.id, rec.ts, rec.other))
				}
				if i%7 == 0 && filter.Match(w.row(rec)) != holds(rec) {
					t.Fatalf("%s: Match is wrong for %v", text, rec)
				}
			}
			for rows, err := range w.from().Where(p).Rows(t.Context(), "id", "ts", "original_order_id") {
				for i := range orPanic(rows, err).Len() {
					id, other := rows.AppendID(nil, i, 0), rows.AppendID(nil, i, 2)
					got = append(got, idLine(string(id), rows.At(i, 1), string(other)))
				}
			}
			wantLines(t, text, got, want)
			wantLines(t, text, idResult(w.from().Where(p).Run(t.Context(), Sum("n"), Count()))[:1],
				idResult(w.from().Run(t.Context(), orPanic(ParseSelect(w.s,
					"sum(if("+text+", n, 0)), sum(if("+text+", 1, 0))"))...)))
			wantLines(t, text, idResult(w.from().Where(p).Run(t.Context(), Count())), []string{idLine(len(want))})
		}
	})
}

func TestIDGroupsMatchModel(t *testing.T) {
	eachIDWorld(t, func(t *testing.T, w *idWorld) {
		type key struct {
			ts, n int64
			id    string
		}
		groups, totals := map[key][]idRecord{}, map[string]int64{}
		own, other := func(r idRecord) string { return r.id }, func(r idRecord) string { return r.other }
		for _, rec := range w.records {
			k := key{rec.ts / 2000 * 2000, rec.n, rec.id}
			groups[k] = append(groups[k], rec)
			totals[rec.id] += rec.qty
		}
		var want []string
		for _, k := range slices.SortedFunc(maps.Keys(groups), func(a, b key) int {
			return cmp.Or(cmp.Compare(a.ts, b.ts), cmp.Compare(a.id, b.id), cmp.Compare(a.n, b.n))
		}) {
			first, last, count, different := idsOf(groups[k], other)
			if k.n != 0 {
				want = append(want, idLine(k.ts, k.id, k.n, first, last, first, last, different, count, len(groups[k])))
			}
		}
		const selected = "first(x), last(x), earliest(x), latest(x), distinct(x), count(x), count()"
		wantLines(t, "groups", idResult(runText(w.from().Every(2000).By("id", "n"),
			strings.ReplaceAll(selected, "x", "original_order_id"), "", "n != 0")), want)

		want = nil
		for n := int64(-1); n <= 1; n++ {
			g := slices.DeleteFunc(slices.Clone(w.records), func(rec idRecord) bool { return rec.n != n })
			first, last, _, _ := idsOf(g, own)
			want = append(want, idLine(n, first, last))
		}
		wantLines(t, "small keys", idResult(w.from().By("n").Run(t.Context(), First("id"), Last("id"))), want)

		want = nil
		for _, id := range slices.SortedFunc(maps.Keys(totals), func(a, b string) int {
			return cmp.Or(cmp.Compare(totals[b], totals[a]), cmp.Compare(a, b))
		}) {
			want = append(want, idLine(id, totals[id]))
		}
		wantLines(t, "top", idResult(w.from().By("id").Top(9, 0).Run(t.Context(), Sum("qty"))),
			want[:min(9, len(want))])
		_, last, _, _ := idsOf(w.records, own)
		_, _, _, different := idsOf(w.records, other)
		wantLines(t, "all", idResult(w.from().Run(t.Context(), Distinct("original_order_id"), Last("id"))),
			[]string{idLine(different, last)})
		wantLines(t, "none", idResult(w.from().Where(Gt("n", 5)).Run(t.Context(), Distinct("id"), Last("id"))),
			[]string{"0||"})
	})
}

func TestIDLatestAndGapsMatchModel(t *testing.T) {
	eachIDWorld(t, func(t *testing.T, w *idWorld) {
		last, numbers := map[string]idRecord{}, map[string][]int64{}
		for _, rec := range w.records {
			last[rec.id], numbers[rec.id] = rec, append(numbers[rec.id], rec.ts)
		}
		latest := orPanic(w.from().LatestBy(t.Context(), LatestOptions{Keys: []string{"id"}}))
		id, _ := w.s.Member("id")
		for i := range latest.Len() {
			row := latest.Record(i)
			want := last[string(id.AppendID(nil, id.Bytes(row)))]
			if latest.Len() != len(last) || !bytes.Equal(row[8:], w.row(want)[8:]) {
				t.Fatalf("record %d of %d is not %v", i, latest.Len(), want)
			}
		}
		var got, want []string
		for _, id := range slices.Sorted(maps.Keys(numbers)) {
			for i, n := range numbers[id][1:] {
				if previous := numbers[id][i]; previous > 0 && n > previous+1 {
					want = append(want, idLine(id, previous, n))
				}
			}
		}
		for _, g := range orPanic(w.from().By("id").Gaps(t.Context(), GapOptions{Field: "ts"})).List {
			got = append(got, idLine(g.IDs[0], g.Previous.Number, g.Next.Number))
		}
		wantLines(t, "gaps", got, want)
	})
}

func TestIDJoinMatchesModel(t *testing.T) {
	eachIDWorld(t, func(t *testing.T, w *idWorld) {
		right := slices.DeleteFunc(slices.Clone(w.records), func(idRecord) bool { return w.r.IntN(3) > 0 })
		stored := slices.Clone(right)
		if w.r.IntN(2) == 0 {
			slices.Reverse(stored)
		}
		j := Join{Name: "q", Right: From(w.store(t, stored)), On: []string{"original_order_id=id"}}
		var want []string
		latest, different, some := map[string]idRecord{}, map[string]bool{}, w.pool[1]
		for _, rec := range w.records {
			if len(right) > 0 && right[0].ts == rec.ts {
				latest[right[0].id], right = right[0], right[1:]
			}
			delete(latest, "")
			m := latest[rec.other]
			ok := m.other != ""
			if ok {
				different[m.other] = true
			}
			want = append(want, idLine(rec.ts, rec.id, m.other, bit(ok && rec.id != "" && m.other != rec.id),
				bit(ok && m.other != some), bit(!ok), bit(!ok), bit(m.id != "")))
		}
		selected := strings.ReplaceAll(`first(id), last(X), sum(if(X != id, 1, 0)), sum(if(X not in ["`+some+
			`", ""], 1, 0)), sum(if(X is null, 1, 0)), sum(if(X == "", 1, 0)), count(q.ts)`,
			"X", "q.original_order_id")
		wantLines(t, "join", idResult(runText(w.from().AsOf(j).By("ts"), selected, "", "")), want)
		wantLines(t, "distinct", idResult(runText(w.from().AsOf(j), "distinct(q.original_order_id)", "", "")),
			[]string{idLine(len(different))})
	})
}

func TestIDReconcileMatchesModel(t *testing.T) {
	eachIDWorld(t, func(t *testing.T, w *idWorld) {
		var right []idRecord
		var got, want, extra []string
		for _, rec := range w.records {
			changed := rec
			switch w.r.IntN(20) {
			case 0:
				changed.id = w.randomID()
			case 1:
				changed.other, changed.qty = w.randomID(), 0
			}
			switch right = append(right, changed); {
			case changed.id != rec.id || rec.id == "":
				want, extra = append(want, idLine("missing", rec.id)), append(extra, idLine("extra", changed.id))
			case changed.other != rec.other:
				want = append(want, idLine([]int{3, 4}, rec.other, changed.other, rec.qty))
			case changed != rec:
				want = append(want, idLine([]int{4}, rec.other, changed.other, rec.qty))
			}
		}
		o := ReconcileOptions{Keys: []FieldPair{{Left: "id"}, {Left: "ts"}}}
		for _, m := range w.s.Members()[:len(w.s.Members())-4] {
			o.Ignore = append(o.Ignore, m.Name)
		}
		r := orPanic(Reconcile(t.Context(), w.from(), From(w.store(t, right)), o))
		for i := range r.Len() {
			switch d := r.At(i); {
			case d.Right == nil:
				got = append(got, idLine("missing", d.Left.IDs[0]))
			case d.Left == nil:
				got = append(got, idLine("extra", d.Right.IDs[0]))
			default:
				got = append(got, idLine(d.Fields, d.Left.IDs[3], d.Right.IDs[3], d.Left.Values[4]))
			}
		}
		wantLines(t, "differences", got, append(want, extra...))
		o.Ignore = nil // up to 63 words
		if all := orPanic(Reconcile(t.Context(), w.from(), From(w.store(t, right)), o)); all.Len() != r.Len() {
			t.Errorf("%d differences in all fields, want %d", all.Len(), r.Len())
		}
	})
}

func TestIDRefusals(t *testing.T) {
	s := orPanic(schema.New(schema.Nanosecond, schema.Field{Name: "id", Kind: schema.Char16},
		schema.Field{Name: "u", Kind: schema.UUID}, schema.Field{Name: "n", Kind: schema.U64}))
	row := make([]byte, s.Width())
	copy(row[s.Offset(0):], "0001")
	v, done := snapshot(t, s, row, stream.Options{Capacity: 4}, false)
	defer done()
	for _, c := range [][4]string{
		{"count()", "id == 0001", "", "1|"},
		{"count()", "id in [1, 001]", "", "0|"},
		{"count()", `id == "12345678901234567"`, "", "it needs char24"},
		{"count()", `u == "123"`, "", "is not a UUID"},
		{"count()", `id == abc`, "", "strings need quotes"},
		{"count()", `id == 12-34`, "", "in quotes"},
		{"count()", `id < "a"`, "", "no order"},
		{"count()", `id between "a" and id`, "", "no order"},
		{"count()", `id == u`, "", "same kind"},
		{"count()", `id == n`, "", "same kind"},
		{"count()", `n == id`, "", "same kind"},
		{"count()", `id + 1 == 2`, "", "not a number"},
		{"count()", `id.1of2 == 1`, "", "there are seq, ts, id, u, n"},
		{"count()", "", `id == "a"`, "condition on records"},
		{"count()", "", `last(id) == "a"`, "condition on records"},
		{"count() + id", "", "", "not a number"},
		{"first(id) + 1", "", "", "not a number"},
		{"first(if(n > 0, id, id))", "", "", "not a number"},
		{"min(id)", "", "", "not a number"},
		{"sum(id)", "", "", "not a number"},
		{"count(id), count(u)", "", "", "1|0|"},
		{"vwap(n, u)", "", "", "not a number"},
		{"median(u)", "", "", "not a number"},
		{"sum(u.hi)", "", "", "there is no field"},
	} {
		q := From(v)
		if c[2] != "" || strings.Contains(c[0], "+ id") {
			q.By("id")
		}
		r, err := runText(q, c[0], c[1], c[2])
		if got := idResult(r, err)[0]; !strings.Contains(got, c[3]) || err != nil && !isInvalid(err) {
			t.Errorf("%q: got %s", c, got)
		}
	}
	ctx := t.Context()
	failure := func(_ any, err error) error { return err }
	var rowsErr error
	for _, err := range From(v).Rows(ctx, "u.lo") {
		rowsErr = err
	}
	for i, err := range []error{
		rowsErr,
		failure(From(v).Where(Eq("id", 1)).Run(ctx)),
		failure(From(v).By("id.2of2").Run(ctx)),
		failure(From(v).Null("id", 0).Run(ctx)),
		failure(From(v).By("n").Top(1, 0).Run(ctx, First("id"))),
		failure(From(v).Largest(ctx, 1, "id")),
		failure(From(v).Gaps(ctx, GapOptions{Field: "id"})),
		failure(From(v).LatestBy(ctx, LatestOptions{Keys: []string{"u.hi"}})),
		failure(From(v).AsOf(Join{Name: "q", Right: From(v), On: []string{"id=u"}}).Run(ctx)),
		failure(Reconcile(ctx, From(v), From(v), ReconcileOptions{Keys: []FieldPair{{"n", "id"}}})),
		failure(Lifecycle(ctx, From(v), nil, 1, LifecycleOptions{OrderFields: []string{"id"}})),
		failure(Lifecycle(ctx, From(v), nil, 0, LifecycleOptions{OrderFields: []string{"u"}, Price: "n", Quantity: "n",
			Name: strings.Repeat("0", 32)})),
	} {
		if !isInvalid(err) {
			t.Errorf("case %d: got %v", i, err)
		}
	}
}
