package store

import (
	"context"
	"fmt"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/report"
)

// pairWith makes retention keep the open orders of a stream of requests with the stream of their fills. It does nothing
// for streams of another kind. A caller that may only read can still get its answers, so a failure is no error.
// Retention then drops no request until an admin has named the two streams.
func (s *Stream) pairWith(ctx context.Context, fills *Stream) {
	reports := report.Internal(access.Key{}).Kept()
	meanings := func(of *Stream) roles.Resolver { return roles.Resolve(of.Versions(), of.Schema(), nil, nil) }
	if s.ID() == fills.ID() || !reports.AreRequestsAndFills(meanings(s), meanings(fills)) {
		return
	}
	o := QueryOptions{Streams: map[string]*Stream{"fills": fills}}
	if err := s.query(ctx, reports.PairRequest(), new(report.Table), o); err != nil && ctx.Err() == nil {
		s.warn(fmt.Sprintf("retention cannot keep the open orders with the fills in %s: %v; before a drop of either "+
			"stream, run ledgerctl orders %s %[1]s with the flags open and keep", fills.Name(), err, s.Name()))
	}
}
