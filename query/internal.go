package query

import (
	"context"

	"example.com/ledger/internal/access"
	"example.com/ledger/stream"
)

// Internal returns the operations that only this module may call.
func Internal(access.Key) internalAPI { return internalAPI{} }

type internalAPI struct{}

// WatchAmendments makes q examine all amendments from these sequence numbers on, even those of other trades.
func (internalAPI) WatchAmendments(q *Query, from []stream.Seq) { q.watched = from }

// AmendedFilters returns a copy of f for each snapshot of q, whose Scan yields the amended records. They also fit
// later snapshots with the same records. q's condition limits the records that will be scanned. In each snapshot,
// records from its element of ends on do not count.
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

// MayBeAmended reports whether an amendment in [from, to) follows a record that f may select. It is for a warning, and
// so asks the bucket only for segments that a scan would read, and passes over what it cannot read.
func (internalAPI) MayBeAmended(ctx context.Context, f *Filter, v *stream.Snapshot, from, to stream.Seq) bool {
	flagged := From(v).flaggedParts(v, f.t, uint64(from), uint64(to))
	lookup := f.lookupIn(v)
	found, _ := anyFlagged(ctx, f.s, flagged, func(p part) bool {
		if !p.Remote() {
			return p.err != nil
		}
		_, ruledOut := lookup.Skip(uint64(p.First), uint64(p.End))
		return ruledOut > 0 || !f.May(p.Part)
	})
	return found
}

// MayHold reports whether f can select a record that has the same values as rec in the named fields.
func (internalAPI) MayHold(f *Filter, rec []byte, fields ...string) bool {
	var cols []int
	for _, name := range fields {
		if id, ok := f.s.Index(name); ok {
			cols = append(cols, id)
		}
	}
	return f.match(f.t.on(cols), rec)
}
