// Package importer appends CSV, JSON lines, Parquet, Arrow and venue files to a stream at any location.
// It is "ledgerctl import" for Go programs; docs/import.md describes presets and mappings. Error
// messages name options by their flags.
package importer

import (
	"context"
	"fmt"
	"io"
	"strings"

	engine "example.com/ledger/importer/internal/importer"
	"example.com/ledger/importer/internal/infer"
	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// Options describe an import. Only Files is required. Strings have the syntax of the flags of
// "ledgerctl import".
type Options struct {
	Files  []string  // in the order of appending; they may be compressed, and "-" is Stdin
	Stdin  io.Reader // unlike a file, its content is not recognized by a later import
	Preset string    // one of Presets; "" infers it and all other options that are not set, and tells Note

	Map        []string // FIELD=COLUMN, such as "px=price:2" or "sym=ticker:text"
	Set        []string // FIELD=VALUE for all rows
	TimeColumn string
	TimeFormat string   // "" detects it
	NoEscape   bool     // keep the apostrophe that protects a CSV string such as =1+1 from a spreadsheet
	Zone       string   // of times without one, such as "America/New_York"
	Date       string   // of times of day, such as "2012-06-21"
	Symbol     string   // of all rows; ITCH: the symbols to import, such as "AAPL,MSFT"
	Fold       string   // "earlier" or "later" in a repeated hour; "" follows the order of the rows
	Decimal    string   // the decimal separator; "" is a point
	Thousands  string   // the separator of thousands; "" is none
	Currency   bool     // numbers may have a currency symbol
	Round      bool     // round numbers and times that have too many decimals
	SignedQty  bool     // take the side from the sign of qty
	Delimiter  string   // between CSV cells; "" detects it
	Ticks      []string // SYMBOL=STEP: refuse other prices, now and in later text input
	Sheet      string   // the name or number of a workbook's sheet; "" if only one has rows

	DateColumn string   // if TimeColumn has only the time of day
	Columns    []string // the names, for CSV without a header
	Empty      []string // FIELD=VALUE for empty cells
	Only, Skip []string // COLUMN=VALUE,VALUE: the rows to import, and to leave out
	Change     []string // COLUMN=VALUE:DIRECTION: rows such as splits and expiries, which change a holding
	Accept     []string // the doubts that do not apply, by the names that an error gives them

	SkipChecks bool   // FIX: accept messages with a wrong BodyLength or CheckSum
	Multileg   string // FIX: the reports of a multileg fill that count, "legs" or "summary"; "" is legs
	Rules      string // FIX: the path of a file with the senders' habits; see docs/reference/fix.md

	Key     []string  // the fields that identify a record; nil is the preset's key
	Dedupe  bool      // leave out rows that the stream or an earlier file has; see ErrConflict
	Again   bool      // append files that were imported before, or that overlap
	DryRun  bool      // only check the files
	Rejects io.Writer // if not nil, receives bad rows as JSON lines, and the import continues

	// Note, if not nil, receives the notes of the import, such as the columns that are not kept.
	// The calls are not concurrent, and the texts may change between releases.
	Note func(text string)
}

// A Report has the counts of an import.
type Report struct {
	Records    uint64 // good rows, without those that Dedupe left out
	Appended   uint64 // by this call
	Existing   uint64 // appended by earlier imports of the same files
	Duplicates uint64 // rows with a repeated key
	Rejected   uint64 // rows written to Rejects
	Rounded    uint64 // values that were rounded
}

// Presets returns the names of the presets.
func Presets() (names []string) {
	for _, p := range source.Presets() {
		names = append(names, p.Name)
	}
	return names
}

// DescribePreset returns the summary of a preset and the lines of its description.
func DescribePreset(name string) (about string, lines []string, ok bool) {
	p, ok := source.ByName(name)
	if !ok {
		return "", nil, false
	}
	if p.Doc != "" {
		lines = append(lines, p.Doc)
	}
	if s, err := p.Schema(); err == nil {
		lines = append(lines, "a new stream has "+s.String())
	}
	return p.About, append(lines, p.Describe()...), true
}

// SheetAsCSV returns the only sheet of a small workbook as CSV.
func SheetAsCSV(workbook io.Reader) (string, error) { return source.SheetAsCSV(workbook) }

// Import appends files to a stream or set of partitions. If there is none with that name, it creates a
// stream with default settings; call Store.Create first to choose others.
//
// All files are checked before the first append. A file is recognized by its content, so after an
// error or a crash the same call appends only what is missing. The Report is valid with an error too.
// Invalid options give stream.ErrOption, and files that need more of them ErrUndecided.
//
// While Import writes to a plain stream in a directory, other changes to that stream through db wait.
func Import(ctx context.Context, db *store.Store, name string, o Options) (Report, error) {
	r, err := o.run(ctx, db, name, importing.Flags{Location: name})
	if err == nil && o.Note != nil && len(r.Unused) > 0 {
		o.Note(importing.UnusedNote + strings.Join(r.Unused, ", "))
	}
	return Report{r.Records, r.Appended, r.There, r.Duplicates, r.Rejected, r.Rounded}, err
}

func (o Options) run(ctx context.Context, db *store.Store, name string, f importing.Flags) (importing.Report, error) {
	s := o.settings(f)
	s.Sheets = new(source.Sheets)
	defer s.Sheets.Close()
	var recognized engine.Recognized
	if !o.Again && !o.Dedupe && !o.DryRun {
		recognized = engine.Recognize(ctx, db, name, o.Files)
	}
	if o.Preset == "" {
		return o.inferAndRun(ctx, db, name, s, recognized)
	}
	resolved, err := o.resolve(s)
	if err != nil {
		return importing.Report{}, optionError(name, err)
	}
	resolved.Recognized = recognized
	return engine.Into(ctx, db, name, resolved)
}

func optionError(name string, err error) error {
	return fmt.Errorf("%w: import into %s: %w", stream.ErrOption, name, err)
}

func (o Options) settings(f importing.Flags) source.Settings {
	f.DateColumn, f.Columns, f.Empty, f.Only, f.Skip = o.DateColumn, o.Columns, o.Empty, o.Only, o.Skip
	f.Change, f.Accept = o.Change, o.Accept
	s := source.Settings{
		Preset: o.Preset, Maps: o.Map, Sets: o.Set, TimeColumn: o.TimeColumn,
		Symbol: o.Symbol, Ticks: o.Ticks, Key: o.Key, Dedupe: o.Dedupe, Again: o.Again, DryRun: o.DryRun,
		NoEscape: o.NoEscape, Sheet: o.Sheet, SkipChecks: o.SkipChecks, Multileg: o.Multileg, Rules: o.Rules,
		Flags: f,
	}
	s.Values = values.Options{Zone: o.Zone, TimeFormat: o.TimeFormat, Date: o.Date, Fold: o.Fold,
		Decimal: o.Decimal, Thousands: o.Thousands, Currency: o.Currency,
		Round: o.Round, SignedQty: o.SignedQty}
	if o.Delimiter != "" {
		s.Delimiter = &o.Delimiter
	}
	return s
}

func (o Options) resolve(s source.Settings) (engine.Options, error) {
	resolved, err := engine.Resolve(&s, o.Files, o.Stdin)
	resolved.Rejects = o.Rejects
	if o.Note != nil {
		resolved.Note = func(format string, args ...any) { o.Note(fmt.Sprintf(format, args...)) }
	}
	return resolved, err
}

var (
	// ErrUndecided means that an import without a preset has stored nothing, because its files do not decide how they
	// are to be read. The message names the options to add.
	ErrUndecided = infer.ErrUndecided
	// ErrOverlap means that a file has rows that the stream or an earlier file has too. Set Dedupe to leave
	// them out, or Again to append them.
	ErrOverlap = engine.ErrOverlap
	// ErrConflict means that Dedupe met a row with a known key but other values. Rejects takes such rows.
	ErrConflict = engine.ErrConflict
	// ErrRemoved means that the stream lacks a row, but may have had it before compaction or retention. With Dedupe,
	// Rejects takes such rows. Again appends them, unless they are FIX reports that retention may have dropped: those
	// need "overlap" in Accept.
	ErrRemoved = engine.ErrRemoved
)
