package server

import (
	"context"
	"sync"
	"time"

	"example.com/ledger/internal/base/parallel"
	"example.com/ledger/report"
	"example.com/ledger/store"
)

// The first query of a large stream searches all records, and leaves marks with which later queries are quick. If that
// search takes longer than scanTimeout, no query would ever leave them. So the server runs such a query once more in the
// background, and discards its rows.

const (
	lateQueryTime = 10 * time.Minute
	// lateQueryParts is the inverse of the share of one processor that the query takes. It has no scan slot.
	lateQueryParts = 2
)

// A lateQuery runs at most one such query at a time.
type lateQuery struct {
	mu      sync.Mutex
	cancel  func() // of the query that runs; nil if there is none
	isEnded bool
	running sync.WaitGroup
}

// start calls run in the background, unless another query runs there.
func (l *lateQuery) start(run func(context.Context)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.cancel != nil || l.isEnded {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), lateQueryTime)
	l.cancel = cancel
	l.running.Go(func() {
		run(parallel.Paced(ctx, lateQueryParts))
		cancel()
		l.mu.Lock()
		defer l.mu.Unlock()
		l.cancel = nil
	})
}

// end cancels the query, and waits for it. No further query starts.
func (l *lateQuery) end() {
	l.mu.Lock()
	l.isEnded = true
	if l.cancel != nil {
		l.cancel()
	}
	l.mu.Unlock()
	l.running.Wait()
}

// queryLate runs a query that has run out of time in the background, if the query may leave marks and changes nothing.
func (s source) queryLate(r report.Request) {
	if r.Follows() || r.Args["keep"] != "" || r.Args["pair"] != "" || !s.d.mayHaveMarks() {
		return
	}
	registry, who, name := s.d.r, s.d.who, s.d.name
	registry.late.start(func(ctx context.Context) {
		ctx, stop := who.While(ctx, RoleRead, name)
		defer stop()
		db := registry.Store(who)
		defer db.Close()
		open := func(ctx context.Context, name string) (report.Source, error) {
			opened, err := db.Open(ctx, name, store.OpenOptions{})
			if err != nil {
				return nil, err
			}
			return opened.Source(), nil
		}
		alone := func(ctx context.Context) (context.Context, int, func(), error) { return ctx, 1, nil, nil }
		if own, err := open(ctx, name); err == nil { // whoever repeats the query gets its errors
			_ = report.Run(ctx, own, r, discardedRows{}, report.Options{Open: open, Admit: alone,
				MaxMemory: registry.o.QueryMemory, SharedMemory: registry.memory})
		}
	})
}

// mayHaveMarks reports whether a stream has fills or orders.
func (s *served) mayHaveMarks() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.members) > 0 && report.KeepsState(s.members[0].info.Versions())
}

// discardedRows is a report.Writer that keeps nothing.
type discardedRows struct{}

func (discardedRows) Begin([]report.Column) error { return nil }
func (discardedRows) Write(*report.Row) error     { return nil }
func (discardedRows) Event(report.Event) error    { return nil }
