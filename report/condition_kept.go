package report

import (
	"context"
	"fmt"
	"strings"

	"example.com/ledger/query"
)

// A following query may compute a round for each record, and its condition may have a list of 100,000 values. So it
// keeps a long condition for as long as nothing has changed that the parser has looked at.

const longCondition = 4 << 10 // bytes; parsing a shorter one costs little beside the round itself

type keptCondition struct {
	holds query.Pred
	basis string // see conditionBasis
}

// parseWhere returns the condition of the argument where.
func (x *execution) parseWhere(ctx context.Context) (query.Pred, error) {
	basis := x.conditionBasis(ctx) // first, so that a string that arrives meanwhile changes the next one
	if basis != "" && basis == x.kept.basis {
		return x.kept.holds, nil
	}
	holds, err := Condition{Where: x.args["where"]}.bind(x.scope(ctx))
	if err == nil {
		holds = x.onlyFills(holds)
		x.kept = keptCondition{holds, basis}
	}
	return holds, err
}

// conditionBasis describes what the meaning of the condition depends on: the schema, the meanings, the writers, of
// which another may have other codes, and the strings of the fields that it may name. It is "" if the condition is not
// to be kept.
func (x *execution) conditionBasis(ctx context.Context) string {
	where := x.args["where"]
	if len(where) < longCondition || !x.args.flag("follow") || x.joined != nil {
		return ""
	}
	d, err := x.source.Dictionary(ctx)
	if err != nil { // the parser reports it if it needs a string
		return ""
	}
	var basis strings.Builder
	fmt.Fprintln(&basis, x.roles().Revision())
	for _, snap := range x.view.Snapshots {
		end := snap.Position(snap.End())
		fmt.Fprintln(&basis, end.Lineage, end.Session)
	}
	for i := range x.schema.NumFields() {
		if f := x.schema.Field(i); strings.Contains(where, f.Name) {
			fmt.Fprintln(&basis, f, d.Has(f.Name), d.Len(f.Name))
		}
	}
	return basis.String()
}
