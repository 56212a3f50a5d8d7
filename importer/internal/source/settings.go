package source

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/internal/text/importing"
	"example.com/ledger/internal/text/textio"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/internal/text/walltime"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// Settings describe an import in the terms of the flags of "ledgerctl import".
type Settings struct {
	Preset                string
	DryRun, Again, Dedupe bool
	Key, Ticks            []string
	Maps, Sets            []string
	TimeColumn, Symbol    string
	NoEscape              bool
	Sheet                 string
	SkipChecks            bool
	Multileg, Rules       string
	Values                values.Options
	Sheets                *Sheets // shared by all readings of one import; may be nil
	importing.Flags
}

// Apply returns the preset as the settings change it, and the schema of a new stream. That is nil if the files decide it.
func (f *Settings) Apply(p Preset) (Preset, *schema.Schema, error) {
	p, err := f.format(p)
	if err != nil {
		return p, nil, err
	}
	if p.changes, err = f.changes(p); err != nil {
		return p, nil, err
	}
	for _, name := range f.Accept {
		if name != importing.OverlapDoubt {
			return p, nil, fmt.Errorf("--accept %s does not apply to --preset %s, which infers nothing", name, p.Name)
		}
	}
	var fields []schema.Field
	if p.protocol != nil {
		err = f.settleProtocol(&p)
	} else {
		p, fields, err = f.rules(p)
	}
	if err != nil {
		return p, nil, err
	}
	if len(f.Key) > 0 {
		p.Key = f.Key
	}
	s, err := f.schema(p, fields)
	return p, s, err
}

func (f *Settings) changes(p Preset) (changes []Change, _ error) {
	for _, text := range f.Change {
		if p.protocol != nil {
			return nil, refuseFlags(p, "change")
		}
		c, err := ParseChange(text)
		if err != nil {
			return nil, err
		}
		changes = append(changes, c)
	}
	return changes, nil
}

// NamesSchema reports whether a flag asks for a shape, or adjusts one.
func (f *Settings) NamesSchema() bool { return f.Shape != "" || f.schemaFlag() != "" }

// format changes how a preset cuts files into cells, and which rows it takes.
func (f *Settings) format(p Preset) (Preset, error) {
	flag := cmp.Or(nameIf(f.Columns != nil, "columns"), nameIf(f.Delimiter != nil, "delimiter"),
		nameIf(f.SkipLines != nil, "skip-lines"), nameIf(f.NoEscape, "no-escape"))
	if flag != "" && p.Format.Form != CSV {
		return p, fmt.Errorf("--%s is for CSV, and --preset %s is not", flag, p.Name)
	}
	if f.Sheet != "" && p.Format.Form != CSV {
		return p, refuseFlags(p, "sheet")
	}
	p.Format.Sheet = f.Sheet
	for _, flag := range []string{nameIf(f.SkipChecks, "skip-checks"), nameIf(f.Multileg != "", "multileg"),
		nameIf(f.Rules != "", "rules")} {
		if flag != "" && (p.protocol == nil || !slices.Contains(p.protocol.flags, flag)) {
			return p, refuseFlags(p, flag)
		}
	}
	if len(f.Columns) > 0 && p.Name != "csv" {
		return p, errors.New("--columns is for --preset csv")
	}
	if f.Delimiter != nil {
		var err error
		if p.Format.Comma, err = textio.ParseDelimiter(*f.Delimiter); err != nil {
			return p, fmt.Errorf("--delimiter: %w", err)
		}
	}
	if p.Format.NoEscape = f.NoEscape; len(f.Columns) > 0 {
		p.Format.Columns = f.Columns
	}
	if f.SkipLines != nil {
		p.Format.Skip = *f.SkipLines
	}
	var err error
	if p.Numbers, err = f.Values.Validated(); err != nil {
		return p, err
	}
	p.Round, p.SignedQty, p.separators = f.Values.Round, f.Values.SignedQty, f.Values.Named()
	if f.FileName != "" {
		if p.FileName, err = FilePattern(f.FileName); err != nil {
			return p, fmt.Errorf("--file-name: %w", err)
		}
	}
	p.Filters = slices.Clone(p.Filters)
	for i, text := range append(slices.Clone(f.Only), f.Skip...) {
		filter, err := ParseFilter(text, i >= len(f.Only))
		if err != nil {
			return p, fmt.Errorf("--only and --skip: %w", err)
		}
		p.Filters = append(p.Filters, filter)
	}
	for _, text := range f.Empty {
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

// rules adds the mappings to the preset, and returns the fields that they fill.
func (f *Settings) rules(p Preset) (Preset, []schema.Field, error) {
	var all Mapping
	for _, list := range []struct {
		flag  string
		texts []string
		parse func(string) (Mapping, error)
	}{{"--map", f.Maps, ParseMapping}, {"--set", f.Sets, ParseConstant}} {
		for _, text := range list.texts {
			m, err := list.parse(text)
			if err != nil {
				return p, nil, fmt.Errorf("%s: %w", list.flag, err)
			}
			all.Rules, all.Fields = append(all.Rules, m.Rules...), append(all.Fields, m.Fields...)
		}
	}
	if f.TimeColumn != "" || f.Values.TimeFormat != "" || f.DateColumn != "" {
		format, err := walltime.ParseFormat(cmp.Or(f.Values.TimeFormat, "auto"))
		if err != nil {
			return p, nil, fmt.Errorf("--time-format: %w", err)
		}
		if f.TimeColumn == "" {
			return p, nil, errors.New("--time-format and --date-column belong to --time-column, which is missing")
		}
		all.Rules = append(all.Rules, Rule{To: "ts", From: f.TimeColumn,
			As: TimeOn(f.DateColumn, format)})
	}
	p = p.WithRules(all.Rules)
	if f.Values.SignedQty && all.Fields != nil &&
		!slices.ContainsFunc(all.Fields, func(f schema.Field) bool { return f.Name == values.SideField }) {
		all.Fields = append(all.Fields, schema.Field{Name: values.SideField, Kind: schema.U8})
	}
	if f.Symbol == "" && !strings.Contains(f.FileName, "{symbol}") {
		return p, all.Fields, nil
	}
	switch i := slices.IndexFunc(p.Rules, func(r Rule) bool { return r.To == "sym" }); {
	case i < 0:
		p = p.WithRules([]Rule{{To: "sym", As: FileSymbol(), Must: true}})
		all.Fields = append(all.Fields, schema.Field{Name: "sym", Kind: schema.U32})
	case p.Rules[i].From != "":
		return p, nil, fmt.Errorf("--symbol conflicts with the symbol column %s: omit one",
			p.Rules[i].From)
	}
	return p, all.Fields, nil
}

// schema is what a new stream gets, nil where the flags leave it to the preset.
func (f *Settings) schema(p Preset, fields []schema.Field) (*schema.Schema, error) {
	var s *schema.Schema
	var err error
	switch {
	case f.Shape != "":
		var ok bool
		if s, ok = shapes.ByName(f.Shape); !ok {
			return nil, fmt.Errorf("unknown shape %q: use one of %s", f.Shape, strings.Join(shapes.Names(), ", "))
		}
		if p.Shape != "" || p.Fields != nil {
			if s, err = shapes.Scaled(f.Shape, p.Px, p.Qty); err != nil {
				return nil, err
			}
		}
	case p.Shape == "" && p.Fields == nil && fields == nil:
		if flag := f.schemaFlag(); flag != "" && p.Format.Form != Columnar {
			return nil, fmt.Errorf("--%s: the files define a new stream's schema; use ledgerctl create for another",
				flag)
		}
		return nil, nil
	case p.Shape == "" && p.Fields == nil:
		s, err = schema.New(schema.Nanosecond, fields...)
	default:
		s, err = p.Schema()
	}
	if err != nil {
		return nil, err
	}
	return f.Adjust(s)
}

// schemaFlag returns the first given flag that adjusts a schema, or "".
func (f *Settings) schemaFlag() string {
	return cmp.Or(nameIf(f.Unit != nil, "unit"), nameIf(f.PxScale != nil, "px-scale"),
		nameIf(f.QtyScale != nil, "qty-scale"))
}

func nameIf(given bool, flag string) string {
	if given {
		return flag
	}
	return ""
}
