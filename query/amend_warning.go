package query

import (
	"context"
	"errors"
	"fmt"

	"example.com/ledger/stream"
)

// A read of stored records deserves a warning only if busts or corrections concern them. Finding that out costs as much
// as applying them, so it has an allowance. The cost is estimated before the work begins, from the bounds of segments
// and the number of amendments. So a stream and a query give the same warning at every location, whatever the load.
//
// The unit is a record of a segment that is opened with all its columns.
const (
	// smallWork is allowed for any query, so that small streams get no needless warning. It is two default segments.
	smallWork = 1 << 17
	// scannedPerWork allows a tenth of the query's own work. A query reads about a quarter of the columns.
	scannedPerWork = 40
	// workPerAmendment is the cost of reading an amendment and comparing it with the records that it may name.
	workPerAmendment = 64
	// fewAmendments are always examined. A day with a few busts is the usual case, and deserves a certain answer.
	fewAmendments = 32
)

// judgeAmendments is internalAPI.JudgeAmendments.
func (q *Query) judgeAmendments(ctx context.Context, isUnaffected func() bool) (warns, isCertain bool) {
	p, err := q.searchPlan()
	if err != nil {
		return true, false
	}
	from, to := p.seqs()
	var stored int64
	for _, v := range q.snapshots() {
		stored += int64(min(to, uint64(v.End())) - min(to, uint64(v.Oldest())))
	}
	work, err := q.amendingWork(ctx, p, stored, smallWork+stored/scannedPerWork)
	if err != nil {
		return true, false
	}
	var scanned int64
	for _, v := range q.snapshots() {
		scanned += int64(recordsIn(candidateParts(nil, v, from, to, p.where, nil)))
	}
	allowance := smallWork + scanned/scannedPerWork
	if work > allowance {
		return true, false
	}
	warns, err = q.selectsAmended(ctx)
	if err != nil {
		return true, false
	}
	affordsSecondRun := scanned <= smallWork
	if warns && affordsSecondRun && isUnaffected != nil {
		warns = !isUnaffected()
	}
	return warns, true
}

var errTooMuchWork = errors.New("the amendments are too many to examine")

// amendingWork estimates the cost of applying the amendments that may concern a plan, in a stream with so many stored
// records. It opens each segment that has an amendment, and for each amendment one further segment for its trade. Up to
// fewAmendments count as no work. The error is errTooMuchWork as soon as the work exceeds most.
func (q *Query) amendingWork(ctx context.Context, p *plan, stored, most int64) (int64, error) {
	from, to := p.seqs()
	var work, opened, amendments int64
	for _, v := range q.snapshots() {
		for pt := range q.flaggedParts(v, p.where, q.firstAmendment(from), to) {
			segments := int64(2) // the first amendment also pays for its own
			err := eachFlaggedIn(ctx, q.s, []part{pt}, nil, func(*block, int) error {
				opened += segments * int64(pt.Len())
				segments = 1
				amendments++
				if amendments <= fewAmendments {
					return nil
				}
				work = min(stored, opened) + amendments*workPerAmendment
				if work > most {
					return errTooMuchWork
				}
				return nil
			})
			if err != nil {
				return 0, err
			}
		}
	}
	return work, nil
}

// selectsAmended reports whether q selects a bust or a correction, or a trade that one of them changes.
func (q *Query) selectsAmended(ctx context.Context) (bool, error) {
	flagged, err := ParseWhere(q.s, fmt.Sprintf("flags & %d != 0", amendmentBits))
	if err != nil {
		return false, err
	}
	trades := *q
	trades.OnMissing(func(*stream.DroppedError) {}).Limit(1) // the read itself reports the gaps
	own := trades
	for _, err := range own.Where(flagged).Rows(ctx, "ts") {
		return true, err
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	isChanged := false
	trades.Amend(AmendmentOptions{Mode: ApplyAmendments, OnAmendment: func(a Amendment) {
		if a.Selected || a.Ambiguous {
			isChanged = true
			stop()
		}
	}})
	for _, err := range trades.Rows(ctx, "ts") {
		if !isChanged {
			return false, err
		}
	}
	return isChanged, nil
}
