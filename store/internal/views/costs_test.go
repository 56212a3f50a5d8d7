package views

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"example.com/ledger/internal/host"
	"example.com/ledger/report"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
)

// A countedSource adds up the segments that the views and their queries read.
type countedSource struct {
	host.Source
	segments *atomic.Int64
}

func (s countedSource) View(ctx context.Context) (*report.View, error) {
	v, err := s.Source.View(ctx)
	if err != nil {
		return nil, err
	}
	v.OnClose = func() {
		for _, snap := range v.Snapshots {
			s.segments.Add(int64(snap.Stats().SegmentsRead))
		}
	}
	return v, nil
}

func (c *liveCheck) sourceOf(s *store.Stream) report.Source {
	return countedSource{s.Source().(host.Source), &c.segments}
}

// awaitIndex seals the streams, and waits until their indexes have all records.
func (c *liveCheck) awaitIndex() {
	for _, s := range []*store.Stream{c.orders, c.fills} {
		must(s.Seal(c.Context()))
		v := must(s.Source().View(c.Context()))
		for _, snap := range v.Snapshots {
			for len(snap.IndexStatus().Fields) > 0 && snap.IndexStatus().Records < uint64(snap.End()-snap.First()) {
				time.Sleep(10 * time.Millisecond)
			}
		}
		v.Close()
	}
}

// A cost is what the views have done for the requests after an event.
type cost struct {
	queries int
	rows    int64 // of the segments that were read
}

// costOf asks for all accounts. It fails if a request needs the ordinary query.
func (c *liveCheck) costOf(event string) cost {
	c.Helper()
	c.asked, c.answered, c.queries = 0, 0, 0
	c.segments.Store(0)
	c.compare()
	if c.answered < c.asked {
		c.Errorf("after %s, the views have answered only %d of %d requests", event, c.answered, c.asked)
	}
	return cost{c.queries, c.segments.Load() * int64(c.config.Capacity)}
}

// restartViews builds the views again. Of their queries, it counts only the searches of all records.
func (c *liveCheck) restartViews() cost {
	c.views = &report.LiveViews{IsEager: true}
	c.marks.Searches.Store(0)
	rows := c.costOf("a restart").rows
	return cost{int(c.marks.Searches.Load()), rows}
}

// TestLiveCostsDoNotGrow shows that a drop, a new day and a plain record need no query, and that neither they nor a
// restart read more rows of a long stream than of a short one.
func TestLiveCostsDoNotGrow(t *testing.T) {
	const capacity, shortSteps = 256, 2000
	for name, model := range liveModels {
		for _, partitions := range []int{0, 2} {
			t.Run(fmt.Sprint(name, partitions), func(t *testing.T) {
				costs := map[string][]cost{}
				for _, steps := range []int{shortSteps, 4 * shortSteps} {
					c := newLiveCheck(t)
					c.config.Capacity, c.marks.IsEager = capacity, true
					if partitions > 0 {
						c.config.Partitions, c.config.Key = partitions, "sym"
					}
					run := model(c, newMarket(1, 0))
					run(steps)
					c.awaitIndex()
					c.compare()
					note := func(event string) { costs[event] = append(costs[event], c.costOf(event)) }
					for _, event := range []string{"the first drop", "another drop"} {
						if c.dropOldest() == 0 {
							t.Fatal("nothing was dropped")
						}
						run(5)
						note(event)
					}
					*c.clock = c.clock.Add(24 * time.Hour)
					run(5)
					note("midnight")
					run(20)
					note("plain records")
					run(200)         // so that each FIX session has traded today
					c.restartViews() // which leaves the marks that the writer's upkeep would
					run(20)
					costs["a restart"] = append(costs["a restart"], c.restartViews())
				}
				for event, both := range costs {
					const refilled = 12 * capacity // a merge of the index makes a view read the newest IDs again
					short, long := both[0], both[1]
					grows := long.rows > short.rows*3/2+refilled
					listsSessions := name == "executions" && event == "a restart" // which reads one field of all records
					if short.queries+long.queries > 0 || (grows && !listsSessions) {
						t.Errorf("%s costs %+v, and with four times the records %+v", event, short, long)
					}
				}
			})
		}
	}
}

// TestLiveOddReportsCostTheirOwnKeys counts the queries after each of the rarer reports, all after a drop.
func TestLiveOddReportsCostTheirOwnKeys(t *testing.T) {
	c := newLiveCheck(t)
	c.config.Capacity = 256
	run, reports, d := c.newDesk(newMarket(5, 0))
	run(2000)
	c.compare()
	c.dropOldest()
	expect := func(event string, queries int, r deskReport) {
		t.Helper()
		appendAll(c, reports, []deskReport{r})
		c.queries = 0
		for range 4 { // which asks for each symbol
			c.compare()
		}
		if c.queries != queries {
			t.Errorf("%s has cost %d queries, want %d", event, c.queries, queries)
		}
	}
	r := deskReport{Time: d.now, OrderID: "B-1", Account: "bob", Market: "ACME", Status: "PENDING_NEW", OrderPx: 1000,
		OrderQty: 10}
	expect("a new status", 0, r)
	r.Time, r.Status, r.CumQty, r.LastPx, r.LastQty = d.now.Add(-time.Second), "PARTIALLY_FILLED", 4, 1000, 4
	r.OrderID = "B-2"
	expect("a late fill", 1, r)
	r.Time, r.CumQty, r.LastQty = d.now, 0, -4
	expect("a bust", 1, r)

	repeat := d.past[slices.IndexFunc(d.past, func(r deskReport) bool { return r.Status == "FILLED" })]
	expect("a repeat of a dropped report", 1, repeat)
	if c.answered < c.asked {
		t.Errorf("the views have answered only %d of %d requests", c.answered, c.asked)
	}
}

// TestLiveFindsNumbersThatDoNotRise gives the orders random IDs, which no greatest ID can tell from stored ones.
func TestLiveFindsNumbersThatDoNotRise(t *testing.T) {
	c := newLiveCheck(t)
	c.config.Capacity = 256
	requests, outputs, m := ensure[request](c, "requests"), ensure[output](c, "outputs"), newMarket(6, 0)
	c.orders, c.fills = requests.Stream(), outputs.Stream()
	var first request
	enter := func(count int) {
		var all []request
		for range count {
			m.tick()
			r := request{TS: m.now, Kind: shapes.Limit, OrderID: m.Uint64(), Account: "bob", Sym: "ACME", Price: 1, Qty: 1}
			first, all = cmp.Or(first, r), append(all, r)
			r.Kind, r.Qty = shapes.Cancel, 0
			all = append(all, r)
		}
		appendAll(c, requests, all)
	}
	enter(2000)
	for range 50 {
		c.answer(report.Lookup{IsOfOrders: true, Account: "bob"})
		enter(1)
	}
	c.segments.Store(0)
	if _, ok := c.answer(report.Lookup{IsOfOrders: true, Account: "bob"}); !ok || c.segments.Load() > 1 {
		t.Errorf("a new ID has read %d segments, and the view answers: %t", c.segments.Load(), ok)
	}
	first.TS, first.Kind = m.now, shapes.Replace // which opens nothing if the cancellation is known
	appendAll(c, requests, []request{first})
	c.compare()
}
