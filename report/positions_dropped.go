package report

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"example.com/ledger/internal/base/wording"
	"example.com/ledger/internal/format/roles"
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

// comparesTotals reports whether the positions depend on the earlier records of each fill's order.
func (r *positionsRun) comparesTotals() bool {
	hasTotals := r.own.Form == roles.Executions || r.own.NetsReports()
	return hasTotals && r.mode() != query.IgnoreAmendments && r.own.Has(roles.Order)
}

// savedOrdersOfOpening returns the orders that were saved with the opening, or nil.
func (r *positionsRun) savedOrdersOfOpening() (*query.OrderCheckpoint, error) {
	if r.saved == nil || r.saved.Basis == nil || r.saved.Basis.Orders == nil || !r.view.hasGaps() {
		return nil, nil
	}
	return query.ParseOrderCheckpoint(r.saved.Basis.Orders)
}

// continueOrders lets the searches for repeats and missing fills see the saved orders. Call it before takeFills.
func (r *positionsRun) continueOrders(ctx context.Context) error {
	saved, err := r.savedOrdersOfOpening()
	if err == nil && saved != nil && r.comparesTotals() {
		r.own.Orders, err = r.from(r.view).History(ctx, saved, nil)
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
func (r *positionsRun) ordersToSave(ctx context.Context) ([]byte, error) {
	if !r.comparesTotals() || r.state.Others != nil { // a partition cannot save the busts that others have
		return nil, nil
	}
	cut := ends(&r.state.Opening)
	var err error
	if r.end.Until != nil {
		cut, err = r.view.cutAt(ctx, *r.end.Until)
		for i := range cut {
			cut[i] = min(cut[i], ends(&r.state.Opening)[i])
		}
	} else if r.state.End != nil {
		cut = r.state.End.Next
	}
	from, errFrom := r.savedOrdersOfOpening()
	if err = errors.Join(err, errFrom); err != nil {
		return nil, err
	}
	memory := r.memory.Step()
	defer memory.Reset()
	history, err := r.from(r.view).Within(memory).History(ctx, from, cut)
	if err != nil {
		return nil, err
	}
	defer history.Close()
	saved, err := history.Save(ctx)
	if err != nil {
		return nil, err
	}
	return saved.MarshalJSON()
}

// doubtUnsureFills doubts the positions with a fill of an order whose records were dropped.
func (r *positionsRun) doubtUnsureFills(ctx context.Context) {
	if r.own.Orders == nil {
		return
	}
	for i, snap := range r.view.Snapshots {
		if seqs := r.own.Orders.Unsure(i); seqs != nil {
			fills := query.And(query.In("seq", seqs...), r.isFill(), r.widened, r.before(r.end))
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

// doubtOutdated returns query.Environment.OnOutdated.
func (r *positionsRun) doubtOutdated() func(query.Outdated) {
	var mu sync.Mutex
	return func(o query.Outdated) {
		mu.Lock()
		defer mu.Unlock()
		d := positionDoubt{Account: anyCode, Cells: allCells, IsLasting: true,
			Reason: doubtf("record %d amends a fill whose position cannot be computed again", o.Seq)}
		if o.IsLate {
			d.Account, d.Symbol, d.Cells = o.Account, o.Instrument, moneyCells|lotFeeCells
			d.Reason = doubtf("record %d may precede fills that were dropped", o.Seq)
		} else if o.Fill != nil {
			d.Account, d.Symbol = r.keyOfFill(o.Fill)
		} else if symbol, isUnknown := r.amendments.SymbolOf(o.Amendment); isUnknown {
			d.Symbol = anyCode
		} else {
			d.Symbol = symbol
		}
		r.withhold(d)
	}
}

// keyOfFill returns the position of a record. The account is anyCode if the record has two.
func (r *positionsRun) keyOfFill(record []byte) (account, symbol uint64) {
	code := func(field string) uint64 {
		m, ok := r.schema.Member(field)
		if !ok {
			return 0
		}
		return uint64(m.Kind.Int(m.Bytes(record)))
	}
	if r.hasField(r.names.maker) {
		return anyCode, code(r.sym)
	}
	return code(r.names.taker), code(r.sym)
}
