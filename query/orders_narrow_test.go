package query

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// accountReports has 100 accounts. Some reports omit the account, some replacements change it, and some IDs come again.
func accountReports(r *rand.Rand, orders int) *tableOf {
	own := newTableOf("exec:text ref:text order:text client:text prior:text " +
		"account sym session day flags kind:code px qty")
	type order struct{ id, client, account int }
	known := map[int]*order{}
	reused, sessions, perDay := pickOne(r, 0, 3, 10), pickOne(r, 1, 2), pickOne(r, orders, 10*orders)
	eachStep(r, orders, func(ts, n, done int) bool {
		kind, prior := pickOne(r, shapes.Execute, shapes.Cancel, shapes.Replace), 0
		if done == 0 {
			kind, known[n] = shapes.New, &order{n, n, 1 + r.IntN(100)}
			if earlier := known[max(1, n-r.IntN(40))]; earlier != nil && r.IntN(100) < reused {
				known[n] = pickOne(r, &order{earlier.id, n, earlier.account}, &order{n, earlier.client, earlier.account},
					&order{earlier.id, n, 1 + r.IntN(100)})
			}
		}
		o := known[n]
		if kind == shapes.Replace {
			prior, o.client = o.client, orders+ts
			if r.IntN(10) == 0 {
				o.account = 1 + r.IntN(100)
			}
		}
		account := pickOne(r, 0, o.account, o.account, o.account)
		own.add(ts, ts, 0, o.id, o.client, prior, account, 1+o.id%50, 1+n%sessions, 1+ts/perDay, 0, int(kind), 10, 5)
		return done == 0 || kind == shapes.Replace
	})
	own.delay(r, pickOne(r, 0, 0, 1))
	return own
}

func describeOrders(list *OrderList, isWanted func(*Order) bool) (rows []string) {
	for o := range list.All {
		if isWanted(o) {
			rows = append(rows, fmt.Sprint(string(o.IDText), " ", string(o.ClientText), o.Account, o.Symbol, o.Quantity,
				o.Filled, o.Open, o.Entry, o.Last, o.Status, o.Notes))
		}
	}
	return rows
}

func TestOrdersOfAnAccountAreThoseOfTheWholeList(t *testing.T) {
	const orders, memory = 6000, 1 << 20
	narrowed := 0
	for seed := range longtest.Pick(6, 24, 120) {
		r := rand.New(rand.NewPCG(uint64(seed), 8))
		v := accountReports(r, orders).snapshot(t)
		all := orPanic(Orders(t.Context(), From(v), nil, OrderOptions{}))
		if _, err := Orders(t.Context(), From(v).MaxMemory(memory), nil, OrderOptions{}); err == nil {
			t.Fatalf("seed %d: all orders fit", seed)
		}
		for range 8 {
			field, value := pickOne(r, "account", "account", "sym"), 1+r.Int64N(50)
			want := describeOrders(all, func(o *Order) bool {
				own, _ := map[string]Value{"account": o.Account, "sym": o.Symbol}[field].Int64()
				return own == value
			})
			list, err := Orders(t.Context(), From(v).Where(Eq(field, value)).MaxMemory(memory), nil, OrderOptions{})
			if errors.Is(err, ErrMemory) { // all records had to be replayed
				list, err = Orders(t.Context(), From(v).Where(Eq(field, value)), nil, OrderOptions{})
			} else {
				narrowed++
			}
			got := describeOrders(orPanic(list, err), func(*Order) bool { return true })
			wantLines(t, fmt.Sprintf("seed %d, %s %d", seed, field, value), got, want)
		}
	}
	if narrowed == 0 {
		t.Error("no list was made from a part of the records")
	}
}

// The row has the account of the replacement, and the record that matches has the earlier one.
func TestOrderWhoseRowAndRecordMeetOtherAccounts(t *testing.T) {
	own := newTableOf("exec:text ref:text order:text client:text prior:text account session day flags kind:code px qty")
	for n := 1; n <= 100; n++ {
		own.add(n, n, 0, n, n, 0, 100+n, 1, 1, 0, int(shapes.New), 10, 5)
	}
	own.add(101, 101, 0, 3, 200, 3, 1, 1, 1, 0, int(shapes.Replace), 10, 5)
	ofRecord := Or(And(Eq("account", 103), Eq("day", 1)), And(Eq("account", 2), Eq("day", 2)))
	q := From(own.snapshot(t)).Where(And(In("account", 1, 2), ofRecord))
	list := orPanic(Orders(t.Context(), q, nil, OrderOptions{}))
	var got []string
	for o := range list.All {
		got = append(got, fmt.Sprint(string(o.IDText), " ", o.Account))
	}
	wantLines(t, "orders", got, []string{"X3 1"})
}

func TestNegativeQuantityOfAnotherAccountIsRefused(t *testing.T) {
	own := newTableOf("exec:text ref:text order:text client:text prior:text account session day flags kind:code px qty")
	for n := 1; n <= 100; n++ {
		own.add(n, n, 0, n, n, 0, n, 1, 1, 0, int(shapes.New), 10, 99-n)
	}
	own.fields[len(own.fields)-1].Kind = schema.I64
	q := From(own.snapshot(t)).Where(Eq("account", 3))
	if _, err := Orders(t.Context(), q, nil, OrderOptions{}); !errors.Is(err, ErrInvalid) {
		t.Errorf("got %v, want ErrInvalid", err)
	}
}

func TestManyOpenOrdersTakeOnePass(t *testing.T) {
	const orders, memory = 12_000, 32 << 20
	for _, c := range []struct {
		oneOpenIn int
		isOnePass bool
	}{{4, true}, {100, false}} {
		own := newTableOf("order kind:code px qty")
		for n := 1; n <= orders; n++ {
			own.add(n, n, int(shapes.Limit), 10, 5)
			if n%c.oneOpenIn != 0 {
				own.add(n, n, int(shapes.Execute), 10, 5)
			}
		}
		v := own.snapshot(t)
		r := newOrderRun(From(v).MaxMemory(memory).oneBudget(), &OrderOptions{Open: true})
		orPanic(0, r.bind(t.Context(), nil))
		found := orPanic(r.findOpen(t.Context()))
		if isOnePass := found.table.Names()[0].Len() == orders; isOnePass != c.isOnePass {
			t.Errorf("with one order in %d open, the result has all orders: %v", c.oneOpenIn, isOnePass)
		}
		orPanic(0, found.finish(t.Context()))
		got, want := listOrders(found.list()), listOrders(orPanic(Orders(t.Context(), From(v), nil, OrderOptions{})))
		if len(got) != orders/c.oneOpenIn || !slices.Equal(got, want) {
			t.Errorf("with one order in %d open:\n got %q\nwant %q", c.oneOpenIn, got, want)
		}
	}
}

func TestScreenFindsTheIrregularStates(t *testing.T) {
	own := newTableOf("order side:code order_px order_qty cum_qty last_px last_qty")
	own.fields[4].Scale = 1
	for ts, row := range [][4]int{ // the order, the side, the total in tenths, and the fill
		{1, 0, 0, 0}, {1, 0, 30, 3}, {1, 0, 50, 2},
		{2, 0, 30, 3}, {2, 0, 30, 3}, {2, 0, 50, 2}, // a repeat
		{3, 0, 0, 0}, {3, 0, 50, 2}, // a missing fill
		{4, 0, 30, 3}, {4, 1, 50, 2}, // another side
		{5, 0, 3, 3}, // equal only as they are stored
		{6, 1, 20, 2}, {6, 1, 20, 0},
	} {
		own.add(ts, row[0], row[1], 10, 9, row[2], 10, row[3])
	}
	r, _, err := From(own.snapshot(t)).oneBudget().newCheck(t.Context())
	orPanic(0, err)
	var got []uint64
	orPanic(0, r.screen(t.Context(), Pred{}, func(id []uint64) error {
		got = append(got, id[0])
		return nil
	}))
	if want := []uint64{2, 3, 4, 5}; !slices.Equal(got, want) {
		t.Errorf("the suspects are %v, want %v", got, want)
	}
}
