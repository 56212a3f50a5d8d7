package importer

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/fix"
	"example.com/ledger/internal/text/textio"
	"example.com/ledger/internal/text/walltime"
	"example.com/ledger/schema"
)

// fixOptions are the flags of the preset fix.
type fixOptions struct {
	skipChecks     bool
	countSummaries bool
}

// fixMapping is the description of the preset.
var fixMapping = []string{
	"ts\t60\tTransactTime, or else OrigSendingTime (122) or SendingTime (52)",
	"px\t31, 44\tLastPx of a fill, otherwise Price",
	"qty\t32, 38\tLastQty of a fill, otherwise OrderQty",
	"exec\t17\tExecID",
	"ref\t19\tExecRefID",
	"order\t37\tOrderID",
	"client\t11\tClOrdID",
	"prior\t41\tOrigClOrdID",
	"account\t1\tAccount",
	"sym\t55\tSymbol with the terms of a contract, or else SecurityID (48)",
	"session\t49, 56\tSenderCompID>TargetCompID",
	"day\t75\tTradeDate, or else the date of ts in UTC",
	"flags\t20, 150, 442\tbust, correction, leg",
	"kind\t150\tExecType",
	"side\t54\tSide",
}

// fixedFields cannot be mapped, because the type of a report decides their values.
var fixedFields = []string{"ts", "px", "qty", "day", "flags", "kind", "side"}

func fixPreset() Preset {
	return Preset{Name: "fix", About: "logs of FIX 4.0 to 5.0: execution reports, each counted once",
		Format: Format{Form: Messages}, Shape: "execution", Px: 8, Qty: 8, fix: &fixOptions{},
		protocol: &protocol{place: "line", settle: settleFIX, open: openFIX, mapping: fixMapping},
		Doc:      "other messages and answers to status requests are skipped; --map takes tags, as in market=30:text"}
}

func settleFIX(f *Settings, p *Preset) error {
	err := refuseFlags(*p,
		nameIf(f.Symbol != "", "symbol"),
		nameIf(f.FileName != "", "file-name"),
		nameIf(f.Values.Date != "", "date"),
		nameIf(f.Values.Zone != "" && f.Values.Zone != "UTC", "tz"),
		nameIf(len(f.Key) > 0, "key"),
		nameIf(f.Shape != "", "shape"),
	)
	if err != nil {
		return err
	}
	if !slices.Contains([]string{"", "legs", "summary"}, f.Multileg) {
		return fmt.Errorf("--multileg: %q is neither legs nor summary", f.Multileg)
	}
	p.fix = &fixOptions{skipChecks: f.SkipChecks, countSummaries: f.Multileg == "summary"}
	p.variant = strings.TrimSpace(nameIf(f.SkipChecks, "skip-checks") + nameIf(p.fix.countSummaries, " summary"))
	mapped, fields, err := f.rules(*p)
	if err != nil {
		return err
	}
	*p = mapped
	if err := settleFIXRules(p); err != nil {
		return err
	}
	return addFields(p, fields)
}

// settleFIXRules validates the user's mappings and filters.
func settleFIXRules(p *Preset) error {
	for _, field := range fixedFields {
		if p.hasRule(field) || slices.Contains(p.Drop, field) {
			return fmt.Errorf("the field %s cannot be mapped or set with --preset fix", field)
		}
	}
	for _, field := range []string{"exec", "sym"} {
		if slices.Contains(p.Drop, field) {
			return fmt.Errorf("--preset fix cannot leave out the field %s", field)
		}
	}
	for i, rule := range p.Rules {
		holdsStrings := slices.Contains([]string{"account", "sym", "session"}, rule.To)
		if holdsStrings && rule.As.about == Decimal().about {
			p.Rules[i].As = Text()
		} else if holdsStrings && rule.From == "" {
			p.Rules[i].As = Constant(rule.As.key, Text())
		}
	}
	for _, name := range p.wantedTags() {
		if _, err := fix.ParseColumn(name); err != nil {
			return err
		}
	}
	return nil
}

// wantedTags returns the columns of the user's mappings and filters.
func (p Preset) wantedTags() []string { return p.wanted(&schema.Schema{}) }

// addFields gives a new stream the mapped fields after those of the shape. A mapping to an ID of the shape may state
// another width for it.
func addFields(p *Preset, mapped []schema.Field) error {
	if len(mapped) == 0 {
		return nil
	}
	shape, err := p.Schema()
	if err != nil {
		return err
	}
	for _, m := range shape.Members() {
		p.Fields = append(p.Fields, m.Field)
	}
	for _, field := range mapped {
		i := slices.IndexFunc(p.Fields, func(f schema.Field) bool { return f.Name == field.Name })
		if i < 0 {
			p.Fields = append(p.Fields, field)
		} else if field.Kind.IsID() && p.Fields[i].Kind.IsID() {
			p.Fields[i] = field
		}
	}
	return nil
}

// A fixDecoder reads a FIX log. Package fix fills the fields of the shape. For the fields that the user maps, it is
// also a table whose columns are tags, so that they get the same conversions as the cells of any file.
type fixDecoder struct {
	r       *rowReader
	scanner fixScanner
	mapper  *fix.Mapper

	// These are nil if the input has been read before.
	sequences *fix.Sequences
	doubts    *fix.Doubts
	total     *uint64 // of the messages in all inputs

	names    []string
	tags     []fix.Column
	found    []bool // by tag: a report has had it
	cells    []string
	scratch  []byte
	report   fix.Report // of the current record
	messages uint64
	reports  uint64
}

// A fixScanner is a *fix.Scanner or a *fix.Ahead.
type fixScanner interface {
	Next() (*fix.Message, error)
	Line() int
	Text() []byte
	Ready() bool
}

func openFIX(r *rowReader, p Preset) (decoder, error) {
	layout, err := fix.NewLayout(r.schema, r.versions.current)
	if err != nil {
		return nil, err
	}
	scanner := fix.NewScanner(textio.FromUTF16(r.all), p.fix.skipChecks)
	d := &fixDecoder{r: r, names: p.wantedTags(), scanner: scanner}
	if err := d.bind(p); err != nil {
		return nil, err
	}
	if !r.in.once {
		ahead := fix.ScanAhead(scanner, len(d.tags) > 0)
		d.scanner = ahead
		r.src = closers{r.src, []func() error{ahead.Close, r.src.Close}}
	}
	d.mapper = fix.NewMapper(layout, fix.MapperOptions{
		Parser: r.env.parser,
		Mapped: func(field string) bool { return p.hasRule(field) || slices.Contains(p.Drop, field) },
		Round:  p.Round, CountSummaries: p.fix.countSummaries,
	})
	return d, nil
}

// bind finds the fields of the user's mappings. A report that lacks a mapped tag leaves the field at its default.
func (d *fixDecoder) bind(p Preset) error {
	for _, name := range d.names {
		column, err := fix.ParseColumn(name)
		if err != nil {
			return err
		}
		d.tags = append(d.tags, column)
	}
	d.cells = make([]string, len(d.names))
	d.found = make([]bool, len(d.names))
	p.Empty = map[string]string{}
	for _, rule := range p.Rules {
		if _, optional := d.r.versions.optional(rule.To); rule.From != "" && !optional {
			p.Empty[rule.To] = ""
		}
	}
	b := &binder{r: d.r, columns: d.names, used: map[int]bool{}, filled: map[string]bool{}}
	b.ts = Time(walltime.Format{})
	if err := b.rules(p.Rules, p); err != nil {
		return err
	}
	for _, f := range p.Filters {
		d.r.filters = append(d.r.filters, boundFilter{slices.Index(d.names, f.Column), f.Values, f.Not})
	}
	d.r.values = make([]int64, len(d.r.bindings))
	return nil
}

func (d *fixDecoder) row() int     { return d.scanner.Line() }
func (d *fixDecoder) ready() bool  { return d.scanner.Ready() }
func (d *fixDecoder) text() []byte { return d.scanner.Text() }

func (d *fixDecoder) decode(rec []byte) error {
	m, err := d.scanner.Next()
	if err != nil {
		return asRowError(err)
	}
	d.messages++
	return d.decodeMessage(rec, m)
}

// decodeMessage fills rec from a message, or returns errNoRecord.
func (d *fixDecoder) decodeMessage(rec []byte, m *fix.Message) error {
	if d.sequences != nil {
		d.sequences.See(m, d.r.in.name, d.scanner.Line())
	}
	if !m.IsExecution() {
		if d.doubts != nil {
			d.doubts.Skip(m)
		}
		return errNoRecord
	}
	d.reports++
	for i, column := range d.tags {
		var err error
		if d.scratch, err = column.Append(d.scratch[:0], m); err != nil {
			return asRowError(err)
		}
		d.cells[i] = string(d.scratch)
		d.found[i] = d.found[i] || len(d.scratch) > 0
	}
	if !d.r.wanted(d.cells) {
		return errNoRecord
	}
	d.r.current = rec
	if wrong := d.r.convert(rec, d.cells); wrong != nil {
		wrong.isTag = true
		return wrong
	}
	if err := d.mapper.Map(rec, m, &d.report); err != nil {
		return asRowError(err)
	}
	if d.doubts != nil {
		d.doubts.See(d.mapper.Layout, rec, m, &d.report)
	}
	return nil
}

// finish accepts a file without messages, because engines leave such files among their logs.
func (d *fixDecoder) finish(r *rowReader) {
	r.env.tally.Add(d.mapper.Rounded())
	if d.total != nil {
		*d.total += d.messages + r.rejected
	}
	if d.messages+r.rejected == 0 {
		r.env.notes = append(r.env.notes, "it has no FIX message")
	}
	for i, name := range d.names {
		if d.reports > 0 && !d.found[i] {
			r.env.notes = append(r.env.notes, "no execution report has the tag "+name)
		}
	}
}

// asRowError converts the error of one message, and returns any other as it is.
func asRowError(err error) error {
	wrong, ok := errors.AsType[*fix.Error](err)
	if !ok {
		return err
	}
	row := &RowError{Text: wrong.Text, Err: wrong.Err, isTag: true}
	if wrong.Tag != 0 {
		row.Column = fmt.Sprint(wrong.Tag)
	}
	return row
}
