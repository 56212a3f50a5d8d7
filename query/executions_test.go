package query

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"unsafe"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

func id40(format string, args ...any) (id [40]byte) {
	copy(id[:], fmt.Sprintf(format, args...))
	return id
}

// executionsOf stores each list as a snapshot.
func executionsOf(t *testing.T, lists ...[]shapes.Execution) func() *Query {
	var all []*stream.Snapshot
	for _, list := range lists {
		rows := unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(list))), len(list)*256)
		v, done := snapshot(t, shapes.ExecutionSchema(), slices.Clone(rows), stream.Options{Capacity: 128},
			len(list)%128 == 0)
		t.Cleanup(done)
		all = append(all, v)
	}
	return func() *Query {
		q := unguarded(From(all...)).Workers(2)
		q.share = 128 // so that the search for amendments is divided
		return q
	}
}

// randomExecutions draws from few IDs and times, so that there are reused IDs, chains, cycles and ties. The records
// are not in the order of time.
func randomExecutions(r *rand.Rand, n int) []shapes.Execution {
	list := make([]shapes.Execution, n)
	for i := range list {
		e := shapes.Execution{TS: r.Int64N(60), Px: 1 + r.Int64N(5), Qty: 1 + r.Int64N(9), Kind: shapes.Execute,
			Exec: id40("EXECUTION-%d", r.IntN(8)), Order: id40("O%d", r.IntN(3)), Client: id40("C%d", i),
			Account: r.Uint32N(3), Sym: r.Uint32N(2), Session: r.Uint32N(2), Side: shapes.Side(r.IntN(2))}
		e.Day = uint32(e.TS / 20)
		if r.IntN(3) == 0 {
			e.Ref = id40("EXECUTION-%d", r.IntN(9))
			e.Flags = pickOne[uint32](r, shapes.FlagBust, shapes.FlagCorrect, shapes.FlagCorrect)
		}
		if r.IntN(4) == 0 {
			e.Kind = pickOne(r, shapes.New, shapes.Replace, shapes.Cancel, shapes.Memo)
		}
		list[i] = e
	}
	return list
}

// naiveContradicts reports whether a is a bust with another price and another quantity than e, which is none.
func naiveContradicts(a, e shapes.Execution) bool {
	return a.Flags == shapes.FlagBust && e.Flags != shapes.FlagBust && a.Px != e.Px && a.Qty != e.Qty
}

// naiveRuledOut reports whether a chain has a bust that contradicts its target of an earlier day, its fill, and all
// corrections of that. fills has the fill of each amendment.
func naiveRuledOut(all []shapes.Execution, fills map[int]int, at int) bool {
	for i := at; fills[at] >= 0 && all[i].Flags != 0; i = naiveTarget(all, all[i]) {
		a, target := all[i], all[naiveTarget(all, all[i])]
		ruledOut := target.Day < a.Day && naiveContradicts(a, target) && naiveContradicts(a, all[fills[at]])
		for other, fill := range fills {
			if fill == fills[at] && all[other].Flags == shapes.FlagCorrect {
				ruledOut = ruledOut && naiveContradicts(a, all[other])
			}
		}
		if ruledOut {
			return true
		}
	}
	return false
}

// naiveTarget returns the index of the record that an amendment refers to, or -1.
func naiveTarget(all []shapes.Execution, a shapes.Execution) int {
	best, fit := naiveBest(all, a, func(e shapes.Execution) bool { return e.Day < a.Day })
	if best < 0 || a.Flags != shapes.FlagBust || (fit >= 4 && !naiveContradicts(a, all[best])) {
		return best
	}
	corrected := -1 // the last day on which the order had a correction to the bust's values
	for _, e := range all {
		ofOrder := e.Kind == shapes.Execute && e.Order == a.Order && e.Session == a.Session && e.Sym == a.Sym
		if ofOrder && e.Flags == shapes.FlagCorrect && e.TS <= a.TS && e.Px == a.Px && e.Qty == a.Qty {
			corrected = max(corrected, int(e.Day))
		}
	}
	if corrected >= 0 {
		best, _ = naiveBest(all, a, func(e shapes.Execution) bool { return int(e.Day) > corrected || e.Order != a.Order })
	}
	return best
}

// naiveBest returns the best target with its fit. One that the amendment contradicts is last if doubted holds for it.
func naiveBest(all []shapes.Execution, a shapes.Execution, doubted func(shapes.Execution) bool) (int, int64) {
	best, bestRank := -1, []int64{-2}
	for i, e := range all {
		if e.Kind != shapes.Execute || e.Exec != a.Ref || e.Session != a.Session || e.Flags != 0 && e.Exec == e.Ref {
			continue
		}
		quoted := a.Flags == shapes.FlagBust && a.Px == e.Px && a.Qty == e.Qty
		rank := []int64{int64(4*bit(e.Order == a.Order) + 2*bit(e.Day == a.Day)), int64(bit(quoted)), e.TS, int64(i)}
		if e.Sym != a.Sym || e.TS > a.TS || e.Flags == shapes.FlagBust {
			isOfDay := e.Flags == 0 && e.Day == a.Day && e.Sym == a.Sym
			if !isOfDay && (e.Order != a.Order || e.Day > a.Day || e.Day < a.Day && e.Sym != a.Sym) {
				continue
			}
			rank[0] = 1
		}
		if doubted(e) && naiveContradicts(a, e) {
			rank[0] = -1
		}
		if slices.Compare(rank, bestRank) > 0 {
			best, bestRank = i, rank
		}
	}
	return best, bestRank[0]
}

// naiveFill returns the index of the fill that an amendment leads to, or -1, and the amendment's rank among those
// of the fill.
func naiveFill(all []shapes.Execution, at int) (fill int, rank []int64) {
	own := func(i int) []int64 { return []int64{all[i].TS, int64(all[i].Flags), int64(i)} }
	var latest []int64
	for length, i := 0, at; length < len(all) && i >= 0; length, i = length+1, naiveTarget(all, all[i]) {
		if all[i].Flags == 0 {
			return i, slices.Concat(latest, []int64{int64(length)}, own(at))
		}
		if slices.Compare(own(i), latest) > 0 {
			latest = own(i)
		}
	}
	return -1, nil
}

// naiveFills returns the amended fills of each list.
func naiveFills(lists ...[]shapes.Execution) (out [][]shapes.Execution) {
	all, histories, ranks := slices.Concat(lists...), map[int][]int{}, map[int][]int64{}
	fillOf := map[int]int{}
	for i, e := range all {
		if e.Kind == shapes.Execute && e.Flags != 0 {
			fillOf[i], _ = naiveFill(all, i)
		}
	}
	for i, e := range all {
		if e.Kind == shapes.Execute && e.Flags != 0 && !naiveRuledOut(all, fillOf, i) {
			fill, rank := naiveFill(all, i)
			histories[fill], ranks[i] = append(histories[fill], i), rank
		}
	}
	at := 0
	for _, list := range lists {
		var fills []shapes.Execution
		for _, e := range list {
			var a shapes.Execution
			slices.SortFunc(histories[at], func(x, y int) int { return slices.Compare(ranks[x], ranks[y]) })
			for _, i := range histories[at] {
				if a = all[i]; a.Flags == shapes.FlagCorrect {
					e.Px, e.Qty, e.Side = a.Px, a.Qty, a.Side
					e.Account, e.Sym = cmp.Or(a.Account, e.Account), cmp.Or(a.Sym, e.Sym)
				}
			}
			at++
			if e.Kind == shapes.Execute && e.Flags == 0 && a.Flags != shapes.FlagBust {
				fills = append(fills, e)
			}
		}
		out = append(out, fills)
	}
	return out
}

func TestExecutionsMatchNaiveFills(t *testing.T) {
	for seed := range longtest.Short[uint64](4, 12) {
		r := rand.New(rand.NewPCG(seed, 52))
		lists := [][]shapes.Execution{randomExecutions(r, 150)}
		if seed%2 == 1 {
			lists = append(lists, randomExecutions(r, 40))
			for _, list := range lists { // a merge of unsorted snapshots depends on the records that are left out
				slices.SortStableFunc(list, func(a, b shapes.Execution) int { return cmp.Compare(a.TS, b.TS) })
			}
		}
		fills := naiveFills(lists...)
		stored, model := executionsOf(t, lists...), executionsOf(t, fills...)
		ctx := t.Context()
		for _, where := range []Pred{{}, Eq("account", 1), Ge("ts", 30), And(Eq("sym", 1), Eq("side", 0))} {
			results := func(from func() *Query) []any {
				q := func() *Query { return from().Where(where) }
				return []any{
					orPanic(q().By("sym", "order").Every(20).Candles(ctx, CandleOptions{})),
					slices.Collect(orPanic(q().By("day").Bars(ctx, BarOptions{Ticks: 3}))),
					orPanic(q().VolumeAtPrice(ctx, LevelOptions{Side: "side"})),
					orPanic(q().Positions(ctx, PositionOptions{})),
				}
			}
			if got, want := fmt.Sprint(results(stored)), fmt.Sprint(results(model)); got != want {
				t.Fatalf("seed %d, where %v:\n got %s\nwant %s", seed, where, got, want)
			}
			d := orPanic(Reconcile(ctx, stored().Where(where), model().Where(where), ReconcileOptions{}))
			if d.Len() > 0 || d.Equal == 0 {
				t.Fatalf("seed %d, where %v: %d equal, %d differences", seed, where, d.Equal, d.Len())
			}
		}
		var bought, booked int64
		for _, e := range slices.Concat(fills...) {
			bought += e.Qty * int64(1-e.Side)
		}
		for _, l := range orPanic(stored().VolumeAtPrice(ctx, LevelOptions{Side: "side"})) {
			booked += int64(l.Buy.num[0])
		}
		for _, p := range orPanic(stored().Positions(ctx, PositionOptions{ByTime: true})) {
			booked += int64(p.Bought.num[0])
		}
		d := orPanic(Reconcile(ctx, stored(), model().Where(Ne("sym", 1)), ReconcileOptions{}))
		sym1 := slices.DeleteFunc(slices.Concat(fills...), func(e shapes.Execution) bool { return e.Sym != 1 })
		if booked != 2*bought || d.Missing != int64(len(sym1)) || d.Len() != len(sym1) {
			t.Fatalf("seed %d: booked %d of 2 × %d; %d missing of %d", seed, booked, bought, d.Missing, len(sym1))
		}
	}
}

func TestAmendmentsWithTheTimeOfTheirTrade(t *testing.T) {
	report := func(ts int64, exec, ref string, flags uint32, qty int64) shapes.Execution {
		return shapes.Execution{TS: ts, Kind: shapes.Execute, Order: id40("O"), Exec: id40("%s", exec),
			Ref: id40("%s", ref), Flags: flags, Px: 1, Qty: qty}
	}
	const bust, correct = shapes.FlagBust, shapes.FlagCorrect
	fill, first := report(5, "F", "", 0, 100), report(5, "A", "F", correct, 70)
	otherSymbol := report(6, "A", "F", correct, 40)
	otherOrder, nextDay, namesake := otherSymbol, otherSymbol, report(6, "F", "X", bust, 0)
	nextDay.Day, namesake.Day = 1, 1
	otherSymbol.Sym, otherOrder.Order = 1, id40("P")
	partOfSymbol := otherSymbol
	partOfSymbol.Flags |= fixrecord.Vague
	for name, c := range map[string]struct {
		amendments []shapes.Execution
		bought     int64 // -1 if it depends on the stored order
		ambiguous  bool
	}{
		"a chain":             {[]shapes.Execution{first, report(5, "B", "A", correct, 30)}, 30, false},
		"a busted correction": {[]shapes.Execution{first, report(5, "B", "A", bust, 0)}, 0, false},
		"a busted fill":       {[]shapes.Execution{first, report(5, "B", "F", bust, 0)}, 0, false},
		"two corrections":     {[]shapes.Execution{first, report(5, "B", "F", correct, 30)}, -1, true},
		"an earlier time":     {[]shapes.Execution{first, report(4, "B", "A", correct, 30)}, 30, true},
		"another symbol":      {[]shapes.Execution{otherSymbol}, 0, true},
		"a part of a symbol":  {[]shapes.Execution{partOfSymbol}, 40, true},
		"another order":       {[]shapes.Execution{otherOrder}, 40, false},
		"a bust's ID reused":  {[]shapes.Execution{namesake, nextDay}, 40, false},
	} {
		list := append(c.amendments, fill)
		for range 2 {
			slices.Reverse(list)
			var bought int64
			ambiguous := false
			o := AmendmentOptions{OnAmendment: func(a Amendment) { ambiguous = ambiguous || a.Ambiguous }}
			q := executionsOf(t, list)().Where(And(Eq("sym", 0), Ge("ts", 5)))
			for _, p := range orPanic(q.Positions(t.Context(), PositionOptions{Amendments: &o})) {
				bought += int64(p.Bought.num[0])
			}
			if c.bought >= 0 && bought != c.bought || ambiguous != c.ambiguous {
				t.Errorf("%s: bought %d, ambiguous: %v", name, bought, ambiguous)
			}
		}
	}
}

// An opening is either refused or gives the result of a full replay, wherever it ends.
func TestOpeningsOfExecutions(t *testing.T) {
	accepted := 0
	for seed := range longtest.Short[uint64](3, 12) {
		stored := executionsOf(t, randomExecutions(rand.New(rand.NewPCG(seed, 53)), 60))
		o := PositionOptions{Lots: true}
		want := orPanic(stored().Positions(t.Context(), o))
		for end := range stream.Seq(60) {
			next := o
			next.Opening = &Opening{Seq: end, Positions: orPanic(stored().Seqs(0, end).Positions(t.Context(), o))}
			got, err := stored().Positions(t.Context(), next)
			if !errors.Is(err, ErrOpeningAmended) && !reflect.DeepEqual(got, want) {
				t.Fatalf("seed %d, opening at %d: %v\n got %v\nwant %v", seed, end, err, got, want)
			}
			accepted += int(bit(err == nil))
		}
	}
	if accepted < longtest.Short(20, 80) {
		t.Errorf("only %d openings were accepted", accepted)
	}
}

// randomOrders returns orders whose IDs are counters that restart in each session on each day.
func randomOrders(r *rand.Rand) (orders [][]shapes.Execution) {
	for scope := range uint32(6) {
		next := 0
		fresh := func(prefix string) [40]byte { next++; return id40("%s%d", prefix, next) }
		for range 4 {
			e := shapes.Execution{Session: scope % 2, Day: scope / 2, TS: int64(scope/2)*1000 + r.Int64N(100),
				Kind: shapes.New, Qty: 100, Order: fresh("O"), Client: fresh("C")}
			list := []shapes.Execution{e}
			for range r.IntN(6) {
				e.TS, e.Kind, e.Prior, e.Qty = e.TS+1+r.Int64N(9), shapes.Execute, [40]byte{}, 1+r.Int64N(9)
				if r.IntN(2) == 0 {
					e.Kind, e.Prior, e.Client = shapes.Replace, e.Client, fresh("C")
					e.Order = pickOne(r, e.Order, fresh("O"))
				}
				list = append(list, e)
			}
			e.TS, e.Kind, e.Prior = e.TS+1, shapes.Cancel, [40]byte{} // no venue gives away the ID of a working order
			orders = append(orders, append(list, e))
		}
	}
	return orders
}

func TestLifecyclesOfExecutions(t *testing.T) {
	for seed := range longtest.Short[uint64](2, 6) {
		r := rand.New(rand.NewPCG(seed, 54))
		orders := randomOrders(r)
		all := slices.Concat(orders...)
		r.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
		stored := executionsOf(t, all[:30], all[30:])
		for n := range 40 {
			name := fmt.Sprintf("%c%d", "OC"[n%2], n/2)
			var got, want []string
			for _, order := range orders {
				if !slices.ContainsFunc(order, func(e shapes.Execution) bool {
					return e.Order == id40("%s", name) || e.Client == id40("%s", name)
				}) {
					continue
				}
				line, filled := "", int64(0)
				for _, e := range order {
					filled += e.Qty * int64(bit(e.Kind == shapes.Execute))
					line += fmt.Sprint(e.TS, filled, " ")
				}
				want = append(want, line)
			}
			for _, e := range orPanic(Lifecycle(t.Context(), stored(), nil, 0, LifecycleOptions{Name: name})) {
				if e.Order == len(got) {
					got = append(got, "")
				}
				got[e.Order] += fmt.Sprint(e.Time, e.Filled.num[0], " ")
			}
			slices.Sort(got)
			slices.Sort(want)
			if !slices.Equal(got, want) {
				t.Fatalf("seed %d, %s:\n got %q\nwant %q", seed, name, got, want)
			}
		}
	}
}

func TestOrdersThatShareAnIDStayApart(t *testing.T) {
	var list []shapes.Execution
	add := func(kind shapes.Kind, order, client, prior string) {
		list = append(list, shapes.Execution{TS: int64(len(list)), Kind: kind, Order: id40("%s", order),
			Client: id40("%s", client), Prior: id40("%s", prior)})
	}
	add(shapes.New, "O1", "1", "0")
	add(shapes.New, "O2", "1", "0")
	add(shapes.Replace, "O1", "2", "1")
	add(shapes.Execute, "O2", "1", "")
	add(shapes.Reject, "0", "R1", "")
	add(shapes.Reject, "0", "R2", "")
	add(shapes.Execute, "O3", "NONE", "")
	add(shapes.Execute, "O4", "NONE", "")
	add(shapes.Execute, "O5", "5", "0")
	add(shapes.Execute, "O6", "6", "0")
	stored := executionsOf(t, list)
	for name, want := range map[string]string{
		"O1": "0:0 0:2 ", "O2": "0:1 0:3 ", "1": "0:0 0:2 1:1 1:3 ", "R1": "0:4 ", "O3": "0:6 ", "O5": "0:8 ",
	} {
		got := ""
		for _, e := range orPanic(Lifecycle(t.Context(), stored(), nil, 0, LifecycleOptions{Name: name})) {
			got += fmt.Sprintf("%d:%d ", e.Order, e.Seq)
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

// The model is the same trades with numbers in place of the IDs.
func TestAmendmentsOfWideIDsMatchIntegers(t *testing.T) {
	candles := func(kind schema.Kind, seed uint64) string {
		s := orPanic(schema.New(schema.Nanosecond, schema.Field{Name: "px", Kind: schema.I64},
			schema.Field{Name: "flags", Kind: schema.U32}, schema.Field{Name: "trade", Kind: kind},
			schema.Field{Name: "sym", Kind: kind}))
		r, rows := rand.New(rand.NewPCG(seed, 55)), make([]byte, 300*s.Width())
		for row := range slices.Chunk(rows, s.Width()) {
			orPanic(0, s.PutBits(row, 0, r.Int64N(100)))
			orPanic(0, s.PutBits(row, 1, pickOne[int64](r, 0, 0, shapes.FlagBust, shapes.FlagCorrect)))
			for i, name := range []string{"trade", "sym"} {
				m, _ := s.Member(name)
				id := m.Bytes(row)
				id[len(id)-1] = byte(r.IntN([]int{40, 2}[i]))
			}
		}
		v, done := snapshot(t, s, rows, stream.Options{Capacity: 128}, false)
		defer done()
		return fmt.Sprint(slices.Collect(orPanic(unguarded(From(v)).Bars(t.Context(), BarOptions{Ticks: 2}))))
	}
	for seed := range uint64(4) {
		for _, kind := range []schema.Kind{schema.Char8, schema.UUID, schema.Char64} {
			if got, want := candles(kind, seed), candles(schema.U64, seed); got != want {
				t.Fatalf("seed %d, %v:\n got %s\nwant %s", seed, kind, got, want)
			}
		}
	}
}
