package cli

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/internal/text/printing"
	"example.com/ledger/report"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

// recordFlags are those of verbs that print records.
type recordFlags struct {
	listFlags
	columns, nulls []string
	partial        bool
}

func (f *recordFlags) add(cmd *cobra.Command) {
	cmd.Flags().StringSliceVar(&f.columns, "columns", nil,
		"print this `list` of columns, in this order, as in ts,px,qty (all)")
	f.addRaw(cmd, rawRecords)
	cmd.Flags().StringSliceVar(&f.nulls, "null", nil, "treat this `field=value` as null, as in px=0")
	completeWith(cmd, "null", completeColumns)
	completeWith(cmd, "columns", completeColumns)
}

// A recordPrinter writes a stream's records to a listing.
type recordPrinter struct {
	listing.Writer
	printer *printing.Records
	stream  *store.Stream
	namesOf func(*store.Stream) func(field string) map[string]string
	words   map[string]map[string]string // by column: see codeNamesIn

	asksServer bool // for the meanings, which the steps of a remote scan lack
}

// newPrinter returns a listing of records. Call loadDictionary once the records are known to exist.
func (a *app) newPrinter(f *recordFlags, s *store.Stream) (*recordPrinter, error) {
	p, err := printing.NewRecords(s.Schema(), printing.RecordOptions{
		Columns: f.columns, Nulls: f.nulls, Raw: f.rawValues, Partitioned: s.Partitions() > 0,
		Versions: s.Versions(), Workers: runtime.GOMAXPROCS(0)})
	if err != nil && !errors.Is(err, printing.ErrNulls) {
		return nil, usagef("--columns: %v", err)
	}
	if err != nil {
		return nil, &usageError{err}
	}
	printer := &recordPrinter{printer: p, stream: s, words: map[string]map[string]string{}}
	printer.asksServer = connect.IsRemote(a.stream) && !f.rawValues
	printer.namesOf = a.codeNamesOf
	printer.setWords()
	f.names = func(column string) map[string]string { return printer.words[column] }
	printer.Writer = a.listing(&f.listFlags, p.Head())
	return printer, nil
}

// setWords fills the maps that the listing has got.
func (p *recordPrinter) setWords() {
	names := p.namesOf(p.stream)
	for _, column := range p.printer.Head() {
		words := names(column.Name)
		if p.words[column.Name] == nil {
			p.words[column.Name] = maps.Clone(words)
			continue
		}
		clear(p.words[column.Name])
		maps.Copy(p.words[column.Name], words)
	}
}

// refresh takes up the meanings that an alter has stated while the printer follows the stream.
func (p *recordPrinter) refresh(ctx context.Context) {
	if p.asksServer {
		_, _ = p.stream.Describe(ctx) // the scan reports a stream that has failed
	}
	if p.printer.Refresh(p.stream.Versions()) {
		p.setWords()
	}
}

func (p *recordPrinter) loadDictionary(ctx context.Context) error {
	return p.printer.LoadDictionary(ctx, p.stream.DictionaryOnDemand)
}

func (p *recordPrinter) print(r store.Records) error {
	return disk.Guard(func() error { return p.printer.Print(r.Segment, r.At, r.Partitions, p.Writer) })
}

// printRecords prints a scan. Corruption is reported after all other records.
func (a *app) printRecords(ctx context.Context, s *store.Stream, r store.ScanRequest, f *recordFlags) error {
	p, err := a.newPrinter(f, s)
	if err != nil {
		return err
	}
	bar := a.progress("records", 1, !a.outTerminal && !r.Follow)
	defer bar.end()
	r.Checkpoints, r.Progress = true, bar.set
	var damage []error
	loaded := false
	for records, err := range s.Scan(ctx, r) {
		if err == nil && (!loaded || r.Follow && records.Len() > 0) {
			if loaded, err = true, p.loadDictionary(ctx); err != nil && ctx.Err() == nil {
				return err
			}
		}
		if err == nil && r.Follow && records.Len() > 0 {
			p.refresh(ctx)
		}
		if err == nil && records.Len() > 0 {
			err = p.print(records)
		} else if err == nil && r.Follow && (records.Cursor.Remaining() == 0 || s.Partitions() > 0) {
			err = errors.Join(p.Flush(), a.out.Flush())
		}
		err = a.passIncomplete(f, err)
		switch gap, dropped := errors.AsType[*stream.DroppedError](err); {
		case dropped:
			if err := a.passGap(f, gap); err != nil {
				return errors.Join(append(damage, p.Flush(), err)...)
			}
		case errors.Is(err, report.ErrUndecided): // the other records are printed all the same
			damage = append(damage, err)
		case !r.Follow && (errors.Is(err, stream.ErrCorrupt) || errors.Is(err, stream.ErrFault)):
			if !slices.ContainsFunc(damage, func(old error) bool { return old.Error() == err.Error() }) {
				damage = append(damage, err)
			}
		case err != nil && r.Follow && ctx.Err() != nil: // Ctrl-C is the normal end
			return p.Close()
		case err != nil:
			return err
		}
	}
	if !loaded {
		return errors.Join(damage...)
	}
	return errors.Join(append(damage, p.Close())...)
}

// parseSeq reads a sequence number.
func parseSeq(s string) (uint64, error) {
	seq, err := strconv.ParseUint(s, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("%q is not a sequence number, which is a whole number from 0", s)
	}
	return seq, nil
}
