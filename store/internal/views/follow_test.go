package views

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/report"
)

// A replica applies the rows of a following query, by the rules of docs/reference/trading.md.
type replica struct {
	report.Table
	mu      sync.Mutex
	rows    map[string][]string // by their identifying cells
	queries atomic.Int64
}

func (r *replica) Event(e report.Event) error {
	if e.Resume == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	isReplaced := map[string]bool{}
	for _, cells := range r.Rows {
		identity, line := identityOf(r.Columns, cells), strings.Join(cells, ",")
		if !isReplaced[identity] {
			delete(r.rows, identity)
		}
		isReplaced[identity] = true
		if line != identity {
			r.rows[identity] = append(r.rows[identity], strings.TrimRight(line, ","))
		}
	}
	r.Rows = nil
	return nil
}

func identityOf(columns []report.Column, cells []string) string {
	kept := make([]string, len(cells))
	for i, c := range columns {
		if slices.Contains([]string{"order", "client", "account", "sym", "entry_ts", "venue", "session"}, c.Name) {
			kept[i] = cells[i]
		}
	}
	return strings.Join(kept, ",")
}

func (r *replica) lines() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Sorted(slices.Values(slices.Concat(slices.Collect(maps.Values(r.rows))...)))
}

// follow starts a following query of all accounts. The result waits until the replica has the rows of the query.
func (c *liveCheck) follow(name string) (_ *replica, await func()) {
	s, args := c.fills, report.Args{"method": c.method, "fees": c.fees}
	if name == "orders" {
		s, args = c.orders, report.Args{"open": "true"}
		if c.orders != c.fills {
			args["fills"] = c.fills.Name()
		}
	}
	r, following := &replica{rows: map[string][]string{}}, maps.Clone(args)
	following["follow"] = "true"
	o := report.Options{Live: &report.LiveViews{IsEager: true},
		Open: func(context.Context, string) (report.Source, error) { return c.fills.Source(), nil },
		Admit: func(ctx context.Context) (context.Context, int, func(), error) {
			r.queries.Add(1)
			return ctx, 1, func() {}, nil
		}}
	ctx, stop := context.WithCancel(c.Context())
	var running sync.WaitGroup
	running.Go(func() {
		if err := report.Run(ctx, s.Source(), report.Request{Name: name, Args: following}, r, o); ctx.Err() == nil {
			c.Errorf("the follower has ended: %v", err)
		}
	})
	c.Cleanup(func() {
		stop()
		running.Wait()
	})
	return r, func() {
		c.Helper()
		table, err := s.Query(c.Context(), name, args)
		if err != nil && !errors.Is(err, report.ErrUndecided) {
			c.Fatal(err)
		}
		var want []string
		for _, cells := range table.Rows {
			want = append(want, strings.TrimRight(strings.Join(cells, ","), ","))
		}
		slices.Sort(want)
		for began := time.Now(); !slices.Equal(r.lines(), want); time.Sleep(time.Millisecond) {
			if time.Since(began) > 20*time.Second {
				c.Fatalf("%s: the follower has\n%q\nand the query\n%q", name, r.lines(), want)
			}
		}
	}
}

func (c *liveCheck) followedQueries() []string {
	if c.hasOnlyFills {
		return []string{"positions"}
	}
	return []string{"positions", "orders"}
}

// TestFollowEqualsQueries applies the changed rows of histories with busts, repeats, missing reports and drops.
func TestFollowEqualsQueries(t *testing.T) {
	for name, model := range liveModels {
		for seed := range uint64(longtest.Pick(1, 2, 4)) {
			t.Run(fmt.Sprint(name, seed), func(t *testing.T) {
				c := newLiveCheck(t)
				c.config.Capacity = 64
				m := newMarket(seed, 12)
				m.isPunctual = true
				run := model(c, m)
				run(30)
				var waits []func()
				for _, query := range c.followedQueries() {
					_, await := c.follow(query)
					waits = append(waits, await)
				}
				for round := range longtest.Pick(25, 60, 60) {
					run(1 + round%4)
					for _, await := range waits {
						await()
					}
					if round%20 == 15 {
						c.drop(20)
					}
				}
			})
		}
	}
}

// TestFollowRunsNoQueryForPlainRecords: after the first change, which builds the view, a record costs only its rows.
func TestFollowRunsNoQueryForPlainRecords(t *testing.T) {
	for name, model := range liveModels {
		t.Run(name, func(t *testing.T) {
			c := newLiveCheck(t)
			run := model(c, newMarket(1, 0))
			run(300)
			for _, query := range c.followedQueries() {
				r, await := c.follow(query)
				await()
				run(30)
				await()
				before := r.queries.Load()
				for range 10 {
					run(2)
					await()
				}
				if queries := r.queries.Load() - before; queries > 0 {
					t.Errorf("%s has run %d queries", query, queries)
				}
			}
		})
	}
}
