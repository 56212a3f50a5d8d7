package query

import (
	"context"
	"errors"
	"math"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/trading/orders"
)

// This file runs the two passes that list the open orders: see package orders.

const (
	// generationMost caps orderRun.generation, the minimum number of new orders between two evictions.
	generationMost = 1 << 14
	// candidateBytes is the memory budgeted for each order that may be open. It is at least twice the real need.
	candidateBytes = 8192
	candidatesMost = 1 << 18
	// searchesMax limits the scans for the records of open orders. Each scan may reveal an order's earlier ID, which
	// needs another scan. At the limit, the order's first report counts as missing.
	searchesMax = 8
	soughtBytes = 256 // the bytes budgeted for each ID in a scan predicate
)

// findOpen replays the records, and returns a run that holds every order that may be open, and perhaps closed ones.
func (r *orderRun) findOpen(ctx context.Context) (*orderRun, error) {
	starts, err := r.divideTime(ctx)
	if err != nil {
		return nil, err
	}
	found, err := r.findOpenPatiently(ctx, len(starts) > 1)
	if !errors.Is(err, errFewOpen) && !errors.Is(err, budget.ErrExceeded) {
		return found, err
	}
	found, isComplete, err := r.findOpenIn(ctx, starts, nil)
	switch {
	case len(starts) == 1:
		return found, err
	case errors.Is(err, budget.ErrExceeded): // the parallel passes needed too much memory at once; retry with one pass
	case err == nil && !isComplete: // an order changed its ID more than searchesMax times; retry with one pass
		found.mem.Reset()
	default:
		return found, err
	}
	found, _, err = r.findOpenIn(ctx, starts[:1], nil)
	return found, err
}

var errFewOpen = errors.New("query: few orders are open")

// findOpenPatiently is findOpen in one time range, without evictions while many orders are open. If time can be
// divided, and few orders are open near the start, the error is errFewOpen. After an error, the memory is free again.
func (r *orderRun) findOpenPatiently(ctx context.Context, mayDivide bool) (*orderRun, error) {
	const recordsPerEarlyOrder = 32 // an order has a few records, so about a tenth of them has been read
	patient, q := *r, *r.q
	q.budget = r.q.budget.Step()
	patient.q, patient.prepared = &q, &patient
	found, _, err := patient.findOpenIn(ctx, []int64{math.MinInt64}, func(orders uint32) error {
		if mayDivide && int64(orders) < q.storedRecords()/recordsPerEarlyOrder {
			return errFewOpen
		}
		return nil
	})
	r.isUnordered = patient.isUnordered
	if err != nil {
		q.budget.Reset()
	}
	return found, err
}

// findOpenIn implements findOpen, scanning in parallel the time ranges with the given start times. The bool is false if
// some order had too many earlier IDs to follow them all (see searchesMax). onEviction may be nil: see
// Table.DelayEvictions.
func (r *orderRun) findOpenIn(ctx context.Context, starts []int64,
	onEviction func(orders uint32) error) (*orderRun, bool, error) {
	firsts, err := r.firstPasses(ctx, starts, onEviction)
	if err != nil {
		for _, f := range firsts {
			if f != nil {
				f.mem.Reset()
			}
		}
		return nil, false, err
	}
	if len(firsts) == 1 && firsts[0].table.IsExact() {
		return firsts[0], true, nil
	}
	var tables []*orders.Table
	for _, f := range firsts {
		tables = append(tables, f.table)
	}
	c, err := orders.CandidatesOf(tables)
	if err != nil {
		return nil, false, err
	}
	if c == nil {
		all, err := r.pass(ctx, (*orderRun).silenceGaps)
		return all, true, err
	}
	for search := 1; ; search++ {
		second, err := r.replayCandidates(ctx, c)
		if err != nil {
			second.mem.Reset()
			return nil, false, err
		}
		if isComplete := !second.table.AddOpenNames(c); isComplete || search == searchesMax {
			second.table.SelectCandidates(c)
			return second, isComplete, nil
		}
		second.mem.Reset()
	}
}

// softLimit returns this pass's share of the memory budget, in bytes.
func (r *orderRun) softLimit() int64 { return r.mem.Limit() / max(1, r.periods) }

func (r *orderRun) generation() uint32 {
	return uint32(min(max(r.softLimit()/(2*candidateBytes), 1), generationMost))
}

// replayCandidates runs the second pass for open orders: it replays only the records with the candidates' IDs.
func (r *orderRun) replayCandidates(ctx context.Context, c *orders.Candidates) (*orderRun, error) {
	return r.pass(ctx, func(f *orderRun) error {
		f.table.EvictOthers(f.generation(), c)
		if err := f.mem.Reserve(int64(c.Len()) * soughtBytes); err != nil {
			return err
		}
		named := f.own.naming(c)
		if f.fills != nil {
			ofFills, err := f.fillsOf(ctx, c, named)
			if err != nil {
				return err
			}
			f.fills.q.Where(ofFills)
		}
		f.own.q.Where(f.withClears(named))
		return f.silenceGaps()
	})
}

// silenceGaps stops a later pass from reporting dropped records, which the first pass has already reported.
func (r *orderRun) silenceGaps() error {
	r.own.onMissing = nil
	if r.fills != nil {
		r.fills.onMissing = nil
	}
	return nil
}
