package query

import (
	"context"
	"slices"

	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/stream"
)

// Positions count a repeated report once, and compare the fills of each order with its totals. Both need an order's
// earlier records. So saved positions come with a checkpoint of the orders, whose records only those searches see.

// An OrderHistory continues the orders of saved positions: see Environment.History. Close it after the queries.
type OrderHistory struct {
	run   *orderRun // on snapshots of its own, which show the saved records
	ends  savedOrders
	of    []*stream.Snapshot // the query's
	saved *OrderCheckpoint
}

// History returns the orders of all records of the query's snapshots. from, unless it is nil, stands for the dropped
// records. cut, unless it is nil, is where Save will end. The error may be ErrCheckpoint.
func (q *Query) History(ctx context.Context, from *OrderCheckpoint, cut *OrderCut) (*OrderHistory, error) {
	h := &OrderHistory{of: q.snapshots()}
	var stored []*stream.Snapshot
	for _, v := range h.of {
		stored = append(stored, streamAPI.Snapshots().Stored(v))
	}
	o := &OrderOptions{OrderDictionary: q.env.Names, OnMissing: func(*stream.DroppedError) {}, From: from}
	if cut != nil {
		o.Cut, o.OnEnd = new(*cut), func(c *OrderCheckpoint) { h.saved = c }
	}
	h.run = newOrderRun(q.oneBudget().forTotals().on(stored), o)
	h.run.areGapsEarlier, h.run.q.env.isUnmarked = true, q.env.isUnmarked
	var err error
	if h.ends, err = h.run.beginCheckpoints(ctx, nil); err != nil {
		h.Close()
		return nil, err
	}
	return h, nil
}

// Close releases the history.
func (h *OrderHistory) Close() { closeAll(h.run.q.snapshots()) }

// Save returns the checkpoint at the cut. It also has the orders of some doubts, which a query has found with the same
// snapshots and the same earlier checkpoint.
func (h *OrderHistory) Save(ctx context.Context, doubted []FillDoubt) (*OrderCheckpoint, error) {
	h.run.o.Cut.doubted = doubted
	h.ends.Partial = h.ends.Partial || hasGaps(h.run.q.snapshots())
	err := h.run.endCheckpoints(ctx, nil, h.ends)
	return h.saved, err
}

func hasGaps(snapshots []*stream.Snapshot) bool {
	return slices.ContainsFunc(snapshots, func(v *stream.Snapshot) bool { return len(v.Dropped()) > 0 })
}

// Unsure returns the records of a partition that may repeat or bust a fill of an order whose records were dropped.
func (h *OrderHistory) Unsure(partition int) (seqs []stream.Seq) {
	if h.run.opening == nil {
		return nil
	}
	for at := range h.run.opening.unsure {
		if at.Stream == partition {
			seqs = append(seqs, stream.Seq(at.Seq))
		}
	}
	return seqs
}

// continued returns a copy of q whose snapshots show the saved records. h may be nil.
func (h *OrderHistory) continued(q *Query) *Query {
	if h == nil {
		return q
	}
	snapshots := slices.Clone(q.snapshots())
	for i, v := range snapshots {
		if own := slices.Index(h.of, v); own >= 0 {
			snapshots[i] = h.run.q.snapshots()[own]
		}
	}
	continued := q.on(snapshots)
	continued.env.isUnmarked = q.env.isUnmarked // they name the saved records too
	return continued
}

// part returns how a snapshot of a query, or one that continued has put in its place, is continued. The result is nil
// if it is not. h may be nil.
func (h *OrderHistory) part(v *stream.Snapshot) *carriedPart {
	if h == nil {
		return nil
	}
	own := max(slices.Index(h.of, v), slices.Index(h.run.q.snapshots(), v))
	if own < 0 {
		return nil
	}
	return h.run.opening.part(orders.Origin{Stream: own})
}

// isSubstitute reports whether a record of a snapshot is a saved one, which has another number than it had. h may be
// nil.
func (h *OrderHistory) isSubstitute(v *stream.Snapshot, seq stream.Seq) bool {
	_, isSubstitute := h.part(v).runOf(seq)
	return isSubstitute
}

// isRemnant reports whether a record is one of an order that had ended at the checkpoint, and may have lost its earlier
// records since. The saved positions have the doubts about such an order. h may be nil.
func (h *OrderHistory) isRemnant(v *stream.Snapshot, seq uint64) bool {
	p := h.part(v)
	return p != nil && p.includes.Has(seq) && p.useOf(seq) <= asContext
}
