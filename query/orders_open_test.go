package query

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// A tableOf has records as the values of ts and some fields. A text ID has a letter and the value.
type tableOf struct {
	fields []schema.Field
	rows   [][]int64
}

func newTableOf(fields string) *tableOf {
	x := new(tableOf)
	for field := range strings.FieldsSeq(fields) {
		name, kind, _ := strings.Cut(field, ":")
		kinds := map[string]schema.Kind{"": schema.U32, "text": schema.Char16, "uuid": schema.UUID, "code": schema.U8}
		x.fields = append(x.fields, schema.Field{Name: name, Kind: kinds[kind]})
	}
	return x
}

func (x *tableOf) add(values ...int) {
	row := make([]int64, len(values))
	for i, v := range values {
		row[i] = int64(v)
	}
	x.rows = append(x.rows, row)
}

// delay stores some records much later.
func (x *tableOf) delay(r *rand.Rand, percent int) {
	for i := range x.rows {
		if other := i + r.IntN(len(x.rows)-i); r.IntN(100) < percent {
			x.rows[i], x.rows[other] = x.rows[other], x.rows[i]
		}
	}
}

func (x *tableOf) encode() (*schema.Schema, []byte) {
	s := orPanic(schema.New(schema.Nanosecond, x.fields...))
	rows := make([]byte, len(x.rows)*s.Width())
	for i, row := range x.rows {
		rec := rows[i*s.Width():]
		schema.PutTime(rec, row[0])
		for k, m := range s.Members() {
			switch v := row[1+k]; {
			case !m.Kind.IsID():
				orPanic(0, s.PutInt(rec, m.Index, v))
			case v != 0:
				copy(m.Bytes(rec), fmt.Sprint("X", v))
			}
		}
	}
	return s, rows
}

func (x *tableOf) snapshot(t *testing.T) *stream.Snapshot {
	s, rows := x.encode()
	w := orPanic(stream.Create(t.TempDir(), stream.Options{Schema: s, Capacity: 256, Durability: stream.Os}))
	t.Cleanup(func() { orPanic(0, w.Close()) })
	for batch := range slices.Chunk(rows, 256*s.Width()) {
		_, _, err := w.Append(batch)
		orPanic(0, err)
	}
	v := orPanic(w.Snapshot())
	t.Cleanup(func() { orPanic(0, v.Close()) })
	return v
}

// eachStep lets orders take steps in turns. One that returns false has had its last, and a few stop for no reason.
func eachStep(r *rand.Rand, orders int, step func(ts, order, done int) bool) {
	var working [][2]int
	for ts, next := 1, 1; next <= orders; ts++ {
		if len(working) < 20 {
			working, next = append(working, [2]int{next, 0}), next+1
		}
		i := r.IntN(len(working))
		working[i][1]++
		if !step(ts, working[i][0], working[i][1]-1) || r.IntN(300) == 0 {
			working = slices.Delete(working, i, i+1)
		}
	}
}

// randomStates has an ID for every third account, so that orders differ only in that.
func randomStates(r *rand.Rand, orders int) (own, fills *tableOf) {
	own = newTableOf("order account:uuid px qty filled")
	eachStep(r, orders, func(ts, order, done int) bool {
		own.add(ts, 1+order/3, 1+order%3, 10, 2, done)
		return done < 2
	})
	own.delay(r, 2)
	return own, nil
}

// randomBook has replacements that change the ID, and IDs that come again. Its fills may be in another stream.
func randomBook(r *rand.Rand, orders int) (own, fills *tableOf) {
	own, fills = newTableOf("order:text prior:text sym kind:code px qty"), newTableOf("maker:text sym px qty")
	apart, ids := r.IntN(2) == 0, map[int]int{}
	eachStep(r, orders, func(ts, order, done int) bool {
		sym, kind := 1+order%2, []shapes.Kind{shapes.Replace, shapes.Execute, shapes.Cancel}[r.IntN(3)]
		switch {
		case done == 0:
			ids[order] = 1 + order/2%(orders/4)
			own.add(ts, ids[order], 0, sym, int(shapes.Limit), 10, 5)
		case r.IntN(2000) == 0:
			own.add(ts, 0, 0, sym, int(shapes.Clear), 0, 0)
		case kind == shapes.Replace:
			own.add(ts, orders+ts, ids[order], sym, int(kind), 11, 5)
			ids[order] = orders + ts
		case kind == shapes.Execute && apart:
			fills.add(ts, ids[order], sym, 10, 5)
		default:
			own.add(ts, ids[order], 0, sym, int(kind), 10, 5)
		}
		return done == 0 || kind == shapes.Replace
	})
	if !apart {
		fills = nil
	}
	return own, fills
}

// randomReports has ClOrdIDs that begin again each day, and late reports with a later time or with their own.
func randomReports(r *rand.Rand, orders int) (own, fills *tableOf) {
	own = newTableOf("exec:text ref:text order:text client:text session day flags kind:code px qty")
	var closed []int
	eachStep(r, orders, func(ts, order, done int) bool {
		report := func(order int, kind shapes.Kind) {
			own.add(ts, len(own.rows)+1, 0, order, 1+order%200, 1, 1+order/200, 0, int(kind), 10, 5)
		}
		report(order, []shapes.Kind{shapes.New, []shapes.Kind{shapes.Execute, shapes.Cancel}[order%2]}[done])
		if done == 1 {
			closed = append(closed, order)
		}
		if len(closed) > 0 && r.IntN(15) == 0 {
			report(closed[r.IntN(len(closed))], []shapes.Kind{shapes.New, shapes.Memo}[r.IntN(2)])
		}
		return done == 0
	})
	own.delay(r, 5*r.IntN(2))
	return own, nil
}

func listOrders(list *OrderList) (rows []string) {
	for o := range list.All {
		if open, isKnown := o.Open.Int64(); isKnown && open > 0 {
			rows = append(rows, fmt.Sprintf("%v %s %s %s %v %v %v %v %v",
				o.ID, o.IDText, o.AccountText, o.Status, o.Filled,
				o.Open, o.Entry, o.Last, o.Notes))
		}
	}
	return rows
}

// The memory is too small for all orders.
func TestOpenOrdersAreThoseOfTheWholeList(t *testing.T) {
	const orders, memory = 12_000, 2300 << 10
	generators := []func(*rand.Rand, int) (own, fills *tableOf){randomStates, randomBook, randomReports}
	for seed := range longtest.Pick(6, 9, 300) {
		own, fills := generators[seed%3](rand.New(rand.NewPCG(uint64(seed), 7)), orders)
		v, o := own.snapshot(t), OrderOptions{}
		var ofFills *Query
		if fills != nil {
			ofFills, o.FillFields = From(fills.snapshot(t)), []string{"maker"}
		}
		if _, err := Orders(t.Context(), From(v).MaxMemory(memory), ofFills, o); err == nil {
			t.Fatalf("seed %d: all orders fit", seed)
		}
		all := orPanic(Orders(t.Context(), From(v), ofFills, o))
		o.Open = true
		open, err := Orders(t.Context(), From(v).MaxMemory(memory), ofFills, o)
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		got, want := listOrders(open), listOrders(all)
		if len(want) == 0 || !slices.Equal(got, want) || open.Unknown != all.Unknown {
			t.Errorf("seed %d: %d and %d unknown:\n got %q\nwant %q", seed, open.Unknown, all.Unknown, got, want)
		}
	}
}

func TestReportsBesideKindsDecide(t *testing.T) {
	own := newTableOf("order kind:code px qty cum_qty leaves_qty")
	limit, execute, cancel := int(shapes.Limit), int(shapes.Execute), int(shapes.Cancel)
	for _, row := range [][]int{
		{1, limit, 10, 100, 0, 100}, {1, execute, 10, 30, 30, 70}, // they agree
		{2, limit, 10, 100, 0, 100}, {2, execute, 10, 30, 80, 20}, // a fill is missing
		{3, limit, 10, 100, 0, 0}, {3, execute, 10, 60, 60, 0}, // a replacement is missing
		{4, execute, 10, 30, 30, 5}, // the start is missing
		{5, limit, 10, 100, 0, 0}, {5, execute, 10, 30, 30, 70}, {5, cancel, 0, 0, 0, 0},
	} {
		own.add(append([]int{len(own.rows) + 1}, row...)...)
	}
	var got []string
	for o := range orPanic(Orders(t.Context(), From(own.snapshot(t)), nil, OrderOptions{})).All {
		got = append(got, fmt.Sprint(o.Status, " ", o.Filled, o.Open, o.Notes))
	}
	want := []string{"partial 30 70 []", "partial 80 20 [some fills missing]", "filled 60 0 []",
		"partial 30 5 [start missing]", "cancelled 30 0 []"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q\nwant %q", got, want)
	}
}

func TestLifecycleGroupsAsOrdersDoes(t *testing.T) {
	own := newTableOf("order prior sym account kind:code px qty")
	limit, replace, execute := int(shapes.Limit), int(shapes.Replace), int(shapes.Execute)
	for _, row := range [][]int{
		{1, 0, 1, 1, limit, 10, 100}, {1, 0, 2, 1, limit, 10, 100}, {1, 0, 2, 2, limit, 10, 100},
		{1, 0, 1, 1, execute, 10, 30}, {1, 0, 2, 1, execute, 10, 20}, {2, 1, 1, 1, replace, 11, 70},
		{3, 2, 1, 1, replace, 12, 70}, {3, 0, 1, 1, execute, 12, 5}, {2, 0, 2, 1, limit, 10, 100},
	} {
		own.add(append([]int{len(own.rows) + 1}, row...)...)
	}
	v, first := own.snapshot(t), "0:0=0 0:3=30 0:5=30 0:6=30 0:7=35 "
	for id, want := range map[uint64]string{1: first + "1:1=0 1:4=20 2:2=0 ", 2: first + "1:8=0 ", 3: first} {
		got := ""
		for _, e := range orPanic(Lifecycle(t.Context(), From(v), nil, id, LifecycleOptions{})) {
			got += fmt.Sprintf("%d:%d=%v ", e.Order, e.Seq, e.Filled)
		}
		if got != want {
			t.Errorf("order %d: got %q, want %q", id, got, want)
		}
	}
}

func TestStatesOfOrdersThatShareAnID(t *testing.T) {
	own := newTableOf("order side:code px qty filled")
	for ts, row := range [][]int{{1, 0, 10, 100, 0}, {1, 0, 10, 100, 100}, {1, 1, 10, 50, 0}, {1, 1, 10, 50, 20}} {
		own.add(append([]int{ts}, row...)...)
	}
	got := ""
	for _, e := range orPanic(Lifecycle(t.Context(), From(own.snapshot(t)), nil, 1, LifecycleOptions{})) {
		got += fmt.Sprintf("%d:%v ", e.Order, e.Filled)
	}
	if want := "0:0 0:100 1:0 1:20 "; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
