package importer

import (
	"context"

	"github.com/RoaringBitmap/roaring/v2/roaring64"

	"example.com/ledger/importer/internal/source"
)

// An input is a file, with what the import has found out about it and has decided for it.
type input struct {
	*source.File

	// What the check found out.
	records uint64           // to be appended
	there   uint64           // rows whose keys the stream has
	left    roaring64.Bitmap // numbers, from 0, of good rows that are left out as duplicates
	sum     string           // SHA-256 of the content, uncompressed
	mapping string           // what the records are made by
	spooled bool             // the records are in the spool
	offset  uint64           // how many records precede them there
	extent  extent           // of the records

	index   int    // among the inputs
	content string // its ID, unless its name makes it another file
	id      string // under which the destination remembers it
	twin    bool   // a file of another partition has the same bytes
	plan    plan
}

// openInputs finds the files to import. Call closeAll when they are no longer read.
func (im *importer) openInputs(ctx context.Context) (inputs []input, closeAll func(), _ error) {
	paths, err := im.o.Preset.Expand(im.o.Paths)
	if err != nil {
		return nil, nil, err
	}
	all, err := source.OpenAll(ctx, paths, im.o.Stdin, im.o.Progress)
	if err != nil {
		return nil, nil, err
	}
	closeAll = func() {
		for _, f := range all {
			f.Close()
		}
	}
	im.o.sheets.Use(all)
	files := im.o.Preset.WithoutForeign(all, im.o.Note)
	if err := source.CheckSheet(files, im.o.Preset.Format.Sheet); err != nil {
		closeAll()
		return nil, nil, err
	}
	for i, f := range files {
		inputs = append(inputs, input{File: f, index: i})
	}
	return inputs, closeAll, nil
}

func filesOf(inputs []input) (files []*source.File) {
	for i := range inputs {
		files = append(files, inputs[i].File)
	}
	return files
}

// An inputReader reads the records of an input.
type inputReader struct {
	*source.Reader
	in *input
}

// open begins to read an input.
func (im *importer) open(in *input) (*inputReader, error) {
	r, err := source.Open(in.File, im.reading())
	if err != nil {
		return nil, err
	}
	return &inputReader{r, in}, nil
}

// reading returns all that package source needs to know of the import.
func (im *importer) reading() source.Config {
	c := source.Config{Preset: im.o.Preset, Schema: im.schema, Versions: im.versions, Dictionary: im.dict,
		Symbol: im.o.Symbol, Date: im.o.Date, Zone: im.o.Zone, Fold: im.o.Fold,
		SideWord: im.sideWord, Rejects: im.o.Rejects, Expect: im.stats.keys.expecting}
	if im.closings != nil {
		c.Close = im.closings.setSide
	}
	if im.judge != nil {
		c.FIX = &im.judge.logs
	}
	return c
}

// finish takes what a reader counted into the report.
func (im *importer) finish(r *inputReader) {
	s := r.Finish()
	r.in.mapping = r.Fingerprint
	im.report.Rounded += s.Rounded
	im.report.Composed = im.report.Composed || s.Composed
	im.report.Skipped += s.Skipped
	im.report.Rejected += s.Rejected
	im.report.Unused, im.report.Unfilled = s.Unused, s.Unfilled
	im.usedDate = im.usedDate || s.UsedDate
	im.usedZone = im.usedZone || s.UsedZone
	if im.o.Inferred != nil && im.o.Inferred.ShowSkipped != nil {
		im.o.Inferred.ShowSkipped(s.Groups)
	}
	if im.o.Inferred != nil && s.LeftOut != "" {
		im.o.Note("%s: rows left out: %s", r.in.Name, s.LeftOut)
	}
	for _, note := range s.Notes {
		im.o.Note("%s: %s", r.in.Name, note)
	}
}
