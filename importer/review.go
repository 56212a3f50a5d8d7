package importer

import (
	"context"
	"io"
	"regexp"
	"slices"
	"strings"

	engine "example.com/ledger/importer/internal/importer"
	"example.com/ledger/importer/internal/infer"
	"example.com/ledger/internal/roles"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/store"
)

// typeSuffix is the part of a mapping that does not change a value.
var typeSuffix = regexp.MustCompile(`:(\d+|text|side|char\d+)$`)

// newReview describes the plan of a table.
func newReview(ctx context.Context, db *store.Store, name string, plan infer.Plan, o engine.Options) *importing.Review {
	s := plan.Settings
	r := &importing.Review{Table: *plan.Table, Notes: plan.Notes, Unused: plan.Unused, IsNew: plan.IsNew,
		HasDoubts: plan.HasDoubts}
	time := slices.DeleteFunc([]string{s.DateColumn, s.TimeColumn, s.Values.TimeFormat, s.Values.Zone},
		func(part string) bool { return part == "" })
	r.Sources = map[string]string{"ts": strings.Join(time, ", "), r.Field(roles.Symbol): s.Symbol}
	if s.Values.SignedQty {
		r.Sources[r.Field(roles.Side)] = "the quantity's sign"
	}
	for _, pair := range slices.Concat(s.Maps, s.Sets) {
		field, spec, _ := strings.Cut(pair, "=")
		r.Sources[field] = typeSuffix.ReplaceAllString(spec, "")
	}
	r.Records = func() (records [][]importing.Cell) {
		if len(s.Skip) > 0 {
			r.Notes = append(r.Notes, "rows to skip: "+strings.Join(s.Skip, "; "))
		}
		// A dry run converts the records as the import will, and ends as soon as it has both sides.
		ctx, stop := context.WithCancel(ctx)
		defer stop()
		o.DryRun, o.Again, o.Dedupe, o.Note, o.Progress = true, true, false, nil, nil
		o.Inferred = &engine.Inferred{Field: infer.MemoryField, Side: r.Field(roles.Side)}
		o.Inferred.Show = func(record []importing.Cell) {
			records = append(records, record)
			if len(records) == 2 || !plan.HasPositions {
				stop()
			}
		}
		if o.Rejects != nil {
			o.Rejects = io.Discard
		}
		if _, err := engine.Into(ctx, db, name, o); err != nil && ctx.Err() == nil {
			r.Notes, r.HasDoubts = append(r.Notes, "the import would fail: "+err.Error()), true
		}
		return records
	}
	return r
}
