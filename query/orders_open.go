package query

import (
	"context"
	"errors"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/trading/orders"
)

// This file runs the two passes that list the open orders if an orderPass has given up: see package orders.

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

// findOpen replays the records, and returns a run that holds every order that may be open, and perhaps closed ones. It
// evicts no order while many are open, unless those do not fit in memory.
func (r *orderRun) findOpen(ctx context.Context) (*orderRun, error) {
	patient, q := *r, *r.q
	q.budget = r.q.budget.Step()
	patient.q, patient.prepared = &q, &patient
	found, err := patient.findOpenEvicting(ctx, true)
	r.isUnordered = patient.isUnordered
	if err != nil {
		q.budget.Reset()
	}
	if errors.Is(err, budget.ErrExceeded) {
		return r.findOpenEvicting(ctx, false)
	}
	return found, err
}

// findOpenEvicting is one attempt of findOpen. For isPatient, see Table.DelayEvictions.
func (r *orderRun) findOpenEvicting(ctx context.Context, isPatient bool) (*orderRun, error) {
	first, err := r.pass(ctx, func(f *orderRun) error {
		checkAt := min(f.mem.Limit()/candidateBytes, candidatesMost)
		f.table.EvictClosed(f.generation(), uint32(checkAt), nil, func(c *orders.Candidates) (*orders.Table, error) {
			second, err := f.prepared.replayCandidates(ctx, c)
			return second.table, err
		})
		if isPatient {
			f.table.DelayEvictions()
		}
		return nil
	})
	if err != nil {
		first.mem.Reset()
		return nil, err
	}
	if first.table.IsExact() {
		return first, nil
	}
	c, err := first.table.Candidates()
	if err != nil {
		return nil, err
	}
	if c == nil {
		return r.pass(ctx, (*orderRun).silenceGaps)
	}
	for search := 1; ; search++ {
		second, err := r.replayCandidates(ctx, c)
		if err != nil {
			second.mem.Reset()
			return nil, err
		}
		if !second.table.AddOpenNames(c) || search == searchesMax {
			second.table.SelectCandidates(c)
			return second, nil
		}
		second.mem.Reset()
	}
}

func (r *orderRun) generation() uint32 {
	return uint32(min(max(r.mem.Limit()/(2*candidateBytes), 1), generationMost))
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
