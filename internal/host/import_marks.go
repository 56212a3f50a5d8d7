package host

import (
	"context"
	"errors"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/memo"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/report"
	"example.com/ledger/stream"
)

// MarkExecutions runs the usual queries of a stream of executions, and stores their marks in the stream's cache. It
// stores no positions. What it has stored by the end of ctx stays.
//
// It leaves other streams alone, because only a FIX import takes much longer than the search of its records.
func (carrier Carrier) MarkExecutions(ctx context.Context, dir string) error {
	c, err := carrier.begin(ctx, stream.Info{Dir: dir})
	if err != nil {
		return err
	}
	defer c.dirs.Close()
	if !roles.HasExecutionFields(c.own.Schema()) {
		return nil
	}
	use := &memo.Use{SkipsPrivate: true}
	ctx = memo.With(ctx, use)
	queries, err := report.Internal(access.Key{}).Kept().Queries(ctx, c.own, c.openSource)
	if err != nil {
		return err
	}
	for _, q := range queries {
		_ = q.Compute(ctx, report.Options{}) // whoever asks that query gets its error
		if err := errors.Join(use.Store(c.own.dirOf(0)), ctx.Err()); err != nil {
			return err
		}
	}
	return nil
}
