package query

import (
	"cmp"
	"context"

	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// A rowReader reads a record, given its position in the block's segment.
type rowReader = func(b *block, row int) error

// eachExecution visits the fills, copies and amendments for which a condition holds. It skips gaps, which the query
// reports. With leads, it may pass over the records that none of them has.
func (c *executionChains) eachExecution(ctx context.Context, where Pred, visit func(*chainLink) error,
	leads ...lead) error {
	return c.eachRow(ctx, where, c.recordReader().fields, leads, func(snapshot int) rowReader {
		return c.linkReader(snapshot, visit)
	})
}

// eachRow is eachExecution for all kinds of records, and for readers of only some fields.
func (c *executionChains) eachRow(ctx context.Context, where Pred, fields []int, leads []lead,
	readerOf func(snapshot int) rowReader) error {
	t, err := bindStored(c.q.s, where)
	if err != nil || t == never {
		return err
	}
	w := workerPool.Get().(*worker)
	defer w.finish()
	for i, v := range c.q.snapshots() {
		w.cursor.reset(ctx, c.q.s, t)
		read := readerOf(i)
		var failed error
		take := func(sel []uint32, n int) {
			for k := 0; k < n && failed == nil; k++ {
				failed = read(w.b, w.b.lo+selectedAt(sel, k))
			}
		}
		way := &walk{window: rowsWindow, stretch: true, missing: ignoreGap, spreadIDs: true}
		way.threads, way.unindexed = c.q.following(leads).opening(fields), beatIndex(leads, v)
		err := w.eachIn(v, uint64(v.Oldest()), c.end(i), way, take, func() bool { return failed == nil })
		if err != nil || failed != nil {
			return cmp.Or(err, failed)
		}
	}
	return nil
}

// linkReader returns a function that passes a record of a snapshot to visit, unless it is an order event.
func (c *executionChains) linkReader(snapshot int, visit func(*chainLink) error) rowReader {
	records, rec := c.recordReader(), make([]byte, c.q.s.Width())
	return func(b *block, row int) error {
		at := recordPlace{snapshot, stream.Seq(b.g.SeqAt(row))}
		if known := c.byPlace[at]; known != nil {
			return visit(known)
		}
		if err := records.record(rec, b, row); err != nil {
			return err
		}
		isSummary := c.withSummaries && c.roles.isChargedSummary(rec)
		if c.roles.kindOf(rec) != shapes.Execute && !c.roles.isCopy(rec) && !isSummary {
			return nil
		}
		return visit(c.link(at, rec))
	}
}
