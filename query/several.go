package query

import (
	"context"
	"errors"
	"fmt"

	"example.com/ledger/stream"
)

// A query of several snapshots scans one after the other, and merges the groups of each.

// snapshots are all that the query reads.
func (q *Query) snapshots() []*stream.Snapshot {
	if q.several != nil {
		return q.several
	}
	return []*stream.Snapshot{q.v}
}

// of returns the query of one of several snapshots.
func (q *Query) of(i int) *Query {
	one := *q
	one.v, one.several, one.place = q.several[i], nil, fmt.Sprintf(", in stream %d", i)
	if i < len(q.pins) {
		one.Where(Lt("seq", q.pins[i]))
	}
	if i < len(q.after) {
		one.Where(Ge("seq", q.after[i]))
	}
	return &one
}

// placed returns a range that is gone with the snapshot that it is of, if there are several.
func (q *Query) placed(d *stream.DroppedError) *stream.DroppedError {
	if q.place == "" {
		return d
	}
	return &stream.DroppedError{From: d.From, To: d.To, Reason: d.Reason + q.place}
}

// errSpread: a group whose first or last record is asked for has records in several
// snapshots, so it can't be found by number.
var errSpread = errors.New("query: a group is in several snapshots")

// executeAll is execute for several snapshots.
func (q *Query) executeAll(ctx context.Context, p *plan) (*groups, Stats, error) {
	if len(p.keys) == 0 && p.ordered() { // a group is all there is
		return nil, Stats{}, errSpread
	}
	var all *groups
	var stats Stats
	for i := range q.several {
		g, s, err := q.of(i).execute(ctx, p)
		if err != nil {
			return nil, stats, err
		}
		stats.Read += s.Read
		stats.Unmatched += s.Unmatched
		stats.Skipped += s.Skipped
		stats.Missing = append(stats.Missing, s.Missing...)
		g.numberAs(uint64(i))
		if all == nil {
			all = g
		} else if err := all.addStream(g); err != nil {
			return nil, stats, err
		}
	}
	return all, stats, nil
}

// ordered reports whether the plan wants a first or a last record by number.
func (p *plan) ordered() bool {
	for _, x := range p.accumulators {
		if x.op == accFirst || x.op == accLast {
			return true
		}
	}
	return false
}

// numberAs puts a snapshot's place where the number of an earliest or latest record is:
// among equal times the order of snapshots counts.
func (g *groups) numberAs(n uint64) {
	for k, x := range g.p.accumulators {
		if x.op != accEarliest && x.op != accLatest {
			continue
		}
		for id := range g.len() {
			if g.words(id, x.count)[0] > 0 {
				g.words(id, k)[2] = n
			}
		}
	}
}

// addStream merges the groups of the next snapshot.
func (g *groups) addStream(o *groups) error {
	apart := g.len() + o.len()
	err := g.addAll(o)
	if err == nil && g.p.ordered() && g.len() < apart {
		return errSpread
	}
	return err
}
