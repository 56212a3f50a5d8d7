// Package importer appends the records that package source reads from files to a stream, exactly once.
//
// Nothing of any file is appended where a row is wrong: a new stream gets its name once all of them are in it,
// and one that is there gets them once all are checked. What can't be read twice, such
// as standard input, is appended as it comes.
//
// How far each file has come is kept next to the stream, so that an import that
// was killed goes on where it ended, and a file is not appended twice: see
// position. A set or a server receives numbered batches instead: see sender.
package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"example.com/ledger/dictionary"
	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/host"
	"example.com/ledger/internal/text/importing"
	textinput "example.com/ledger/internal/text/records"
	"example.com/ledger/internal/text/walltime"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// Options say what to import. Paths and Preset are needed.
type Options struct {
	Dir    string   // of the stream, if it is local; Into sets it
	Paths  []string // of files, in the order in which they are appended; "-" is Stdin
	Stdin  io.Reader
	Preset source.Preset

	Schema *schema.Schema // of a stream that is made; nil for the preset's own. One that is there keeps its own
	Stream stream.Options // of a stream that is made; its Schema doesn't count
	// SameSchema refuses a stream that is there with another Schema.
	SameSchema bool
	// DurabilityGiven reports an existing stream whose durability differs from that of Stream.
	DurabilityGiven bool

	Symbol string            // of all rows, where the file doesn't name one in each
	Date   string            // the day of times of day, as in 2012-06-21
	Zone   *time.Location    // of times without one; nil for the preset's
	Fold   walltime.Fold     // decides the hour that its clocks show twice
	Ticks  map[string]string // steps of prices, by symbol: a price between two is refused

	DryRun  bool
	Again   bool      // append files that were imported before once more
	Dedupe  bool      // leave out rows whose key another row, or a record of the stream, has
	Rejects io.Writer // nil to stop at a bad row; else bad rows go here, as JSON lines

	Inferred   *Inferred // nil if the user has named the preset
	Recognized Recognized

	overrides      source.Overrides // of a schema that the files determine
	sheets         *source.Sheets   // may be nil
	acceptsOverlap bool             // rows that cannot be compared with the stream are appended

	spoolMax int64 // for tests; 0 is the constant
	twice    bool  // check all files before anything is appended, also for a new stream

	onlyMappings bool // see ReadsAsBefore

	Progress func(bytes int64)           // told of bytes read; may be nil
	Note     func(text string, a ...any) // told of what isn't an error; may be nil
}

// A Report says what an import did, or would do.
type Report = importing.Report

// errChanged: a file is another one than when it was checked.
var errChanged = errors.New("the file has changed since it was checked")

// An importer is one run.
type importer struct {
	db      *store.Store
	name    string
	dest    *store.Stream      // nil while it does not exist
	direct  bool               // a plain stream in a directory, whose files the import writes itself
	encoder *textinput.Encoder // of dict, unless direct
	guard   *codeguard.Guard   // of encoder

	o        Options
	schema   *schema.Schema
	versions source.Versions
	meanings *schema.Meanings // of a stream that is made
	// hasStringsAsSide says that this stream is a plain table, whose field side has words such as debit.
	sideWord         *atomic.Bool // see source.Config
	hasStringsAsSide bool

	width  int
	dict   *dictionary.Dictionary
	texts  map[string]int   // how many the dictionary on disk had of each field
	end    stream.Seq       // of the stream when the dictionary was read
	known  *known           // the stream's keys; nil if there are none, or no key
	local  *stream.Snapshot // may be nil; see openLocal
	report Report
	stats  stats
	spool  *spool
	rows   []byte // records read and not yet appended

	compared []stream.Seq // by partition: --dedupe knows the records below
	deduper  deduper
	lookup   *keyLookup // nil if known needs no more keys
	removed  removals
	closings *closings // nil unless a change has the direction close
	judge    *fixJudge // nil unless the preset is fix

	appendTime bool // the stream replaces the time of each record
	planned    bool // the inputs were checked for overlaps

	usedDate, usedZone bool // a time had none of its own

	growing map[string]bool // the fields that warnOfGrowth has warned of
}

// Into appends the rows of files to a stream of db. What went before an error is in the Report.
//
// A wrong row is a *RowError, unless Rejects takes it. Where the files need no
// append, because an earlier run has done it, that is no error.
func Into(ctx context.Context, db *store.Store, name string, o Options) (Report, error) {
	r, err := run(ctx, db, name, o)
	if errors.Is(err, errTwice) {
		o.twice = true
		r, err = run(ctx, db, name, o)
	}
	for attempt := 1; attempt < attemptsMax && o.mayRepeat(r, err); attempt++ {
		earlier := r
		r, err = run(ctx, db, name, o)
		r.Continue(earlier)
	}
	return r, err
}

func run(ctx context.Context, db *store.Store, name string, o Options) (Report, error) {
	im := &importer{db: db, name: name, o: o, deduper: deduper{days: map[int64]bool{}}, growing: map[string]bool{}}
	if im.o.Note == nil {
		im.o.Note = func(string, ...any) {}
	}
	im.spool = &spool{max: math.MaxInt64}
	if im.o.Dir, im.direct = host.Locate(db, name); im.o.Dir != "" {
		im.spool.dir = filepath.Dir(filepath.Clean(im.o.Dir))
	}
	if im.direct {
		im.spool.max = cmp.Or(o.spoolMax, spoolMax)
	}
	err := im.run(ctx)
	if err == nil && im.direct {
		im.reviewGrowth()
	}
	if err == nil && im.dict != nil && im.schema != nil {
		im.warnOfOtherCase()
	}
	if err == nil && im.judge != nil {
		for _, note := range im.judge.notes() {
			im.o.Note("%s", note)
		}
	}
	if im.judge != nil {
		err = cmp.Or(err, im.judge.close())
	}
	if im.dest != nil {
		err = cmp.Or(err, im.dest.Close())
	}
	im.stats.into(&im.report)
	return im.report, errors.Join(err, im.spool.close(), im.known.close(), im.closeLocal())
}

func (im *importer) run(ctx context.Context) error {
	inputs, closeAll, err := im.openInputs(ctx)
	if err != nil {
		return err
	}
	defer closeAll()
	im.report.Inputs = len(inputs)
	im.report.Once = slices.ContainsFunc(inputs, func(in input) bool { return in.Once })
	if err := im.resolve(ctx, inputs); err != nil {
		return err
	}
	if im.o.onlyMappings {
		return im.compareMappings(inputs)
	}
	if err := im.findClosings(ctx, inputs); err != nil {
		return err
	}
	if im.direct && im.fresh(inputs) {
		return im.create(ctx, inputs)
	}
	if err := im.lookup.prefetch(ctx, inputs); err != nil {
		return err
	}
	for i := range inputs {
		if in := &inputs[i]; !in.Once || im.o.DryRun || !im.direct {
			if err := im.check(ctx, in); err != nil {
				return err
			}
		}
	}
	if !im.report.Once || im.o.DryRun || !im.direct {
		if err := im.useless(); err != nil {
			return err
		}
	}
	if im.dest == nil || im.o.DryRun {
		if err := (planner{im: im, listed: &positions{}}).plan(ctx, inputs); err != nil || im.o.DryRun {
			return err
		}
	}
	return im.store(ctx, inputs)
}

// store appends the checked inputs, and creates the stream if there is none.
func (im *importer) store(ctx context.Context, inputs []input) error {
	if !im.direct && !im.spool.complete() {
		return errSpool
	}
	created, err := im.ensure(ctx)
	if err != nil {
		return err
	}
	if !im.direct {
		return im.sendStaged(ctx, inputs)
	}
	unused := false
	err = host.Exclusively(im.dest, func(s *stream.Stream) error {
		s, err := s.WithSchema(im.schema)
		if err != nil {
			return err
		}
		err = im.write(ctx, s, inputs)
		unused = created && s.Cursors().Appended == 0
		return err
	})
	if err == nil && im.report.Once {
		err = im.useless() // which only shows once a pipe has ended
	}
	if err != nil && unused && ctx.Err() == nil { // a pipe has failed before its first record
		err = errors.Join(err, im.remove(ctx))
	}
	return err
}

// resolve finds the schema and the dictionary of the stream, or of the one to be made.
func (im *importer) resolve(ctx context.Context, inputs []input) error {
	if err := im.inspect(ctx, inputs); err != nil {
		return err
	}
	if !im.direct {
		im.encoder = textinput.NewEncoder(im.schema, im.dict)
		im.encoder.SetGuard(im.guard)
		im.dict = im.encoder.Draft()
	}
	if im.o.Preset.IsFIX() {
		im.judge = newFIXJudge(im)
	}
	im.width = im.schema.Width()
	im.report.Unit = im.schema.Unit()
	im.stats.init(im.schema, im.o.Preset.Key)
	im.stats.findFields(im.versions)
	im.stats.labels = im.labelFields()
	switch keyless := im.o.Dedupe && im.stats.keys == nil; {
	case keyless && len(im.o.Preset.Key) > 0:
		return fmt.Errorf("the key %q is not up to %d fields of the stream: name them with --key, as in trade,sym",
			im.o.Preset.Key, keyFields)
	case keyless && im.appendTime:
		return errors.New("the stream replaces times, so --dedupe needs a key: name its fields with --key")
	}
	im.texts = im.dict.Lens()
	return im.addEntries(im.dict)
}

// newSchema is that of a stream that is made.
func (im *importer) newSchema(inputs []input) (*schema.Schema, error) {
	if im.o.Schema != nil {
		return im.o.Schema, nil
	}
	return im.o.Preset.SchemaFor(filesOf(inputs), im.o.overrides)
}

// ticks puts the steps that were given into the dictionary.
func (im *importer) ticks(d *dictionary.Dictionary) error {
	if len(im.o.Ticks) == 0 {
		return nil
	}
	for _, name := range []string{"px", "sym"} {
		if m, _ := im.schema.Member(im.versions.Current(name)); m.Kind.IsID() {
			return fmt.Errorf("ticks need a price and a symbol in the dictionary, and %v is an ID", m.Field)
		}
	}
	_, px := im.schema.Index(im.versions.Current("px"))
	if _, sym := im.schema.Index(im.versions.Current("sym")); !px || !sym {
		return errors.New("ticks need the fields px and sym, and the stream lacks one of them")
	}
	for _, text := range slices.Sorted(maps.Keys(im.o.Ticks)) {
		if err := d.SetTick("sym", text, im.o.Ticks[text]); err != nil {
			return err
		}
	}
	return nil
}

// check reads an input to its end without appending anything.
func (im *importer) check(ctx context.Context, in *input) error {
	if isComplete, err := im.checkStored(ctx, in); isComplete || err != nil {
		return err
	}
	admitted := in.records // from the stream
	r, err := im.open(in)
	if err != nil {
		return err
	}
	defer r.Close()
	in.spooled, in.offset, in.mapping = admitted == 0, im.spool.count, r.Fingerprint
	rec := make([]byte, im.width)
	for n := uint64(0); ; n++ {
		if n%1024 == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		err := r.Next(rec)
		if err == io.EOF {
			break
		}
		if err != nil {
			return err
		}
		if n < admitted {
			continue
		}
		keep, err := im.admit(ctx, r, rec)
		if err != nil {
			return err
		}
		if !keep {
			in.left.Add(n)
			continue
		}
		in.records++
		im.preview(rec)
		in.spooled = in.spooled && im.spool.add(rec)
	}
	im.finish(r)
	in.sum = r.Sum()
	return r.CheckType(in.records + in.left.GetCardinality())
}

// useless refuses a date or a zone that was given for times that have their own: whoever
// gave it expects other times than those that come out.
func (im *importer) useless() error {
	switch {
	case im.judge != nil:
		return im.judge.logs.Check()
	case im.stats.r.Records == 0:
	case im.o.Date != "" && !im.usedDate:
		return errors.New("--date does not apply: all times have a date")
	case im.o.Zone != nil && im.o.Zone != time.UTC && !im.usedZone:
		return errors.New("--tz does not apply: all times have a zone, or count from 1970 in UTC")
	}
	return nil
}
