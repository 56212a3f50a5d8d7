// Package views compares the live views of package report with its ordinary queries, on streams of package store.
package views

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"testing"
	"time"

	"example.com/ledger/report"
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
	method        string

	asked, answered, queries int // queries counts the ordinary ones that the views have run
}

func newLiveCheck(t *testing.T) *liveCheck {
	db := must(local.Open(t.TempDir(), local.Options{}))
	t.Cleanup(func() { _ = db.Close() })
	return &liveCheck{T: t, db: db, views: &report.LiveViews{IsEager: true}}
}

func ensure[T any](c *liveCheck, name string) store.Typed[T] {
	return must(store.Ensure[T](c.Context(), c.db, name, store.Config{Durability: stream.Os, Capacity: 4096}))
}

func appendAll[T any](c *liveCheck, to store.Typed[T], records []T) {
	for batch := range slices.Chunk(records, 1024) {
		must(to.Append(c.Context(), batch))
	}
}

// newDesk returns a function that stores some steps of a desk.
func (c *liveCheck) newDesk(m market) (func(steps int), store.Typed[deskReport], *desk) {
	reports, d := ensure[deskReport](c, "reports"), &desk{market: m, orderOf: map[string]*deskReport{}}
	c.orders, c.fills = reports.Stream(), reports.Stream()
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
	c.orders, c.fills = requests.Stream(), outputs.Stream()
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
	source := c.fills.Source()
	if l.IsOfOrders && c.orders != c.fills {
		source, l.Fills = c.orders.Source(), source
	}
	count := func(ctx context.Context) (context.Context, int, func(), error) {
		c.queries++
		return ctx, 1, func() {}, nil
	}
	return c.views.Answer(c.Context(), source, l, report.Options{Admit: count})
}

// compare checks every account against the queries of all accounts, so that no view hides behind a narrow query.
func (c *liveCheck) compare() {
	c.Helper()
	args := report.Args{"open": "true"}
	if c.orders != c.fills {
		args["fills"] = c.fills.Name()
	}
	open, errOpen := c.orders.Query(c.Context(), "orders", args)
	positions, errPositions := c.fills.Query(c.Context(), "positions", report.Args{"method": c.method})
	for i, account := range accounts {
		c.compareRows(report.Lookup{IsOfOrders: true, Account: account}, open, errOpen)
		symbol := slices.Concat(symbols, []string{""})[(c.asked/8+i)%4]
		c.compareRows(report.Lookup{Account: account, Symbol: symbol, Method: c.method}, positions, errPositions)
	}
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
	"requests": func(c *liveCheck, m market) func(int) { return c.newExchange(m, c.compare) },
}

// TestLiveEqualsQueries compares after every append, with busts, repeats, late and missing reports and reused IDs.
func TestLiveEqualsQueries(t *testing.T) {
	seeds, requests := uint64(6), 2000
	if testing.Short() {
		seeds, requests = 2, 600
	}
	for name, model := range liveModels {
		for seed := range seeds {
			t.Run(fmt.Sprint(name, seed), func(t *testing.T) {
				c := newLiveCheck(t)
				c.method = []string{"fifo", "fifo", "average"}[seed%3]
				m := newMarket(seed, []int{8, 30}[seed%2])
				run := model(c, m)
				for c.compare(); c.asked < requests; c.compare() {
					run(1 + m.IntN(2)*m.IntN(4))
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
			if late := c.views.Memory(); late > early+early/8 {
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
				c.views.Answer(ctx, c.orders.Source(), l, report.Options{})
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
