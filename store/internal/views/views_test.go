// Package views compares the live views of package report with its ordinary queries, on streams of package store.
package views

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/ledger/internal/base/memo"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/report"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// A liveCheck compares live views with the ordinary queries.
type liveCheck struct {
	*testing.T
	db            *store.Store
	orders, fills *store.Stream // they may be the same
	views         *report.LiveViews
	method, fees  string
	config        store.Config
	hasOnlyFills  bool
	isDropping    bool // so a query and a view may meet different checkpoints
	compared      int
	clock         *time.Time // of the model
	segments      atomic.Int64
	marks         memo.Use // of the views

	asked, answered, queries int // queries counts the ordinary ones that the views have run
}

func newLiveCheck(t *testing.T) *liveCheck {
	db := must(local.Open(t.TempDir(), local.Options{Stream: stream.OpenOptions{Logger: slog.New(slog.DiscardHandler)}}))
	t.Cleanup(func() { _ = db.Close() })
	return &liveCheck{T: t, db: db, views: &report.LiveViews{IsEager: true},
		config: store.Config{Durability: stream.Os, Capacity: 4096}}
}

func ensure[T any](c *liveCheck, name string) store.Typed[T] {
	return must(store.Ensure[T](c.Context(), c.db, name, c.config))
}

func appendAll[T any](c *liveCheck, to store.Typed[T], records []T) {
	for batch := range slices.Chunk(records, min(1024, c.config.Capacity)) {
		must(to.Append(c.Context(), batch))
	}
}

// newDesk returns a function that stores some steps of a desk.
func (c *liveCheck) newDesk(m market) (func(steps int), store.Typed[deskReport], *desk) {
	reports, d := ensure[deskReport](c, "reports"), &desk{market: m, orderOf: map[string]*deskReport{}}
	c.orders, c.fills, c.clock = reports.Stream(), reports.Stream(), &d.now
	return func(steps int) {
		var all []deskReport
		for range steps {
			all = append(all, d.step()...)
		}
		appendAll(c, reports, all)
	}, reports, d
}

// newExchange returns a function that stores some steps of an exchange, and calls between after the requests.
func (c *liveCheck) newExchange(m market, between func()) func(steps int) {
	requests, outputs, e := ensure[request](c, "requests"), ensure[output](c, "outputs"), &exchange{market: m}
	c.orders, c.fills, c.clock = requests.Stream(), outputs.Stream(), &e.now
	must(c.orders.LiveWith(c.Context(), store.LiveOptions{Fills: c.fills})) // so that retention keeps their orders
	return func(steps int) {
		var asked []request
		var decided []output
		for range steps {
			r, o := e.step()
			asked, decided = append(asked, r...), append(decided, o...)
		}
		appendAll(c, requests, asked)
		if len(decided) > 0 {
			between()
			appendAll(c, outputs, decided)
		}
	}
}

func (c *liveCheck) answer(l report.Lookup) (report.Table, bool) {
	source := c.sourceOf(c.fills)
	if l.IsOfOrders && c.orders != c.fills {
		source, l.Fills = c.sourceOf(c.orders), source
	}
	count := func(ctx context.Context) (context.Context, int, func(), error) {
		c.queries++
		return ctx, 1, func() {}, nil
	}
	t, ok, err := c.views.Answer(memo.With(c.Context(), &c.marks), source, l, report.Options{Admit: count})
	// Only the query of the same rows has the same error. That query merges an order's partitions in its own way.
	if dividesOrders := c.config.Key != "" && c.config.Key != "sym"; err != nil && !dividesOrders {
		name, args := "positions", report.Args{"account": l.Account, "symbol": l.Symbol, "method": l.Method, "fees": l.Fees}
		if l.IsOfOrders {
			name, args = "orders", report.Args{"account": l.Account, "open": "true"}
		}
		if l.Fills != nil {
			args["fills"] = c.fills.Name()
		}
		o, want := report.Options{Open: func(context.Context, string) (report.Source, error) { return l.Fills, nil }},
			new(report.Table)
		wantErr := report.Run(c.Context(), source.(countedSource).Source, report.Request{Name: name, Args: args}, want, o)
		if !c.isDropping && (wantErr != err || !reflect.DeepEqual(t.Rows, want.Rows)) {
			c.Fatalf("%+v:\nthe view has  %q and %v\nthe query has %q and %v", l, t.Rows, err, want.Rows, wantErr)
		}
	}
	return t, ok
}

// compare checks every account against the queries of all accounts, so that no view hides behind a narrow query.
func (c *liveCheck) compare() {
	c.Helper()
	if c.isDropping {
		return
	}
	args := report.Args{"open": "true"}
	if c.orders != c.fills {
		args["fills"] = c.fills.Name()
	}
	open, errOpen := c.orders.Query(c.Context(), "orders", args)
	positions, errPositions := c.fills.Query(c.Context(), "positions", report.Args{"method": c.method, "fees": c.fees})
	for i, account := range accounts {
		if !c.hasOnlyFills {
			c.compareRows(report.Lookup{IsOfOrders: true, Account: account}, open, errOpen)
		}
		symbol := slices.Concat(symbols, []string{""})[(c.compared+i)%4]
		c.compareRows(report.Lookup{Account: account, Symbol: symbol, Method: c.method, Fees: c.fees}, positions,
			errPositions)
	}
	c.compared++
}

func (c *liveCheck) compareRows(l report.Lookup, all *report.Table, err error) {
	c.Helper()
	c.asked++
	got, ok := c.answer(l)
	if !ok {
		return
	}
	c.answered++
	if err != nil && !errors.Is(err, report.ErrUndecided) {
		c.Fatalf("request %d, %+v: the view answers %v, and the query fails: %v", c.asked, l, got.Rows, err)
	}
	column := func(name string) int {
		return slices.IndexFunc(all.Columns, func(c report.Column) bool { return c.Name == name })
	}
	want := [][]string{}
	for _, row := range all.Rows {
		if row[column("account")] != l.Account || (l.Symbol != "" && row[column("sym")] != l.Symbol) {
			continue
		}
		if len(row) > len(got.Columns) && row[len(row)-1] == "" { // another position needs the column note
			row = row[:len(row)-1]
		}
		want = append(want, row)
	}
	if !reflect.DeepEqual(got.Rows, want) || !slices.Equal(got.Columns, all.Columns[:len(got.Columns)]) {
		c.Fatalf("request %d, %+v:\nthe view has  %q\nthe query has %q\n%v\n%v", c.asked, l, got.Rows, want,
			got.Columns, all.Columns)
	}
}

var liveModels = map[string]func(c *liveCheck, m market) func(steps int){
	"reports": func(c *liveCheck, m market) func(int) {
		run, _, _ := c.newDesk(m)
		return run
	},
	"requests":   func(c *liveCheck, m market) func(int) { return c.newExchange(m, c.compare) },
	"executions": (*liveCheck).newDropCopy,
	"fills": func(c *liveCheck, m market) func(int) {
		c.fees = "fee"
		return newFills(c, m, func(f feeFill) feeFill { return f })
	},
	"signs": func(c *liveCheck, m market) func(int) { return newFills(c, m, withSign) },
}

// drop seals the streams of the check, and drops their oldest records. It keeps about a number of records of each
// partition, and returns how many segments it has dropped.
func (c *liveCheck) drop(kept int) (segments int) {
	for _, s := range slices.Compact([]*store.Stream{c.orders, c.fills}) {
		must(s.Seal(c.Context()))
		v := must(s.Source().View(c.Context()))
		first := v.Snapshots[0]
		record, err := first.Get(nil, first.End()-min(first.End(), stream.Seq(kept)))
		v.Close()
		if err != nil { // it is dropped already
			continue
		}
		// A drop waits while a query cannot be carried forward, as after a record that the query refuses.
		dropped, _ := s.Retain(c.Context(), retention.Policy{BeforeTime: new(schema.Time(record))}, false)
		segments += len(slices.Concat(dropped...))
	}
	return segments
}

// dropOldest drops about the first segment of each partition, and returns how many it has dropped.
func (c *liveCheck) dropOldest() (segments int) {
	for _, s := range slices.Compact([]*store.Stream{c.orders, c.fills}) {
		must(s.Seal(c.Context()))
		v := must(s.Source().View(c.Context()))
		first := v.Snapshots[0]
		record := must(first.Get(nil, min(first.First()+stream.Seq(c.config.Capacity), first.End()-1)))
		v.Close()
		dropped := must(s.Retain(c.Context(), retention.Policy{BeforeTime: new(schema.Time(record))}, false))
		segments += len(slices.Concat(dropped...))
	}
	return segments
}

// TestLiveTakesAppendsDuringADrop lets the view take busts and repeats that the drop's checkpoint has not seen.
func TestLiveTakesAppendsDuringADrop(t *testing.T) {
	for name, model := range liveModels {
		for seed := range uint64(longtest.Pick(1, 3, 6)) {
			t.Run(fmt.Sprint(name, seed), func(t *testing.T) {
				c := newLiveCheck(t)
				c.config.Capacity = 64
				m := newMarket(seed, 20)
				m.isPunctual = true
				run := model(c, m)
				for range 3 {
					run(60)
					c.compare()
					var isDropped atomic.Bool
					go func() {
						defer isDropped.Store(true)
						c.drop(20)
					}()
					c.isDropping = true
					for appends := 0; !isDropped.Load(); appends++ {
						if appends < 20 {
							run(1)
						}
						c.answer(report.Lookup{Account: "bob", Method: c.method, Fees: c.fees})
						c.answer(report.Lookup{IsOfOrders: true, Account: "bob"})
						time.Sleep(2 * time.Millisecond)
					}
					c.isDropping = false
					for range 4 { // which asks for each symbol
						c.compare()
					}
				}
			})
		}
	}
}

// TestLiveEqualsQueries compares after every append, with busts, repeats, late and missing reports and reused IDs. Half
// of the histories have drops, and half are in sets.
func TestLiveEqualsQueries(t *testing.T) {
	for name, model := range liveModels {
		for seed := range uint64(longtest.Pick(4, 8, 16)) {
			t.Run(fmt.Sprint(name, seed), func(t *testing.T) {
				c := newLiveCheck(t)
				c.method = []string{"fifo", "fifo", "average"}[seed%3]
				c.config.Capacity, c.marks.IsEager = 64, seed%3 == 1
				if seed/2%2 == 1 { // with a quantity as the key, an order has records in several partitions
					c.config.Partitions, c.config.Key = 3, "sym"
					if seed%8 > 3 {
						c.config.Key = map[bool]string{false: "qty", true: "cum_qty"}[name == "reports"]
					}
				}
				m := newMarket(seed, []int{30, 8}[(seed+seed/2+seed/4)%2])
				drops := seed%2 == 1
				m.isPunctual = drops
				run := model(c, m)
				for c.compare(); c.compared < longtest.Pick(50, 150, 250); c.compare() {
					run(1 + m.IntN(2)*m.IntN(4))
					if drops && c.compared%16 == 15 {
						c.compare()
						c.drop(1 + m.IntN(30))
					}
				}
				t.Logf("%d of %d answered, with %d queries", c.answered, c.asked, c.queries)
				if c.answered < c.asked/4 {
					t.Errorf("the views have answered only %d of %d requests", c.answered, c.asked)
				}
			})
		}
	}
}

// TestLiveTakesTheShortWay shows that ordinary records need no query, and that closed orders leave the memory.
func TestLiveTakesTheShortWay(t *testing.T) {
	for name, model := range liveModels {
		t.Run(name, func(t *testing.T) {
			c := newLiveCheck(t)
			run := model(c, newMarket(1, 0))
			run(1000)
			c.compare()
			c.asked, c.answered, c.queries = 0, 0, 0
			var early int64
			for round := range 8 {
				run(1 + 12_000*(round%2))
				c.compare()
				if round == 3 {
					early = c.views.Memory()
				}
			}
			if c.queries > 0 || c.answered < c.asked {
				t.Errorf("%d queries, and %d answers to %d requests", c.queries, c.answered, c.asked)
			}
			if late := c.views.Memory(); late > early+early/8 && !c.hasOnlyFills { // those leave ever more lots
				t.Errorf("twice the history takes %d bytes in place of %d", late, early)
			}
		})
	}
}

// TestLiveRecallsClosedOrders repeats and busts the reports of orders that the view has evicted, or has never had.
func TestLiveRecallsClosedOrders(t *testing.T) {
	c := newLiveCheck(t)
	run, reports, d := c.newDesk(newMarket(2, 0))
	for range 2 {
		run(20_000)
		c.awaitIndex()
		c.compare()
	}
	c.queries = 0
	for i := range 10 {
		appendAll(c, reports, []deskReport{d.past[2000*i]})
		run(1)
		c.compare()
	}
	if c.answered < c.asked {
		t.Errorf("%d answers to %d requests", c.answered, c.asked)
	}
	for range 10 {
		appendAll(c, reports, d.oddStep())
		c.compare()
	}
}

// TestLiveFollowsTheOrderOfEqualTimes stores a day backwards, which reverses the earlier fills of a position.
func TestLiveFollowsTheOrderOfEqualTimes(t *testing.T) {
	c := newLiveCheck(t)
	_, reports, d := c.newDesk(newMarket(3, 0))
	for i, minutes := range []int{0, 1, 2, 50, 50, 50, 40, 30, 20, 60} {
		r := deskReport{Time: d.now.Add(time.Duration(minutes) * time.Minute), OrderID: fmt.Sprint(i), Account: "bob",
			Market: "ACME", Buys: i != 5, Status: "FILLED", OrderQty: 1, CumQty: 1, LastPx: int64(100 + i), LastQty: 1}
		if minutes == 50 {
			r.Account = "alice"
		}
		appendAll(c, reports, []deskReport{r})
		for range 4 {
			c.compare()
		}
	}
}

func TestLiveServesConcurrentRequests(t *testing.T) {
	c := newLiveCheck(t)
	run, _, _ := c.newDesk(newMarket(4, 50))
	ctx, stop := context.WithCancel(t.Context())
	var readers sync.WaitGroup
	for i, account := range accounts {
		readers.Go(func() {
			for ctx.Err() == nil {
				l := report.Lookup{IsOfOrders: i%2 == 0, Account: account}
				_, _, _ = c.views.Answer(ctx, c.orders.Source(), l, report.Options{}) // compare checks the results
			}
		})
	}
	defer readers.Wait()
	defer stop()
	for range 30 {
		run(10)
		c.compare()
	}
}
