package orders_test

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// A desk passes events with numbers as their IDs to a table.
type desk struct {
	*orders.Table
	t   *testing.T
	seq uint64
}

func newDesk(t *testing.T, rules orders.Rules) *desk {
	rules.PerSecond, rules.HasSides = 1, true
	rules.LearnDays = func(int64) error { return nil }
	form := &orders.Names{Field: schema.Member{Field: schema.Field{Name: "order", Kind: schema.U64}}, Words: 1}
	return &desk{Table: orders.NewTable(rules, budget.New(nil, 1<<30), [2]*orders.Names{form, form}), t: t}
}

func (d *desk) number(table int, id uint64) orders.ID {
	var index [1]uint32
	if err := d.Names()[table].Insert([][]uint64{{id}}, index[:]); err != nil {
		d.t.Fatal(err)
	}
	return orders.ID(index[0] + 1)
}

// send gives an event the next place and time, unless it has a time.
func (d *desk) send(id uint64, e orders.Event) error {
	d.seq++
	e.Seq, e.Order, e.Client = d.seq, d.number(orders.OrderIDs, id), d.number(orders.ClientIDs, id)
	if e.TS == 0 {
		e.TS = int64(d.seq)
	}
	if e.Report != nil {
		e.Report.TS = e.TS
		e.Report.Complete(e.Qty, true)
	}
	return d.Apply(&e)
}

// rows settles the table, and returns the ID, status, filled and open quantity and notes of each selected order.
func (d *desk) rows(onlyOpen bool) (rows []string) {
	noHabits := func() (map[int64]orders.BustHabit, error) { return map[int64]orders.BustHabit{}, nil }
	if err := d.Settle(false, noHabits); err != nil {
		d.t.Fatal(err)
	}
	d.Select(onlyOpen, nil)
	for r := range d.All {
		text := fmt.Sprint(d.Names()[orders.OrderIDs].WordsOf(r.ID)[0], " ", r.Status, " ", r.Filled, " ", r.Open, " ",
			strings.Join(r.Notes, "; "))
		rows = append(rows, strings.TrimSpace(text))
	}
	return rows
}

func execution(kind shapes.Kind, qty, total, leaves int64) orders.Event {
	return orders.Event{Kind: kind, Px: 10, Qty: qty,
		CumQty: total, Leaves: leaves, HasLeaves: true}
}

func state(status uint8, filled int64) orders.Event {
	return orders.Event{Kind: shapes.Limit, Px: 10, Qty: 100,
		Report: &orders.Report{Status: status, Filled: filled, Leaves: orders.Unreported}}
}

func TestRulesOfOneOrder(t *testing.T) {
	reports, states := orders.Rules{IsReports: true}, orders.Rules{HoldsStates: true}
	events := orders.Rules{HasKinds: true, TradesInOrders: true}
	entry := execution(shapes.New, 100, 0, 100)
	for _, c := range []struct {
		name   string
		rules  orders.Rules
		events []orders.Event
		want   string
	}{
		{"a partial fill", reports, []orders.Event{entry, execution(shapes.Execute, 30, 30, 70)}, "1 partial 30 70"},
		{"a missing fill", reports, []orders.Event{entry, execution(shapes.Execute, 30, 50, 50)},
			"1 partial 50 50 some fills missing"},
		{"an end stays", reports,
			[]orders.Event{entry, {Kind: shapes.Cancel}, execution(shapes.Execute, 30, 30, 70)},
			"1 cancelled 30 0 later report overruled"},
		{"states", states, []orders.Event{state(roles.StatusOpen, 0), state(roles.StatusOpen, 70)}, "1 partial 70 30"},
		{"a late state", states,
			[]orders.Event{state(roles.StatusFilled, 100), {TS: -1, Kind: shapes.Limit, Px: 10, Qty: 100,
				Report: state(roles.StatusOpen, 0).Report}}, "1 filled 100 0"},
		{"a total that falls", states, []orders.Event{state(roles.StatusOpen, 70), state(roles.StatusOpen, 30)},
			"1 unknown 70 -1 later report overruled"},
		{"a reduction", events, []orders.Event{{Kind: shapes.Limit, Qty: 100}, {Kind: shapes.Reduce, Qty: 40}},
			"1 open 0 60"},
		{"no start", events, []orders.Event{{Kind: shapes.Execute, Px: 10, Qty: 5}}, "1 unknown 5 -1 start missing"},
	} {
		d := newDesk(t, c.rules)
		for _, e := range c.events {
			if err := d.send(1, e); err != nil {
				t.Fatal(c.name, err)
			}
		}
		if got := d.rows(false); !slices.Equal(got, []string{c.want}) {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestRefusals(t *testing.T) {
	d := newDesk(t, orders.Rules{IsReports: true})
	err := errors.Join(d.send(1, orders.Event{TS: 9, Kind: shapes.New}),
		d.send(1, orders.Event{TS: 5, Kind: shapes.Cancel}))
	if !errors.Is(err, orders.ErrUnordered) {
		t.Errorf("reports out of order: %v", err)
	}
	d = newDesk(t, orders.Rules{HasKinds: true, TradesInOrders: true})
	huge := orders.Event{Kind: shapes.Execute, Qty: math.MaxInt64}
	if _, ok := errors.AsType[orders.RecordError](errors.Join(d.send(1, huge), d.send(1, huge))); !ok {
		t.Error("the filled quantity has overflowed")
	}
}

// The table evicts closed orders as it goes, and still has the open ones of a naive model.
func TestOpenOrdersAgainstModel(t *testing.T) {
	type modelOrder struct{ filled, left int64 }
	for seed := range uint64(20) {
		rng, d := rand.New(rand.NewPCG(seed, 0)), newDesk(t, orders.Rules{HasKinds: true, TradesInOrders: true})
		d.EvictClosed(8, math.MaxUint32, nil, nil)
		model, open := map[uint64]*modelOrder{}, []uint64{}
		for n := range uint64(500) {
			id, e := n+1, orders.Event{Kind: shapes.Limit, Px: 10, Qty: 1 + rng.Int64N(20)}
			if len(open) == 0 || rng.IntN(3) == 0 {
				model[id], open = &modelOrder{left: e.Qty}, append(open, id)
			} else {
				id = open[rng.IntN(len(open))]
				e.Kind = []shapes.Kind{shapes.Execute, shapes.Reduce, shapes.Cancel}[rng.IntN(3)]
				o := model[id]
				e.Qty = min(e.Qty, o.left)
				switch e.Kind {
				case shapes.Cancel:
					e.Qty = o.left
				case shapes.Execute:
					o.filled += e.Qty
				}
				o.left -= e.Qty
				open = slices.DeleteFunc(open, func(id uint64) bool { return model[id].left == 0 })
			}
			if err := errors.Join(d.send(id, e), d.MakeRoom(nil)); err != nil {
				t.Fatal(err)
			}
		}
		var want []string
		for _, id := range open {
			status := map[bool]string{false: "open", true: "partial"}[model[id].filled > 0]
			want = append(want, fmt.Sprint(id, " ", status, " ", model[id].filled, " ", model[id].left))
		}
		if got := d.rows(true); !slices.Equal(got, want) || d.IsExact() {
			t.Fatalf("seed %d: got %q, want %q; has evicted nothing: %t", seed, got, want, d.IsExact())
		}
	}
}
