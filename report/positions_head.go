package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// head returns what lets package query continue the positions of an earlier query. It returns nil unless the query asks
// for the present positions of whole accounts and symbols, and the stream or its base has all their fills. since is the
// time of the base's cut, or math.MinInt64.
func (r *positionsRun) head(since int64) *query.Head {
	isPresent := r.start == (cut{}) && r.end == (cut{}) && r.day == "" && r.carried == nil && r.options.ByTime
	hasOtherUse := slices.ContainsFunc([]string{"from", "to", "opening", "role", "holds"}, r.args.has) ||
		slices.ContainsFunc([]string{"partial", "flat", "save", "lots"}, r.args.flag)
	if !isPresent || hasOtherUse || r.around[streamOf(r.view)].others != nil || !r.keepsAllGaps() {
		return nil
	}
	h := &query.Head{Since: since, RunsForward: r.runsForward, IsRefused: func() bool { return cmp.Or(r.refusal, r.keptFailure) != nil }}
	if r.filterText != "" || r.options.Accounts != nil {
		isSelected, err := r.keptSelection()
		if err != nil { // the filter selects single fills
			return nil
		}
		h.Selects = func(account, instrument uint64) bool { return isSelected(positionKey{account, instrument}) }
	}
	h.Rules = fmt.Sprintln(r.isFill(), r.names.added, r.origin)
	return h
}

func (r *positionsRun) keepsAllGaps() bool {
	for i, snap := range r.view.Snapshots {
		if slices.ContainsFunc(snap.Dropped(), func(gap stream.DroppedError) bool { return !r.isKept(i, gap) }) {
			return false
		}
	}
	return true
}

// headOfAllRecords returns the result of head if the query has no opening, and nil otherwise.
func (r *positionsRun) headOfAllRecords() *query.Head {
	if r.hasOpening() {
		return nil
	}
	return r.head(math.MinInt64)
}
