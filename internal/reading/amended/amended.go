// Package amended decides whether a read of stored records deserves a warning of busts and corrections.
package amended

import (
	"context"
	"fmt"

	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// Selects reports whether q selects a bust or a correction, or a trade that one of them changes. It is also true if
// that cannot be decided, as for lack of memory. q has the schema s, and no groups.
//
// This can cost as much as applying them, so ask Query.HasAmendments first.
func Selects(ctx context.Context, s *schema.Schema, q query.Query) bool {
	flagged, err := query.ParseWhere(s, fmt.Sprintf("flags & %d != 0", shapes.FlagBust|shapes.FlagCorrect))
	if err != nil {
		return true
	}
	q.OnMissing(func(*stream.DroppedError) {}).Limit(1) // the read itself reports the gaps
	own := q
	for range own.Where(flagged).Rows(ctx, "ts") {
		return true
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	isChanged := false
	q.Amend(query.AmendmentOptions{Mode: query.ApplyAmendments, OnAmendment: func(a query.Amendment) {
		if a.Selected || a.Ambiguous {
			isChanged = true
			stop()
		}
	}})
	for _, err := range q.Rows(ctx, "ts") {
		return isChanged || err != nil
	}
	return isChanged
}
