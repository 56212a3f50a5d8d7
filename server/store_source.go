package server

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"time"

	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/host"
	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A source puts the server's limits around the scans and queries of a host.Source.
type source struct {
	host.Source
	d     *served
	fresh bool // see Fresh
}

func (s *served) Limit(unlimited host.Source) report.Source { return source{Source: unlimited, d: s} }

// Fresh implements the executor of package store. Only a caller in this process uses it: a client sends a bound.
func (s source) Fresh() report.Source {
	s.fresh = true
	return s
}

// awaitFresh returns when a read may begin.
func (s source) awaitFresh(ctx context.Context) error {
	if !s.fresh {
		return nil
	}
	return s.d.r.mode.fresh(ctx, 0)
}

// Wait implements report.Source.
func (s source) Wait(ctx context.Context, index int, next stream.Seq) error {
	err := s.Source.Wait(ctx, index, next)
	if errors.Is(err, stream.ErrPoisoned) || errors.Is(err, stream.ErrClosed) { // it will be opened again
		return wait.Sleep(ctx, lockPoll)
	}
	return err
}

// Scan implements the executor of package store.
func (s source) Scan(ctx context.Context, r store.ScanRequest) iter.Seq2[store.Records, error] {
	return func(yield func(store.Records, error) bool) {
		ctx, stop := s.d.who.While(ctx, RoleRead, s.d.name)
		defer stop()
		if err := cmp.Or(context.Cause(ctx), checkExpression("where", r.Where)); err != nil {
			yield(store.Records{}, err)
			return
		}
		staleness := s.d.stale
		if s.fresh {
			staleness = new(time.Duration)
		}
		lane := s.d.r.laneOf(s.d.who, s.d.name, s.Schema(), r, staleness)
		if err := s.awaitFresh(ctx); err != nil {
			yield(store.Records{}, err)
			return
		}
		err := s.d.r.mode.whileFresh(ctx, s.bound(r.Follow), func(ctx context.Context) error {
			for records, err := range s.scanIn(ctx, lane, r) {
				if records.Cursor == nil && err != nil {
					return err
				}
				if !yield(records, err) {
					break
				}
			}
			return nil
		})
		if err != nil {
			yield(store.Records{}, err)
		}
	}
}

// scanIn begins a scan in a lane. One that is too large for a lookup continues among the other scans.
func (s source) scanIn(ctx context.Context, lane *jobs, r store.ScanRequest) iter.Seq2[store.Records, error] {
	admit := lane.admission(s.d.who.Name(), r.Follow)
	steps := store.Scan(ctx, s, r, func(ctx context.Context) (context.Context, int, func(), error) { return admit(ctx) })
	if lane != s.d.r.lookups {
		return steps
	}
	return watchLookup(r, steps, func() { admit = s.d.r.scans.admission(s.d.who.Name(), true) })
}

// bound returns the staleness bound that applies while a scan or query runs.
func (s source) bound(follows bool) *time.Duration {
	if !follows {
		return nil
	}
	return s.d.stale
}

// Query implements the executor of package store.
func (s source) Query(ctx context.Context, r report.Request, w report.Writer) error {
	ctx, stop := s.d.who.While(ctx, RoleRead, s.d.name)
	defer stop()
	d, err := r.Definition()
	for _, p := range d.Params {
		if p.Type != report.Input {
			err = cmp.Or(err, checkExpression(p.Name, r.Args[p.Name]))
		}
	}
	if err = cmp.Or(context.Cause(ctx), err); err != nil {
		return err
	}
	if err := s.awaitFresh(ctx); err != nil {
		return err
	}
	others := &otherStreams{Writer: w, d: s.d}
	o := report.Options{Open: others.open, Books: &s.d.r.books, Live: &s.d.r.live,
		Admit:     s.d.r.scans.admission(s.d.who.Name(), r.Follows()),
		MaxMemory: s.d.r.o.QueryMemory, SharedMemory: s.d.r.memory}
	err = s.d.r.mode.whileFresh(ctx, s.bound(r.Follows()), func(ctx context.Context) error {
		return report.Run(ctx, s, r, others, o)
	})
	if errors.Is(err, ErrScanTime) {
		s.queryLate(r)
	}
	return s.d.r.memoryFailure(r.Args, err)
}

// KeepingPlace also refuses while a cluster's level is too low.
func (s source) KeepingPlace(ctx context.Context) (string, error) {
	place, err := s.Source.KeepingPlace(ctx)
	if err != nil {
		return "", err
	}
	return place, s.d.r.mode.checkKeeping(ctx)
}

// QueryMemory gives a scan the limits of a query.
func (s source) QueryMemory() (shared *query.Budget, each int64) {
	return s.d.r.memory, s.d.r.o.QueryMemory
}
