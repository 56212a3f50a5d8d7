package report

import (
	"fmt"
	"slices"

	"example.com/ledger/query"
)

// A checkpoint of positions is saved without a filter, and serves every filter that selects whole positions.

// selectKept removes the positions and the doubts of a checkpoint that the filter does not select.
func (r *positionsRun) selectKept() error {
	if !r.kept.isInUse || r.filterText == "" {
		return nil
	}
	account := r.names.taker
	if r.hasField(r.names.maker) { // cutAccountTerms has taken the terms that select accounts
		account = ""
	}
	for _, field := range r.where.pred.Fields() {
		if field != account && field != r.sym {
			return fmt.Errorf("%w has whole positions, so --where can select only accounts and symbols, not %s", ErrState,
				field)
		}
	}
	where, err := r.filter(r.where.pred)
	if err != nil {
		return err
	}
	record := make([]byte, r.schema.Width())
	excludes := func(key positionKey) bool {
		for field, code := range map[string]uint64{account: key.account, r.sym: key.instrument} {
			if index, ok := r.schema.Index(field); ok {
				_ = r.schema.PutBits(record, index, int64(code)) // the code came from that field
			}
		}
		return !where.Match(record)
	}
	isExcluded := func(p query.Position) bool { return excludes(keyOf(p)) }
	r.saved.Positions = slices.DeleteFunc(r.saved.Positions, isExcluded)
	basis := r.saved.Basis
	for i := range basis.Chain {
		basis.Chain[i].Positions = slices.DeleteFunc(basis.Chain[i].Positions, isExcluded)
	}
	basis.Doubts = slices.DeleteFunc(basis.Doubts, func(d positionDoubt) bool {
		return d.Account != anyCode && d.Symbol != anyCode && excludes(positionKey{d.Account, d.Symbol})
	})
	return nil
}

// checkKeptDay refuses a trading day that may have begun within a checkpoint. The field day of a dropped fill can be
// that after its date.
func (r *positionsRun) checkKeptDay() error {
	if !r.kept.isInUse || r.start.Day <= 0 {
		return nil
	}
	begins := r.midnight(r.start, 1)
	if r.dayField() != "" {
		begins = r.midnight(r.start, 0)
	}
	if r.saved.Latest >= begins && r.view.hasGaps() {
		return errIncludesPeriod
	}
	return nil
}
