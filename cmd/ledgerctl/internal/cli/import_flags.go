package cli

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"example.com/ledger/internal/importer"
	"example.com/ledger/internal/values"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

type importFlags struct {
	listFlags
	importer.Settings
	list       bool
	rejects    string
	values     values.Options
	unit       flagValue[schema.Unit]
	durability flagValue[stream.Durability]
	changed    func(flag string) bool
}

func (f *importFlags) add(cmd *cobra.Command) {
	f.changed = cmd.Flags().Changed
	f.unit = flagValue[schema.Unit]{name: "unit", parse: schema.ParseUnit}
	f.durability = flagValue[stream.Durability]{name: "mode", parse: stream.ParseDurability}
	flags := cmd.Flags()
	flags.StringVarP(&f.Preset, "preset", "p", "", "what the files are, by `name`")
	flags.BoolVar(&f.list, "list-presets", false, "list the presets, or with --preset what one does")
	flags.BoolVarP(&f.DryRun, "dry-run", "n", false, "read and check the files, write nothing")
	flags.StringArrayVar(&f.Ticks, "tick", nil,
		"`SYMBOL=STEP`, as in BTC-USD=0.01: refuse prices between two steps")
	flags.StringVar(&f.rejects, "rejects", "", "add bad rows to this `file`, as JSON lines, and go on")
	flags.BoolVar(&f.Again, "again", false, "append files that were imported before once more")
	flags.BoolVar(&f.Dedupe, "dedupe", false, "leave out rows that the files or the stream have already")
	flags.StringSliceVar(&f.Key, "key", nil,
		"`fields` that no two records share, the number first (the preset's)")
	flags.StringVar(&f.Shape, "shape", "",
		"a new stream: the records' shape, by `name` (the preset's; oxls: fill)")
	flags.Var(&f.unit, "unit", "a new stream: what ts counts: ns, us or ms (ns; oxls: us)")
	f.PxScale = flags.Uint8("px-scale", 0, "a new stream: `decimals` of prices (the preset's)")
	f.QtyScale = flags.Uint8("qty-scale", 0, "a new stream: `decimals` of quantities (the preset's)")
	flags.Var(&f.durability, "durability", "a new stream: commit, sealed or os (commit)")
	f.addCells(flags)
	addValueFlags(cmd, &f.values)
	f.addFormat(cmd)
	f.addRaw(cmd, rawTimes)
	complete(cmd, "preset", presetNames()...)
	complete(cmd, "shape", shapes.Names()...)
	complete(cmd, "unit", "ns", "us", "ms")
	complete(cmd, "durability", "commit", "sealed", "os")
}

// addCells adds the flags that say how rows are to be read.
func (f *importFlags) addCells(flags *pflag.FlagSet) {
	flags.StringArrayVar(&f.Maps, "map", nil, "`FIELD=COLUMN`, as in px=price:2; once for each")
	flags.StringArrayVar(&f.Sets, "set", nil, "`FIELD=VALUE` in all rows, as in venue=3 or side=none")
	flags.StringArrayVar(&f.Empty, "empty", nil,
		"`FIELD=VALUE` that an empty cell stands for, as in fee=0; FIELD= is 0")
	flags.StringArrayVar(&f.Only, "only", nil, "only rows that have `COLUMN=VALUE`, as in type=trade,match")
	flags.StringArrayVar(&f.Skip, "skip", nil, "no rows that have `COLUMN=VALUE`, as in Date=Total")
	flags.StringVar(&f.TimeColumn, "time-column", "", "the `column` of the records' time")
	flags.StringVar(&f.DateColumn, "date-column", "", "the `column` of its date, if that is another")
	flags.StringVar(&f.Symbol, "symbol", "", "the `symbol` of all rows (from the file's name)")
	flags.StringVar(&f.FileName, "file-name", "", "`pattern` of the files' names, as in '{symbol}_{date}_*'")
	flags.StringSliceVar(&f.Columns, "columns", nil, "csv: the columns' `names`, for files without a header")
	f.Delimiter = flags.String("delimiter", ",",
		"csv: what is between cells, unless another is detected; \\t is a tab")
	f.SkipLines = flags.Int("skip-lines", 0, "csv: pass over `n` lines before the header")
	flags.SetNormalizeFunc(func(_ *pflag.FlagSet, name string) pflag.NormalizedName {
		if name == "time-unit" { // what a format was called when it was a unit only
			name = "time-format"
		}
		return pflag.NormalizedName(name)
	})
}

// settle completes the settings after the flags have been parsed.
func (f *importFlags) settle() error {
	f.NoEscape = f.noEscape
	f.Unit, f.Durability = ifGiven(f, "unit", &f.unit.v), ifGiven(f, "durability", &f.durability.v)
	f.PxScale, f.QtyScale = ifGiven(f, "px-scale", f.PxScale), ifGiven(f, "qty-scale", f.QtyScale)
	f.Delimiter, f.SkipLines = ifGiven(f, "delimiter", f.Delimiter), ifGiven(f, "skip-lines", f.SkipLines)
	return f.SetValues(f.values)
}

func ifGiven[T any](f *importFlags, flag string, value *T) *T {
	if !f.changed(flag) {
		return nil
	}
	return value
}
