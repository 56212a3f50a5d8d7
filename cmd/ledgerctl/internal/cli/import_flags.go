package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"example.com/ledger/internal/importer"
	"example.com/ledger/internal/walltime"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

type importFlags struct {
	listFlags
	preset string
	list   bool
	dryRun bool

	maps, sets, empty []string
	only, skip        []string
	timeColumn        string
	timeFormat        string
	dateColumn        string
	date, zone        string
	fold              flagValue[walltime.Fold]
	symbol, fileName  string
	columns           []string
	delimiter         string
	skipLines         int
	numbers           importer.Numbers
	ticks             []string
	rejects           string
	again, dedupe     bool
	key               []string

	shape      string
	unit       flagValue[schema.Unit]
	pxScale    uint8
	qtyScale   uint8
	durability flagValue[stream.Durability]
	changed    func(flag string) bool
}

func (f *importFlags) add(cmd *cobra.Command) {
	f.changed = cmd.Flags().Changed
	f.unit = flagValue[schema.Unit]{name: "unit", parse: schema.ParseUnit}
	f.durability = flagValue[stream.Durability]{name: "mode", parse: stream.ParseDurability}
	f.fold = flagValue[walltime.Fold]{name: "which", parse: walltime.ParseFold}
	flags := cmd.Flags()
	flags.StringVarP(&f.preset, "preset", "p", "", "what the files are, by `name`")
	flags.BoolVar(&f.list, "list-presets", false, "list the presets, or with --preset what one does")
	flags.BoolVarP(&f.dryRun, "dry-run", "n", false, "read and check the files, write nothing")
	flags.StringArrayVar(&f.ticks, "tick", nil,
		"`SYMBOL=STEP`, as in BTC-USD=0.01: refuse prices between two steps")
	flags.StringVar(&f.rejects, "rejects", "", "add bad rows to this `file`, as JSON lines, and go on")
	flags.BoolVar(&f.again, "again", false, "append files that were imported before once more")
	flags.BoolVar(&f.dedupe, "dedupe", false, "leave out rows whose key the files or the stream have already")
	flags.StringSliceVar(&f.key, "key", nil,
		"`fields` that no two records share, the number first (the preset's)")
	flags.StringVar(&f.shape, "shape", "",
		"a new stream: the records' shape, by `name` (the preset's; oxls: fill)")
	flags.Var(&f.unit, "unit", "a new stream: what ts counts: ns, us or ms (ns; oxls: us)")
	flags.Uint8Var(&f.pxScale, "px-scale", 0, "a new stream: `decimals` of prices (the preset's)")
	flags.Uint8Var(&f.qtyScale, "qty-scale", 0, "a new stream: `decimals` of quantities (the preset's)")
	flags.Var(&f.durability, "durability", "a new stream: commit, sealed or os (commit)")
	f.addCells(flags)
	f.addFormat(cmd)
	f.addRaw(cmd, rawTimes)
	complete(cmd, "preset", presetNames()...)
	complete(cmd, "shape", shapes.Names()...)
	complete(cmd, "unit", "ns", "us", "ms")
	complete(cmd, "time-format", walltime.Names()...)
	complete(cmd, "fold", "order", "earlier", "later")
	complete(cmd, "durability", "commit", "sealed", "os")
}

// addCells adds the flags that say how rows are to be read.
func (f *importFlags) addCells(flags *pflag.FlagSet) {
	flags.StringArrayVar(&f.maps, "map", nil, "`FIELD=COLUMN`, as in px=price:2; once for each")
	flags.StringArrayVar(&f.sets, "set", nil, "`FIELD=VALUE` in all rows, as in venue=3 or side=none")
	flags.StringArrayVar(&f.empty, "empty", nil,
		"`FIELD=VALUE` that an empty cell stands for, as in fee=0; FIELD= is 0")
	flags.StringArrayVar(&f.only, "only", nil, "only rows that have `COLUMN=VALUE`, as in type=trade,match")
	flags.StringArrayVar(&f.skip, "skip", nil, "no rows that have `COLUMN=VALUE`, as in Date=Total")
	flags.StringVar(&f.timeColumn, "time-column", "", "the `column` of the records' time")
	flags.StringVar(&f.timeFormat, "time-format", "auto", "its `format`: a name or a pattern, as above")
	flags.StringVar(&f.dateColumn, "date-column", "", "the `column` of its date, if that is another")
	flags.StringVar(&f.date, "date", "", "the `day` of times of day, as in 2012-06-21 (from the file's name)")
	flags.StringVar(&f.zone, "tz", "", "the `zone` of times without one (the preset's, or UTC)")
	flags.Var(&f.fold, "fold", "earlier or later, in an hour that clocks show twice (by the rows' order)")
	flags.StringVar(&f.symbol, "symbol", "", "the `symbol` of all rows (from the file's name)")
	flags.StringVar(&f.fileName, "file-name", "", "`pattern` of the files' names, as in '{symbol}_{date}_*'")
	flags.StringSliceVar(&f.columns, "columns", nil, "csv: the columns' `names`, for files without a header")
	flags.StringVar(&f.delimiter, "delimiter", ",", "csv: what is between cells; \\t is a tab")
	flags.IntVar(&f.skipLines, "skip-lines", 0, "csv: pass over `n` lines before the header")
	flags.StringVar(&f.numbers.Decimal, "decimal", ".", "the `sign` before the fraction of a number")
	flags.StringVar(&f.numbers.Thousands, "thousands", "", "the `sign` between thousands (none)")
	flags.BoolVar(&f.numbers.Currency, "currency", false, "numbers may have a currency's sign, as in $12.50")
	flags.SetNormalizeFunc(func(_ *pflag.FlagSet, name string) pflag.NormalizedName {
		if name == "time-unit" { // what a format was called when it was a unit only
			name = "time-format"
		}
		return pflag.NormalizedName(name)
	})
}

// options turns the flags into what package importer takes.
func (f *importFlags) options(p importer.Preset) (importer.Options, error) {
	o := importer.Options{Symbol: f.symbol, Date: f.date, Fold: f.fold.v, DryRun: f.dryRun,
		Again: f.again, Dedupe: f.dedupe}
	o.Stream.Durability = f.durability.v
	for _, flag := range []string{"shape", "unit", "px-scale", "qty-scale"} {
		o.SameSchema = o.SameSchema || f.changed(flag)
	}
	if f.zone != "" {
		zone, err := time.LoadLocation(f.zone)
		if err != nil {
			return o, fmt.Errorf("--tz: %q is no zone, as in America/New_York", f.zone)
		}
		o.Zone = zone
	}
	for _, t := range f.ticks {
		symbol, step, ok := cutLast(t, "=")
		if _, err := schema.ParseDecimal(step, schema.I64, schema.ScaleMax); !ok || symbol == "" || err != nil {
			return o, fmt.Errorf("--tick: %q: write SYMBOL=STEP, as in BTC-USD=0.01", t)
		}
		if o.Ticks == nil {
			o.Ticks = map[string]string{}
		}
		o.Ticks[symbol] = schema.TrimZeros(step)
	}
	p, err := f.format(p)
	if err != nil {
		return o, err
	}
	p, fields, err := f.rules(p)
	if err != nil {
		return o, err
	}
	if len(f.key) > 0 {
		p.Key = f.key
	}
	o.Preset = p
	o.Schema, err = f.schema(p, fields)
	return o, err
}

func cutLast(s, sep string) (before, after string, ok bool) {
	i := strings.LastIndex(s, sep)
	if i < 0 {
		return s, "", false
	}
	return s[:i], s[i+len(sep):], true
}

// format changes how a preset cuts files into cells, and which rows it takes.
func (f *importFlags) format(p importer.Preset) (importer.Preset, error) {
	if p.Format.Form != importer.CSV {
		for _, flag := range []string{"columns", "delimiter", "skip-lines"} {
			if f.changed(flag) {
				return p, fmt.Errorf("--%s is for CSV, and --preset %s is not", flag, p.Name)
			}
		}
	}
	if len(f.columns) > 0 && p.Name != "csv" {
		return p, errors.New("--columns is for --preset csv")
	}
	if f.changed("delimiter") {
		p.Format.Comma = strings.ReplaceAll(f.delimiter, `\t`, "\t")
		if p.Format.Comma == "" || strings.ContainsAny(p.Format.Comma, "\"\r\n ") {
			return p, fmt.Errorf("--delimiter: %q can't be between cells", f.delimiter)
		}
	}
	if len(f.columns) > 0 {
		p.Format.Columns = f.columns
	}
	p.Format.Skip = f.skipLines
	if p.Numbers = f.numbers; p.Numbers.Decimal == "." {
		p.Numbers.Decimal = ""
	}
	if err := p.Numbers.Check(); err != nil {
		return p, err
	}
	if f.fileName != "" {
		var err error
		if p.FileName, err = importer.FilePattern(f.fileName); err != nil {
			return p, fmt.Errorf("--file-name: %w", err)
		}
	}
	p.Filters = slices.Clone(p.Filters)
	for i, text := range append(slices.Clone(f.only), f.skip...) {
		filter, err := importer.ParseFilter(text, i >= len(f.only))
		if err != nil {
			return p, fmt.Errorf("--only and --skip: %w", err)
		}
		p.Filters = append(p.Filters, filter)
	}
	for _, text := range f.empty {
		field, value, ok := strings.Cut(text, "=")
		if !ok || field == "" {
			return p, fmt.Errorf("--empty: %q: write FIELD=VALUE, as in fee=0", text)
		}
		if p.Empty == nil {
			p.Empty = map[string]string{}
		}
		p.Empty[field] = value
	}
	return p, nil
}

// rules puts the caller's own into the preset. It returns their fields too.
func (f *importFlags) rules(p importer.Preset) (importer.Preset, []schema.Field, error) {
	var all importer.Mapping
	for _, list := range []struct {
		flag  string
		texts []string
		parse func(string) (importer.Mapping, error)
	}{{"--map", f.maps, importer.ParseMapping}, {"--set", f.sets, importer.ParseConstant}} {
		for _, text := range list.texts {
			m, err := list.parse(text)
			if err != nil {
				return p, nil, fmt.Errorf("%s: %w", list.flag, err)
			}
			all.Rules, all.Fields = append(all.Rules, m.Rules...), append(all.Fields, m.Fields...)
		}
	}
	if f.timeColumn != "" || f.changed("time-format") || f.dateColumn != "" {
		format, err := walltime.ParseFormat(f.timeFormat)
		if err != nil {
			return p, nil, fmt.Errorf("--time-format: %w", err)
		}
		if f.timeColumn == "" {
			return p, nil, errors.New("--time-format and --date-column belong to --time-column, which is missing")
		}
		all.Rules = append(all.Rules, importer.Rule{To: "ts", From: f.timeColumn,
			As: importer.TimeOn(f.dateColumn, format)})
	}
	p = p.WithRules(all.Rules)
	if f.symbol == "" && !strings.Contains(f.fileName, "{symbol}") {
		return p, all.Fields, nil
	}
	switch i := slices.IndexFunc(p.Rules, func(r importer.Rule) bool { return r.To == "sym" }); {
	case i < 0:
		p = p.WithRules([]importer.Rule{{To: "sym", As: importer.FileSymbol(), Must: true}})
		all.Fields = append(all.Fields, schema.Field{Name: "sym", Kind: schema.U32})
	case p.Rules[i].From != "":
		return p, nil, fmt.Errorf("a symbol for all rows, and one for each in the column %s: leave one out", p.Rules[i].From)
	}
	return p, all.Fields, nil
}

// schema is what a new stream gets, nil where the flags leave it to the preset.
func (f *importFlags) schema(p importer.Preset, fields []schema.Field) (*schema.Schema, error) {
	var s *schema.Schema
	var err error
	switch {
	case f.shape != "":
		var ok bool
		if s, ok = shapes.ByName(f.shape); !ok {
			return nil, fmt.Errorf("no shape %q; there are %s", f.shape, strings.Join(shapes.Names(), ", "))
		}
		if p.Shape != "" || p.Fields != nil {
			if s, err = shapes.Scaled(f.shape, p.Px, p.Qty); err != nil {
				return nil, err
			}
		}
	case p.Shape == "" && p.Fields == nil && fields == nil:
		for _, flag := range []string{"unit", "px-scale", "qty-scale"} {
			if f.changed(flag) {
				return nil, fmt.Errorf("--%s: the files say what a new stream has; ledgerctl create makes another", flag)
			}
		}
		return nil, nil
	case p.Shape == "" && p.Fields == nil:
		s, err = schema.New(schema.Nanosecond, fields...)
	default:
		s, err = p.Schema()
	}
	if err == nil && f.unit.set() {
		s, err = s.WithUnit(f.unit.v)
	}
	if err != nil {
		return nil, err
	}
	return f.scaled(s)
}

// scaled gives prices and quantities the decimals that the flags ask for.
func (f *importFlags) scaled(s *schema.Schema) (*schema.Schema, error) {
	var err error
	for _, scale := range []struct {
		flag, field string
		v           uint8
	}{{"px-scale", "px", f.pxScale}, {"qty-scale", "qty", f.qtyScale}} {
		if err == nil && f.changed(scale.flag) {
			s, err = s.WithScale(scale.field, scale.v)
		}
	}
	return s, err
}
