package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"example.com/ledger/cmd/ledgerctl/internal/legacy"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

const inferenceHelp = `The format is recognized by its content, and a table's mapping is inferred from
the whole file. A terminal shows a new mapping. If anything is left out, it
waits for you to accept or change that, but not with -q or --map, and at most
30 seconds for the first key. A doubt stops the import before anything is
stored: a terminal asks, and a script gets an error with a command to complete.
That command has the answers to choose from in parentheses, with | between them.
A flag overrides its part of the mapping, which the stream remembers for the
next file with that header. --dry-run also shows the first records.

--change stores rows such as splits and expiries as changes of a holding,
without a price. The direction is in, out, signed (by the quantity's sign), side
(by the row's side) or close (towards a flat position). A price may follow, as
in Action=Expired:close:at=0.

--preset names the format, and turns inference off. Standard input, "-", needs
it. --list-presets lists the presets, or describes the one given with --preset.`

const mapHelp = `--map FIELD=COLUMN[:TYPE] maps a column to a field, for the presets csv and
jsonl or to override another preset. TYPE is a kind and scale for a new stream
(px=price:i64:2), e4 for integers in units of 10^-4, int, text, side, sign, a
lookup table (side=Side:{1=buy,2=sell}) or a time format. FIELD= removes a
mapping. In JSON a column is a path: data.p, bids[0][1], or data[].p for each
element of an array. A field whose name ends in _ts is read as a time. Folders
such as sym=AAA are columns, and with parquet and arrow FILE may be a directory.
px=Amount:per=Quantity:8 divides an amount by a quantity, and rounds the price.
abs drops a number's sign, neg reverses it, and fee=Fee:plus=Tax:minus=Rebate:8
is a sum. side=Amount:cash takes a negative amount for a purchase, and
side=Text:begins={Bought=buy,Sold=sell} reads the first words of a sentence.
sym=Root:text:plus=Expiry joins cells. A column without a header is #1, #2, ….
qty=Size:8:fee=Fee:unit=Coin is the quantity after a fee in the traded coin.

text is for values that repeat, such as symbols. For IDs that are unique to an
order, TYPE is char8 to char64, or uuid:inline. A plain uuid creates the two
integers FIELD_hi and FIELD_lo, or fills FIELD if the stream has that ID.`

func newImport(a *app) *cobra.Command {
	f := &importFlags{}
	cmd := a.verb(&cobra.Command{
		Use:   "import DIR FILE... [flags]",
		Short: "Import FIX logs, CSV, JSON, Parquet, Arrow and venue files",
		Long: `Append the rows of files to the stream in DIR, creating it if necessary.
Files may be compressed (gz, zst, xz, zip).

` + inferenceHelp + `

Rows with excess decimals, out-of-range values, ambiguous times or syntax errors
are rejected. Files are validated before anything is appended: one bad row stops
the import and reports its file, line and column, unless you pass --rejects.
Pipes are appended as they are read.

Imports are idempotent. Rerun an interrupted import to complete it. A file that
was already imported is skipped, even under another name, unless you pass
--again. Overlapping files are rejected unless you pass --dedupe. Progress is
stored in imports.json in DIR, and strings in dictionary.json. Unknown rows
that are as old as records removed by compaction or retention are rejected.

` + mapHelp + `

Unambiguous times are detected: 2026-10-12 09:30:00+02 and similar, or a Unix
time between 2000 and 2100. Otherwise set --time-format to s, ms, us, ns,
midnight (seconds; also midnight-ms, …), dmy, mdy, date, or a strptime pattern
such as '%d/%m/%Y %H:%M'. With %* at its end, a format ignores further words.

DIR may be a partition set or a URL. Standard input is then appended only after
it ends. A file is recognized whether it was imported through the directory or
through a server.

The summary counts records read, appended and already present, out-of-order
times, duplicates and zero quantities, and shows the time range. On a terminal
it is one sentence, unless you pass --format.

--preset fix reads FIX logs, and counts each fill once. Where messages are
ambiguous, a note or an error prints a line for the file of --rules.

--preset oxls reads the segment files of the original engine, and keeps their
sequence numbers. If a crash left a file's record count at 0, all of its
complete records are imported.`,
		Example: `  ledgerctl import data/fills statement.csv --tz Europe/London
  ledgerctl import data/executions drop.log
  ledgerctl import data/btc BTCUSDT-trades-2024-08-*.zip --rejects bad.jsonl
  ledgerctl import data/mine trades.csv.gz --preset csv --time-column time \
    --map px=price:2 --map qty=size --map sym=ticker:text
  ledgerctl import --list-presets --preset bitstamp`,
		Args: func(_ *cobra.Command, args []string) error {
			switch {
			case f.list:
				return nil
			case len(args) == 1 && isFile(args[0]):
				return fileAsFirstArgument("import", args)
			case len(args) < 2 || slices.Contains(args, ""):
				return usagef("expected the stream's directory and at least one file")
			}
			a.stream = args[0]
			return nil
		},
		ValidArgsFunction: importArgs,
	}, func(ctx context.Context, args []string) error { return a.importFiles(ctx, args, f) })
	f.add(cmd)
	return cmd
}

// importArgs completes a stream's directory, then files.
func importArgs(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	if len(args) == 0 {
		return nil, cobra.ShellCompDirectiveFilterDirs
	}
	return nil, cobra.ShellCompDirectiveDefault
}

func (a *app) importFiles(ctx context.Context, args []string, f *importFlags) error {
	if err := f.settle(); err != nil {
		return &usageError{err}
	}
	switch {
	case f.list:
		return a.listPresets(f)
	case f.Preset == presetOriginal && connect.IsRemote(args[0]):
		return usagef("--preset %s requires a local directory, and %s is on a server", presetOriginal, args[0])
	case f.Preset == presetOriginal && isPartitions(args[0]):
		return usagef("--preset %s requires a single stream, and %s holds partitions", presetOriginal, args[0])
	case f.Preset == presetOriginal:
		return a.importOriginal(ctx, args, f)
	}
	return a.importVenue(ctx, args, f)
}

// notOriginal are the flags that mean nothing for segments of the original engine,
// which aren't rows of a file.
var notOriginal = []string{"map", "set", "empty", "only", "skip", "change", "accept", "time-column", "time-format",
	"date-column", "date", "tz", "fold",
	"symbol", "file-name", "columns", "delimiter", "skip-lines", "decimal", "thousands", "currency", "tick",
	"round", "signed-qty", "rejects", "again", "dedupe", "key", "format", "raw-values",
	"sheet", "skip-checks", "multileg", "rules"}

// originalSchema is what segments of the original engine hold, by the flags.
func (f *importFlags) originalSchema() (*schema.Schema, error) {
	for _, flag := range notOriginal {
		if f.changed(flag) {
			return nil, fmt.Errorf("--%s does not apply to --preset %s", flag, presetOriginal)
		}
	}
	name := f.more.Shape
	if name == "" {
		name = "fill"
	}
	s, ok := shapes.ByName(name)
	if !ok {
		return nil, fmt.Errorf("unknown shape %q: use one of %s", name, strings.Join(shapes.Names(), ", "))
	}
	s, err := s.WithUnit(schema.Microsecond)
	if err != nil {
		return nil, err
	}
	return f.more.Adjust(s)
}

// importOriginal imports segments of the original engine.
func (a *app) importOriginal(ctx context.Context, args []string, f *importFlags) error {
	sch, err := f.originalSchema()
	if err != nil {
		return &usageError{err}
	}
	wanted := f.more.Durability
	if info, err := stream.ReadInfo(args[0]); err == nil && wanted != nil && info.Durability != *wanted {
		a.note(importing.DurabilityNote, *wanted, args[0], info.Durability)
	}
	unit := sch.Unit()
	reportDrops := a.watchDrops(args[0])
	defer reportDrops()
	own := a.writerOptions()
	r, err := legacy.Import(ctx, args[0], args[1:],
		stream.Options{Schema: sch, Durability: f.durability.v, Evidence: own.Evidence, OnEvent: own.OnEvent}, f.DryRun)
	if err != nil {
		return err
	}
	for _, path := range r.Counted {
		a.note("%s: its writer crashed; the record count is derived from the file size", path)
	}
	if r.Torn > 0 {
		a.note("%d bytes of incomplete records were skipped", r.Torn)
	}
	a.note("%s in %s: records %s, %s to %s", plural(r.Records, "record"), plural(uint64(r.Files), "file"),
		seqRange(uint64(r.First), uint64(r.Next)), string(units.AppendTime(nil, r.MinTime, unit)),
		string(units.AppendTime(nil, r.MaxTime, unit)))
	if f.DryRun {
		return nil
	}
	a.note("appended %d to %s; %d were there", r.Appended, args[0], r.There)
	return a.signImported(ctx, args[0])
}
