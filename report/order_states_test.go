package report

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// The statuses of a generated venue, as it stores them.
const (
	venueNew = iota + 5
	venuePartial
	venueFilled
	venueCancelled
	venueExpired
)

var venueStatuses = map[string]string{"5": "open", "6": "open", "7": "filled", "8": "cancelled", "9": "expired"}

type venueState struct{ ts, order, account, sym, qty, filled, status int64 }

func (s venueState) leaves() int64 {
	if s.status > venuePartial {
		return 0
	}
	return s.qty - s.filled
}

// venueHistory returns the states of one order. Several may have one time.
func venueHistory(rng *rand.Rand, s venueState) []venueState {
	s.ts, s.qty, s.status = rng.Int64N(100), 2+rng.Int64N(50), venueNew
	history := []venueState{s}
	for s.leaves() > 0 && rng.IntN(4) > 0 {
		s.ts += rng.Int64N(2)
		switch step := rng.IntN(6); {
		case step == 0:
			s.status = venueCancelled + rng.Int64N(2)
		case step == 1:
			s.qty, s.ts = s.qty+10, s.ts+1
		case step == 2 || s.leaves() == 1:
			s.filled, s.status = s.qty, venueFilled
		default:
			s.filled, s.status = s.filled+1+rng.Int64N(s.leaves()-1), venuePartial
		}
		history = append(history, s)
	}
	return history
}

// statesJournal stores states with the fields that tell them, and returns the journal.
func statesJournal(t *testing.T, states []venueState, told []string) *journal {
	var rows [][]int64
	for _, s := range states {
		values := map[string]int64{"status": s.status, "filled": s.filled, "leaves": s.leaves()}
		row := []int64{s.ts, s.order, s.account, s.sym, 0, 10, s.qty}
		for _, field := range told {
			row = append(row, values[field])
		}
		rows = append(rows, row)
	}
	fields := "order:u32 account:u8 sym:u8 side:u8 px:i32 qty:i32 " + strings.Join(told, ":i32 ") + ":i32"
	j := fillTimed(t, fields, rows...)
	m := &schema.Meanings{Holds: schema.HoldsOrders}
	m.Values = map[string]map[string]string{"side": {"0": "buy", "1": "sell"}}
	if slices.Contains(told, "status") {
		m.Values["status"] = venueStatuses
	}
	if _, err := j.Alter(stream.Change{Meanings: m}); err != nil {
		t.Fatal(err)
	}
	return j
}

// cells returns some columns of each row, sorted.
func cells(table *Table, names ...string) (rows []string) {
	for _, row := range table.Rows {
		var picked []string
		for _, name := range names {
			picked = append(picked, row[slices.IndexFunc(table.Columns, func(c Column) bool { return c.Name == name })])
		}
		rows = append(rows, strings.Join(picked, ","))
	}
	slices.Sort(rows)
	return rows
}

// Accounts and symbols use the same IDs, reports arrive in any order, and any but the last may be lost.
func TestOpenOrdersFromStates(t *testing.T) {
	forms := [][]string{{"status", "filled", "leaves"}, {"status", "filled"}, {"status", "leaves"}, {"leaves"},
		{"filled", "leaves"}}
	for seed := range 20 {
		rng := rand.New(rand.NewPCG(uint64(seed), 0))
		told := forms[seed%len(forms)]
		var states []venueState
		var want []string
		for n := range int64(200) {
			history := venueHistory(rng, venueState{order: 1 + n/4, account: 1 + n%2, sym: 1 + n/2%2})
			last := history[len(history)-1]
			isLost := func(s venueState) bool { return s != last && rng.IntN(5) == 0 }
			states = append(states, slices.DeleteFunc(history, isLost)...)
			if last.leaves() > 0 {
				want = append(want, fmt.Sprintf("%d,%d,%d,%d,%d,%d,", last.order, last.account, last.sym, last.qty,
					last.filled, last.leaves()))
			}
		}
		rng.Shuffle(len(states), func(a, b int) { states[a], states[b] = states[b], states[a] })
		table := statesJournal(t, states, told).run(t, "orders", Args{"open": "true"}, Options{})
		slices.Sort(want)
		got := cells(table, "order", "account", "sym", "qty", "filled", "open", "note")
		if !slices.Equal(got, want) || len(want) == 0 || table.Notes != nil {
			t.Errorf("seed %d with %v: got %v and notes %q, want %v", seed, told, got, table.Notes, want)
		}
	}
}

func TestDoubtfulStates(t *testing.T) {
	j := statesJournal(t, []venueState{
		{ts: 1, order: 1, qty: 100, filled: 99, status: venueFilled},
		{ts: 1, order: 2, qty: 100, status: venueCancelled}, {ts: 2, order: 2, qty: 100, status: venueNew},
		{ts: 1, order: 3, qty: 100, status: venueNew}, {ts: 2, order: 3, qty: 100, status: 4},
		{ts: 1, order: 4, qty: 100, filled: 30, status: venuePartial},
		{ts: 1, order: 5, qty: 100, filled: 30, status: venuePartial},
		{ts: 1, order: 6, qty: 100, filled: 30, status: venuePartial},
	}, []string{"status", "filled"})
	columns := []string{"order", "filled", "open", "avg_px", "status", "note"}
	alone := j.run(t, "orders", Args{"partial": "true"}, Options{})
	want := []string{"1,99,0,,filled,", "2,0,,,unknown,renewed", "3,0,,,unknown,unclear event", "4,30,70,,partial,",
		"5,30,70,,partial,", "6,30,70,,partial,"}
	if got := cells(alone, columns...); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if !strings.Contains(cmp.Or(alone.Notes...), "4=WORD") {
		t.Errorf("no note asks for the word: %q", alone.Notes)
	}

	fills := fillTimed(t, "order:u32 px:i32 qty:i32", []int64{1, 1, 10, 99}, []int64{1, 4, 10, 30}, []int64{1, 5, 10, 20},
		[]int64{1, 6, 10, 30}, []int64{2, 6, 20, 70})
	o := Options{Open: func(context.Context, string) (Source, error) { return fills, nil }}
	want = []string{"1,99,0,10.0000,filled,", want[1], want[2], "4,30,70,10.0000,partial,",
		"5,30,70,,partial,some fills missing", "6,100,0,17.0000,filled,"}
	if got := cells(j.run(t, "orders", Args{"fills": "fills", "partial": "true"}, o), columns...); !slices.Equal(got, want) {
		t.Errorf("with fills: got %q, want %q", got, want)
	}
}

// Beside the order's price and quantity, px and qty are those of the last fill.
func TestStatesWithTheLastFill(t *testing.T) {
	j := fillTimed(t, "order:u32 px:i32 qty:i32 order_price:i32 order_qty:i32 cum_qty:i32:1",
		[]int64{1, 1, 0, 0, 12, 100, 0}, []int64{2, 1, 11, 40, 12, 100, 405})
	table := j.run(t, "orders", Args{"where": "order_qty == 100"}, Options{})
	if got := cells(table, "px", "qty", "filled", "open"); !slices.Equal(got, []string{"12,100.0,40.5,59.5"}) {
		t.Errorf("got %q", got)
	}
}

func TestAverageOfTheFillsInStates(t *testing.T) {
	const fields = "order:u32 order_px:i32 order_qty:i32 cum_qty:i32:1 last_px:i32:1 last_qty:i32"
	entry, first := []int64{1, 1, 12, 100, 0, 0, 0}, []int64{2, 1, 12, 100, 400, 110, 40}
	second := []int64{3, 1, 12, 100, 500, 120, 10}
	for name, c := range map[string]struct {
		states [][]int64
		want   string
	}{
		"no fill":    {[][]int64{entry}, ""},
		"two fills":  {[][]int64{entry, first, second}, "11.2"},
		"repeated":   {[][]int64{entry, first, first, second, second}, "11.2"},
		"late entry": {[][]int64{first, second, entry}, "11.2"},
		"gap":        {[][]int64{entry, second}, ""},
		"last lost":  {[][]int64{entry, first, {3, 1, 12, 100, 500, 0, 0}}, ""},
		"corrected":  {[][]int64{entry, first, {3, 1, 12, 100, 400, 115, 40}}, ""},
		"no price":   {[][]int64{entry, {2, 1, 12, 100, 400, 0, 40}}, ""},
	} {
		table := fillTimed(t, fields, c.states...).run(t, "orders", Args{"partial": "true"}, Options{})
		average, firstFill := cells(table, "avg_px")[0], cells(table, "first_fill_ts")[0]
		if strings.TrimRight(average, "0") != c.want || (firstFill == "") != (c.want == "") {
			t.Errorf("%s: the average is %q and the first fill %q, want %q", name, average, firstFill, c.want)
		}
	}
}

func TestSignedOrdersAreRefusedWithTheRemedy(t *testing.T) {
	j := fillTimed(t, "order:u32 px:i32 qty:i32 leaves:i32", []int64{1, 1, 12, -100, -60})
	if _, err := j.withItself(t, "orders", Args{}); err == nil || !strings.Contains(err.Error(), "without their signs") {
		t.Errorf("got %v", err)
	}
}

func TestOrdersBesideAnUnknownStatus(t *testing.T) {
	j := fill(t, "order:u32 px:i32 qty:i32 status:u8", []int64{1, 10, 100, 0}, []int64{2, 10, 50, 3})
	fills := fill(t, "order:u32 px:i32 qty:i32", []int64{1, 10, 40})
	o := Options{Open: func(context.Context, string) (Source, error) { return fills, nil }}
	err := Run(t.Context(), j, Request{"orders", Args{"fills": "fills", "open": "true"}}, new(Table), o)
	if err == nil || !strings.Contains(err.Error(), "status:{0=WORD,3=WORD}") {
		t.Errorf("no refusal asks for every word: %v", err)
	}
}

func TestAdviceListsEverySide(t *testing.T) {
	j := fill(t, "side:u8 px:i32 qty:i32", []int64{1, 10, 1}, []int64{2, 10, 1}, []int64{5, 10, 1})
	_, err := j.withItself(t, "positions", Args{})
	if err == nil || !strings.Contains(err.Error(), "side:{1=WORD,2=WORD,5=WORD}") {
		t.Errorf("got %v", err)
	}
}
