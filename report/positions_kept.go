package report

import (
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"iter"
	"maps"
	"math"
	"slices"
	"sync"

	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// A checkpoint of positions is saved without a filter, and serves every filter that selects whole positions. A query
// reads only the selected positions, and never has all their lots as values.

// The names of the tables of such a checkpoint.
const totalsTable, lotsTable = "totals", "lots"

// keptSelection returns a test for the positions that the filter selects.
func (r *positionsRun) keptSelection() (func(positionKey) bool, error) {
	ofAccount := func(key positionKey) bool { return r.options.Accounts == nil || r.options.Accounts(key.account) }
	if r.filterText == "" {
		return ofAccount, nil
	}
	account := r.names.taker
	if r.hasField(r.names.maker) { // cutAccountTerms has taken the terms that select accounts
		account = ""
	}
	for _, field := range r.where.pred.Fields() {
		if field != account && field != r.sym {
			return nil, fmt.Errorf("%w has whole positions, so --where can select only accounts and symbols, not %s",
				ErrState, field)
		}
	}
	where, err := r.filter(r.where.pred)
	if err != nil {
		return nil, err
	}
	record := make([]byte, r.schema.Width())
	accountAt, hasAccount := r.schema.Index(account)
	symbolAt, hasSymbol := r.schema.Index(r.sym)
	return func(key positionKey) bool {
		if hasAccount {
			_ = r.schema.PutBits(record, accountAt, int64(key.account)) // the code came from that field
		}
		if hasSymbol {
			_ = r.schema.PutBits(record, symbolAt, int64(key.instrument))
		}
		return where.Match(record) && ofAccount(key)
	}, nil
}

// selectKept gives the opening those positions of the base that the filter selects. They are read when they are first
// needed, because a head usually stands for them.
func (r *positionsRun) selectKept() (err error) {
	if r.isSelected, err = r.keptSelection(); err != nil {
		return err
	}
	isExcluded := func(p query.Position) bool { return !r.isSelected(r.names.present(keyOf(p))) }
	r.saved.Positions = slices.DeleteFunc(r.saved.Positions, isExcluded) // version 1 of the state has them in the JSON
	basis := r.saved.Basis
	if r.origin = basis.Origin; r.origin == 0 && r.kept.base.IsAdopted { // it is older than that member
		r.origin = 1
	}
	for i := range basis.Chain {
		basis.Chain[i].Positions = slices.DeleteFunc(basis.Chain[i].Positions, isExcluded)
	}
	if _, isPacked := r.kept.base.Sections[totalsTable]; !isPacked {
		return nil
	}
	recoded, err := r.names.recoder(r.saved.Names)
	if err != nil {
		return err
	}
	var packed query.Opening
	r.openKept = sync.OnceFunc(func() {
		open := tablesOf(r.kept.base)
		r.keptFailure = queries.Kept().OpenPositions(&packed, open(totalsTable), open(lotsTable), r.memory,
			func(account, instrument *uint64) bool {
				key := r.names.present(recoded(positionKey{*account, *instrument}))
				*account, *instrument, r.openedKeys = key.account, key.instrument, append(r.openedKeys, key)
				return r.isSelected(key)
			})
	})
	r.saved.Opening = *queries.Kept().OpeningOf(r.saved.Opening, func(yield func(query.Position) bool) {
		if r.openKept(); r.keptFailure == nil {
			packed.All(yield)
		}
	})
	return nil
}

// isKept reports whether the base stands for the records of a gap.
func (r *positionsRun) isKept(partition int, gap stream.DroppedError) bool {
	included := partOf(r.kept.base, r.view.Snapshots[partition]).Included()
	return r.kept.isInUse && included.Covers(uint64(gap.From), uint64(gap.To))
}

// keptDays say which trading days the fills of a checkpoint have.
type keptDays struct {
	Last    int64 `json:"last"`           // the greatest value of the field day
	Undated int64 `json:"undated,string"` // the latest ts of a fill without one
}

// daysOfKept returns the days of the opening. If those are unknown, a fill may count for the day after its date.
func (r *positionsRun) daysOfKept() keptDays {
	switch {
	case r.saved == nil || r.saved.Latest == 0:
		return keptDays{Undated: math.MinInt64}
	case r.saved.Basis != nil && r.saved.Basis.Days != nil:
		return *r.saved.Basis.Days
	case r.dayField() == "":
		return keptDays{Undated: r.saved.Latest}
	}
	return keptDays{Last: dayOf(dateOf(r.dayAt(r.saved.Latest).Day).AddDate(0, 0, 1)), Undated: r.saved.Latest}
}

// checkKeptDay refuses a trading day that has begun before the cut of the base.
func (r *positionsRun) checkKeptDay() error {
	if r.start.Day <= 0 || !r.view.hasGaps() {
		return nil
	}
	if days := r.daysOfKept(); days.Last > r.start.Day || days.Undated >= r.midnight(r.start, 1) {
		return errIncludesPeriod
	}
	return nil
}

// daysToSave returns the days of all fills that the positions include, or nil if the stream has no field for the day.
func (r *positionsRun) daysToSave(ctx context.Context) (*keptDays, error) {
	if r.dayField() == "" {
		return nil, nil
	}
	days := r.daysOfKept()
	raise := func(value *int64, field string, p query.Pred) error {
		q := r.netFills(query.And(p, r.before(r.end)), nil).OnMissing(func(*stream.DroppedError) {})
		result, err := q.Run(ctx, query.Max(field))
		if err == nil && result.Len() > 0 && !result.At(0, 0).IsNull() {
			greatest, _ := result.At(0, 0).Int64()
			*value = max(*value, greatest)
		}
		return err
	}
	if err := raise(&days.Last, r.dayField(), r.hasDay()); err != nil {
		return nil, err
	}
	return &days, raise(&days.Undated, "ts", query.Not(r.hasDay()))
}

// rollsFromBase reports whether the query continues a base that ends at a time, and whose records are gone. No position
// can then be computed again, so most of a roll would be in vain.
func (r *positionsRun) rollsFromBase() bool {
	return r.kept.isInUse && r.view.hasGaps() && r.options.ByTime && r.saved.End != nil && r.saved.End.Until != nil
}

// rollBase advances the positions of the base to the start and to the end of the period. The positions at the start
// have no lots.
func (r *positionsRun) rollBase(ctx context.Context) (start []query.Position, end iter.Seq[query.Position], _ error) {
	const positionBytes = 512
	o := opening{boundary: *r.saved.End}
	if err := r.checkPrecedes(ctx, o); err != nil {
		return nil, nil, err
	}
	r.onOutdated = r.doubtOutdated()
	if r.start != (cut{}) {
		step := r.memory.Step()
		list, err := r.advanceAll(ctx, o.boundary, r.saved.All, r.earlier(), pass{isLazy: true, memory: step})
		if err == nil {
			start = slices.Collect(list)
		}
		step.Reset()
		if err = cmp.Or(err, r.memory.Reserve(positionBytes*int64(len(start)))); err != nil {
			return nil, nil, err
		}
	}
	how := pass{notes: true, isLazy: true, needsLots: r.options.Lots, head: r.head(*o.Until)}
	end, err := r.advanceAll(ctx, o.boundary, r.saved.All, r.before(r.end), how)
	if err != nil {
		return nil, nil, err
	}
	return start, end, r.reviewStatement(ctx, o)
}

// doubtAllUnmatched makes a query that saves a checkpoint doubt the amendments after its cut too, if they find no
// trade. After the drop, such an amendment would look like one of a dropped trade.
func (r *positionsRun) doubtAllUnmatched(cut *keptCut) {
	r.amendments.OnAmendment = func(a query.Amendment) {
		a.Selected = a.Selected || (!a.Matched && a.Time >= cut.until)
		r.amendments.Add(a)
	}
}

// saveKept completes the checkpoint that the query is to save.
func (r *positionsRun) saveKept(ctx context.Context, list iter.Seq[query.Position]) (err error) {
	if list, err = r.withRestated(list); err != nil {
		return err
	}
	state, tables := &r.state, map[string][]byte{}
	state.Latest, state.Names, state.Basis = r.options.Order.Latest, r.names.added, r.basisOf(list)
	basis := state.Basis
	for _, key := range slices.SortedFunc(maps.Keys(r.restated), compareKeys) {
		basis.Restated = append(basis.Restated, restatedKey{key.account, key.instrument, r.restated[key]})
	}
	if basis.Days, err = r.daysToSave(ctx); err != nil {
		return err
	}
	if cut := r.keptCut(); cut != nil {
		if basis.Later, err = r.laterToSave(ctx, cut); err != nil {
			return err
		}
	}
	orders, err := r.ordersToSave(ctx)
	if orders != nil {
		basis.Orders, err = queries.Kept().PackOrders(orders, tables)
	}
	if err != nil {
		return err
	}
	tables[totalsTable], tables[lotsTable] = queries.Kept().PackPositions(list)
	if basis.Origin = r.origin; r.args.has("opening") || r.kept.saving.restated != nil {
		sum := crc32.Update(r.origin, crc32.IEEETable, slices.Concat(tables[totalsTable], tables[lotsTable]))
		basis.Origin = max(sum, 1)
	}
	text, err := encodePositions(r.execution, *state, slices.Values([]query.Position(nil)))
	r.kept.saving.take(text, tables)
	return err
}
