package report

import (
	"context"
	"errors"
	"fmt"
	"math"

	"example.com/ledger/query"
)

// Positions may begin from a statement, or from positions that were saved.

func (r *positionsRun) readOpening() (err error) {
	r.doubted, r.restated = map[positionKey][]positionDoubt{}, map[positionKey]int64{}
	if !r.hasOpening() {
		return nil
	}
	r.names.Dictionary = r.names.Clone()
	r.execution.names = r.names.Dictionary
	if r.args.isStatement() {
		r.statement, err = r.readStatement(r.names, r.instruments)
		return err
	}
	now := r.state
	if r.kept.isInUse { // see selectKept
		now.Where = ""
	}
	if r.saved, err = loadOpening(r.execution, now); err != nil {
		return err
	}
	if err := r.saved.checkPeriod(r.since); err != nil {
		return err
	}
	if err := r.recode(); err != nil {
		return err
	}
	if err := r.checkBasis(); err != nil || !r.kept.isInUse {
		return err
	}
	if r.saved.Basis == nil {
		return fmt.Errorf("%w lacks its basis", ErrState)
	}
	return r.view.showLater(r.saved.Basis.Later, true, true)
}

// useStatement makes the statement stand for all records before the selection of q. See passReplacedGaps for failure.
func (r *positionsRun) useStatement(ctx context.Context, q *query.Query) (failure func() error, _ error) {
	selected, err := r.filter(r.holds)
	if err != nil {
		return nil, err
	}
	if first := selected.FirstTime(); first != math.MinInt64 {
		r.statementEnd = &first
	}
	if err := r.watchLateRecords(ctx, q); err != nil {
		return nil, err
	}
	return r.passReplacedGaps(q)
}

func (r *positionsRun) useSaved(ctx context.Context, q *query.Query) {
	if others := r.around[streamOf(r.view)].others; others != nil {
		env := q.Environment()
		env.Others, env.OthersOpened = others.Snapshots, r.saved.Others
	}
	r.doubtFillsOfStatement(ctx)
}

// bindOpening sets the opening positions that the condition selects.
func (r *positionsRun) bindOpening(ctx context.Context) (err error) {
	r.fillFilter = r.onlyFills(r.where.pred)
	if r.kept.isInUse {
		if err := errors.Join(r.selectKept(), r.checkKeptDay()); err != nil {
			return err
		}
		r.doubtRestatedLateFills(ctx)
	}
	if r.saved != nil {
		err = r.saved.checkRules(ctx, r.execution, r.options, r.names.accountNames)
		r.options.Opening = &r.saved.Opening
		return err
	}
	selected, err := r.filter(r.holds)
	if err != nil || r.statement == nil {
		return err
	}
	if err := r.dateStatement(ctx); err != nil {
		return err
	}
	if err := r.checkPlaceOfLots(ctx); err != nil {
		return err
	}
	r.options.Opening, err = r.statement.opening(selected)
	for _, d := range r.statement.doubts {
		r.withhold(d)
	}
	return err
}
