package source

import (
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/importer/internal/columnar"
	ledgerparquet "example.com/ledger/internal/export/parquet"
	"example.com/ledger/internal/text/walltime"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// A columnInput feeds one binding from a typed column. A value that the shortcut does not convert goes
// through the binding's conversion as text, which alone decides about rounding and errors.
type columnInput struct {
	column   *fileColumn // nil if the binding reads none
	text     func(row int) (string, error)
	shortcut shortcut // may be nil
	values   []int64  // its results for the current batch
	exact    []bool
}

func (in *columnInput) convertBatch(rows int) {
	if in.shortcut == nil {
		return
	}
	v := in.column.values
	for row := range rows {
		if in.exact[row] = !v.IsNull(row); in.exact[row] {
			in.values[row], in.exact[row] = in.shortcut(row)
		}
	}
}

// storedBytes returns the size of an input on disk, or 0 for a pipe or a member of an archive.
func (in *File) storedBytes() int64 {
	if info, err := os.Stat(in.Name); err == nil && !in.Once && in.member == "" {
		return info.Size()
	}
	return 0
}

// bindTypes connects the bindings with the typed columns, and selects the columns that they need.
// It does nothing for other tables.
func (r *Reader) bindTypes() error {
	t, ok := r.table.(*columnarTable)
	if !ok {
		return nil
	}
	for _, f := range r.filters {
		t.textual = append(t.textual, f.column)
	}
	for _, c := range r.changes {
		t.textual = append(t.textual, c.column, c.quantity)
	}
	var needed []int
	t.inputs = make([]columnInput, len(r.bindings))
	for i := range r.bindings {
		b := &r.bindings[i]
		if b.other >= 0 {
			t.textual = append(t.textual, b.other)
		}
		if b.from >= 0 && b.from < len(t.fields) {
			needed = append(needed, b.from)
			if err := r.bindType(t, b, &t.inputs[i]); err != nil {
				return err
			}
		}
	}
	t.textual = slices.DeleteFunc(t.textual, func(column int) bool { return column >= len(t.fields) }) // folders
	if err := t.selectColumns(append(needed, t.textual...), r.in.storedBytes()); err != nil {
		return err
	}
	for i, in := range t.inputs {
		if in.column != nil { // it may be a copy with another type
			in.column.values = t.fields[r.bindings[i].from].values
		}
	}
	if t.hasCodes() {
		r.env.notes = append(r.env.notes, "it has no strings: a field that had them, such as sym, has their codes")
	}
	return nil
}

func (r *Reader) bindType(t *columnarTable, b *binding, in *columnInput) (err error) {
	if b.id != nil {
		return r.bindIDType(t, b, in)
	}
	c, err := r.explained(t, b)
	if err != nil {
		return err
	}
	f, as := schema.Field{Name: "ts", Kind: schema.I64}, b.rule.As
	if b.field != timeField {
		f = r.spelled(r.schema.Field(b.field))
	}
	number := as.about == Decimal().about || as.about == Integer().about
	in.column, in.text = c, c.text
	switch whole := f.Kind == schema.I64 && f.Scale == 0; {
	case number && whole && (c.Type == columnar.Timestamp || c.Type == columnar.Date):
		as = timeConv(c)
		if b.convert, err = as.bind(&r.env, f); err != nil {
			return err
		}
	case number && c.Type == columnar.Bool && f.Name == "side":
		return fmt.Errorf("the column %q has booleans: say which side they mean, as in --map %q", c.Name,
			"side="+c.Name+":{true=buy,false=sell}")
	case as.about == Decimal().about && t.stream != "" && !c.isText() && r.env.dict.Has(f.Name):
		b.convert = refuseCodes(f, c.Name)
		return nil
	case number && c.Type == columnar.Int && t.stream == "" && r.env.dict.Has(f.Name) && shapes.NamesOf(f.Name) == nil:
		return fmt.Errorf("the field %s holds strings, and the numbers of the column %q are not their codes: "+
			"store the digits with --map %q", f.Name, c.Name, f.Name+"="+c.Name+":text")
	case number:
		in.text = r.numberText(c)
	}
	switch {
	case as.other != "" || b.same >= 0:
	case as.time:
		in.shortcut = timeShortcut(c, as.key, r.env.times)
	case number && f.Name != "side": // sides have rules of their own
		in.shortcut = numberShortcut(c, f, as.about == Integer().about, b.other < 0)
	}
	if in.shortcut != nil {
		in.values, in.exact = make([]int64, columnar.BatchRows), make([]bool, columnar.BatchRows)
	}
	return nil
}

// timeConv returns the conversion of a column into a field that holds times.
func timeConv(c *fileColumn) Conv {
	if c.Type == columnar.Date {
		return Time(walltime.Must("date"))
	}
	return Time(walltime.Format{})
}

// numberText returns a function that writes the column's values for a conversion that reads numbers.
func (r *Reader) numberText(c *fileColumn) func(row int) (string, error) {
	if c.Type == columnar.String {
		return c.text
	}
	return func(row int) (string, error) {
		text, err := c.text(row)
		switch {
		case text == "" || err != nil:
			return text, err
		case c.Type == columnar.Bool:
			text = map[string]string{"false": "0", "true": "1"}[text]
		case c.Type == columnar.Decimal:
			text = schema.TrimZeros(text)
		case c.Type == columnar.Time:
			seconds, nanos := c.Instant(c.values, row)
			digits := slices.Index(powersOfTen[:], 1e9/r.schema.Unit().PerSecond())
			text = schema.TrimZeros(schema.FormatDecimal(seconds*1e9+nanos, uint8(digits)))
		case c.Type == columnar.Float && c.Bits == 64 && math.Abs(c.Float(c.values, row)) >= 1<<53 &&
			len(strings.Trim(text, "-0")) > floatDigits:
			return text, errRoundedFloat
		}
		return text, nil
	}
}

var errRoundedFloat = errors.New("a floating-point number this large has lost its last digits: " +
	"write the column as integers or strings")

// advise adds to the error of a value the flag that makes room for it, unless it has its own.
func (in *columnInput) advise(err error, field string) error {
	if in.column == nil || isAmount(field) || !errors.Is(err, schema.ErrRange) || errors.Is(err, schema.ErrID) {
		return err
	}
	return fmt.Errorf("%w; --map FIELD=COLUMN:KIND:DECIMALS gives a new stream another field", err)
}

var errFloatID = errors.New("a floating-point number that is not whole cannot be an ID: write the column as strings")

// floatID returns the ID in a column of floats, which pandas makes of integers that have nulls among them.
// It refuses each value that another integer would have been rounded to, because two IDs would become one.
func (c *fileColumn) floatID(row int) (string, error) {
	text, err := c.text(row)
	if text == "" || err != nil {
		return text, err
	}
	switch v := c.Float(c.values, row); {
	case math.IsNaN(v): // pandas' missing value
		return "", nil
	case math.Abs(v) >= exactBelow(c.Bits):
		return text, errRoundedFloat
	case v != math.Trunc(v):
		return text, errFloatID
	default:
		return strconv.FormatInt(int64(v), 10), nil
	}
}

// exactBelow returns the first whole number that a float of this size cannot tell from the next.
func exactBelow(bits int) float64 {
	switch bits {
	case 16:
		return 1 << 11
	case 32:
		return 1 << 24
	}
	return 1 << 53
}

// useNanos reads the times of a portable export or an archived table from their nanosecond columns,
// because the timestamps of such a file are rounded down to microseconds.
func (t *columnarTable) useNanos() {
	s := t.exported
	if s == nil || s.Unit() != schema.Nanosecond { // only Ledger's own files are known to follow the rule
		return
	}
	names := t.columns()
	for i, name := range names {
		if field, ok := s.Index(name); name != "ts" && (!ok || !s.Field(field).IsTime()) {
			continue
		}
		nanos, _ := ledgerparquet.NanosName(s, name)
		if k := slices.Index(names, nanos); k >= 0 && t.fields[k].Type == columnar.Int {
			t.fields[i].Column = columnar.Column{Name: name, Type: columnar.Timestamp, PerSecond: 1e9, Zoned: true}
			t.fields[i].source, t.fields[k].partOf = k, name
		}
	}
}

// usedWithTime reports whether column i holds the nanoseconds of a time column that is used.
func (b *binder) usedWithTime(i int) bool {
	t, ok := b.r.table.(*columnarTable)
	return ok && t.fields[i].partOf != "" && b.used[slices.Index(b.columns, t.fields[i].partOf)]
}
