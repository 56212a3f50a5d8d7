package query

import (
	"context"
	"fmt"

	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// CheckStandardCodes returns ErrInvalid if d gives a field of sides or kinds other codes than package
// shapes, which positions, books and volume by side rely on. meaning is "side" or "kind". d may be nil.
func CheckStandardCodes(d Dictionary, field, meaning string) error {
	if d == nil {
		return nil
	}
	for code := range uint64(d.Len(field)) + 1 {
		text, ok := d.Text(field, code)
		standard, named := shapes.ParseCode(meaning, text)
		if ok && (named && standard != code || !named && code < uint64(len(shapes.NamesOf(meaning)))) {
			return fmt.Errorf("%w: the field %s holds strings, such as %.40q, and not the standard codes of a %s; "+
				"convert a copy: ledgerctl create NEW --like OLD, then ledgerctl dump OLD | ledgerctl append NEW, "+
				"with --learn for the other fields that have strings", ErrInvalid, field, text, meaning)
		}
	}
	return nil
}

// checkSideNumbers refuses records whose sides follow another convention, such as 1 and 2 in FIX, or 1 and -1. They
// look like a stream that has sales and unknown sides, but no purchase. Records without a quantity say nothing:
// a halt has no side, and a program may leave that of a cancel unset.
func (q *Query) checkSideNumbers(ctx context.Context, side, quantity string) error {
	if q.holdsExecutions() { // a sender may well report only sales and crosses
		return nil
	}
	sized := Ne(quantity, 0)
	if _, _, buys := q.findAny(ctx, And(sized, Eq(side, int(shapes.Buy))), side); buys {
		return nil
	}
	seq, value, unknown := q.findAny(ctx, And(q.pred, sized, Ne(side, int(shapes.Sell))), side)
	if !unknown {
		return nil
	}
	if _, _, sells := q.findAny(ctx, Eq(side, int(shapes.Sell)), side); !sells {
		return nil
	}
	return fmt.Errorf("%w: record %d has side %v and none has 0, so 1 may not mean sell; import the file with a table, "+
		"as in side=COLUMN:{1=buy,2=sell}, or confirm it with --where 'side in [0, 1]'", ErrInvalid, seq, value)
}

// findAny returns a field of the last record of some snapshot for which p holds, whatever the query's condition.
// It passes over what it cannot read, which is for the query itself to report.
func (q *Query) findAny(ctx context.Context, p Pred, field string) (stream.Seq, Value, bool) {
	for _, v := range q.snapshots() {
		for rows, err := range From(v).Where(p).Reverse().Limit(1).Rows(ctx, field) {
			if err == nil {
				return rows.Seq(0), rows.At(0, 0), true
			}
		}
	}
	return 0, Value{}, false
}
