package cli

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"example.com/ledger/importer"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

type importFlags struct {
	listFlags
	importer.Options
	more       importing.Flags
	list       bool
	rejects    string
	values     values.Options
	unit       flagValue[schema.Unit]
	durability flagValue[stream.Durability]
	changed    func(flag string) bool
	lookup     func(flag string) *pflag.Flag
	parse      func(words []string) error
}

func (f *importFlags) add(cmd *cobra.Command) {
	f.changed, f.lookup, f.parse = cmd.Flags().Changed, cmd.Flags().Lookup, cmd.Flags().Parse
	f.unit = flagValue[schema.Unit]{name: "unit", parse: schema.ParseUnit}
	f.durability = flagValue[stream.Durability]{name: "mode", parse: stream.ParseDurability}
	flags := cmd.Flags()
	flags.StringVarP(&f.Preset, "preset", "p", "", "`name` of the input format; turns inference off")
	flags.BoolVar(&f.list, "list-presets", false, "list the presets, or describe the one given with --preset")
	flags.BoolVarP(&f.DryRun, "dry-run", "n", false, "validate the files without writing")
	flags.StringArrayVar(&f.Ticks, "tick", nil,
		"`SYMBOL=STEP`, as in BTC-USD=0.01: reject prices that are not a multiple of STEP")
	flags.StringVar(&f.rejects, "rejects", "", "append bad rows to this `file` as JSON lines, and continue")
	flags.BoolVar(&f.Again, "again", false, "append files even if they were already imported")
	flags.BoolVar(&f.Dedupe, "dedupe", false, "skip rows that duplicate an earlier row or record")
	flags.StringSliceVar(&f.Key, "key", nil,
		"`fields` of the unique key, the ID field first (the preset's)")
	flags.StringVar(&f.more.Shape, "shape", "",
		"`name` of the predefined schema for a new stream (the preset's; oxls: fill)")
	flags.Var(&f.unit, "unit", "unit of ts in a new stream: ns, us or ms (ns; oxls: us)")
	f.more.PxScale = flags.Uint8("px-scale", 0, "`decimals` of prices in a new stream (the preset's)")
	f.more.QtyScale = flags.Uint8("qty-scale", 0, "`decimals` of quantities in a new stream (the preset's)")
	flags.Var(&f.durability, "durability", "durability of a new stream: commit, sealed or os (commit)")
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
	flags.StringArrayVar(&f.Map, "map", nil, "map `FIELD=COLUMN`, as in px=price:2; repeatable")
	flags.StringArrayVar(&f.Set, "set", nil, "set `FIELD=VALUE` in all rows, as in venue=3 or side=none")
	flags.StringArrayVar(&f.Empty, "empty", nil,
		"use `FIELD=VALUE` for empty cells, as in fee=0; FIELD= is 0")
	flags.StringArrayVar(&f.Only, "only", nil, "import only rows with `COLUMN=VALUE`, as in type=trade,match")
	flags.StringArrayVar(&f.Skip, "skip", nil, "skip rows with `COLUMN=VALUE`, as in Date=Total")
	flags.StringArrayVar(&f.Change, "change", nil,
		"store rows with `COLUMN=VALUE:DIRECTION` as changes of a holding, as in Action=Split:in")
	flags.StringArrayVar(&f.Accept, "accept", nil, "import despite the `question` that an error has named; repeatable")
	flags.StringVar(&f.TimeColumn, "time-column", "", "`column` with the timestamp")
	flags.StringVar(&f.DateColumn, "date-column", "", "`column` with the date, if it is separate from the time")
	flags.StringVar(&f.Symbol, "symbol", "",
		"the `symbol` of all rows (from the file's name); itch: the symbols to import, as in A,B")
	flags.StringVar(&f.more.FileName, "file-name", "", "`pattern` of the files' names, as in '{symbol}_{date}_*'")
	flags.StringSliceVar(&f.Columns, "columns", nil, "csv: the columns' `names`, for files without a header")
	f.more.Delimiter = flags.String("delimiter", ",",
		"csv: the delimiter, unless another is detected; \\t is a tab")
	f.more.SkipLines = flags.Int("skip-lines", 0, "csv: skip `n` lines before the header")
	flags.StringVar(&f.Sheet, "sheet", "", "xlsx: `name` or number of the sheet to read")
	flags.BoolVar(&f.SkipChecks, "skip-checks", false, "fix: accept a wrong BodyLength or CheckSum")
	flags.StringVar(&f.Multileg, "multileg", "", "fix: `reports` that count as fills: legs or summary (legs)")
	flags.StringVar(&f.Rules, "rules", "", "fix: `file` with the senders' habits, one rule on each line")
}

// settle completes the settings after the flags have been parsed.
func (f *importFlags) settle() error {
	f.NoEscape = f.noEscape
	m := &f.more
	for _, name := range []string{"rejects", "evidence-key", "anchor", "anchor-cmd"} {
		if f.changed(name) {
			m.OtherFlags = append(m.OtherFlags, flagWords(f.lookup(name))...)
		}
	}
	m.Unit, m.Durability = ifGiven(f, "unit", &f.unit.v), ifGiven(f, "durability", &f.durability.v)
	m.PxScale, m.QtyScale = ifGiven(f, "px-scale", m.PxScale), ifGiven(f, "qty-scale", m.QtyScale)
	m.Delimiter, m.SkipLines = ifGiven(f, "delimiter", m.Delimiter), ifGiven(f, "skip-lines", m.SkipLines)
	f.takeValues()
	_, err := importing.ParseFold(f.Fold) // also for --list-presets and oxls, which do not reach the importer
	return err
}

// takeValues copies the flags that the import shares with append.
func (f *importFlags) takeValues() {
	v := f.values
	f.Zone, f.TimeFormat, f.Date, f.Fold = v.Zone, v.TimeFormat, v.Date, v.Fold
	f.Decimal, f.Thousands, f.Currency = v.Decimal, v.Thousands, v.Currency
	f.Round, f.SignedQty = v.Round, v.SignedQty
}

// flagWords returns a flag as it was given.
func flagWords(flag *pflag.Flag) (words []string) {
	values := []string{flag.Value.String()}
	if list, ok := flag.Value.(pflag.SliceValue); ok {
		values = list.GetSlice()
	}
	for _, value := range values {
		words = append(words, "--"+flag.Name, value)
	}
	return words
}

func ifGiven[T any](f *importFlags, flag string, value *T) *T {
	if !f.changed(flag) {
		return nil
	}
	return value
}
