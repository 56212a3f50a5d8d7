package query

import (
	"context"
	"fmt"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// Internal returns the operations that only this module may call.
func Internal(access.Key) internalAPI { return internalAPI{} }

type internalAPI struct{}

// NewFilter is the function NewFilter, with the words and the nulls of a stream.
//
// Not public: the resolver is an internal type.
func (internalAPI) NewFilter(r roles.Resolver, p Pred) (*Filter, error) {
	return newFilter(r, r.Nulls(), p)
}

// AmendedFilters returns a copy of f for each snapshot of q, whose Scan yields the amended records. They also fit
// later snapshots with the same records. q's condition limits the records that will be scanned. In each snapshot,
// records from its element of ends on do not count.
//
// Not public: the filters are valid only for the windows of a scan that package store pins.
func (internalAPI) AmendedFilters(ctx context.Context, f *Filter, q *Query, ends []stream.Seq) ([]*Filter, error) {
	a := &amender{q: q.oneBudget().Where(f.t.pred()), pinned: ends}
	amended, err := a.run(ctx, nil, memberNames(q.s))
	if err != nil {
		return nil, err
	}
	var filters []*Filter
	for _, v := range q.snapshots() {
		filters = append(filters, &Filter{s: f.s, t: f.t, edits: amended.edits[v]})
	}
	return filters, nil
}

// SelectsAmendment reports whether f selects a bust or correction in [from, to). It is for a note, and so asks the
// bucket only for segments that a scan would read, and passes over what it cannot read.
//
// Not public: a false result proves nothing, so it suits only a note of package store.
func (internalAPI) SelectsAmendment(ctx context.Context, f *Filter, v *stream.Snapshot, from, to stream.Seq) bool {
	flagged, err := ParseWhere(f.s, fmt.Sprintf("flags >= %d && flags & %d != 0", shapes.FlagCorrect, amendmentBits))
	if err != nil {
		return false
	}
	q := From(v).Workers(1).Seqs(from, to).Where(And(flagged, f.t.pred())).OnMissing(func(*stream.DroppedError) {})
	for _, err := range q.Limit(1).storedRows(ctx, "ts") {
		return err == nil
	}
	return false
}
