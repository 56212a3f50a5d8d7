package report

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"math"
	"reflect"
	"slices"

	"example.com/ledger/internal/format/statefile"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// A statement that is given with the argument keep replaces its own rows of the kept positions, and leaves the others
// alone. The checkpoint advances to the time of the statement, and then takes those rows:
//
//	kept until Monday     statement for Wednesday    kept until Wednesday
//	alice ACME in doubt   alice ACME 40              alice ACME 40, with no profit yet
//	bob   ACME 50                                    bob   ACME 50, with Tuesday's fills and his profit

// restatedRows are the rows of a statement at the cut of a checkpoint.
type restatedRows struct {
	since     int64 // the statement stands for the records before this time
	names     []draftName
	positions []query.Position
	doubts    []positionDoubt
}

// A restatedKey is a position for which a statement stands for the records before a time.
type restatedKey struct {
	Account uint64 `json:"account,string"`
	Symbol  uint64 `json:"symbol,string"`
	Until   int64  `json:"until,string"`
}

// restate returns the checkpoint that follows base, with the rows of the statement in the argument opening.
func (k *keeping) restate(ctx context.Context, streams *keptStreams, base statefile.Checkpoint,
	args Args) (statefile.Checkpoint, error) {
	cut, since, err := cutOfStatement(ctx, streams.views[0], args)
	if err != nil {
		return base, err
	}
	cut.until = max(cut.until, base.Until)
	// Only the later fills show whether the statement fits its time.
	_, err = runKept(ctx, k.sources, Request{positionsQuery.Name, args}, k.o, keptUse{asksBucket: true})
	if errors.Is(err, stream.ErrDropped) && !errors.Is(err, query.ErrOvertaken) {
		return base, errEarlyStatement(streams.views[0])
	}
	if err != nil {
		return base, err
	}
	args = maps.Clone(args)
	args["until"] = absolute(cut.until, streams.views[0].Snapshots[0].Schema().Unit())
	rows, err := k.rowsOfStatement(ctx, args, since)
	if err != nil {
		return base, err
	}
	next, err := streams.saveAt(ctx, k.sources, base, cut, rows)
	if err != nil {
		return base, err
	}
	again, err := k.rowsOfStatement(ctx, args, since) // a late fill may have come between the two runs
	if err == nil && !reflect.DeepEqual(rows, again) {
		err = fmt.Errorf("%w: a late fill or a bust has arrived meanwhile; run the query again", stream.ErrBusy)
	}
	next.IsAdopted = true
	return next, err
}

// errEarlyStatement returns the error for a statement that does not follow all records that are gone.
func errEarlyStatement(v *View) error {
	var goneUntil int64
	for _, snap := range v.Snapshots {
		goneUntil = max(goneUntil, min(snap.GoneUntil(0), math.MaxInt64-1))
	}
	return invalid("--keep needs a statement that follows the records that are gone; give its time as --since, which "+
		"must be %s or later", units.AppendTime(nil, goneUntil+1, v.Snapshots[0].Schema().Unit()))
}

// cutOfStatement returns the time of a statement, which is the argument since, and a cut just after it. Without that
// argument, both follow all stored records.
func cutOfStatement(ctx context.Context, v *View, args Args) (cut keptCut, since int64, _ error) {
	first := v.Snapshots[0]
	cut = keptCut{strayFrom: snapshots.StrayFrom(first, first.End()), isRestated: true}
	asked, err := args.period(first.Schema().Unit())
	if err != nil {
		return cut, 0, err
	}
	if asked.since != nil {
		cut.until = *asked.since + 1 // an empty period would have no rows
		return cut, *asked.since, nil
	}
	for _, snap := range v.Snapshots {
		until, err := timeAfter(ctx, snap, below(snap.End()), cut.strayFrom)
		if err != nil {
			return cut, 0, err
		}
		cut.until = max(cut.until, until)
	}
	return cut, cut.until, nil
}

// rowsOfStatement returns the positions that a statement lists, at the end of the query's period.
func (k *keeping) rowsOfStatement(ctx context.Context, args Args, since int64) (*restatedRows, error) {
	use := keptUse{asksBucket: true, isCarrying: true, saving: new(keptSaving)}
	r, err := runKept(ctx, k.sources, Request{positionsQuery.Name, args}, k.o, use)
	if err != nil {
		return nil, err
	}
	listed := map[positionKey]query.Position{}
	for _, key := range r.statement.listed {
		listed[key] = r.flatPosition(key)
	}
	for p := range r.whole {
		if _, isListed := listed[keyOf(p)]; isListed {
			listed[keyOf(p)] = p
		}
	}
	rows := &restatedRows{since: since, names: r.names.added,
		positions: slices.SortedFunc(maps.Values(listed), comparePositions)}
	for _, p := range rows.positions {
		rows.doubts = append(rows.doubts, doubtsOf(keyOf(p), r.state.Basis.Doubts)...)
	}
	return rows, nil
}

// doubtsOf returns those of some doubts that concern a position, as doubts of that position alone.
func doubtsOf(key positionKey, all []positionDoubt) (own []positionDoubt) {
	for _, d := range all {
		hasAccount := d.Account == anyCode || d.Account == key.account
		if hasAccount && (d.Symbol == anyCode || d.Symbol == key.instrument) {
			d.Account, d.Symbol = key.account, key.instrument
			own = append(own, d)
		}
	}
	return own
}

// withRestated returns the positions to save, and leaves the doubts of the replaced ones out.
func (r *positionsRun) withRestated(list iter.Seq[query.Position]) (iter.Seq[query.Position], error) {
	rows := r.kept.saving.restated
	if rows == nil {
		return list, nil
	}
	recoded, err := r.names.recoder(rows.names)
	if err != nil {
		return nil, err
	}
	replaced := map[positionKey]query.Position{}
	for _, p := range rows.positions {
		key := recoded(keyOf(p))
		p.Account, p.Instrument = key.account, key.instrument
		replaced[key], r.restated[key] = p, rows.since
	}
	r.narrowDoubts(list, replaced)
	for _, d := range rows.doubts {
		key := recoded(positionKey{d.Account, d.Symbol})
		d.Account, d.Symbol, d.IsLasting = key.account, key.instrument, true
		r.doubted[key] = append(r.doubted[key], d)
	}
	return func(yield func(query.Position) bool) {
		for p := range list {
			if _, isReplaced := replaced[keyOf(p)]; !isReplaced && !yield(p) {
				return
			}
		}
		slices.Values(slices.SortedFunc(maps.Values(replaced), comparePositions))(yield)
	}, nil
}

// narrowDoubts moves the doubts about all accounts, and those about lost records, to the positions that stay.
func (r *positionsRun) narrowDoubts(list iter.Seq[query.Position], replaced map[positionKey]query.Position) {
	var wide []positionDoubt
	for _, partition := range r.kept.saving.cut.lost[0] {
		for _, lost := range partition {
			wide = append(wide, positionDoubt{Account: anyCode, Symbol: anyCode, Cells: allCells, IsLasting: true,
				Reason: doubtf("the records from %d to %d were lost", lost.From, lost.To-1)})
		}
	}
	for _, key := range slices.SortedFunc(maps.Keys(r.doubted), compareKeys) {
		_, isReplaced := replaced[key]
		isWide := key.account == anyCode || key.instrument == anyCode
		if isWide {
			wide = append(wide, r.doubted[key]...)
		}
		if isWide || isReplaced {
			delete(r.doubted, key)
		}
	}
	for p := range list {
		if _, isReplaced := replaced[keyOf(p)]; isReplaced {
			continue
		}
		for _, d := range doubtsOf(keyOf(p), wide) {
			r.withhold(d)
		}
	}
}

// isRestated reports whether a statement stands for a position's records at a time.
func (r *positionsRun) isRestated(key positionKey, ts int64) bool {
	until, ok := r.restated[key]
	return ok && ts < until
}

// doubtRestatedLateFills doubts each restated position with a new fill that its statement may include.
func (r *positionsRun) doubtRestatedLateFills(ctx context.Context) {
	byTime := map[int64]bool{}
	for _, until := range r.restated {
		byTime[until] = true
	}
	for _, until := range slices.Sorted(maps.Keys(byTime)) {
		for i, snap := range r.view.Snapshots {
			late := query.And(r.fillFilter, r.isFill(), query.Lt("ts", until), query.Ge("seq", seqAt(ends(&r.saved.Opening), i)))
			r.eachPositionOf(ctx, r.ofPartition(snap).Where(late), func(key positionKey, seq stream.Seq, _ int64) {
				if r.restated[key] == until {
					r.withhold(positionDoubt{Account: key.account, Symbol: key.instrument, Cells: allCells, IsLasting: true,
						Reason: doubtf("record %d is older than the statement of its position, which may include it", seq)})
				}
			})
		}
	}
}
