package cli

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"example.com/ledger/cmd/ledgerctl/internal/exporter"
	"example.com/ledger/importer"
	"example.com/ledger/internal/base/wording"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/internal/text/textio"
	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A queryCommand runs one report.Definition. Only the destination of the result is decided here.
type queryCommand struct {
	*app
	report.Definition
	listFlags
	rows   rowFlags
	args   report.Args
	output string
	file   exporter.Format // of output; "" for standard output
	plot   bool
	stats  bool

	stateIn, stateOut string // the files of the Input and Output parameters
	differs           bool   // reconcile has found a difference

	queried, joined *store.Stream // once they are open; joined is nil without --asof
}

func newQuery(a *app, d report.Definition) *cobra.Command {
	q := &queryCommand{app: a, Definition: d}
	cmd := a.verb(&cobra.Command{
		Use: d.Name + " " + d.Usage, Short: d.Summary, Long: d.Help, Example: d.Example,
		Args: q.takeArguments, ValidArgsFunction: directories(len(q.positional()) == 0),
	}, func(ctx context.Context, args []string) error { return q.verdict(q.run(ctx, args)) })
	q.args = addParams(cmd, d.Params)
	cmd.Flags().StringVarP(&q.output, "output", "o", "",
		"write to this `file`: .csv, .json, .jsonl, .arrow, .arrows or .parquet")
	q.rows.add(cmd)
	q.addFormat(cmd)
	if cmd.Flags().Lookup("keep") != nil {
		a.addSigning(cmd).onlyWith = "keep"
	}
	if d.Name == "candles" {
		cmd.Flags().BoolVar(&q.plot, "plot", false, "draw a chart")
	}
	if cmd.Flags().Lookup("amendments") != nil && d.Name != "book" { // which only passes over them
		cmd.Flags().BoolVar(&q.stats, "stats", false, "report how many busts and corrections were applied")
	}
	return cmd
}

func (q *queryCommand) positional() []report.Param {
	return slices.DeleteFunc(slices.Clone(q.Params), func(p report.Param) bool { return !p.Positional })
}

// takeArguments assigns the arguments after the stream to the last positional parameters.
func (q *queryCommand) takeArguments(cmd *cobra.Command, args []string) error {
	params := q.positional()
	extra := min(len(params), max(0, len(args)-1))
	for i := 1; i <= extra; i++ {
		q.args[params[len(params)-i].Name] = args[len(args)-i]
	}
	return q.oneStream(cmd, args[:len(args)-extra])
}

// request reads the input file, and checks the flags before any stream is opened.
func (q *queryCommand) request() (report.Request, error) {
	r := report.Request{Name: q.Name, Args: q.args}
	if marks := q.args["marks"]; marks != "" && q.args["marks_stream"] == "" && !namesFile(marks) {
		q.args["marks"], q.args["marks_stream"] = "", marks
	}
	for _, p := range q.Params {
		if p.Type == report.Output && q.args[p.Name] != "" {
			q.stateOut, q.args[p.Name] = q.args[p.Name], "true"
		}
	}
	for _, p := range q.Params {
		if p.Type == report.Input && q.args[p.Name] != "" {
			if err := q.readInput(p.Name); err != nil {
				return r, err
			}
		}
	}
	_, err := r.Definition()
	if err == nil {
		q.file, err = outputFormat(q.output, &q.listFlags)
	}
	switch {
	case err != nil:
		return r, err
	case q.noEscape && q.file.Columnar():
		return r, usagef("--no-escape applies only to CSV, not to %s", q.file)
	case r.Follows() && q.rows.rowsMax() > 0:
		return r, usagef("--limit cannot be combined with --follow: select fewer rows with --where")
	case q.args["lots"] == "true" && q.rows.shortens() && !q.printsTable():
		return r, usagef("--opening would take a shortened list of lots for the whole: use --lots with --columns or " +
			"--limit only with --format table")
	case q.plot && len(q.rows.names()) > 0:
		return r, usagef("--plot cannot be combined with --columns")
	case q.plot && q.format.set():
		return r, usagef("--plot cannot be combined with --format")
	case q.plot && q.args["running"] == "true":
		return r, usagef("--plot cannot be combined with --running")
	case q.plot && q.file != "", r.Follows() && (q.plot || q.file != ""):
		return r, usagef("--plot, --follow and --output cannot be combined")
	case samePath(q.stateOut, q.output):
		return r, usagef("--output would overwrite the file of --save: name another file")
	}
	return r, nil
}

func (q *queryCommand) printsTable() bool {
	return q.format.v.Choose(q.outTerminal && q.file == "") == listing.Table
}

// namesFile tells a file, which may be missing, from the location of a stream.
func namesFile(path string) bool {
	if info, err := os.Stat(path); err == nil {
		return !info.IsDir()
	}
	return slices.Contains([]string{".csv", ".xlsx"}, strings.ToLower(filepath.Ext(path)))
}

// readInput replaces the path that a flag gives by the file's text, in UTF-8 as a request needs it.
func (q *queryCommand) readInput(name string) error {
	path := q.args[name]
	if samePath(path, q.output) {
		return usagef("--output would overwrite the file of --%s: name another file", name)
	}
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	text, err := inputText(content)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	if !utf8.ValidString(text) {
		text = textio.Comparable(text)
	}
	if samePath(path, q.stateOut) && !strings.HasPrefix(strings.TrimSpace(text), "{") {
		return usagef("--save would overwrite the file of --%s: name another file", name)
	}
	if name == "opening" {
		q.stateIn = path
	}
	q.args[name] = text + "\n" // an empty file is not an absent argument
	return nil
}

// inputText returns the text of a file, or the sheet of a workbook as CSV.
func inputText(content []byte) (string, error) {
	switch {
	case textio.IsZip(content):
		return importer.SheetAsCSV(bytes.NewReader(content))
	case textio.IsOldWorkbook(content):
		return "", textio.ErrOldWorkbook
	}
	return textio.Decode(content)
}

// samePath reports whether two flags name one file, which need not exist.
func samePath(a, b string) bool {
	if a == "" || b == "" || filepath.Base(a) != filepath.Base(b) {
		return false
	}
	dirA, errA := os.Stat(filepath.Dir(a))
	dirB, errB := os.Stat(filepath.Dir(b))
	return errA == nil && errB == nil && os.SameFile(dirA, dirB)
}

func (q *queryCommand) run(ctx context.Context, args []string) error {
	r, err := q.request()
	if err != nil {
		return err
	}
	o, names := store.QueryOptions{Streams: map[string]*store.Stream{}}, []string{args[0]}
	for _, p := range q.Params {
		if p.Type == report.Stream && q.args[p.Name] != "" {
			_, name := p.SplitStream(q.args[p.Name])
			names = append(names, name)
			if o.Streams[p.Name], err = q.open(ctx, name, store.OpenOptions{}); err != nil {
				return err
			}
		}
	}
	return q.explain(names, q.withMapped(ctx, args[0], queryMaps, func(s *store.Stream) error {
		q.queried, q.joined = s, o.Streams["asof"]
		var undecided error // which leaves a whole listing, also in a file
		err := q.toOutput(func(to *app) error {
			w := &resultWriter{q: q, to: to, bar: q.progress("records", 1, true)}
			defer w.bar.end()
			if w.bar != nil {
				o.Progress = w.bar.set
			}
			err := s.QueryWith(ctx, r, w, o)
			if errors.Is(err, report.ErrUndecided) {
				undecided, err = err, nil
			}
			if interrupted := r.Follows() && ctx.Err() != nil && w.Writer != nil; err != nil && !interrupted {
				return err
			}
			if q.stats && !w.hasStats {
				w.noteStats(report.Stats{})
			}
			return w.Close()
		})
		if err == nil && undecided != nil {
			err = q.out.Flush() // the rows come before the message
		}
		return cmp.Or(err, undecided)
	}))
}

// toOutput calls print with the destination of the result.
func (q *queryCommand) toOutput(print func(*app) error) error {
	if q.file == "" {
		return print(q.app)
	}
	q.format.v = q.file.Listing()
	return q.toFile(q.output, print)
}

// explain adds what the user can do about the error of a query on the named streams.
func (q *queryCommand) explain(names []string, err error) error {
	unserved, isUnserved := errors.AsType[report.UnservedError](err)
	switch gap, dropped := errors.AsType[*stream.DroppedError](err); {
	case dropped && isUnserved:
		return &hintedError{lackError{gap}, unserved.Error() + "; --partial leaves the records out"}
	case dropped && errors.Is(err, query.ErrIncomplete) && q.Name == "positions" && q.stateIn != "":
		return &hintedError{lackError{gap}, "the result depends on them; --partial leaves them out, " +
			"and a CSV as --opening replaces those before --day or --since"}
	case dropped && errors.Is(err, query.ErrIncomplete) && q.Name == "positions":
		return &hintedError{lackError{gap}, "the result depends on them; --partial leaves them out, " +
			"--opening gives the earlier positions, and --flat starts without them"}
	case dropped && errors.Is(err, query.ErrIncomplete) && q.Name == "orders" && q.stateIn == "":
		return &hintedError{lackError{gap}, "the result depends on them; --partial leaves them out, " +
			"and --opening continues from a file that --save has written before the drop"}
	case dropped && errors.Is(err, query.ErrIncomplete) && metafile.IsIn(gap.Reason, metafile.InJoinedStream):
		return &hintedError{lackError{gap}, "the matches depend on them; --asof-partial leaves them out"}
	case dropped && errors.Is(err, query.ErrIncomplete):
		return &hintedError{lackError{gap}, "the result depends on them; --partial leaves them out"}
	case len(names) > 1 && errors.Is(err, stream.ErrCorrupt):
		return &hintedError{err, "ledgerctl verify " + strings.Join(names, " ") + " lists the problems"}
	case errors.Is(err, query.ErrMemory):
		return &hintedError{err, "raise --memory, shorten the range, or group by fewer fields"}
	case errors.Is(err, query.ErrTooMany):
		return &hintedError{errors.New(wording.WithoutPrefix(err, "query: ")),
			"use longer intervals or a shorter range, or group by fewer fields"}
	case errors.Is(err, report.ErrState) && q.stateIn != "":
		return errors.New(wording.Replace(err, report.ErrState.Error(), q.stateIn))
	}
	return err
}

// errDiffer means that reconcile has printed differences.
var errDiffer = errors.New("the streams differ")

// A differenceListing records that it has received a row.
type differenceListing struct {
	listing.Writer
	found *bool
}

// Write implements listing.Writer.
func (l differenceListing) Write(row *listing.Row) error {
	*l.found = *l.found || string(row.Cell(0)) != "unknown" // that row is a doubt, which has its own exit code
	return l.Writer.Write(row)
}

// verdict replaces success by errDiffer if there were differences, even if their reader has exited.
func (q *queryCommand) verdict(err error) error {
	if !q.differs {
		return err
	}
	if err == nil {
		err = q.out.Flush()
	}
	if err == nil || errors.Is(err, errPipe) {
		return errDiffer
	}
	return err
}
