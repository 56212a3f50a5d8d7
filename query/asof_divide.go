package query

import (
	"context"
	"slices"
)

// A join is divided by its keys: each worker merges its own range of both streams. A group can have records in every
// range, so the workers' groups are merged as those of parts are.

// divideJoin returns the division of a plan with a join.
func (q *Query) divideJoin(ctx context.Context, p *plan) division {
	j := p.join
	if q.workersMax() == 1 || len(j.keys) == 0 {
		return division{}
	}
	var d division
	for _, key := range j.keys {
		d.cols = append(d.cols, key.left)
	}
	// Between workers, first and last are decided by windows, and here several have records of one window.
	groups := p.keyIDs()
	spansRanges := slices.ContainsFunc(d.cols, func(col int) bool { return !slices.Contains(groups, col) })
	if spansRanges && slices.ContainsFunc(p.accumulators, accumulator.choosesRecord) {
		return division{}
	}
	right := j.right
	right.workers, right.share = q.workers, q.share
	selected, err := right.recordPlan()
	left := p.where.beforeJoin()
	if err != nil || q.survey(left).records == 0 || right.survey(selected.where).records == 0 {
		return division{}
	}
	d.workers = max(q.rangesFor(ctx, left), right.rangesFor(ctx, selected.where))
	if d.byKeys() && j.index == nil && !right.rangesKeepOrder() { // of equal times, the later row is the match
		return division{}
	}
	return d
}

func (x accumulator) choosesRecord() bool {
	return x.op == accFirst || x.op == accLast || x.op == accEarliest || x.op == accLatest
}

// within returns a copy of j that reads only the right records which match a range of the left ones.
func (j *joinPlan) within(left *keyRange) (*joinPlan, error) {
	own, right := *j, *left
	right.cols, right.codes = nil, nil
	for i, key := range j.keys {
		column, err := lookupStored(j.right.s, j.fields[1+i])
		if err != nil {
			return nil, err
		}
		right.cols = append(right.cols, column.id)
		right.codes = append(right.codes, key.codes)
	}
	own.right.workers, own.right.only, own.gaps = 1, &right, slices.Clone(j.gaps)
	return &own, nil
}
