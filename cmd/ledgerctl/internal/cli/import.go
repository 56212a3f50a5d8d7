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

const importHelp = `Append the rows of files to the stream in DIR, creating it if necessary. Files
may be compressed (gz, zst, xz, zip).

The import recognizes the format by the content, and infers which column fills
which field. A flag overrides its part of that mapping, and the stream remembers
the mapping for the next file with the same header. --dry-run shows the mapping
and the first records. If the import has a question, it stores nothing: a
terminal asks you, and a script gets an error with a command to complete.

Files are validated before anything is appended. One bad row stops the import,
which names the file, line and column, unless you pass --rejects. Standard
input, "-", needs --preset. It is appended as it is read, except that a
partition set or a server gets it only after it ends.

Rerun an interrupted import to complete it. A file that was already imported is
skipped, even under another name, unless you pass --again. A file that overlaps
the stream is rejected unless you pass --dedupe.

A file is recognized whether it was imported through the directory or through a
server. The summary counts the records read, appended and already present, and
those with out-of-order times, duplicates or zero quantities.

--map FIELD=COLUMN[:TYPE] fills a field from a column, and FIELD= removes a
mapping. In JSON, a column is a path such as data.p, or data[].p for each
element of an array. A field whose name ends in _ts is read as a time.

  px=price:i64:2                      the kind and scale in a new stream
  px=price:e4                         integers in units of 10^-4
  n=count:int                         whole numbers only
  sym=ticker:text                     strings that repeat
  sym=Root:text:plus=Expiry           two cells joined into one string
  order=id:char24                     an ID, of char8 to char64
  order=id:uuid:inline                an ID that is a UUID
  order=id:uuid                       the integers order_hi and order_lo, or
                                      the ID field order if the stream has it
  side=Side:side                      words such as buy and sell
  side=Qty:sign                       the sign of a quantity
  side=Amount:cash                    a negative amount is a purchase
  side=Side:{1=buy,2=sell}            a lookup table
  side=Text:begins={Bought=buy}       the first words of a sentence
  qty=Size:abs, fee=Fee:neg           without the sign, or with the other sign
  px=Amount:per=Quantity:8            a quotient, rounded to 8 decimals
  fee=Fee:plus=Tax:minus=Rebate:8     a sum
  qty=Size:8:fee=Fee:unit=Coin        the quantity after a fee in that coin
  venue_ts=Sent:ms                    a time in this format

Unambiguous times are detected. For other times, set --time-format to s, ms, us,
ns, midnight, dmy, mdy, date, or a strptime pattern such as '%d/%m/%Y %H:%M'.

--preset fix reads FIX logs, and counts each fill once. If messages are
ambiguous, a note or an error prints a line to put into the file of --rules.

--preset oxls reads the segment files of the original engine, and keeps their
sequence numbers. If a crash left a file's record count at 0, all complete
records of that file are imported.

docs/reference/import.md has the rules for questions, --change, overlaps and
each format, and docs/reference/values.md has those for numbers and times.`

func newImport(a *app) *cobra.Command {
	f := &importFlags{}
	cmd := a.verb(&cobra.Command{
		Use:   "import DIR FILE... [flags]",
		Short: "Import FIX logs, CSV, JSON, Parquet, Arrow and venue files",
		Long:  importHelp,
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
