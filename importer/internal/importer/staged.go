package importer

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/format/jsonfile"
	"example.com/ledger/stream"
)

var errSpool = errors.New("the checked records cannot be kept in a temporary file: free some space, or set TMPDIR")

// sendStaged appends the checked inputs from the spool to a set or a server.
func (im *importer) sendStaged(ctx context.Context, inputs []input) error {
	if im.sideWord != nil && (im.sideWord.Load() || im.o.Preset.ConvertsSides()) {
		_ = im.dest.DeclareSides(ctx) // after a failure, a query asks
	}
	parts, err := im.dest.Parts(ctx)
	if err != nil {
		return err
	}
	if im.guard == nil { // the import may have created the stream
		im.guard = codeguard.New(codeguard.SourceOf(im.dest.Source()), im.schema)
		im.encoder.SetGuard(im.guard)
	}
	s := &sender{im: im, layout: im.dest.Layout(), guard: im.guard}
	for _, part := range parts {
		s.targets = append(s.targets, part)
	}
	if im.o.Dedupe {
		s.expected = make([]stream.Seq, len(parts)) // a new stream or partition must be empty
		copy(s.expected, im.compared)
	}
	interned := false
	s.encode = func(rows []byte) error {
		if !interned { // all at once, so that a refusal leaves none
			if err := im.commitStrings(ctx); err != nil {
				return err
			}
			interned = true
		}
		return im.encoder.Commit(ctx, im, rows)
	}
	direct, err := im.directImports(ctx)
	if err != nil {
		return err
	}
	im.report.Spread = s.layout.Partitions > 0
	if err := (planner{im: im, listed: direct, sender: s}).plan(ctx, inputs); err != nil {
		return err
	}
	for i := range inputs {
		if err := s.send(ctx, &inputs[i]); err != nil {
			return err
		}
	}
	if im.mustStoreEntries() {
		if err := s.encode(nil); err != nil {
			return err
		}
	}
	return im.dest.Sync(ctx)
}

// storedCodes returns a function that replaces provisional codes with those that other clients have stored since the
// import began. It adds no string: a stored batch has only strings that the destination knows.
func (im *importer) storedCodes(ctx context.Context) (func(rows []byte) error, error) {
	if im.direct || maps.Equal(im.texts, im.dict.Lens()) {
		return func([]byte) error { return nil }, nil
	}
	now, err := im.dest.Dictionary(ctx)
	if err != nil {
		return nil, err
	}
	return func(rows []byte) error {
		for i, f := range im.schema.Fields() {
			known := uint64(im.texts[im.dict.OriginalName(f.Name)])
			for record := range slices.Chunk(rows, im.width) {
				provisional := im.schema.Uint(record, i)
				if provisional <= known {
					continue
				}
				text, isNew := im.dict.Text(f.Name, provisional)
				if code, stored := now.Number(f.Name, text); isNew && stored {
					_ = im.schema.PutUint(record, i, code) // a code that does not fit is in no stored batch
				}
			}
		}
		return nil
	}, nil
}

// InternEntries stores entries in the destination. A cluster below format level 4 gets no ticks.
func (im *importer) InternEntries(ctx context.Context, field string, entries []dictionary.Entry) ([]uint64, error) {
	codes, err := im.dest.InternEntries(ctx, field, entries)
	if len(im.o.Ticks) == 0 || !errors.Is(err, errors.ErrUnsupported) {
		return codes, err
	}
	im.o.Note("--tick checks these files only: %v", err)
	entries = slices.Clone(entries)
	for i := range entries {
		entries[i].Tick = ""
	}
	return im.dest.InternEntries(ctx, field, entries)
}

// directImports returns the positions that imports into the destination's directory have left.
func (im *importer) directImports(ctx context.Context) (*positions, error) {
	files, err := im.dest.Imports(ctx)
	all := &positions{}
	for _, content := range files {
		if len(content) == 0 {
			continue
		}
		var p positions
		if err := jsonfile.Decode(PositionFile, content, &p); err != nil {
			return nil, err
		}
		all.Imports = append(all.Imports, p.Imports...)
	}
	return all, err
}

// sameWay refuses an input that gave other records when it was imported before.
func (im *importer) sameWay(in *input, old *position) error {
	isAsBefore := im.o.Inferred != nil && im.o.Inferred.AsBefore
	isSame := old.Mapping == in.mapping || isAsBefore
	if isSame && (old.Records == in.records || im.o.Dedupe) {
		return nil
	}
	if im.judge != nil {
		return fmt.Errorf("%s was imported before in another way: %s; --again appends the executions that the stream "+
			"lacks; a stream without remembered rules needs the same mappings as before", in.Name, old.Mapping)
	}
	if isSame && old.Records < in.records {
		return fmt.Errorf("%s was imported before in another way, which stored %d of its %d rows: --dedupe appends "+
			"only those that the stream lacks; %s", in.Name, old.Records, in.records, correctionAdvice)
	}
	return fmt.Errorf("%s was imported before in another way: %s; %s", in.Name, old.Mapping, correctionAdvice)
}

// alreadyThere reports an input that an earlier import has appended completely.
func (im *importer) alreadyThere(in *input, count uint64) {
	place := "stream"
	if im.report.Spread {
		place = "partitions"
	}
	im.report.There += count
	again := "--again appends them once more"
	if im.judge != nil {
		again = "--again appends those that have since been removed"
	}
	im.o.Note("%s is in the %s already: %d records; %s", in.Name, place, count, again)
}
