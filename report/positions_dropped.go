package report

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync"

	"example.com/ledger/internal/base/wording"
	"example.com/ledger/query"
)

// Once the records of saved positions are dropped, a newer record may need them. Each such record leaves a doubt on
// its own rows, and the other rows stay exact:
//
//	newer record                                 effect
//	any report of an order that was open         none: the order's records were saved with the positions
//	a fill of an order that had ended            all cells are empty, because the fill may be a repeat
//	a fill that is older than dropped ones       the money is empty, until the position is flat
//	a bust or correction of a dropped fill       all cells are empty

// continueOrders lets the searches for repeats and missing fills see the saved orders. Call it before takeFills.
func (r *positionsRun) continueOrders(ctx context.Context) (err error) {
	hasOrders := r.saved != nil && r.saved.Basis != nil && r.saved.Basis.Orders != nil
	if !hasOrders || !r.own.ComparesTotals() || !r.view.hasGaps() {
		return nil
	}
	if r.savedOrders, err = r.parseOrders(r.saved.Basis.Orders); err == nil {
		r.own.Orders, err = r.from(r.view).History(ctx, r.savedOrders, nil)
	}
	if r.own.Orders != nil {
		r.cleanup = append(r.cleanup, r.own.Orders.Close)
	}
	if errors.Is(err, query.ErrCheckpoint) {
		return fmt.Errorf("%w has orders that cannot be used%s", ErrState, wording.Detail(err, query.ErrCheckpoint))
	}
	return err
}

// ordersToSave returns the orders of the saved positions, or nil if the positions need none.
func (r *positionsRun) ordersToSave(ctx context.Context) (*query.OrderCheckpoint, error) {
	if !r.own.ComparesTotals() || r.state.Others != nil { // a partition cannot save the busts that others have
		return nil, nil
	}
	cut, err := r.cutOfOrders(ctx)
	if err != nil {
		return nil, err
	}
	shared := new(sharedOrders)
	if r.kept.saving != nil && r.kept.saving.shared != nil {
		shared = r.kept.saving.shared
	}
	inputs := []any{r.view.ends(), cut, r.savedOrders, r.doubtedOrders}
	if reflect.DeepEqual(inputs, shared.inputs) {
		return shared.saved, nil
	}
	memory := r.memory.Step()
	defer memory.Reset()
	history, err := r.from(r.view).Within(memory).History(ctx, r.savedOrders, cut)
	if err != nil {
		return nil, err
	}
	defer history.Close()
	saved, err := history.Save(ctx, r.doubtedOrders)
	if err == nil {
		*shared = sharedOrders{inputs, saved}
	}
	return saved, err
}

// sharedOrders are the last result of ordersToSave. Positions by another method or with other fees have the same.
type sharedOrders struct {
	inputs []any
	saved  *query.OrderCheckpoint
}

func (r *positionsRun) cutOfOrders(ctx context.Context) (*query.OrderCut, error) {
	switch {
	case r.keptCut() != nil:
		return r.keptCut().forOrders(), nil
	case r.end.Until != nil:
		cut, err := r.view.cutAt(ctx, *r.end.Until)
		for i := range cut {
			cut[i] = min(cut[i], ends(&r.state.Opening)[i])
		}
		return &query.OrderCut{Orders: cut}, err
	case r.state.End != nil:
		return &query.OrderCut{Orders: r.state.End.Next}, nil
	}
	return &query.OrderCut{Orders: ends(&r.state.Opening)}, nil
}

// doubtUnsureFills doubts the positions with a fill of an order whose records were dropped.
func (r *positionsRun) doubtUnsureFills(ctx context.Context) {
	if r.own.Orders == nil {
		return
	}
	for i, snap := range r.view.Snapshots {
		if seqs := r.own.Orders.Unsure(i); seqs != nil {
			counts := query.Or(r.before(r.end), r.own.MayAmend()) // a bust changes the earlier periods too
			fills := query.And(query.In("seq", seqs...), r.isFill(), r.widened, counts)
			r.withholdWhere(ctx, r.ofPartition(snap).Seqs(r.bounds()).Where(fills), positionDoubt{Cells: allCells,
				IsLasting: true, Reason: "record %d may repeat or bust a fill that was dropped"})
		}
	}
}

// mayDoubtOutdated reports whether an error about the opening is to become doubts. While the stream has all records, a
// user can leave the opening out.
func (r *positionsRun) mayDoubtOutdated(err error) bool {
	isOfRecord := errors.Is(err, query.ErrOpeningAmended) || errors.Is(err, query.ErrOpeningLate)
	return isOfRecord && r.saved != nil && (r.kept.isInUse || r.view.hasGaps())
}

// doubtOutdated returns a function that withholds the cells which a record changes, if it concerns a fill of the
// opening. Several workers may call that function at once.
func (r *positionsRun) doubtOutdated() func(query.Outdated) {
	var mu sync.Mutex
	return func(o query.Outdated) {
		mu.Lock()
		defer mu.Unlock()
		if o.IsLate {
			r.withhold(positionDoubt{Account: o.Account, Symbol: o.Instrument, Cells: moneyCells | lotFeeCells,
				IsLasting: true, Reason: doubtf("record %d may precede fills that were dropped", o.Seq)})
			return
		}
		for _, key := range r.amendedKeys(o) {
			r.withhold(positionDoubt{Account: key.account, Symbol: key.instrument, Cells: allCells, IsLasting: true,
				Reason: doubtf("record %d amends a fill whose position cannot be computed again", o.Seq)})
		}
	}
}

// amendedKeys returns the positions that an amendment of a fill in the opening may change. A bust that names its
// parties changes theirs. A correction may name other parties than its fill had.
func (r *positionsRun) amendedKeys(o query.Outdated) []positionKey {
	if o.Fill != nil && o.Bust {
		keys, _ := r.keysOf(o.Fill)
		return keys
	}
	if r.openKept != nil {
		r.openKept()
	}
	var named []positionKey
	var namesAll bool
	if o.Stream < len(r.view.Snapshots) {
		if record, err := r.view.Snapshots[o.Stream].Get(nil, o.Seq); err == nil { // otherwise it may change any position
			named, namesAll = r.keysOf(record)
		}
	}
	symbol, isAnySymbol := r.amendments.SymbolOf(o.Amendment)
	isNew := func(key positionKey) bool { return !slices.Contains(r.openedKeys, key) }
	if o.Bust && namesAll && !isAnySymbol && !slices.ContainsFunc(named, isNew) {
		return named
	}
	keys := slices.DeleteFunc(slices.Clone(r.openedKeys), func(key positionKey) bool {
		return !isAnySymbol && key.instrument != symbol
	})
	if o.Fill != nil && !isAnySymbol {
		keys, _ = r.keysOf(o.Fill)
	}
	if len(keys) == 0 { // in executions, an amendment may have only a part of its symbol
		keys = slices.Clone(r.openedKeys)
		if !r.holdsExecutions() {
			keys = []positionKey{{anyCode, symbol}}
		}
	}
	for _, key := range named {
		switch {
		case o.Bust:
		case o.Moved:
			keys = append(keys, positionKey{anyCode, key.instrument})
		case key.account != 0 && isAnySymbol:
			keys = append(keys, positionKey{key.account, anyCode})
		case key.account != 0:
			keys = append(keys, positionKey{key.account, symbol})
		}
	}
	return keys
}

// keysOf returns the positions of a record. namesAll is false if the record lacks an account that the stream can have.
func (r *positionsRun) keysOf(record []byte) (keys []positionKey, namesAll bool) {
	namesAll = true
	code := func(field string) uint64 {
		m, ok := r.schema.Member(field)
		if !ok {
			return 0
		}
		value := uint64(m.Kind.Int(m.Bytes(record)))
		namesAll = namesAll && (value != 0 || field == r.sym)
		return value
	}
	for _, account := range r.names.parties(code(r.names.taker), code(r.names.maker)) {
		keys = append(keys, positionKey{account, code(r.sym)})
	}
	return keys, namesAll
}
