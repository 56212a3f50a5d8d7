package cli

import (
	"cmp"
	"context"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/text/ctxio"
	"example.com/ledger/internal/text/records"
	"example.com/ledger/internal/text/textio"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// batchDefault is how many records go in one append.
const batchDefault = 1024

type appendFlags struct {
	listFlags
	input  records.Options
	values values.Options
	batch  int
	given  bool // batch is the caller's wish
	linger *flagValue[time.Duration]
	acks   bool
	learn  []string
	file   string // in place of standard input
	at     flagValue[uint64]
}

func newAppend(a *app) *cobra.Command {
	f := &appendFlags{}
	cmd := &cobra.Command{
		Use:   "append DIR [FILE] [flags]",
		Short: "Append records from a file or standard input",
		Long: `Append records from FILE, or from standard input as they arrive. The input is
CSV or JSON lines, which the command tells apart by the first byte.

CSV starts with a header that names the columns, in any order. JSON lines are
objects with the same names: {"ts":"…","px":"64123.50","qty":5}. ts and all
fields are required, unless you pass --defaults. A seq column is ignored,
because the stream assigns sequence numbers. An empty cell or null means no ID,
or no string. An unknown string is rejected unless you pass --learn FIELD.
docs/reference/values.md has the syntax of numbers, times and strings.

After a schema change, the former names of fields are accepted, and an added
field that the input lacks gets its default. --raw then needs --schema-version.

Each batch is atomic. A partial batch is appended as soon as the input pauses,
unless you pass --batch or --linger. A file is checked first, so nothing is
appended if it has an invalid line. In a pipe, an invalid line stops the
command: earlier batches are kept, and the batch with that line is discarded.

Ctrl-C appends the records read so far and exits. The command prints the first
sequence number and the record count.`,
		Example: `  ledgerctl append data/fills < fills.csv
  ledgerctl dump data/fills --format jsonl | ledgerctl append data/copy
  ledgerctl dump data/trades | ledgerctl append data/more --learn sym
  feed | ledgerctl append data/fills --linger 10ms --acks
  ledgerctl append data/fills --at 131072 < rest.csv`,
	}
	a.streamVerb(cmd, func(ctx context.Context, args []string) error {
		f.given = cmd.Flags().Changed("batch")
		return a.append(ctx, args[0], f)
	})
	cmd.Args = a.streamAndFile(&f.file)
	f.at = flagValue[uint64]{name: "seq", parse: parseSeq}
	f.linger = durationFlag()
	flags := cmd.Flags()
	flags.IntVar(&f.batch, "batch", batchDefault,
		"wait for this many `records` per batch; at most twice the stream's capacity")
	flags.Var(f.linger, "linger", "maximum time to wait for a full batch")
	flags.BoolVar(&f.acks, "acks", false, "print each batch when it is acknowledged")
	flags.Var(&f.at, "at", "fail unless the first record gets this `seq`")
	flags.BoolVar(&f.input.Defaults, "defaults", false, "set missing fields to 0")
	flags.StringSliceVar(&f.learn, "learn", nil, "add unknown strings in these `fields` to the dictionary")
	flags.BoolVar(&f.input.Raw, "raw", false, "read binary records in the stream's row format")
	a.addSchemaVersion(cmd)
	f.addRaw(cmd, "read times and scaled fields as stored integers")
	f.addFormat(cmd)
	addDelimiter(cmd, &f.input.Delimiter)
	cmd.MarkFlagsMutuallyExclusive("raw", "raw-values")
	cmd.MarkFlagsMutuallyExclusive("raw", "defaults")
	for _, name := range append(addValueFlags(cmd, &f.values), "learn") {
		cmd.MarkFlagsMutuallyExclusive("raw", name)
		cmd.MarkFlagsMutuallyExclusive("raw-values", name)
	}
	completeWith(cmd, "learn", completeColumns)
	return cmd
}

func (a *app) append(ctx context.Context, location string, f *appendFlags) error {
	f.input.RawValues, f.input.NoEscape = f.rawValues, f.noEscape
	if f.batch < 1 {
		return usagef("--batch must be at least 1")
	}
	if f.file != "" && f.file != "-" {
		file, err := os.Open(f.file)
		if err != nil {
			return err
		}
		defer file.Close()
		a.in, a.inTerminal = file, false
	}
	reportDrops := a.watchDrops(location)
	defer reportDrops()
	s, err := a.open(ctx, location, store.OpenOptions{Write: true})
	if err == nil {
		s, err = a.forInput(s, f.input.Raw)
	}
	if err != nil {
		return err
	}
	switch {
	case f.at.set() && s.Partitions() > 0:
		return usagef("--at applies to a single partition: name one, such as %s", partitionLocation(location, 0))
	case f.given && f.batch > s.BatchMax():
		return usagef("--batch is at most %d for this stream", s.BatchMax())
	}
	f.input.Versions, f.input.Sides = s.Versions(), new(records.SideForms)
	if f.input.Rules, err = f.values.RulesIn(s.Versions(), s.Schema()); err != nil {
		return &usageError{err}
	}
	if err := a.checkInput(ctx, s, *f); err != nil {
		return cmp.Or(err, s.Close())
	}
	f.input.Note = func(text string) { a.note("ledgerctl: %s", text) }
	b, err := f.newBatcher(ctx, s)
	if err != nil {
		return err
	}
	return cmp.Or(a.feed(ctx, s, f, b), s.Close())
}

// newBatcher prepares one pass over the input. It sets f.input.Texts to the pass's encoder.
func (f *appendFlags) newBatcher(ctx context.Context, s *store.Stream) (*records.Batcher, error) {
	b := &records.Batcher{Width: s.Schema().Width(), Size: min(f.batch, s.BatchMax()), Full: f.given,
		Linger: f.linger.v, Interner: s}
	if f.input.Raw || f.rawValues {
		return b, nil
	}
	guard := codeguard.New(codeguard.SourceOf(s.Source()), s.Schema())
	d, err := s.DictionaryOnDemand(ctx)
	if err != nil {
		return nil, &hintedError{err, "--raw-values reads dictionary codes instead of strings"}
	}
	b.Encoder = records.NewEncoder(s.Schema(), d)
	b.Encoder.SetGuard(guard)
	if err := b.Encoder.Learn(f.learn...); err != nil {
		return nil, usagef("--learn: %w", err)
	}
	f.input.Texts = b.Encoder
	return b, nil
}

// feed appends standard input.
func (a *app) feed(ctx context.Context, s *store.Stream, f *appendFlags, b *records.Batcher) error {
	if a.inTerminal {
		a.note("ledgerctl: reading records from the terminal; Ctrl-D ends the input")
	}
	in, bar := a.input()
	// A signal ends the input, not the reading of what has come by then.
	src := ctxio.NewReader(ctx, func() (io.ReadCloser, error) { return in, nil })
	defer src.Close()
	reading, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	writing, abort := context.WithCancel(reading)
	defer abort()
	p := newAppender(a, s, f)
	defer context.AfterFunc(ctx, func() { p.giveUp.Store(time.AfterFunc(appendGrace, abort)) })()
	b.Append = func(ctx context.Context, batch codeguard.Rows, lines []int) error {
		if p.count == 0 && f.input.Sides.AreWords() {
			_ = s.DeclareSides(ctx) // after a failure, a query asks
		}
		return p.append(ctx, batch, lines)
	}
	err := b.Run(writing, records.Open(reading, src, s.Schema(), f.input, b.Size))
	bar.end()
	if b.Encoder != nil && b.Encoder.Composed() {
		a.note("%s", composedNote)
	}
	if n := f.input.Rounded; n != nil && n.Load() > 0 {
		a.note("rounded %s", plural(n.Load(), "value"))
	}
	return p.finish(writing, err)
}

// noteRecovery reports what the recovery of a stream cut.
func (a *app) noteRecovery(r stream.OpenReport) {
	if r.Cut > 0 {
		a.note("ledgerctl: recovery cut %s of an unfinished batch that was never acknowledged",
			plural(r.Cut, "record"))
	}
	for _, lost := range r.Lost {
		a.note("ledgerctl: records %s were never synced and are lost: see drops.json",
			seqRange(uint64(lost.From), uint64(lost.To)))
	}
	for _, name := range r.SetAside {
		a.note("ledgerctl: recovery moved %s to quarantine", name)
	}
}

// input is standard input, with a bar where it is a regular file.
func (a *app) input() (*standardInput, *progress) {
	var bar *progress
	if info, err := a.in.Stat(); err == nil && info.Mode().IsRegular() {
		bar = a.progress("bytes", info.Size(), true)
	}
	return &standardInput{a.in, bar}, bar
}

// standardInput shows how much of it has been read, and stays open.
type standardInput struct {
	*os.File
	bar *progress
}

func (s *standardInput) Read(p []byte) (int, error) {
	n, err := s.File.Read(p)
	s.bar.add(int64(n))
	return n, err
}

func (s *standardInput) Close() error { return nil }

// addDelimiter adds --delimiter to a command that reads CSV or, with --raw, record bytes.
func addDelimiter(cmd *cobra.Command, to *string) {
	const usage = "CSV delimiter `text`; \\t is a tab (detected)"
	cmd.Flags().Func("delimiter", usage, func(text string) (err error) {
		*to, err = textio.ParseDelimiter(text)
		return err
	})
	cmd.MarkFlagsMutuallyExclusive("raw", "delimiter")
}
