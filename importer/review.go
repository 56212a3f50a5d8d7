package importer

import (
	"context"
	"io"
	"slices"
	"strings"

	engine "example.com/ledger/importer/internal/importer"
	"example.com/ledger/importer/internal/infer"
	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/store"
)

// typeSuffix is the part of a mapping that does not change a value.
var typeSuffix = lazyregexp.New(`:(\d+|text|side|char\d+)$`)

// newReview describes the plan of a table.
func newReview(ctx context.Context, db *store.Store, name string, plan infer.Plan, o engine.Options) *importing.Review {
	s := plan.Settings
	r := &importing.Review{Table: *plan.Table, Notes: plan.Notes, Unused: plan.Unused, IsNew: plan.IsNew,
		IsUnconfirmed: plan.IsUnconfirmed, HasFilters: len(s.Skip)+len(s.Only) > 0,
		Command: plan.Command, Lists: plan.Lists, Keep: plan.Keep}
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
	r.Try = func(whole bool) importing.Trial {
		o.Inferred = &engine.Inferred{Field: importing.MemoryField, Side: r.Field(roles.Side), AsBefore: plan.AsBefore}
		return try(ctx, db, name, o, func(records int) bool { return !whole && (records == 2 || !plan.HasPositions) })
	}
	return r
}

// try converts the records as the import will. It ends early if the number of records to show is enough.
func try(ctx context.Context, db *store.Store, name string, o engine.Options,
	isEnough func(records int) bool) (t importing.Trial) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	o.DryRun, o.Note, o.Progress = true, nil, nil
	if o.Rejects != nil {
		o.Rejects = io.Discard
	}
	o.Inferred.Show = func(record []importing.Cell) {
		t.Records = append(t.Records, record)
		if isEnough(len(t.Records)) {
			stop()
		}
	}
	o.Inferred.ShowSkipped = func(groups []importing.SkippedRows) {
		for _, group := range groups {
			i := slices.IndexFunc(t.Skipped, func(other importing.SkippedRows) bool {
				return other.Column == group.Column && other.Value == group.Value
			})
			if i < 0 {
				t.Skipped = append(t.Skipped, group)
			} else {
				t.Skipped[i].Count += group.Count
			}
		}
	}
	if _, err := engine.Into(ctx, db, name, o); ctx.Err() == nil {
		t.Err = err
	}
	return t
}
