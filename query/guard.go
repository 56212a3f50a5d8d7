package query

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/stream"
)

// Positions, candles, bars and volume at price have no cell that could stay empty. So where a command would withhold a
// value or ask a question, they fail as a whole.

const seeNamedQueries = "the query of the same name in package store gives the rows that the records decide"

// guarded runs a trading query on the fills of q, and fails if its result is in doubt. needed and used are as for
// roles.Reading.Ask. run must use the options that it gets in place of o.
func guarded[T any](ctx context.Context, q *Query, o *AmendmentOptions, needed, used []string,
	run func(*Query, *AmendmentOptions) (T, error)) (none T, _ error) {
	if q.err != nil {
		return none, q.err
	}
	if q.env.ChecksFills {
		return run(q, o)
	}
	reading := roles.Read(q.resolver())
	if err := reading.Ask(needed, slices.Concat(used, q.by, q.pred.Pinned())); err != nil {
		return none, fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	fills, err := q.onlyFills(reading)
	if err != nil {
		return none, err
	}
	var cause string
	watched := *cmp.Or(o, q.pending, new(AmendmentOptions))
	if watched.OnAmendment == nil { // otherwise the caller judges them
		hasDropped := slices.ContainsFunc(q.snapshots(), func(v *stream.Snapshot) bool { return v.Oldest() > 0 })
		watched.OnAmendment = func(a Amendment) { cause = cmp.Or(cause, a.Doubt(hasDropped)) }
	}
	result, err := run(fills, &watched)
	if err == nil && cause == "" && watched.Mode != IgnoreAmendments {
		cause, err = q.firstDoubt(ctx, reading)
	}
	if err == nil && cause != "" {
		err = fmt.Errorf("%w: %s; %s", ErrIncomplete, cause, seeNamedQueries)
	}
	if err != nil {
		return none, err
	}
	return result, nil
}

// onlyFills returns a copy of q without the records that are no fills, unless its condition tells them apart itself.
func (q *Query) onlyFills(reading roles.Reading) (*Query, error) {
	fills, named := *q, q.pred.Fields()
	isChosen := slices.ContainsFunc(reading.Selectors, func(field string) bool { return slices.Contains(named, field) })
	switch {
	case reading.Form == roles.Reports:
		return fills.Where(Ne(reading.Field(roles.Quantity), 0)), nil
	case isChosen, len(reading.Selectors) == 0, reading.Form == roles.Fills, reading.Form == roles.Executions:
		return q, nil
	case reading.KnowsFillKinds():
		return fills.Where(oneOf(reading.Codes(roles.Kind), reading.FillKinds...)), nil
	}
	return nil, fmt.Errorf("%w: by the field %s, the records may be no fills; select the fills by that field with "+
		"Where, or declare that each record is one, with schema.HoldsFills", ErrInvalid, reading.Selectors[0])
}

// firstDoubt returns a cause for which the selected fills may not be those that have happened, or "".
func (q *Query) firstDoubt(ctx context.Context, reading roles.Reading) (string, error) {
	if reading.Form != roles.Executions && reading.Form != roles.Reports {
		return "", nil
	}
	orders, err := q.FillDoubts(ctx)
	if len(orders) > 0 {
		return orders[0].Note(), nil
	}
	if err != nil || reading.Form != roles.Executions {
		return "", err
	}
	isDoubted, err := q.hasStoredDoubts(ctx)
	if isDoubted {
		return "a FIX import has doubted some fills", nil
	}
	return "", err
}

// hasStoredDoubts reports whether an import has marked a selected fill, or has left a doubt in the dictionary.
func (q *Query) hasStoredDoubts(ctx context.Context) (bool, error) {
	if names := q.env.Names; names != nil {
		for code := range uint64(names.Len("session")) {
			text, _ := names.Text("session", code+1)
			if parts := fixrecord.EntryParts(text); len(parts) > 0 && parts[0] == fixrecord.DoubtEntry {
				return true, nil
			}
		}
	}
	if !q.hasRoomForFIXFlags() || (q.env.Names != nil && !q.hasMarksEntry()) {
		return false, nil
	}
	marks := int64(fixrecord.Duplicate|fixrecord.Unpriced) &^ fixrecord.Doubted
	marked, err := ParseWhere(q.s, fmt.Sprintf("%s >= %d && %[1]s & %[3]d != 0", q.role("flags").Name,
		int64(fixrecord.Doubted), marks))
	if err != nil {
		return false, err
	}
	return q.trades().ungrouped().Where(marked).selectsAny(ctx)
}
