package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"example.com/ledger/arrow"
	"example.com/ledger/cmd/ledgerctl/internal/exporter"
	"example.com/ledger/internal/engine/codetext"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/internal/text/printing"
	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

type exportFlags struct {
	recordFlags
	ranges report.Args
	out    string
	format flagValue[exporter.Format]

	portable bool
}

func newExport(a *app) *cobra.Command {
	f := &exportFlags{}
	cmd := a.streamVerb(&cobra.Command{
		Use:   "export DIR -o FILE.{csv,json,jsonl,arrow,arrows,parquet,seg} [flags]",
		Short: "Export records to CSV, JSON, Arrow or Parquet",
		Long: `Write a stream's records to a file. The extension selects the format:

  .csv         as printed by dump, and so are .json and .jsonl
  .arrow       Arrow IPC file, uncompressed, suitable for memory mapping
  .arrows      Arrow IPC stream, suitable for a pipe
  .parquet     Parquet, compressed
  .seg         one self-describing sealed segment, with all columns; the
               sequence numbers must be contiguous, and field names over
               12 bytes are shortened

In Arrow and Parquet, ts is a UTC timestamp, a scaled field is a decimal, and a
dictionary field is a string. --raw-values writes the stored integers instead. A
.seg file holds dictionary codes; their strings are in dictionary.json. Values
given with --null are written as null, or as empty cells in CSV. A uuid or charN
field is always a string, and null where a record has no ID.

Spark cannot read timestamps in nanoseconds. With --portable, Parquet has ts in
microseconds, the exact time as an integer in ts_ns, and no unsigned types.

The file is replaced atomically, and no file is written if records are missing,
unless you pass --partial. Records that are appended during the export are left
out.`,
		Example: `  ledgerctl export data/fills -o fills.parquet
  ledgerctl export data/fills -o spark.parquet --portable
  ledgerctl export data/fills -o day.arrow --since 2026-10-12 --until 2026-10-13
  ledgerctl export data/fills -o px.csv --columns ts,px --where 'px>=64000.00'
  ledgerctl export data/fills -o part.seg --from 1000 --to 2000
  ledgerctl export data/fills -o - --format arrows | program`,
	}, func(ctx context.Context, args []string) error { return a.export(ctx, args[0], f) })
	cmd.Args = a.streamAndFile(&f.out)
	f.format = flagValue[exporter.Format]{name: "format", parse: exporter.ParseFormat}
	cmd.Flags().StringVarP(&f.out, "output", "o", "",
		"output `file`, whose extension selects the format; - is standard output")
	cmd.Flags().Var(&f.format, "format",
		"override the extension's format: csv, json, jsonl, arrow, arrows, parquet or seg")
	cmd.Flags().BoolVar(&f.portable, "portable", false, "write Parquet that Spark can read, with exact times in ts_ns")
	complete(cmd, "format", exporter.Names()...)
	f.ranges = addParams(cmd, scanParams())
	f.add(cmd)
	f.addNoEscape(cmd)
	f.addPartial(cmd)
	return cmd
}

func (a *app) export(ctx context.Context, dir string, f *exportFlags) error {
	format := f.format.v
	switch {
	case f.out == "":
		return usagef("-o FILE is required")
	case f.out == "-" && !f.format.set():
		return usagef("-o - requires --format")
	case f.out == "-" && a.outTerminal && format.Listing() == listing.Auto:
		return usagef("cannot write %s to a terminal: redirect it to a file or a pipe", format)
	case !f.format.set():
		var err error
		if format, err = exporter.FormatOf(f.out); err != nil {
			return usagef("%w", err)
		}
	}
	switch {
	case format == exporter.Segment && len(f.columns) > 0:
		return usagef("a .seg file has all columns: leave out --columns")
	case format == exporter.Segment && f.ranges["amendments"] == "apply":
		return usagef("a .seg file has consecutive records as stored: leave out --amendments apply")
	case f.portable && format != exporter.Parquet:
		return usagef("--portable applies only to Parquet, not to %s", format)
	case f.noEscape && format != exporter.CSV:
		return usagef("--no-escape applies only to CSV, not to %s", format)
	case f.portable && f.rawValues:
		return usagef("--portable and --raw-values choose different types: leave out one")
	}
	hint := format == exporter.Parquet && !f.portable && !f.rawValues
	pinned, err := a.pinAmendments(ctx, dir, f.ranges)
	if err != nil {
		return err
	}
	return a.eachPart(ctx, dir, func(part *store.Stream, location string) error {
		e := &exportRun{app: a, flags: f, format: format, source: part, pinned: pinned}
		path, extension := f.out, filepath.Ext(f.out)
		switch {
		case a.part != nil && path == "-":
			return usagef("each partition needs its own file: give -o FILE, or name one partition, such as %s",
				location)
		case a.part != nil:
			path = fmt.Sprintf("%s-%03d%s", strings.TrimSuffix(path, extension), a.part.partition, extension)
		case path == "-":
			return e.write(ctx, struct{ io.Writer }{a.out})
		}
		err := exporter.File(path, location, func(w io.Writer) error { return e.write(ctx, w) })
		if err != nil {
			return err
		}
		a.note("%s: %s", path, plural(e.records, "record"))
		if hint && part.Schema().Unit() == schema.Nanosecond {
			a.note("for Spark, export with --portable: it cannot read timestamps in nanoseconds")
			hint = false
		}
		return nil
	})
}

// pinAmendments returns the ends of a set's partitions, if their files must agree on which amendments apply.
func (a *app) pinAmendments(ctx context.Context, location string, args report.Args) (ends []stream.Seq, _ error) {
	if args["amendments"] != "apply" {
		return nil, nil
	}
	err := a.withStream(ctx, location, func(s *store.Stream) error {
		if s.Partitions() == 0 {
			return nil
		}
		for step, err := range s.Scan(ctx, store.ScanRequest{Checkpoints: true, Amendments: "ignore"}) {
			for _, span := range step.Cursor {
				ends = append(ends, span.End)
			}
			return err
		}
		return nil
	})
	return ends, err
}

// An exportRun writes one file.
type exportRun struct {
	*app
	flags   *exportFlags
	source  *store.Stream
	format  exporter.Format
	pinned  []stream.Seq // see pinAmendments
	records uint64       // that were written
}

func (e *exportRun) write(ctx context.Context, w io.Writer) error {
	r, err := e.scanRequest(e.flags.ranges, e.source)
	if err != nil {
		return err
	}
	if e.pinned != nil {
		var end stream.Seq // of a partition that was added meanwhile
		if e.part.partition < len(e.pinned) {
			end = e.pinned[e.part.partition]
		}
		if r.From == nil && r.To != nil && *r.To >= end { // the pin replaces that bound, but it is still a range
			r.From = new(stream.Seq)
		}
		r.AmendmentsTo, r.To = e.pinned, new(min(end, *cmp.Or(r.To, &end)))
	}
	bar := e.progress("records", 1, true)
	defer bar.end()
	r.Checkpoints, r.Progress = true, bar.set
	var sink exporter.Sink
	for records, err := range e.source.Scan(ctx, r) {
		err = e.passIncomplete(&e.flags.recordFlags, err)
		if gap, ok := errors.AsType[*stream.DroppedError](err); ok {
			err = e.passGap(&e.flags.recordFlags, gap)
			if err == nil {
				continue
			}
		}
		if sink == nil { // the range is fixed now, so the dictionary covers it
			if err == nil {
				sink, err = e.sink(ctx, w)
			}
			if err != nil {
				return err
			}
		}
		if e.records += uint64(records.Len()); records.Len() > 0 {
			if records.Len() == records.Segment.Len() && e.format.Columnar() {
				records.At = nil // whole columns are copied faster
			}
			err = sink.Write(records.Segment, records.At)
		}
		if err != nil {
			return cmp.Or(err, sink.Close())
		}
	}
	return sink.Close()
}

func (e *exportRun) sink(ctx context.Context, w io.Writer) (sink exporter.Sink, err error) {
	s := e.source.Schema()
	o := arrow.Options{Columns: e.flags.columns, Raw: e.flags.rawValues,
		Meanings: roles.Exported(e.source.Versions(), s)}
	if o.Nulls, err = printing.ParseNulls(s, e.flags.nulls); err != nil {
		return nil, usagef("--null: %w", err)
	}
	if !o.Raw && e.format.Columnar() {
		d, err := e.source.Dictionary(ctx)
		if err != nil {
			return nil, err
		}
		o.Texts, o.MarkCodes = codetext.EscapeAll(d.Texts()), true
		o.Nulls = printing.WithDeclaredNulls(o.Nulls, roles.Resolve(e.source.Versions(), s, nil, nil).Nulls())
	}
	switch e.format {
	case exporter.Arrow:
		sink, err = exporter.NewArrow(w, s, o)
	case exporter.Arrows:
		sink, err = exporter.NewArrows(w, s, o)
	case exporter.Parquet:
		if e.flags.portable {
			sink, err = exporter.NewPortableParquet(w, s, o)
		} else {
			sink, err = exporter.NewParquet(w, s, o)
		}
	case exporter.Segment:
		dir := "" // of standard output
		if e.flags.out != "-" {
			dir = filepath.Dir(e.flags.out)
		}
		d, err := describe(ctx, e.source)
		meta := segment.Meta{ID: d.ID, Capacity: uint32(d.Config.Capacity), Schema: s}
		return exporter.NewSegment(w, dir, meta, time.Now().UnixMilli()), err
	default:
		return e.textSink(ctx, w)
	}
	if errors.Is(err, segment.ErrField) {
		return nil, usagef("%w", err)
	}
	return sink, err
}

// A textSink writes CSV or JSON with dump's own printer.
type textSink struct {
	p   *recordPrinter
	out *output
}

func (e *exportRun) textSink(ctx context.Context, w io.Writer) (exporter.Sink, error) {
	toFile, f := e.flags.out != "-", e.flags.recordFlags
	b := &app{out: newOutput(w), outFile: toFile, outTerminal: !toFile && e.outTerminal, zone: e.zone}
	f.format.v = e.format.Listing()
	p, err := b.newPrinter(&f, e.source)
	if err != nil {
		return nil, err
	}
	return &textSink{p: p, out: b.out}, p.loadDictionary(ctx)
}

func (t *textSink) Write(g segment.Segment, at []uint32) error {
	return notOutput(t.p.print(store.Records{Segment: g, At: at}))
}

func (t *textSink) Close() error { return notOutput(errors.Join(t.p.Close(), t.out.Flush())) }

// notOutput undoes what an output makes of errors: a file isn't standard output.
func notOutput(err error) error {
	var output *writeError
	if errors.As(err, &output) {
		return output.err
	}
	return err
}
