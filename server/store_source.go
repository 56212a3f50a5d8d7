package server

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"time"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/host"
	"example.com/ledger/internal/reading/follow"
	"example.com/ledger/report"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A source reads a driver's stream, or only one of its partitions, within the server's limits.
type source struct {
	d    *driver
	only *log
}

func (s source) logs() []*log {
	if s.only != nil {
		return []*log{s.only}
	}
	return s.d.members()
}

// View implements report.Source.
func (s source) View(ctx context.Context) (*report.View, error) {
	if err := s.d.Refresh(ctx); err != nil {
		return nil, err
	}
	v := &report.View{ID: s.d.Layout().ID, Partitioned: s.d.Layout().Partitions > 0}
	if s.only != nil {
		v.ID, v.Partitioned = s.only.info.ID, false
	}
	for _, l := range s.logs() {
		err := l.with(ctx, RoleRead, func(h *Handle) error {
			snap, err := h.during(ctx).Snapshot()
			if err != nil {
				return err
			}
			v.Snapshots = append(v.Snapshots, snap)
			return s.d.who.Check(RoleRead, l.name) // the snapshot may be newer than the role's end
		})
		if err != nil {
			v.Close()
			return nil, err
		}
	}
	return v, nil
}

// Dictionary implements report.Source. A principal that may only append needs it to encode strings.
func (s source) Dictionary(ctx context.Context) (*dictionary.Dictionary, error) {
	return s.dictionary(ctx, (*host.Dictionaries).Load)
}

// DictionaryOnDemand implements store.OnDemandSource.
func (s source) DictionaryOnDemand(ctx context.Context) (*dictionary.Dictionary, error) {
	return s.dictionary(ctx, (*host.Dictionaries).OnDemand)
}

type dictionaryLoader func(*host.Dictionaries, []stream.Info) (*dictionary.Dictionary, error)

func (s source) dictionary(ctx context.Context, load dictionaryLoader) (codes *dictionary.Dictionary, err error) {
	if err := s.d.who.Check(RoleRead|RoleAppend, s.d.name); err != nil {
		return nil, err
	}
	err = s.d.withFiles(ctx, func(infos []stream.Info) (err error) {
		codes, err = load(&s.d.r.family(s.d.name).codes, infos)
		return err
	})
	return codes, err
}

// Wait implements report.Source.
func (s source) Wait(ctx context.Context, index int, next stream.Seq) error {
	err := s.logs()[index].with(ctx, RoleRead, func(h *Handle) error { return h.Await(ctx, next) })
	if errors.Is(err, stream.ErrPoisoned) || errors.Is(err, stream.ErrClosed) { // it will be opened again
		return follow.Sleep(ctx, lockPoll)
	}
	return err
}

// Scan implements store.Executor.
func (s source) Scan(ctx context.Context, r store.ScanRequest) iter.Seq2[store.Records, error] {
	return func(yield func(store.Records, error) bool) {
		ctx, stop := s.d.who.While(ctx, RoleRead, s.d.name)
		defer stop()
		if err := cmp.Or(context.Cause(ctx), checkExpression("where", r.Where)); err != nil {
			yield(store.Records{}, err)
			return
		}
		err := s.d.r.whileFresh(ctx, s.bound(r.Follow), func(ctx context.Context) error {
			for records, err := range store.Scan(ctx, s, r, s.d.r.scans.admission(s.d.who.Name(), r.Follow)) {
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

// bound returns the staleness bound that applies while a scan or query runs.
func (s source) bound(follows bool) *time.Duration {
	if !follows {
		return nil
	}
	return s.d.stale
}

// Query implements store.Executor.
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
	others := &otherStreams{Writer: w, d: s.d}
	o := report.Options{Open: others.open, MaxGroups: groupsMax, Books: &s.d.r.books,
		Admit:     s.d.r.scans.admission(s.d.who.Name(), r.Follows()),
		MaxMemory: s.d.r.o.QueryMemory, SharedMemory: s.d.r.memory}
	err = s.d.r.whileFresh(ctx, s.bound(r.Follows()), func(ctx context.Context) error {
		return report.Run(ctx, s, r, others, o)
	})
	return s.d.r.memoryFailure(r.Args, err)
}
