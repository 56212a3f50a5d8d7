package importer

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"example.com/ledger/dictionary"
	engine "example.com/ledger/importer/internal/importer"
	"example.com/ledger/importer/internal/infer"
	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// inferAndRun imports with the options that the files and the stream suggest.
func (o Options) inferAndRun(ctx context.Context, db *store.Store, name string,
	given source.Settings, recognized engine.Recognized) (importing.Report, error) {
	if err := o.check(given); err != nil {
		return importing.Report{}, optionError(name, err)
	}
	dest, err := destination(ctx, db, name)
	if err != nil {
		return importing.Report{}, err
	}
	dest.Files = recognized.Stored()
	plan, resolved, err := o.infer(ctx, name, given, dest, recognized)
	// The later rows of a stored file may have decided something that the stream does not remember, such as a filter.
	if len(dest.Files) > 0 && (err != nil || plan.ComparesFiles || !engine.ReadsAsBefore(ctx, db, name, resolved)) {
		dest.Files = nil
		plan, resolved, err = o.infer(ctx, name, given, dest, recognized)
	}
	if err != nil {
		return importing.Report{}, err
	}
	if err := askAboutRejects(ctx, db, name, plan, resolved); err != nil {
		return importing.Report{}, err
	}
	notes := append(plan.Notes, plan.Unused)
	consent := importing.Unasked
	if plan.Table != nil && given.Confirm != nil {
		review := newReview(ctx, db, name, plan, resolved)
		if err := given.Confirm(review); err != nil {
			return importing.Report{}, markTrades(err, plan)
		}
		notes, consent = nil, review.Consent
	}
	for _, text := range append(notes, importing.CommandNote+plan.Command) {
		if o.Note != nil && text != "" {
			o.Note(text)
		}
	}
	resolved.Inferred = &engine.Inferred{Field: importing.MemoryField, Remember: plan.Remember[consent],
		AsBefore: plan.AsBefore, IsAccepted: consent == importing.Accepted, IsChecked: plan.Table != nil}
	r, err := engine.Into(ctx, db, name, resolved)
	if plan.Table != nil { // a note has named them
		r.Unused = nil
	}
	return r, markTrades(err, plan)
}

func (o Options) infer(ctx context.Context, name string, given source.Settings, dest infer.Destination,
	recognized engine.Recognized) (infer.Plan, engine.Options, error) {
	plan, err := infer.Infer(ctx, given, o.Files, dest)
	if err != nil {
		return plan, engine.Options{}, err
	}
	resolved, err := o.resolve(plan.Settings)
	if err != nil {
		return plan, resolved, optionError(name, err)
	}
	resolved.Recognized = recognized
	return plan, resolved, nil
}

// askAboutRejects refuses to store a list of trades without its bad rows, until the user has seen those.
func askAboutRejects(ctx context.Context, db *store.Store, name string, plan infer.Plan, o engine.Options) error {
	if plan.AskAboutRejects == nil || o.Rejects == nil || o.DryRun {
		return nil
	}
	var first firstRejects
	o.DryRun, o.Rejects, o.Note, o.Progress = true, &first, nil, nil
	r, err := engine.Into(ctx, db, name, o)
	if err != nil || r.Rejected == 0 {
		return err
	}
	return plan.AskAboutRejects(r.Rejected, first)
}

// firstRejects describes the first few lines of a file of rejects.
type firstRejects []string

// Write takes one line.
func (f *firstRejects) Write(line []byte) (int, error) {
	const shownMax = 5
	if len(*f) == shownMax {
		return len(line), nil
	}
	var bad struct {
		Row   int
		Error string
	}
	err := json.Unmarshal(line, &bad)
	*f = append(*f, fmt.Sprintf("row %d: %s", bad.Row, bad.Error))
	return len(line), err
}

// markTrades tells the error of a row whether positions depend on that row.
func markTrades(err error, plan infer.Plan) error {
	if wrong, ok := errors.AsType[*source.RowError](err); ok {
		wrong.AmongTrades = plan.HasPositions
	}
	return err
}

// check refuses invalid options. Without a preset, it checks those that every preset takes.
func (o Options) check(s source.Settings) error {
	if s.Preset == "" {
		if err := infer.CheckAccepted(s.Accept); err != nil {
			return err
		}
		s = source.Settings{Preset: "csv", TimeColumn: "ts", Values: s.Values, Ticks: s.Ticks,
			Only: s.Only, Skip: s.Skip, Change: s.Change, Empty: s.Empty,
			Delimiter: s.Delimiter, Shape: s.Shape}
	}
	_, err := o.resolve(s)
	return err
}

func destination(ctx context.Context, db *store.Store, name string) (infer.Destination, error) {
	s, err := db.Open(ctx, name, store.OpenOptions{})
	if errors.Is(err, stream.ErrNotFound) {
		return infer.Destination{}, nil
	}
	if err != nil {
		return infer.Destination{}, err
	}
	defer s.Close()
	d, err := s.DictionaryOnDemand(ctx)
	if err != nil {
		return infer.Destination{}, fmt.Errorf("%s: %w", name, err)
	}
	dest := infer.Destination{History: s.Versions(), HasRecords: mayHaveRecords(ctx, s)}
	for _, m := range dest.History.Newest().Schema.Members() {
		if d.Has(m.Name) {
			dest.Strings = append(dest.Strings, m.Name)
		}
	}
	const namesMax = 2048 // which a server sends at once
	meanings := roles.Resolver{History: dest.History, Schema: dest.History.Newest().Schema}
	dest.Names = map[string][]string{}
	for _, field := range []string{meanings.Field(roles.Symbol), meanings.Field(roles.Account)} {
		if d.Len(field) <= namesMax {
			dest.Names[field] = stringsOf(d, field)
		}
	}
	dest.Memory = stringsOf(d, importing.MemoryField)
	return dest, d.Err()
}

func stringsOf(d *dictionary.Dictionary, field string) (texts []string) {
	for code := range d.Len(field) {
		text, _ := d.Text(field, uint64(code)+1)
		texts = append(texts, text)
	}
	return texts
}

// mayHaveRecords is true if the caller may not read the stream, as with only the role append.
func mayHaveRecords(ctx context.Context, s *store.Stream) bool {
	parts, err := s.Parts(ctx)
	for _, part := range parts {
		if end, err := part.Locate(ctx, store.Start{End: true}); err != nil || end > 0 {
			return true
		}
	}
	return err != nil
}
