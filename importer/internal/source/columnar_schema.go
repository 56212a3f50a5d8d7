package source

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"example.com/ledger/importer/internal/columnar"
	"example.com/ledger/internal/format/fieldname"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/schema"
)

// Overrides are the flags that adjust a schema which the files determine. nil means not given.
type Overrides struct{ importing.Flags }

// scale returns the scale that was given for a field, or nil.
func (o Overrides) scale(field string) *uint8 {
	return map[string]*uint8{"px": o.PxScale, "qty": o.QtyScale}[field]
}

// Check refuses flags that contradict the schema of an existing stream.
func (o Overrides) Check(s *schema.Schema) error {
	wanted, err := o.Adjust(s)
	if err == nil && !wanted.Equal(s) {
		return fmt.Errorf("the stream already exists with %s, not %s", s, wanted)
	}
	return err
}

const mapAdvice = "choose the fields with --map FIELD=COLUMN, one for each column to keep"

// record returns the schema of a stream for the rows: the one that our own exports name, or the
// nearest to the types of the columns and folders. t is the first of the inputs. It may read the rows.
func (t *columnarTable) record(o Overrides, inputs []*File) (*schema.Schema, error) {
	if t.stream != "" {
		s, err := parseSchema(t.stream)
		if err != nil {
			return nil, err
		}
		return o.Adjust(s)
	}
	negative, huge, err := t.scanSigns(inputs[0].storedBytes())
	if err != nil {
		return nil, err
	}
	var fields []schema.Field
	for i := range t.fields {
		c := &t.fields[i]
		if !c.becomesField() {
			continue
		}
		f, err := c.field(o.scale(c.Name))
		if err != nil {
			return nil, err
		}
		if c.mayBeUnsigned() && !negative[i] && (c.Scale == 0 || huge[i] && o.scale(c.Name) == nil) {
			f.Kind = schema.U64
		}
		fields = append(fields, f)
	}
	s, err := schema.New(schema.Nanosecond, withFolderFields(fields, t.columns(), inputs, o)...)
	if err != nil {
		return nil, fmt.Errorf("%w; %s", err, mapAdvice)
	}
	return o.Adjust(s)
}

func (c *fileColumn) becomesField() bool {
	return c.Name != "seq" && c.Name != "ts" && c.Type != columnar.Unsupported && c.Type != columnar.Null &&
		!c.Nested && !strings.HasPrefix(c.Name, "__index_level_") // the index of a pandas frame
}

// mayBeUnsigned reports whether the column has the 20 digits with which exports write a u64.
func (c *fileColumn) mayBeUnsigned() bool { return c.Type == columnar.Decimal && c.Precision == 20 }

func isAmount(field string) bool { return field == "px" || field == "qty" }

// field returns the field nearest to the column's type. scale is that of a flag, or nil.
func (c *fileColumn) field(scale *uint8) (schema.Field, error) {
	f := schema.Field{Name: c.Name, Kind: schema.I64}
	if _, isWord := fieldname.ParseWord(c.Name); isWord { // schema.New would take it for a part of an ID
		return f, fmt.Errorf("the column %q cannot be the name of a field: %s", c.Name, mapAdvice)
	}
	switch {
	case scale != nil:
	case isAmount(c.Name) && (c.Type == columnar.Float || c.Type == columnar.String):
		return f, fmt.Errorf("the column %s has floating-point numbers or strings, whose decimals it doesn't "+
			"say: give --%[1]s-scale, or name its field with --map, as in %[1]s=%[1]s:2", c.Name)
	case c.Type == columnar.Float:
		return f, fmt.Errorf("the column %q has floating-point numbers, whose decimals it doesn't say: %s, "+
			"as in --map %q", c.Name, mapAdvice, "px="+c.Name+":2")
	case c.Type == columnar.Bool, c.Type == columnar.String && c.Name == "side":
		f.Kind = schema.U8
	case c.Type == columnar.String, c.Type == columnar.UUID:
		f.Kind = schema.U32
	case c.Type == columnar.Decimal:
		f.Scale = uint8(min(max(c.Scale, 0), schema.ScaleMax))
	case c.Type == columnar.Int:
		f.Kind = map[int]schema.Kind{8: schema.I8, 16: schema.I16, 32: schema.I32, 64: schema.I64}[c.Bits]
		if c.Unsigned {
			f.Kind++
		}
	}
	return f, nil
}

// scanSigns finds out which of the columns that may be unsigned have a negative value, and which have
// one beyond an i64.
func (t *columnarTable) scanSigns(storedBytes int64) (negative, huge map[int]bool, err error) {
	var columns []int
	for i := range t.fields {
		if c := &t.fields[i]; c.mayBeUnsigned() && c.becomesField() && len(columns) < schema.MaxFields {
			columns = append(columns, i)
		}
	}
	negative, huge = map[int]bool{}, map[int]bool{}
	for err = t.selectColumns(columns, storedBytes); err == nil && len(columns) > 0; {
		var rows int
		rows, err = t.file.Next()
		for _, i := range columns {
			c := &t.fields[i]
			for row := range rows {
				if n, fits := c.Unscaled(c.values, row); c.values.IsNull(row) || fits && n >= 0 || negative[i] {
					continue
				}
				text, _ := c.text(row) // an invalid value is reported with its row later
				negative[i], huge[i] = strings.HasPrefix(text, "-"), true
			}
		}
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return negative, huge, err
}

// parseSchema reads what Schema.String writes.
func parseSchema(text string) (*schema.Schema, error) {
	words := strings.Fields(text[:min(len(text), 1<<12)]) // far more than any schema has
	if len(words) == 0 {
		return nil, fmt.Errorf("%q is not a schema", shorten(text))
	}
	unit, err := schema.ParseUnit(words[0])
	if err != nil {
		return nil, err
	}
	var fields []schema.Field
	for _, word := range words[1:] {
		f, err := schema.ParseField(word)
		if err != nil {
			return nil, err
		}
		fields = append(fields, f)
	}
	return schema.New(unit, fields...)
}

// SchemaFor returns the schema of a new stream for the files, if no option gives one.
func (p Preset) SchemaFor(files []*File, o Overrides) (*schema.Schema, error) {
	if p.Format.Form != Columnar || files[0].Once {
		return p.Schema()
	}
	src, err := files[0].open()
	if err != nil {
		return nil, err
	}
	defer src.Close()
	t, err := newColumnar(src)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", files[0].Name, err)
	}
	defer t.Close()
	s, err := t.record(o, files)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", files[0].Name, err)
	}
	return s, nil
}
