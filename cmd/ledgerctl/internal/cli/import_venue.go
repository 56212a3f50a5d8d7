package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"example.com/ledger/importer"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/memo"
	"example.com/ledger/internal/host/tiering"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/internal/text/status"
	"example.com/ledger/schema"
	"example.com/ledger/store/connect"
)

// presetOriginal is the preset that package importer doesn't know: its files
// aren't rows.
const (
	presetOriginal = "oxls"
	aboutOriginal  = "segment files or directories of the original engine; keeps sequence numbers"
)

var imports = importer.Internal(access.Key{})

func presetNames() []string { return append([]string{presetOriginal}, importer.Presets()...) }

// preset returns the summary of a preset and the lines of its description.
func preset(name string) (about string, lines []string, ok bool) {
	if name == presetOriginal {
		return aboutOriginal, nil, true
	}
	return importer.DescribePreset(name)
}

// listPresets prints the presets, or what one of them does.
func (a *app) listPresets(f *importFlags) error {
	if f.Preset != "" {
		return a.describePreset(f.Preset)
	}
	w := a.listing(&f.listFlags, []listing.Column{{Name: "preset"}, {Name: "about"}})
	var row listing.Row
	return writeRows(w, &row, presetNames(), func(name string) {
		about, _, _ := preset(name)
		row.Text(name)
		row.Text(about)
	})
}

// describePreset shows which column a preset puts into which field.
func (a *app) describePreset(name string) error {
	about, lines, ok := preset(name)
	if !ok {
		return usagef("unknown preset %q; --list-presets lists them", name)
	}
	fmt.Fprintf(a.out, "%s\t%s\n", name, about)
	for _, line := range lines {
		fmt.Fprintln(a.out, line)
	}
	return a.out.Flush()
}

// importVenue appends rows of files.
func (a *app) importVenue(ctx context.Context, args []string, f *importFlags) (err error) {
	f.Files, f.Stdin, f.more.Location = args[1:], a.in, args[0]
	if err := imports.Check(f.Options, f.more); err != nil {
		return &usageError{err}
	}
	db, name, err := a.locate(ctx, args[0])
	if err != nil {
		return a.importFailed(err, importing.Report{})
	}
	reportDrops := a.watchDrops(args[0])
	defer reportDrops()
	if err := f.openRejects(); err != nil {
		return err
	}
	defer func() {
		if file, isOpen := f.Rejects.(*rejects); isOpen {
			err = cmp.Or(err, file.Close())
		}
	}()
	began := time.Now()
	r, err := a.importAsking(ctx, db, name, f)
	if err != nil {
		return a.importFailed(err, r)
	}
	if len(r.Unused) > 0 {
		f.Note(importing.UnusedNote + strings.Join(named(r.Unused), ", "))
	}
	if len(r.Unfilled) > 0 {
		f.Note("fields that are 0: " + strings.Join(r.Unfilled, ", "))
	}
	if slices.Contains(r.Unfilled, "sym") {
		a.note("the records have no symbol: --symbol gives one to all rows of a file")
	}
	if r.Composed {
		a.note("%s", composedNote)
	}
	if r.Backward > r.Records/2 {
		f.Note(fmt.Sprintf("times go back in %d of %d records: the newest are first; "+
			"candles and latest need --order time", r.Backward, r.Records))
	}
	if r.Rejected > 0 {
		a.note("%s written to %s", plural(r.Rejected, "bad row"), f.rejects)
	}
	if err := a.importReport(f, r); err != nil {
		return err
	}
	if r.Rejected > 0 && r.Records+r.There+r.Duplicates == 0 {
		return errors.New("all rows were rejected: check --preset")
	}
	if r.Appended >= memo.RecordsLeast && !connect.IsRemote(args[0]) {
		leaveMarks(ctx, args[0], time.Since(began))
	}
	return nil
}

// leaveMarks spares the first query after an import its search, as far as a fifth of the import's time allows.
func leaveMarks(ctx context.Context, dir string, imported time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, imported/5)
	defer cancel()
	_ = tiering.Carrier().MarkExecutions(ctx, dir) // a failure only costs time
}

// openRejects prepares the file of --rejects, unless there is none or it is prepared.
func (f *importFlags) openRejects() error {
	if f.rejects == "" || f.Rejects != nil {
		return nil
	}
	file, err := newRejects(f.rejects, f.more.Location, f.Files)
	if err == nil {
		f.Rejects = file
	}
	return err
}

// composedNote is said where a text isn't kept byte by byte.
const composedNote = "strings in decomposed Unicode were normalized to NFC"

// named makes columns without a name visible.
func named(columns []string) []string {
	out := slices.Clone(columns)
	for i, c := range out {
		if c == "" {
			out[i] = "(unnamed)"
		}
	}
	return out
}

// importFailed adds to an error how far the import came.
func (a *app) importFailed(err error, r importing.Report) error {
	if open, ok := errors.AsType[*importing.QuestionsError](err); ok {
		return a.showRefusal(open)
	}
	if errors.Is(err, importer.ErrUndecided) || errors.Is(err, errDeclined) {
		return err
	}
	text := "nothing was appended"
	if r.Appended > 0 {
		text = "appended before the error: " + plural(r.Appended, "record")
	}
	if mayBeAppended(err) {
		text = "outcome unknown: " + plural(r.Appended, "record") + " acknowledged, and more may have been appended"
	}
	if errors.Is(err, context.Canceled) {
		err = errInterrupted
		if text += "; run it again to resume"; r.Once {
			text += ", piping only the remaining rows"
		}
	}
	var outside *schema.RangeError
	if errors.As(err, &outside) && (outside.Field == "px" || outside.Field == "qty") {
		text += fmt.Sprintf("; --%s-scale sets the decimals of a new stream", outside.Field)
	}
	if row, ok := errors.AsType[importing.RowFailure](err); ok {
		text += "; " + row.RowAdvice()
	}
	if hint := a.hint(err); hint != "" && !errors.Is(err, errInterrupted) {
		text += "; " + hint
	}
	return &hintedError{err, text}
}

// importReport prints what was done.
func (a *app) importReport(f *importFlags, r importing.Report) error {
	if a.outTerminal && !f.changed("format") && !f.rawValues {
		fmt.Fprintln(a.shown(), importSentence(f, r))
		return nil
	}
	row := status.Row{Raw: f.rawValues}
	kinds := []listing.Column{
		{Name: "inputs", Kind: listing.Number}, {Name: "records", Kind: listing.Exact},
		{Name: "appended", Kind: listing.Exact},
		{Name: "there", Kind: listing.Exact}, {Name: "first_seq", Kind: listing.Exact},
		{Name: "rejected", Kind: listing.Exact},
		{Name: "skipped", Kind: listing.Exact}, {Name: "min_ts", Kind: row.TimeKind()},
		{Name: "max_ts", Kind: row.TimeKind()},
		{Name: "backward", Kind: listing.Exact}, {Name: "venue_backward", Kind: listing.Exact},
		{Name: "duplicates", Kind: listing.Exact},
		{Name: "zero_qty", Kind: listing.Exact}, {Name: "rounded", Kind: listing.Exact},
	}
	w := a.listing(&f.listFlags, kinds)
	row.Int(int64(r.Inputs))
	row.Uint(r.Records)
	row.Uint(r.Appended)
	row.Uint(r.There)
	row.UintIf(r.Appended > 0 && !r.Spread, uint64(r.First))
	row.Uint(r.Rejected)
	row.Uint(r.Skipped)
	row.Times(r.MinTime, r.MaxTime, r.Unit, r.Records)
	for _, n := range []uint64{r.Backward, r.VenueBackward, r.Duplicates, r.ZeroQty, r.Rounded} {
		row.Uint(n)
	}
	if err := w.Write(&row.Row); err != nil {
		return err
	}
	return w.Close()
}

// importSentence is the report for a person. It has only the counts that are not 0.
func importSentence(f *importFlags, r importing.Report) string {
	sentence := fmt.Sprintf("Appended %s to %s", plural(r.Appended, "record"), f.more.Location)
	if f.DryRun {
		sentence = fmt.Sprintf("Checked %s, and stored nothing", plural(r.Records, "record"))
	}
	var parts []string
	words := []string{"there already", "skipped", "rejected", "repeated", "with a quantity of 0", "rounded"}
	for i, n := range []uint64{r.There, r.Skipped, r.Rejected, r.Duplicates, r.ZeroQty, r.Rounded} {
		if n > 0 {
			parts = append(parts, fmt.Sprint(n, " ", words[i]))
		}
	}
	if parts != nil {
		sentence += " (" + strings.Join(parts, ", ") + ")"
	}
	return sentence + "."
}

// importBar shows how much has been read.
func (a *app) importBar(paths []string) *progress {
	var total int64
	for _, path := range paths {
		info, err := os.Stat(path)
		if err != nil || !info.Mode().IsRegular() {
			return nil
		}
		total += info.Size()
	}
	return a.progress("bytes", total, true)
}
