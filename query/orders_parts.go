package query

import (
	"context"
	"errors"

	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/stream"
)

// A list that does not fit in memory is made in parts. Each has the orders whose first record is in one range of the
// stream. A replay of that range gives their IDs, and a replay of all records with those IDs gives their states.

const (
	// orderPartsMax ends the halving of the ranges, because each part costs two scans or more.
	orderPartsMax = 1 << 10
	// partSearchesMax limits the scans for one part. Each may reveal the next ID of an order that was replaced.
	partSearchesMax = 64
)

// orderParts divides the values of a field into ranges: seq, or ts if the records are replayed by time.
type orderParts struct {
	run        *orderRun
	field      string
	next, last int64  // the first value of the next range, and the last value of all
	width      uint64 // of the next range, less one
	narrowest  uint64
}

// listInParts returns the first part of the list.
func (r *orderRun) listInParts(ctx context.Context) (*OrderList, error) {
	p := &orderParts{run: r, field: "seq"}
	if r.q.several != nil || r.isUnordered {
		p.field = "ts"
	}
	bounds, err := r.upToEnd(r.q).OnMissing(func(*stream.DroppedError) {}).Run(ctx, Min(p.field), Max(p.field))
	if err != nil {
		return nil, err
	}
	p.next, _ = bounds.At(0, 0).Int64()
	p.last, _ = bounds.At(0, 1).Int64()
	whole := uint64(p.last - p.next)
	p.width, p.narrowest = whole/2, whole/orderPartsMax
	return p.list(ctx)
}

// list returns the next part. A range whose orders do not fit is halved, and so are the later ones.
func (p *orderParts) list(ctx context.Context) (*OrderList, error) {
	for {
		to := p.next + int64(min(p.width, uint64(p.last-p.next)))
		f, err := p.run.replayPart(ctx, Between(p.field, p.next, to))
		if errors.Is(err, ErrMemory) && p.width > p.narrowest {
			p.width /= 2
			continue
		}
		if err != nil {
			return nil, err
		}
		list := f.list()
		if to < p.last {
			p.next = to + 1
			list.Next = func(ctx context.Context) (*OrderList, error) {
				f.mem.Reset()
				return p.list(ctx)
			}
		}
		return list, nil
	}
}

// replayPart returns a finished run in which only orders that begin within a range are selected.
func (r *orderRun) replayPart(ctx context.Context, within Pred) (*orderRun, error) {
	c := orders.NewCandidates()
	for search := 0; search <= partSearchesMax; search++ {
		f, begins, err := r.replayNamed(ctx, within, c)
		isComplete := err == nil && !f.table.AddBegunNames(c, begins)
		if err == nil && search == 0 { // a replacement names an earlier ID that no order of the range has had
			f.table.AddMentioned(c, orders.OrderIDs)
			f.table.AddMentioned(c, orders.ClientIDs)
			isComplete = false
		}
		if isComplete {
			err = f.finish(ctx)
		}
		if isComplete && err == nil {
			f.table.SelectBegun(begins)
			return f, nil
		}
		f.mem.Reset()
		if err != nil {
			return nil, err
		}
	}
	return nil, ErrMemory
}

// replayNamed replays the records of a range, and those with the IDs of c. begins tells the orders of the range.
func (r *orderRun) replayNamed(ctx context.Context, within Pred, c *orders.Candidates) (
	_ *orderRun, begins func(orders.Place) bool, _ error) {
	var inRange recordSet
	f, err := r.pass(ctx, func(f *orderRun) error {
		f.table.KeepsHistory = true
		filter, err := f.q.filter(within)
		if err == nil {
			inRange, err = f.findRecords(ctx, filter.t)
		}
		if err == nil {
			err = f.mem.Reserve(int64(c.Len()) * soughtBytes)
		}
		named := Or(within, f.own.naming(c))
		if err == nil && f.fills != nil {
			var ofFills Pred
			ofFills, err = f.fillsOf(ctx, c, named)
			f.fills.q.Where(ofFills)
		}
		f.own.q.Where(f.withClears(named))
		return err
	})
	return f, func(first orders.Place) bool {
		word, mask := f.bitOf(inRange, first)
		return *word&mask != 0
	}, err
}
