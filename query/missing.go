package query

import (
	"errors"
	"fmt"

	"example.com/ledger/stream"
)

// ErrIncomplete means that the records do not decide the whole answer. If records are missing, the error is also a
// *stream.DroppedError, which names them.
var ErrIncomplete = errors.New("query: the result is incomplete")

// ErrOvertaken means that another process has dropped records of a snapshot while a query was reading it. Most queries
// read some records twice, so no query can leave those out. Take a new snapshot, and run the query again. The error is
// also ErrIncomplete and a *stream.DroppedError.
var ErrOvertaken = errors.New("retention ran during the query; run it again")

// gapOf returns the gap that an error of reading a part names, if the part's snapshot had that gap from the start.
// Otherwise it returns the error for the query. Every search that passes over gaps decides here.
func (p *part) gapOf(err error) (*stream.DroppedError, error) {
	gap, isGap := errors.AsType[*stream.DroppedError](err)
	if !isGap {
		return nil, err
	}
	if p.err == nil && streamAPI.Snapshots().IsListed(p.Part) {
		return nil, fmt.Errorf("%w; %w", incomplete(gap), ErrOvertaken)
	}
	return gap, nil
}

// Complete makes it an error, ErrIncomplete, if any record that the condition on
// seq allows was dropped, from the stream's very first one on. Use it where an
// answer about a part of the records would be a wrong one: totals of an account,
// say. Records that compaction removed count as dropped. Positions, Lifecycle and the
// order book are always complete.
func (q *Query) Complete() *Query {
	q.whole = true
	return q
}

// OnMissing sets what is called for each range of the query's numbers, after the
// snapshot's first record, that was dropped. It is called by the goroutine that
// runs the query, by number. A range that goes while the query runs is ErrOvertaken.
// Tiered records that the snapshot cannot read are reported too, and match stream.ErrTiered.
func (q *Query) OnMissing(f func(*stream.DroppedError)) *Query {
	q.missing = f
	return q
}

// withHistory returns a copy of q whose answer depends on all records, from the
// first one on: it is complete, unless somebody is told what is missing.
func (q *Query) withHistory() *Query {
	all := *q
	all.history = true
	all.whole = q.whole || q.missing == nil
	return &all
}

// withPeriod is withHistory for an answer that depends only on the records within the times of the condition.
func (q *Query) withPeriod() *Query {
	all := q.withHistory()
	all.inPeriod = true
	return all
}

// begin is called before anything is read: what needs all history needs the
// records before the snapshot's first one, too.
func (q *Query) begin(from, to uint64) error {
	if (q.whole || q.history || q.joined) && !q.newest {
		if err := q.missCompacted(from, to); err != nil {
			return err
		}
	}
	if !q.whole && !q.history {
		return nil
	}
	end := q.v.End()
	if !q.whole {
		end = q.v.Oldest() // the scan reports the gaps from there on
	}
	for _, d := range front(q.v, from, min(to, uint64(end))) {
		if err := q.miss(&d); err != nil {
			return err
		}
	}
	return nil
}

// miss is called for each range that is gone.
func (q *Query) miss(d *stream.DroppedError) error {
	if q.inPeriod {
		if since, _ := q.pred.FirstTime(q.s); q.v.GoneBefore(d, since) {
			return nil
		}
	}
	d = q.placed(d)
	if q.whole {
		return incomplete(d)
	}
	if q.missing != nil {
		q.missing(d)
	}
	return nil
}

func incomplete(d *stream.DroppedError) error { return fmt.Errorf("%w: %w", ErrIncomplete, d) }
