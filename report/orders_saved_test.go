package report

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"example.com/ledger/query"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// A venueForm is one way to journal what a generatedVenue does.
type venueForm string

const (
	fillsByID    venueForm = "requests, and fills with IDs"
	fillsBySeq   venueForm = "requests, and fills with sequence numbers"
	bookEvents   venueForm = "events"
	stateReports venueForm = "reports"
	fixReports   venueForm = "executions"
)

type venueOrder struct{ id, seq, sym, side, qty, filled int64 }

// A generatedVenue journals each event twice: in streams that keep all, and in streams with retention.
type generatedVenue struct {
	t             *testing.T
	form          venueForm
	rng           *rand.Rand
	orders, fills [2]*journal
	open, closed  []*venueOrder
	now, count    int64
}

func smallJournal(t *testing.T, s *schema.Schema, m *schema.Meanings) *journal {
	created, err := stream.Create(t.TempDir(), stream.Options{Schema: s, Durability: stream.Os, Capacity: 16, Meanings: m})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = created.Close() })
	return &journal{Stream: created}
}

func numbersSchema(t *testing.T, names string) *schema.Schema {
	var fields []schema.Field
	for name := range strings.FieldsSeq(names) {
		fields = append(fields, schema.Field{Name: name, Kind: schema.I64})
	}
	s, err := schema.New(schema.Nanosecond, fields...)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func newVenue(t *testing.T, form venueForm, seed uint64) *generatedVenue {
	v := &generatedVenue{t: t, form: form, rng: rand.New(rand.NewPCG(seed, 0))}
	sides := map[string]map[string]string{"side": {"0": "buy", "1": "sell"}}
	orders, m := shapes.OrderSchema(), (*schema.Meanings)(nil)
	switch form {
	case stateReports:
		orders = numbersSchema(t, "order sym side status order_px order_qty cum_qty last_px last_qty")
		m = &schema.Meanings{Values: map[string]map[string]string{"side": sides["side"], "status": venueStatuses}}
	case fixReports:
		orders = shapes.ExecutionSchema()
	}
	for i := range v.orders {
		v.orders[i] = smallJournal(t, orders, m)
		if form == fillsByID || form == fillsBySeq {
			v.fills[i] = smallJournal(t, shapes.FillSchema(), nil)
		}
	}
	return v
}

// store appends a record to both journals. It passes over the values for which the schema has no field.
func (v *generatedVenue) store(to [2]*journal, values map[string]int64) (seq int64) {
	s := to[0].Schema()
	rec := make([]byte, s.Width())
	schema.PutTime(rec, v.now)
	for name, value := range values {
		m, found := s.Member(name)
		if found && m.Kind.IsID() {
			copy(m.Bytes(rec), "x"+strconv.FormatInt(value, 10))
		} else if found {
			if err := s.PutBits(rec, m.Index, value); err != nil {
				v.t.Fatal(err)
			}
		}
	}
	for _, j := range to {
		first, _, err := j.Append(rec)
		if err != nil {
			v.t.Fatal(err)
		}
		seq = int64(first)
	}
	return seq
}

func (v *generatedVenue) event(o *venueOrder, kind shapes.Kind, status, traded int64) int64 {
	v.count++
	values := map[string]int64{"order": o.id, "sym": o.sym, "side": o.side, "kind": int64(kind), "px": 10, "qty": o.qty,
		"status": status, "order_px": 10, "order_qty": o.qty, "cum_qty": o.filled, "exec": v.count,
		"day": 20261001 + v.now/oneDay, "session": 1}
	if traded > 0 {
		maps.Copy(values, map[string]int64{"qty": traded, "last_qty": traded, "last_px": 10})
	}
	if v.form == fixReports && kind == shapes.Limit {
		values["kind"], values["flags"] = int64(shapes.New), []int64{shapes.FlagLasting, shapes.FlagDay}[o.id%2]
	}
	return v.store(v.orders, values)
}

func (v *generatedVenue) enter(sym, side, qty int64) *venueOrder {
	o := &venueOrder{id: 1000 + v.count, sym: sym, side: side, qty: qty}
	if len(v.closed) > 200 && v.form == fillsByID && v.rng.IntN(4) == 0 { // the ID of an order of long ago
		o.id, v.closed = v.closed[0].id, v.closed[1:]
	}
	o.seq = v.event(o, shapes.Limit, venueNew, 0)
	v.open = append(v.open, o)
	return o
}

func (v *generatedVenue) close(o *venueOrder) {
	v.open = slices.DeleteFunc(v.open, func(other *venueOrder) bool { return other == o })
	v.closed = append(v.closed, o)
}

func (v *generatedVenue) trade(maker *venueOrder) {
	qty := 1 + v.rng.Int64N(maker.qty-maker.filled)
	taker := v.enter(maker.sym, 1-maker.side, qty+v.rng.Int64N(2))
	for _, o := range []*venueOrder{taker, maker} {
		o.filled += qty
		status := int64(venuePartial)
		if o.filled == o.qty {
			status = venueFilled
			v.close(o)
		}
		if v.fills[0] == nil {
			v.event(o, shapes.Execute, status, qty)
		}
	}
	fill := map[string]int64{"px": 10, "qty": qty, "sym": taker.sym, "side": taker.side, "taker": taker.id,
		"maker": maker.id}
	if v.form == fillsBySeq {
		fill["taker"], fill["maker"] = taker.seq, maker.seq
	}
	if v.fills[0] != nil {
		v.store(v.fills, fill)
	}
}

func (v *generatedVenue) step() {
	v.now += 1 + v.rng.Int64N(1e9)
	switch choice := v.rng.IntN(10); {
	case choice < 4 || len(v.open) < 3:
		v.enter(1+v.rng.Int64N(3), v.rng.Int64N(2), 2+v.rng.Int64N(50))
	case choice < 7:
		v.trade(v.open[v.rng.IntN(len(v.open))])
	case choice < 9 || len(v.closed) == 0:
		o := v.open[v.rng.IntN(len(v.open))]
		v.event(o, shapes.Cancel, venueCancelled, 0)
		v.close(o)
	case v.fills[0] != nil: // a request that comes too late
		v.event(v.closed[len(v.closed)-1], shapes.Replace, 0, 0)
	}
}

// ask runs a query on the whole journals (0), or on those with retention (1).
func (v *generatedVenue) ask(which int, name string, args Args) (*Table, error) {
	o := Options{Open: func(context.Context, string) (Source, error) { return v.fills[which], nil }}
	if v.fills[which] != nil {
		args["fills"] = "fills"
	}
	table := new(Table)
	return table, Run(v.t.Context(), v.orders[which], Request{name, args}, table, o)
}

func (v *generatedVenue) drop() {
	for _, j := range []*journal{v.orders[1], v.fills[1]} {
		if j == nil {
			continue
		}
		err := j.Seal()
		if err == nil {
			_, err = j.Retain(retention.Policy{KeepRecords: 1 + v.rng.Uint64N(40)}, false)
		}
		if err != nil {
			v.t.Fatal(err)
		}
	}
}

func (v *generatedVenue) tradeDay(day int64) {
	v.now = day * oneDay
	if v.form == fixReports { // the venue does not report that an order for the day has expired
		v.open = slices.DeleteFunc(v.open, func(o *venueOrder) bool { return o.id%2 == 1 })
	}
	for range 150 {
		v.step()
	}
}

func rowsBeyond(a, b *Table) [][]string {
	return slices.DeleteFunc(slices.Clone(a.Rows), func(row []string) bool {
		return slices.ContainsFunc(b.Rows, func(other []string) bool { return slices.Equal(row, other) })
	})
}

var venueForms = []venueForm{fillsByID, fillsBySeq, bookEvents, stateReports, fixReports}

func TestChainOfDaysHasTheOpenOrdersOfTheWholeJournal(t *testing.T) {
	for seed := range uint64(10) {
		v, saved := newVenue(t, venueForms[seed%5], seed), ""
		for day := range int64(5) {
			v.tradeDay(day)
			where := []string{"", "sym == 2", "filled > 0"}[v.rng.IntN(3)]
			want, wantErr := v.ask(0, "orders", Args{"open": "true", "where": where})
			got, err := v.ask(1, "orders", Args{"open": "true", "where": where, "opening": saved, "save": "true"})
			isUndecided := errors.Is(err, ErrUndecided) && errors.Is(wantErr, ErrUndecided) && v.form == fixReports
			if (err != nil || wantErr != nil) && !isUndecided {
				t.Fatalf("%s, seed %d, day %d: %v; whole: %v", v.form, seed, day, err, wantErr)
			}
			extra, lacking := rowsBeyond(got, want), rowsBeyond(want, got)
			if len(extra)+len(lacking)+len(got.Notes) > 0 || len(want.Rows) == 0 {
				t.Fatalf("%s, seed %d, day %d: notes %v\nhas %v\nlacks %v", v.form, seed, day, got.Notes, extra, lacking)
			}
			if where == "" && v.form != fixReports && len(got.Rows) != len(v.open) {
				t.Fatalf("%s, seed %d, day %d: %d orders, want %d", v.form, seed, day, len(got.Rows), len(v.open))
			}
			saved = string(got.State)
			v.drop()
		}
	}
}

func TestOpeningOfOrdersIsChecked(t *testing.T) {
	v, other := newVenue(t, fillsBySeq, 1), newVenue(t, fillsBySeq, 1)
	v.tradeDay(0)
	other.tradeDay(0)
	first, err := v.ask(1, "orders", Args{"save": "true"})
	if err != nil {
		t.Fatal(err)
	}
	saved := string(first.State)
	for want, args := range map[string]Args{
		"checksum":         {"opening": strings.Replace(saved, `"uses":"o`, `"uses":"c`, 1)},
		"not a file of":    {"opening": `{"version":1}`},
		"other fields":     {"opening": saved, "fill_field": "maker"},
		"from --until on":  {"opening": saved, "until": "1970-01-01T00:00:10Z"},
		"leave out --from": {"opening": saved, "from": "3"},
	} {
		if _, err := v.ask(1, "orders", args); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	if _, err := other.ask(1, "orders", Args{"opening": saved}); !errors.Is(err, ErrState) {
		t.Errorf("another stream: %v", err)
	}

	v.tradeDay(1)
	v.drop()
	if _, err := v.ask(1, "orders", Args{"opening": saved}); !errors.Is(err, query.ErrIncomplete) {
		t.Errorf("records after the opening are dropped: %v", err)
	}
	lacking, err := v.ask(1, "orders", Args{"opening": saved, "save": "true", "partial": "true"})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := v.ask(1, "orders", Args{"opening": string(lacking.State)}); !errors.Is(err, ErrState) {
		t.Errorf("an opening that lacks records: %v", err)
	}
}

func TestOpeningOfOrdersOutlivesANewField(t *testing.T) {
	v := newVenue(t, bookEvents, 2)
	v.tradeDay(0)
	want, err := v.ask(1, "orders", Args{"open": "true", "save": "true"})
	if err != nil {
		t.Fatal(err)
	}
	v.drop()
	added := schema.Change{Add: []schema.NewField{{Field: schema.Field{Name: "desk", Kind: schema.U32}}}}
	if _, err := v.orders[1].Alter(stream.Change{Schema: &added}); err != nil {
		t.Fatal(err)
	}
	got, err := v.ask(1, "orders", Args{"opening": string(want.State)})
	if err != nil || fmt.Sprint(got.Rows) != fmt.Sprint(want.Rows) {
		t.Errorf("got %v, %v; want %v", got.Rows, err, want.Rows)
	}
}

func TestLifecycleNeedsOnlyTheEntry(t *testing.T) {
	for seed, form := range venueForms {
		v := newVenue(t, form, uint64(seed))
		v.tradeDay(0)
		old := v.open[0]
		v.drop()
		v.now = oneDay
		recent := v.enter(1, 0, 9)
		v.trade(recent)
		v.trade(old)
		name := map[bool]string{true: "x"}[form == fixReports]
		for _, state := range []string{"false", "true"} {
			args := Args{"order": fmt.Sprint(name, recent.id), "state": state}
			want, wantErr := v.ask(0, "lifecycle", args)
			got, err := v.ask(1, "lifecycle", args)
			if err != nil || wantErr != nil || fmt.Sprint(got.Rows) != fmt.Sprint(want.Rows) || len(got.Rows) == 0 {
				t.Errorf("%s: got %v, %v; want %v, %v", form, got.Rows, err, want.Rows, wantErr)
			}
		}
		if _, err := v.ask(1, "lifecycle", Args{"order": fmt.Sprint(name, old.id)}); !errors.Is(err, stream.ErrDropped) {
			t.Errorf("%s: an order whose entry is dropped: %v", form, err)
		}
	}
}

func TestOddFillLeavesOnlyItsOrderInDoubt(t *testing.T) {
	for _, roles := range []map[string]string{nil, {"taker_seq": "taker", "maker_seq": "maker"}} {
		v := newVenue(t, fillsBySeq, 3)
		v.tradeDay(0)
		if _, err := v.fills[0].Alter(stream.Change{Meanings: &schema.Meanings{Roles: roles}}); err != nil {
			t.Fatal(err)
		}
		o := v.open[len(v.open)-1]
		v.store(v.fills, map[string]int64{"px": 10, "qty": 1, "sym": o.sym, "side": 1 - o.side, "taker": o.seq,
			"maker": 1 << 30})
		got, err := v.ask(0, "orders", Args{"open": "true"})
		doubted := slices.DeleteFunc(cells(got, "note", "order", "status"), func(row string) bool { return row[0] == ',' })
		want := []string{fmt.Sprintf("contradicting fill,%d,unknown", o.id)}
		if !errors.Is(err, ErrUndecided) || len(got.Rows) != len(v.open) || !slices.Equal(doubted, want) {
			t.Errorf("roles %v: %d of %d orders, %v in doubt: %v", roles, len(got.Rows), len(v.open), doubted, err)
		}
	}
}
