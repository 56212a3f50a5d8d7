package everywhere

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

type liveReport struct {
	TS       time.Time
	OrderID  string `ledger:"order_id,char24"`
	Account  string `ledger:"account,dict"`
	Sym      string `ledger:"sym,dict"`
	Side     shapes.Side
	Status   string `ledger:"status,dict"`
	OrderPx  int64  `ledger:"order_px,scale=2"`
	OrderQty int64  `ledger:"order_qty"`
	CumQty   int64  `ledger:"cum_qty"`
	LastPx   int64  `ledger:"last_px,scale=2"`
	LastQty  int64  `ledger:"last_qty"`
}

var liveStart = time.Date(2026, 10, 12, 8, 0, 0, 0, time.UTC)

// liveDesk returns a stream of reports, and a function that stores a report of a purchase of 100 ACME.
func liveDesk(f *fixture) (*store.Stream, func(order, account, status string, total, last int64)) {
	c := store.Config{Capacity: 64, Durability: stream.Os, Partitions: f.Partitions()}
	if c.Partitions > 0 {
		c.Key = "account"
	}
	reports, now := must(store.Ensure[liveReport](f.ctx, f.db, "reports", c)), liveStart
	return reports.Stream(), func(order, account, status string, total, last int64) {
		now = now.Add(time.Second)
		must(reports.Append(f.ctx, []liveReport{{now, order, account, "ACME", shapes.Buy, status, 10_50, 100, total,
			10_40, last}}))
	}
}

func TestLive(t *testing.T) {
	everywhere(t, 64, []int{0, 2}, func(t *testing.T, f *fixture) {
		s, add := liveDesk(f)
		live := must(s.Live(f.ctx))
		want := func(account, position string, wantErr error) {
			t.Helper()
			p, err := live.Position(f.ctx, account, "ACME")
			if got := fmt.Sprint(p.Quantity, " ", p.Cost, " ", p.Trades); got != position || !errors.Is(err, wantErr) {
				t.Errorf("%s has %q and %v, want %q and %v", account, got, err, position, wantErr)
			}
		}
		want("alice", "0 0 0", nil)
		if open := must(live.OpenOrders(f.ctx, "alice")); len(open) > 0 {
			t.Errorf("an empty stream has open orders: %v", open)
		}
		add("A-1", "alice", "NEW", 0, 0)
		add("A-2", `"bob"`, "PARTIALLY_FILLED", 10, 10)
		add("A-1", "alice", "PARTIALLY_FILLED", 60, 60)
		want("alice", "60 624.00 1", nil)
		want(`"bob"`, "10 104.00 1", nil)
		want("carol", "0 0 0", nil)
		all := must(live.Positions(f.ctx, "alice"))
		if len(all) != 1 || all[0] != must(live.Position(f.ctx, "alice", "ACME")) || all[0].Symbol != "ACME" {
			t.Errorf("the positions of alice are %v", all)
		}
		if all := must(live.Positions(f.ctx, "carol")); len(all) > 0 {
			t.Errorf("the positions of carol are %v", all)
		}
		add("A-1", "alice", "PARTIALLY_FILLED", 60, 60)
		want("alice", "60 624.00 1", nil)
		open := must(live.OpenOrders(f.ctx, "alice"))
		number := func(text string) query.Value { return must(query.ParseValue(text)) }
		order := store.OpenOrder{ID: "A-1", Symbol: "ACME", Side: "buy", Price: number("10.50"),
			Quantity: number("100"), Filled: number("60"), Open: number("40"), AveragePrice: number("10.400000"),
			Status: "partial", Entry: liveStart.Add(time.Second), FirstFill: liveStart.Add(3 * time.Second),
			Last: liveStart.Add(4 * time.Second)}
		if len(open) != 1 || open[0] != order {
			t.Errorf("the open orders are\n%v, want\n%v", open, order)
		}
		add("A-1", "alice", "FILLED", 100, 30)
		want("alice", fmt.Sprint("100 ", query.Value{}, " 0"), report.ErrUndecided)
		if all, err := live.Positions(f.ctx, "alice"); len(all) != 1 || all[0].Note == "" || err == nil {
			t.Errorf("with a missing fill, the positions of alice are %v and %v", all, err)
		}
		add("A-1", "alice", "PARTIALLY_FILLED", 70, 10)
		want("alice", "100 1040.00 3", nil)
		if open := must(live.OpenOrders(f.ctx, "alice")); len(open) > 0 {
			t.Errorf("a filled order is open: %v", open)
		}
		if p := must(live.Position(f.ctx, "", "ACME")); p.Quantity.String() != "0" {
			t.Errorf("every record has an account, and the empty account has %v", p.Quantity)
		}
		wantError(t, failure(live.Position(f.ctx, "alice", "")), stream.ErrOption)
		wantError(t, failure(must(f.Live(f.ctx)).Position(f.ctx, "", "")), query.ErrInvalid)
		wantError(t, failure(s.LiveWith(f.ctx, store.LiveOptions{Method: "lifo"})), query.ErrInvalid)
	})
}

func TestLiveOfRequestsWithNumbers(t *testing.T) {
	type request struct {
		TS      time.Time
		Kind    shapes.Kind
		OrderID uint64
		Account uint32
		Side    shapes.Side
		Px, Qty int64
	}
	type trade struct {
		TS          time.Time
		Px, Qty     int64
		Buyer       uint32 `ledger:"buyer,role=buyer"`
		Seller      uint32 `ledger:"seller,role=seller"`
		BuyOrderID  uint64 `ledger:"buy_order_id,role=buyer_order"`
		SellOrderID uint64 `ledger:"sell_order_id,role=seller_order"`
	}
	everywhere(t, 64, []int{0}, func(t *testing.T, f *fixture) {
		c := store.Config{Capacity: 64, Durability: stream.Os}
		requests := must(store.Ensure[request](f.ctx, f.db, "requests", c))
		trades := must(store.Ensure[trade](f.ctx, f.db, "trades", c))
		live := must(requests.Stream().LiveWith(f.ctx, store.LiveOptions{Fills: trades.Stream()}))
		must(requests.Append(f.ctx, []request{{liveStart, shapes.Limit, 1, 7, shapes.Sell, 5, 100}}))
		for i := range int64(3) {
			now, id := liveStart.Add(time.Duration(i+1)), uint64(i+2)
			must(requests.Append(f.ctx, []request{{now, shapes.IOC, id, 8, shapes.Buy, 5, 10}}))
			must(trades.Append(f.ctx, []trade{{now, 5, 10, 8, 7, id, 1}}))
			open, p := must(live.OpenOrders(f.ctx, "7")), must(live.Position(f.ctx, "7", ""))
			if len(open) != 1 || fmt.Sprint(open[0].Open, p.Quantity) != fmt.Sprint(90-10*i, -10-10*i) {
				t.Errorf("after trade %d: %v and %v", i, open, p)
			}
			for name, s := range map[string]*store.Stream{"orders": requests.Stream(), "positions": trades.Stream()} {
				args := report.Args{"account": "8", "where": "px == 4 || px == 5"}
				want := map[string]int{"orders": int(i + 1), "positions": 1}[name]
				if rows := must(s.Query(f.ctx, name, partial(args))).Rows; len(rows) != want {
					t.Errorf("%s of an account with a filter: %v", name, rows)
				}
			}
		}
	})
}

func partial(args report.Args) report.Args {
	args["partial"] = "true"
	return args
}

// A roundWriter passes on the rows of each round of a following query.
type roundWriter struct {
	report.Table
	rounds chan []string
	resume report.Args
}

func (w *roundWriter) Event(e report.Event) error {
	if e.Resume != nil {
		var lines []string
		for _, row := range w.Rows {
			lines = append(lines, strings.Join(row, ","))
		}
		w.Rows, w.resume = nil, e.Resume
		w.rounds <- lines
	}
	return nil
}

// followRounds returns a function that checks the next round with rows, by a part of each line.
func followRounds(t *testing.T, f *fixture, s *store.Stream, name string, args report.Args) (
	*roundWriter, func(want ...string)) {
	ctx, cancel := context.WithCancel(f.ctx)
	w, ended := &roundWriter{rounds: make(chan []string, 64)}, make(chan error, 1)
	go func() {
		ended <- s.QueryWith(ctx, report.Request{Name: name, Args: args}, w, store.QueryOptions{})
		close(w.rounds)
	}()
	t.Cleanup(func() {
		cancel()
		wantError(t, <-ended, context.Canceled)
	})
	return w, func(want ...string) {
		t.Helper()
		got := <-w.rounds
		for i, line := range got {
			if len(got) != len(want) || !strings.HasPrefix(line, want[i]) {
				t.Fatalf("%s has written %q, want %q", name, got, want)
			}
		}
		if len(got) < len(want) {
			t.Fatalf("%s has written nothing, want %q", name, want)
		}
	}
}

func TestFollowPositionsAndOrders(t *testing.T) {
	everywhere(t, 64, []int{0, 2}, func(t *testing.T, f *fixture) {
		s, add := liveDesk(f)
		add("A-1", "alice", "NEW", 0, 0)
		add("A-1", "alice", "PARTIALLY_FILLED", 60, 60)
		_, positions := followRounds(t, f, s, "positions", report.Args{"follow": "true"})
		w, orders := followRounds(t, f, s, "orders", report.Args{"follow": "true", "open": "true", "account": "alice"})
		positions("alice,ACME,60,624.00,0.00,60,0,1,")
		orders("A-1,,alice,ACME,0,10.50,100,60,40,")
		resume := w.resume
		add("B-1", "bob", "FILLED", 100, 100)
		positions("bob,ACME,100,1040.00,")
		add("A-1", "alice", "FILLED", 100, 30)
		positions("alice,ACME,100,,,100,0,,some fills missing in order A-1")
		orders("A-1,,alice,ACME,,,,,,,,2026-10-12T08:00:01")
		add("A-1", "alice", "PARTIALLY_FILLED", 70, 10)
		positions("alice,ACME,100,1040.00,0.00,100,0,3,")
		add("A-2", "alice", "NEW", 0, 0)
		orders("A-2,,alice,ACME,0,10.50,100,0,100,")
		_, resumed := followRounds(t, f, s, "orders", resume)
		resumed(",,,,,,,,,,,,,,,", "A-2,")
		r := report.Request{Name: "positions", Args: report.Args{"follow": "true", "save": "true"}}
		wantError(t, s.QueryWith(f.ctx, r, new(report.Table), store.QueryOptions{}), query.ErrInvalid)
	})
}
