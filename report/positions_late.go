package report

import (
	"context"

	"example.com/ledger/internal/fills"
	"example.com/ledger/query"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// A statement stands for the fills before a period, but nothing shows which records its author had seen. This file
// finds those that may have come too late for it. For Tuesday, with Monday's statement:
//
//	stored records                      doubt
//	Mon, bust of Mon, Mon, Tue          none: the statement is younger than the bust
//	Mon, bust of Mon, Tue               the bust may have come overnight
//	Mon, Tue, bust of Mon               the bust is not applied
//	Mon, Tue, Mon                       the last fill is left out

const lateFillReason = "record %d is from before the period but was stored in it, so the statement may lack it"

// watchLateRecords doubts the positions with late fills, and makes q find the late amendments.
func (r *positionsRun) watchLateRecords(ctx context.Context, q *query.Query) error {
	parts, err := r.split(r.holds, r.names.accountNames)
	isWhole := parts.allFills && r.period.from == 0
	if err != nil || isWhole {
		return err
	}
	start, err := r.findStart(ctx, parts.period)
	if err != nil {
		return err
	}
	r.doubtLateFills(ctx, parts.positions, start, lateFillReason)
	if !r.state.Amended {
		return nil
	}
	positions, err := r.filter(parts.positions)
	if err != nil {
		return err
	}
	if r.period.from == 0 { // which would say exactly where the statement ends
		r.includeOvernightAmendments(ctx, start.seqs)
	}
	q.WatchAmendments(start.seqs)
	env := q.Environment()
	env.Unselected, env.OnUnselected = positions, func(a query.Amendment) {
		isStoredLater := a.Stream < len(start.seqs) && a.Seq >= start.seqs[a.Stream]
		tradeTime := a.Time // many have the time of their trade, which retention may have dropped
		if a.Matched {
			tradeTime = a.TradeTime
		}
		if tradeTime <= start.time && (isStoredLater || a.Time > start.time) {
			r.doubtStatement(a)
		}
	}
	return nil
}

// includeOvernightAmendments moves each partition's start back over the amendments that no fill follows before it.
// It asks no bucket, because a statement must work without the records that it replaces.
func (r *positionsRun) includeOvernightAmendments(ctx context.Context, starts []stream.Seq) {
	day := roleName(r.view.Snapshots[0], "day")
	comparesDays := r.view.Partitioned && r.holdsExecutions()
	afterFills := make([]query.Pred, len(starts))
	var lastDay int64
	for i, snap := range r.view.Snapshots {
		var local stream.Seq
		for _, tiered := range snap.Tiered() {
			local = max(local, tiered.To)
		}
		afterFills[i] = query.And(r.isFill(), query.Ge("seq", local), query.Lt("seq", starts[i]))
		last, found := r.lastOriginal(ctx, snap, afterFills[i])
		if found {
			afterFills[i] = query.And(afterFills[i], query.Gt("seq", last))
		}
		if found && comparesDays {
			_, own, _ := r.firstValue(ctx, snap, query.Eq("seq", last), day)
			lastDay = max(lastDay, own)
		}
	}
	var recent query.Pred
	if lastDay > 0 { // an idle partition may end with a bust of long ago
		recent = query.Or(query.Eq(day, 0), query.Ge(day, lastDay))
	}
	for i, snap := range r.view.Snapshots {
		if seq, _, found := r.firstValue(ctx, snap, query.And(afterFills[i], recent), "ts"); found {
			starts[i] = seq
		}
	}
}

// firstValue returns a field of the first record for which p holds. A failure refuses the query.
func (r *positionsRun) firstValue(ctx context.Context, snap *stream.Snapshot, p query.Pred, field string) (
	stream.Seq, int64, bool) {
	m, err := fills.First(ctx, *query.From(snap), p, field)
	r.refuse(err)
	value, _ := m.Value.Int64()
	return m.Seq, value, m.IsFound
}

// doubtFillsOfStatement doubts the positions whose new fills may be in the statement which the saved ones began with.
func (r *positionsRun) doubtFillsOfStatement(ctx context.Context) {
	if r.statementEnd == nil {
		return
	}
	start := periodStart{seqs: make([]stream.Seq, len(r.view.Snapshots)), time: *r.statementEnd}
	copy(start.seqs, ends(&r.saved.Opening))
	r.doubtLateFills(ctx, r.holds, start, "record %d is older than the first statement, which may include it")
}

// doubtLateFills doubts the positions with a fill for which p holds, and which is stored after a start but has an
// earlier time.
func (r *positionsRun) doubtLateFills(ctx context.Context, p query.Pred, start periodStart, reason doubt) {
	_, to := r.bounds()
	late := query.And(p, r.isFill(), query.Lt("ts", start.time), query.Lt("seq", to))
	for i, snap := range r.view.Snapshots {
		wanted := query.And(late, query.Ge("seq", seqAt(start.seqs, i)))
		if _, found := r.lastOriginal(ctx, snap, wanted); !found {
			continue
		}
		q := r.ofPartition(snap).Where(wanted)
		if r.state.Amended {
			r.own.Amended(q)
		}
		r.withholdWhere(ctx, q, positionDoubt{Cells: allCells, Reason: reason, IsLasting: true})
	}
}

// lastOriginal returns the last record for which p holds and which is no amendment. A failure refuses the query.
func (r *positionsRun) lastOriginal(ctx context.Context, snap *stream.Snapshot, p query.Pred) (stream.Seq, bool) {
	field, amendment := "ts", int64(0)
	if r.state.Amended {
		field, amendment = "flags", shapes.FlagBust|shapes.FlagCorrect
	}
	q := query.From(snap).Where(p).OnMissing(func(*stream.DroppedError) {})
	for rows, err := range q.Reverse().Rows(ctx, field) {
		if err != nil {
			r.refuse(err)
			break
		}
		for i, bits := range rows.Bits(0) {
			if bits&amendment == 0 {
				return rows.Seq(i), true
			}
		}
	}
	return 0, false
}
