package query

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// shortIDs returns records whose IDs take two words, except perhaps one that continues another ID.
func shortIDs(r *rand.Rand) []idRecord {
	records := make([]idRecord, 2500)
	for i := range records {
		id := fmt.Sprintf("%08d%08d", r.IntN(20), r.IntN(20))
		records[i] = idRecord{ts: int64(i), n: r.Int64N(40), qty: 1, id: id}
	}
	long := &records[pickOne(r, 0, 1200, len(records)-1)]
	long.n = 7
	long.id += pickOne(r, "", "x", "123456789")
	return records
}

// storeWithBounds is store for the layouts whose sealed segments have bounds.
func (w *idWorld) storeWithBounds(t *testing.T, records []idRecord, seal bool) *stream.Snapshot {
	var rows []byte
	for _, rec := range records {
		rows = append(rows, w.row(rec)...)
	}
	o := stream.Options{Capacity: 300, Layout: pickOne(w.r, segment.Packed, segment.Columns)}
	v, done := snapshot(t, w.s, rows, o, seal)
	t.Cleanup(done)
	return v
}

// wantLatestIDs checks the latest record of each ID among those that q selects.
func wantLatestIDs(t *testing.T, q *Query, records []idRecord, selects func(idRecord) bool) {
	t.Helper()
	last := map[string]uint64{}
	for seq, rec := range records {
		if selects(rec) {
			last[rec.id] = uint64(seq)
		}
	}
	var got []uint64
	latest := orPanic(q.LatestBy(t.Context(), LatestOptions{Keys: []string{"id"}}))
	for i := range latest.Len() {
		got = append(got, schema.Seq(latest.Record(i)))
	}
	if want := slices.Sorted(maps.Values(last)); !slices.Equal(got, want) {
		t.Errorf("the latest records are %v, want %v", got, want)
	}
}

func TestShortIDsMatchModel(t *testing.T) {
	for seed := range longtest.Short[uint64](8, 40) {
		w := &idWorld{r: rand.New(rand.NewPCG(seed, 72)), s: idSchema(schema.Char40, false)}
		left, right := shortIDs(w.r), shortIDs(w.r)
		totals, latest := map[string]int{}, map[string]string{}
		var groups, matches []string
		for i, rec := range left {
			totals[rec.id]++
			latest[right[i].id] = fmt.Sprint(i)
			if rec.n == 7 {
				matches = append(matches, idLine(i, latest[rec.id]))
			}
		}
		for _, id := range slices.Sorted(maps.Keys(totals)) {
			groups = append(groups, idLine(id, 1, totals[id]))
		}
		sealed := seed%3 == 0
		w.views = []*stream.Snapshot{w.storeWithBounds(t, left, sealed)}
		r := orPanic(w.from().By("id", "qty").Run(t.Context(), Count()))
		wantLines(t, "groups", idResult(r, nil), groups)
		if r.Columns[0].Kind != schema.Char40 || sealed && r.p.width > 5 {
			t.Errorf("the key is a %v, and takes %d words", r.Columns[0].Kind, r.p.width)
		}
		wantLines(t, "distinct", idResult(w.from().Run(t.Context(), Distinct("id"))), []string{idLine(len(totals))})
		wantLatestIDs(t, w.from(), left, func(idRecord) bool { return true })
		wantLatestIDs(t, w.from().Where(Eq("n", 7)), left, func(rec idRecord) bool { return rec.n == 7 })

		if seed%2 == 0 {
			slices.Reverse(right)
		}
		j := Join{Name: "q", Right: From(w.storeWithBounds(t, right, sealed)), On: []string{"id", "qty"}}
		r = orPanic(runText(w.from().AsOf(j).By("ts"), "last(q.ts)", "n == 7", ""))
		wantLines(t, "join", idResult(r, nil), matches)
		empty := orPanic(runText(w.from().AsOf(j), "count(q.ts)", "n == 99", ""))
		wantLines(t, "empty join", idResult(empty, nil), []string{"0|"})
		for _, join := range []*joinPlan{r.p.join, empty.p.join} {
			read, _ := orPanic(join.right.Run(t.Context(), Count())).At(0, 0).Int64()
			if int(read) > len(right)/2 {
				t.Errorf("the join reads %d of %d right records", read, len(right))
			}
		}
	}
}

// The first word of these IDs is left out of keys, unless one record or one side has another.
func TestSharedPrefixesMatchModel(t *testing.T) {
	for seed := range longtest.Short[uint64](16, 60) {
		w := &idWorld{r: rand.New(rand.NewPCG(seed, 74)), s: idSchema(schema.Char40, false)}
		side := func(prefix string) []idRecord {
			records := make([]idRecord, 1000)
			for i := range records {
				records[i] = idRecord{ts: int64(i), id: prefix + pickOne(w.r, "", "1", "2", "123456789")}
			}
			records[pickOne(w.r, 0, 500, 999)].id = pickOne(w.r, prefix, prefix, "", "GATEWAY31")
			return records
		}
		left, right := side("GATEWAY1"), side(pickOne(w.r, "GATEWAY1", "GATEWAY1", "GATEWAY2"))
		different, latest := map[string]bool{}, map[string]string{}
		var matches []string
		for i, rec := range left {
			different[rec.id] = true
			latest[right[i].id] = fmt.Sprint(i)
			delete(latest, "")
			matches = append(matches, idLine(i, latest[rec.id]))
		}
		delete(different, "")
		w.views = []*stream.Snapshot{w.storeWithBounds(t, left, seed%2 == 0)}
		wantLines(t, "distinct", idResult(w.from().Run(t.Context(), Distinct("id"))), []string{idLine(len(different))})
		j := Join{Name: "q", Right: From(w.storeWithBounds(t, right, seed%3 == 0)), On: []string{"id"}}
		wantLines(t, "join", idResult(runText(w.from().AsOf(j).By("ts"), "last(q.ts)", "", "")), matches)
	}
}

// The IDs of executions and of a statement have different widths, and either side may have one that is longer.
func TestShortIDsReconcile(t *testing.T) {
	for seed := range longtest.Short[uint64](12, 60) {
		r := rand.New(rand.NewPCG(seed, 73))
		side := func(s *schema.Schema) (*Query, []string) {
			var rows []byte
			var ids []string
			long := pickOne(r, -1, 3, 49)
			for i := range 50 {
				row, id := make([]byte, s.Width()), fmt.Sprintf("%016d", i)
				exec, _ := s.Member("exec")
				if i == long && exec.Kind > schema.Char16 {
					id += "x"
				}
				order, _ := s.Member("order")
				kind, _ := s.Member("kind")
				copy(exec.Bytes(row), id)
				copy(order.Bytes(row), id)
				kind.Bytes(row)[0] = byte(shapes.Execute)
				rows, ids = append(rows, row...), append(ids, id)
			}
			v, done := snapshot(t, s, rows, stream.Options{Capacity: 4}, r.IntN(2) == 0)
			t.Cleanup(done)
			return From(v), ids
		}
		kind := pickOne(r, schema.Char16, schema.Char24, schema.Char40, schema.Char64)
		left, own := side(shapes.ExecutionSchema())
		right, other := side(mustSchema(schema.New(schema.Nanosecond, schema.Field{Name: "exec", Kind: kind},
			schema.Field{Name: "order", Kind: kind}, schema.Field{Name: "kind", Kind: schema.U8})))
		var got, missing, extra []string
		for i := range own {
			if own[i] != other[i] {
				missing, extra = append(missing, idLine(own[i], own[i])), append(extra, idLine(other[i], other[i]))
			}
		}
		result := orPanic(Reconcile(t.Context(), left, right, ReconcileOptions{}))
		for i := range result.Len() {
			rec := result.At(i).Left
			if i >= len(missing) {
				rec = result.At(i).Right
			}
			got = append(got, idLine(rec.IDs[0], rec.IDs[1]))
		}
		wantLines(t, "differences", got, append(missing, extra...))
	}
}

// Both IDs of a tuple may lose a prefix. A record without an ID matches nothing, and prevents that for its field.
func TestSharedPrefixesReconcile(t *testing.T) {
	s := mustSchema(schema.New(schema.Nanosecond, schema.Field{Name: "id", Kind: schema.Char32},
		schema.Field{Name: "order", Kind: schema.Char32}, schema.Field{Name: "qty", Kind: schema.U8}))
	type record struct {
		id, order string
		qty       byte
	}
	for seed := range longtest.Short[uint64](24, 100) {
		r := rand.New(rand.NewPCG(seed, 76))
		side := func() (*Query, []record) {
			records := make([]record, 40)
			for i := range records {
				records[i] = record{fmt.Sprint("GATEWAY1", i), fmt.Sprint("ORDERS-OF-DESK-1", i), 1}
			}
			records[r.IntN(40)].qty = 2
			records[r.IntN(40)].order = pickOne(r, "ORDERS-OF-DESK-1", "ORDERS-OF-DESK-1x", "ORDERS-OF-DESK-2", "")
			records[39].id = pickOne(r, records[39].id, "GATEWAY1", "GATEWAY239", "")
			var rows []byte
			for _, rec := range records {
				row := make([]byte, s.Width())
				for i, value := range []string{rec.id, rec.order, string(rec.qty)} {
					copy(s.Members()[i].Bytes(row), value)
				}
				rows = append(rows, row...)
			}
			v, done := snapshot(t, s, rows, stream.Options{Capacity: 8}, r.IntN(2) == 0)
			t.Cleanup(done)
			return From(v), records
		}
		left, own := side()
		right, other := side()
		var got, want []string
		for i, a := range own {
			b := other[i]
			var fields []int
			if a.order != b.order {
				fields = append(fields, 1)
			}
			if a.qty != b.qty {
				fields = append(fields, 2)
			}
			if a.id != b.id || a.id == "" {
				want = append(want, idLine(a.id, a.order, "[]"), idLine(b.id, b.order, "[]"))
			} else if fields != nil {
				want = append(want, idLine(a.id, a.order, fields), idLine(b.id, b.order, fields))
			}
		}
		result := orPanic(Reconcile(t.Context(), left, right, ReconcileOptions{Keys: []FieldPair{{Left: "id"}}}))
		for i := range result.Len() {
			d := result.At(i)
			for _, rec := range []*ComparedRecord{d.Left, d.Right} {
				if rec != nil {
					got = append(got, idLine(rec.IDs[0], rec.IDs[1], d.Fields))
				}
			}
		}
		wantLines(t, fmt.Sprint("differences, seed ", seed), got, want)
	}
}

func TestASurveySeesCorrectedIDs(t *testing.T) {
	w := &idWorld{r: rand.New(rand.NewPCG(1, 74)), s: idSchema(schema.Char40, false)}
	q := From(w.storeWithBounds(t, slices.Repeat([]idRecord{{id: "a"}}, 2500), true))
	const long = "an ID of three words"
	q.edits = map[*stream.Snapshot]editList{q.v: {{seq: 9, rec: w.row(idRecord{id: long})}}}
	wantLines(t, "groups", idResult(q.By("id").Run(t.Context(), Count())), []string{"a|2499|", idLine(long, 1)})
}
