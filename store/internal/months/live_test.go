package months

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"example.com/ledger/report"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
)

// compareLive checks the live views of a site against a query's rows, and returns how many accounts they have answered.
// The views outlive a kill and a restore, so they must notice those.
func (s *site) compareLive(when string, q question, want *report.Table) (answered int) {
	s.t.Helper()
	if q.query == "book" || q.args["where"] != "" || connect.IsRemote(s.dir) {
		return 0
	}
	l := report.Lookup{IsOfOrders: q.query == "orders", Method: q.args["method"], Fees: q.args["fees"]}
	if q.args["fills"] != "" {
		l.Fills = s.stream(q.args["fills"]).Source()
	}
	column := slices.IndexFunc(want.Columns, func(c report.Column) bool { return c.Name == "account" })
	for _, l.Account = range accounts {
		got, ok, _ := s.views.Answer(s.t.Context(), s.stream(q.stream).Source(), l, report.Options{})
		if !ok {
			continue
		}
		answered++
		var rows [][]string
		for _, row := range want.Rows {
			if row[column] == l.Account && noteOf(want, row) == "" {
				rows = append(rows, row[:len(got.Columns)])
			} else if row[column] == l.Account {
				rows = append(rows, row)
			}
		}
		if !slices.EqualFunc(got.Rows, rows, slices.Equal) {
			s.t.Fatalf("%s: %v: for %s, the live view has\n%q\nand the query\n%q", when, q, l.Account, got.Rows, rows)
		}
	}
	return answered
}

func (s *site) expectLive(when string, q question) {
	s.t.Helper()
	if s.compareLive(when, q, s.ask(q)) == 0 {
		s.t.Errorf("%s: no view has answered %v", when, q)
	}
}

func TestLiveViewTakesAnAdoptedOpening(t *testing.T) {
	s := withFills(t)
	s.expectLive("at first", positions(nil))
	s.ask(positions(report.Args{"opening": "account,symbol,quantity,cost\nalice,ACME,10,80\n", "keep": "true"}))
	s.expectLive("after the adoption", positions(nil))
	for i, days := range []int{1, 1, 1, 1, -5, 2} {
		if i == 3 {
			s.dropAll("fills")
		}
		at := on(12 + days).Add(time.Duration(i) * time.Minute)
		appendTo(s, "fills", []fill{{at, "alice", "ACME", shapes.Sell, 12, 9, 0}})
		s.expectLive(fmt.Sprint("after fill ", i), positions(nil))
	}
}

func TestLiveViewLeavesARepeatOfADroppedOrderToTheQuery(t *testing.T) {
	s := newSite(t, true)
	new(broker).create(s, store.Config{Capacity: capacity})
	filled := func(n int) []execReport {
		return []execReport{{Time: on(12).Add(time.Duration(n) * time.Minute), OrderID: fmt.Sprint("O", n),
			Account: "alice", Sym: "ACME", Status: "FILLED", OrderPx: 10, OrderQty: 5, CumQty: 5, LastPx: 10, LastQty: 5}}
	}
	appendTo(s, "reports", slices.Concat(filled(1), filled(2)))
	s.dropAll("reports")
	repeat := filled(1)
	repeat[0].Time = filled(7)[0].Time
	q := question{"reports", "positions", nil}
	for i, reports := range [][]execReport{filled(3), filled(4), filled(5), filled(6), repeat} {
		appendTo(s, "reports", reports)
		s.expectLive(fmt.Sprint("after report ", i), q)
	}
	if table := s.ask(q); noteOf(table, table.Rows[0]) == "" {
		t.Errorf("the repeat has left no doubt: %v", table.Rows)
	}
}
