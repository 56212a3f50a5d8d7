package importer

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/jsonfile"
	"example.com/ledger/stream"
)

// sendStaged appends the checked inputs from the spool to a set or a server.
func (im *importer) sendStaged(ctx context.Context, inputs []input) error {
	if !im.spool.rewind() {
		return errors.New("the checked records cannot be kept in a temporary file: free some space, or set TMPDIR")
	}
	parts, err := im.dest.Parts(ctx)
	if err != nil {
		return err
	}
	s := &sender{im: im, layout: im.dest.Layout()}
	for _, part := range parts {
		s.targets = append(s.targets, part)
	}
	if im.o.Dedupe {
		s.expected = make([]stream.Seq, len(parts)) // a new stream or partition must be empty
		copy(s.expected, im.compared)
	}
	interned := false
	s.encode = func(rows []byte) error {
		if !interned { // in one step, because each step rewrites the dictionary
			if err := im.encoder.CommitAll(ctx, im); err != nil {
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
	for i := range inputs {
		if err := s.sendUnlessImported(ctx, &inputs[i], direct.find(inputs[i].sum)); err != nil {
			return err
		}
	}
	if len(im.o.Ticks) > 0 {
		if err := s.encode(nil); err != nil {
			return err
		}
	}
	if err := im.dest.Sync(ctx); !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	return nil // an older server: each batch is already as durable as the stream promises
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

// sendUnlessImported sends an input, except if its position in imports.json, old, settles the matter.
func (s *sender) sendUnlessImported(ctx context.Context, in *input, old *position) error {
	im := s.im
	complete := old != nil && old.Done == old.Records
	switch {
	case !in.once && wasCut(old) && !im.o.Again && !im.o.Dedupe:
		return fmt.Errorf("%s: %w", in.name, errCut)
	case in.once, old == nil, wasCut(old), complete && im.o.Again, !complete && im.o.Dedupe:
		return s.send(ctx, in, old != nil)
	case !complete:
		return fmt.Errorf("%s: its import into the stream's directory was interrupted: "+
			"finish it there, or use --dedupe to append only the missing rows", in.name)
	}
	if err := im.sameWay(in, old); err != nil {
		return err
	}
	im.alreadyThere(in, old.Records)
	return im.discardSpooled(in)
}

// sameWay refuses an input that gave other records when it was imported before.
func (im *importer) sameWay(in *input, old *position) error {
	if old.Mapping == in.mapping && (old.Records == in.records || im.o.Dedupe) {
		return nil
	}
	return fmt.Errorf("%s was imported before in another way: %s; with --again, once that import is complete, "+
		"it is appended once more", in.name, old.Mapping)
}

// alreadyThere reports an input that an earlier import has appended completely.
func (im *importer) alreadyThere(in *input, count uint64) {
	place := "stream"
	if im.report.Spread {
		place = "partitions"
	}
	im.report.There += count
	im.o.Note("%s is in the %s already: %d records; --again appends them once more", in.name, place, count)
}

// discardSpooled moves the spool past an input.
func (im *importer) discardSpooled(in *input) error {
	if !in.spooled {
		return nil
	}
	return im.spool.skip(in.records, im.width)
}
