package source

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"example.com/ledger/importer/internal/fix"
	"example.com/ledger/internal/text/textio"
	"example.com/ledger/internal/text/walltime"
)

// A fixDecoder reads a FIX log. Package fix fills the fields of the shape. For the fields that the user maps, it is
// also a table whose columns are tags, so that they get the same conversions as the cells of any file.
type fixDecoder struct {
	r       *Reader
	scanner fixScanner
	mapper  *fix.Mapper

	// These are nil if the input has been read before.
	sequences *fix.Sequences
	total     *uint64 // of the messages in all inputs

	message    *fix.Message   // the current one
	hasFailed  bool           // one of its reports has
	pending    []*fix.Message // the further reports of the current message
	unreadable bool           // a status report was skipped for an error
	changes    *recordChanges // nil in the first reading
	records    uint64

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

func openFIX(r *Reader, p Preset, rules *fix.Rules, skipChecks bool) (decoder, error) {
	layout, err := fix.NewLayout(r.schema, r.versions.Current)
	if err != nil {
		return nil, err
	}
	fees, err := r.feeFields(p)
	if err != nil {
		return nil, err
	}
	p = p.withoutFees()
	scanner := fix.NewScanner(textio.NewReader(r.all), skipChecks)
	d := &fixDecoder{r: r, names: p.wantedTags(), scanner: scanner}
	if err := d.bind(p); err != nil {
		return nil, err
	}
	memory, err := r.logs.Memory(r.env.dict, p)
	if err != nil {
		return nil, err
	}
	if err := memory.Accept(rules); err != nil {
		return nil, err
	}
	mapped := func(field string) bool {
		return p.hasRule(field) && !rules.IsDefault(field) || slices.Contains(p.Drop, field)
	}
	d.mapper = fix.NewMapper(layout, fix.MapperOptions{Parser: r.env.parser, Mapped: mapped, Rules: rules,
		Memory: memory, Round: p.Round, Symbol: d.symbol, Fees: fees})
	r.logs.watch(d)
	if !r.in.Once {
		ahead := fix.ScanAhead(scanner, len(d.tags) > 0 || d.mapper.NeedsColumns())
		d.scanner = ahead
		r.src = closers{r.src, []func() error{ahead.Close, r.src.Close}}
	}
	return d, nil
}

// symbol returns the name of a value of the field sym, or its number if it has none.
func (d *fixDecoder) symbol(code uint64) string {
	if name, ok := d.r.env.dict.Text(d.r.versions.Current("sym"), code); ok {
		return name
	}
	return fmt.Sprint(code)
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
	d.r.values = make([]int64, len(d.r.bindings))
	return nil
}

func (d *fixDecoder) row() int     { return d.scanner.Line() }
func (d *fixDecoder) ready() bool  { return len(d.pending) > 0 || d.scanner.Ready() }
func (d *fixDecoder) text() []byte { return d.scanner.Text() }

func (d *fixDecoder) decode(rec []byte) error {
	if len(d.pending) == 0 {
		m, err := d.scanner.Next()
		if err != nil {
			return d.damaged(asRowError(err))
		}
		d.messages++
		if d.sequences != nil {
			d.sequences.See(m, d.r.in.Name, d.scanner.Line())
		}
		d.split(m)
	}
	if len(d.pending) == 0 {
		if err := d.mapper.Failure(); err != nil {
			return err
		}
		if err := d.mapper.SettleRejected(d.message); err != nil {
			return err
		}
		return errNoRecord
	}
	m := d.pending[0]
	d.pending = d.pending[1:]
	err := d.decodeReport(rec, m)
	if err == nil || errors.Is(err, errNoRecord) {
		if len(d.pending) > 0 || d.hasFailed {
			return err
		}
		return cmp.Or(d.mapper.SettleRejected(d.message), err)
	}
	d.hasFailed = true
	wrong, isOfRow := errors.AsType[*RowError](err)
	switch {
	case isOfRow && d.mapper.Excuses(m, wrong.Column, wrong.Err):
		d.unreadable = true
		return cmp.Or(d.mapper.Failure(), errNoRecord)
	case isOfRow && d.r.Rejects != nil:
		return cmp.Or(d.mapper.DoubtRejected(d.message, m), err)
	}
	return err
}

// split makes m the current message. unread means that m may hold a trade which is not among its reports.
func (d *fixDecoder) split(m *fix.Message) (unread bool) {
	d.message, d.hasFailed = m, false
	d.pending, unread = d.mapper.Reports(m)
	return unread
}

// damaged returns an error of the scanner, after storing a doubt if the message is going to be set aside.
func (d *fixDecoder) damaged(err error) error {
	if _, isOfRow := errors.AsType[*RowError](err); !isOfRow || d.r.Rejects == nil {
		return err
	}
	return cmp.Or(d.mapper.DoubtDamaged(d.scanner.Text()), err)
}

// decodeReport fills rec from a report, or returns errNoRecord.
func (d *fixDecoder) decodeReport(rec []byte, m *fix.Message) error {
	d.reports++
	for i, column := range d.tags {
		var err error
		if d.scratch, err = column.Append(d.scratch[:0], m); err != nil {
			return asRowError(err)
		}
		d.cells[i] = string(d.scratch)
		d.found[i] = d.found[i] || len(d.scratch) > 0
	}
	wanted, err := m.Wanted()
	if err != nil {
		return asRowError(err)
	}
	if !wanted {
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
	d.records++
	if d.changes != nil {
		d.changes.apply(d, rec)
	}
	return nil
}

// finish accepts a file without messages, because engines leave such files among their logs.
func (d *fixDecoder) finish(r *Reader) {
	r.env.tally.Add(d.mapper.Rounded())
	if d.total != nil {
		*d.total += d.messages + r.rejected
	}
	if d.messages+r.rejected == 0 {
		r.env.notes = append(r.env.notes, "it has no FIX message")
	}
	absent := d.mapper.AbsentFees()
	for i, name := range d.names {
		if !d.found[i] {
			absent = append(absent, name)
		}
	}
	for _, name := range absent {
		if d.reports > 0 {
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
