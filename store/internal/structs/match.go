package structs

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A form says how a Go value becomes the bytes of a record's field.
type form uint8

const (
	verbatim form = iota // the Go value has the same bytes as the stored field
	integer              // an integer of another size or sign, or a bool
	instant              // a time.Time
	decimal              // text that is stored as a scaled integer
	idText               // text that is stored in the record
	dictText             // text that is stored as its dictionary code
	floating             // a float that is stored as a scaled integer
	counted              // an integer time in a unit other than the stream's
	timeText             // a time as text, in the form of RFC 3339
)

// stored works out how f is stored. It returns f, with Kind set and any pointer or sql.Null removed, and f's form.
func (f field) stored() (field, form, error) {
	f, form, err := f.unwrapped().storedValue()
	if err == nil {
		err = f.checkOptions(form)
	}
	return f, form, err
}

func (f field) isText() bool {
	return f.converter != nil || f.typ.Kind() == reflect.String || hasText(f.typ) || hasJSON(f.typ)
}

// tagsText reports whether the tag has an option for storing text: dict, a scale or an ID kind.
func (f field) tagsText() bool { return f.dict || f.scaled || f.Kind.IsID() }

func (f field) storedValue() (field, form, error) {
	isText, isPlain := f.isText(), f.converter == nil
	switch {
	case f.hint != "" && strings.Contains(f.Name, "="):
		return f, 0, f.invalid("%q is not a name", f.Name)
	case f.isClock():
		return f.storedTime()
	case isByteArray(f.typ) && isPlain && !f.dict && !f.scaled:
		return f.storedArray()
	case f.dict && isText && !f.scaled && !f.Kind.IsID():
		return f, dictText, nil
	case f.Kind.IsID() && isText && !f.dict:
		return f, idText, nil
	case f.dict || f.Kind.IsID():
		return f, 0, f.invalid("text needs a string, and either an ID's kind or dict with an integer kind")
	case f.scaled && isText:
		f.Kind = cmp.Or(f.Kind, schema.I64)
		return f, decimal, nil
	case integerKind(f.typ) != 0 && isPlain:
		return f.storedInteger()
	case isText:
		return f, 0, f.invalid("the tag must say how to store %v: char24 or uuid for an ID, "+
			"dict for values that repeat, or scale=N for a decimal", f.typ)
	case isFloat(f.typ) && f.scaled:
		f.Kind = cmp.Or(f.Kind, schema.I64)
		return f, floating, nil
	case isFloat(f.typ):
		return f, 0, f.invalid("a float is not exact, so it needs scale=N: the number of decimals to store")
	}
	return f, 0, f.invalid("a record cannot hold %v; `ledger:\"-\"` leaves the field out, "+
		"and store.Convert turns it into text", f.typ)
}

func (f field) storedArray() (field, form, error) {
	var err error
	if f.Kind == 0 && f.typ.Len() != schema.UUID.Size() {
		f.Kind, err = schema.ParseKind("char" + strconv.Itoa(f.typ.Len()))
	}
	switch {
	case err == nil && f.Kind.IsID() && f.Kind.Size() == f.typ.Len():
		return f, verbatim, nil
	case err == nil && f.Kind.IsID() && hasText(f.typ):
		return f, idText, nil
	}
	return f, 0, f.invalid("%v needs a kind of its size in the tag: uuid, or char8 to char64", f.typ)
}

func (f field) storedInteger() (field, form, error) {
	own := integerKind(f.typ)
	switch f.typ.Kind() { // int and uint default to 64 bits, so that the schema does not depend on the machine
	case reflect.Int:
		f.Kind = cmp.Or(f.Kind, schema.I64)
	case reflect.Uint:
		f.Kind = cmp.Or(f.Kind, schema.U64)
	default:
		f.Kind = cmp.Or(f.Kind, own)
	}
	if f.Kind != own || f.typ.Kind() == reflect.Bool {
		return f, integer, nil
	}
	return f, verbatim, nil
}

// head holds the two fields that every record begins with.
var head = map[string]schema.Member{
	"seq": {Field: schema.Field{Name: "seq", Kind: schema.U64}, Offset: 0},
	"ts":  {Field: schema.Field{Name: "ts", Kind: schema.I64}, Offset: 8},
}

// storedColumn returns the column that stores a field. The column's record offset is not set yet.
func storedColumn(declared field) (column, error) {
	f, form, err := declared.stored()
	fixed, inHead := head[f.Name]
	isNumber := form <= integer && f.wrapper.kind == 0
	isTime := f.Name == "ts" && f.isClock()
	if err == nil && inHead && (f.Field != fixed.Field || (!isNumber && !isTime)) {
		err = f.invalid("%s is always %v, without a scale", f.Name, fixed.Kind)
	}
	return column{field: f, form: form}, err
}

// columns returns the column of each field, and any tag errors. The columns' record offsets are not set yet.
func (s *Struct) columns() ([]column, error) {
	errs := slices.Clone(s.problems)
	columns := make([]column, len(s.fields))
	for i, declared := range s.fields {
		var err error
		columns[i], err = storedColumn(declared)
		if !declared.broken {
			errs = append(errs, err)
		}
	}
	ts := s.field("ts")
	if ts == nil && !s.partial {
		errs = append(errs, fmt.Errorf("%w: %v needs a field TS of type time.Time or int64, or a time with the tag ts",
			schema.ErrSchema, s.typ))
	}
	for i := range columns {
		if c := &columns[i]; ts != nil && c.unit == 0 && c.form <= integer && c.IsTime() {
			c.unit = ts.unit
		}
	}
	return columns, errors.Join(errs...)
}

// Partial returns a copy of s for read-only use, which need not have all the stream's fields.
func (s *Struct) Partial() *Struct {
	partial := *s
	partial.partial = true
	return &partial
}

// Schema returns the schema that the struct describes. The error is schema.ErrSchema.
func (s *Struct) Schema() (*schema.Schema, error) {
	columns, err := s.columns()
	if err != nil {
		return nil, err
	}
	for i := range columns {
		columns[i].Scale = cmp.Or(columns[i].Scale, columns[i].printedScale())
	}
	derived, err := schema.New(unitOf(columns), recordFields(columns)...)
	if err != nil {
		return nil, fmt.Errorf("%v: %w", s.typ, err)
	}
	return derived, nil
}

// recordFields returns the fields of the columns, without seq and ts.
func recordFields(columns []column) (fields []schema.Field) {
	for _, c := range columns {
		if _, inHead := head[c.Name]; !inHead {
			fields = append(fields, c.Field)
		}
	}
	return fields
}

// Check returns stream.ErrSchemaMismatch, listing every difference between the struct and a schema, except field order.
// If the argument chosen is true, the caller supplied the schema, so the tags may omit the time unit and the scales.
// The argument name is the stream's path or URL, for the commands that the error suggests.
func (s *Struct) Check(name string, version *schema.Schema, chosen bool) error {
	columns, err := s.columns()
	if err != nil {
		return err
	}
	var differences []string
	for _, c := range columns {
		if d := c.difference(name, version, chosen); d != "" {
			differences = append(differences, d)
		}
	}
	for _, m := range version.Members() {
		if s.field(m.Name) == nil && !s.partial {
			differences = append(differences, s.lacks(name, version, columns, m))
		}
	}
	if differences == nil {
		return s.checkUnit(filepath.Base(name), version, columns, chosen)
	}
	return fmt.Errorf("%w: %s: %s", stream.ErrSchemaMismatch, filepath.Base(name), strings.Join(differences, "\n"))
}

func (c *column) difference(name string, version *schema.Schema, chosen bool) string {
	if _, inHead := head[c.Name]; inHead {
		return ""
	}
	m, ok := version.Member(c.Name)
	want := c.Field
	takesScale := chosen || m.Scale == c.printedScale()
	if ok && takesScale && !c.scaled && c.form <= integer {
		want.Scale = m.Scale
	}
	if !ok {
		return fmt.Sprintf("the stream has no field for %s: run %s%s", c.label, c.addCommand(name, want), c.hint)
	}
	if want == m.Field {
		return ""
	}
	remedy := "change the struct, or convert the stream with ledgerctl migrate"
	leavesID := m.Kind.IsID() && !want.Kind.IsID()
	replacesDecimal := m.Scale > 0 && (c.form == dictText || want.Kind.IsID())
	if leavesID || replacesDecimal { // ledgerctl migrate cannot make these conversions
		remedy = "change the struct, or use a new stream"
	} else if _, err := schema.NewHistory(version).With(schema.Change{Widen: []schema.Field{want}}, 0); err == nil {
		remedy = fmt.Sprintf("run ledgerctl alter %s --change %v", name, want)
	}
	return fmt.Sprintf("%s is %v, and the stream has %v: %s", c.label, want, m.Field, remedy)
}

// addCommand returns the ledgerctl command that adds the field. If the field's tag has a null, the command makes the
// field null in existing records.
func (c *column) addCommand(name string, field schema.Field) string {
	null, err := c.nullValue(nil)
	if c.null == "" || c.holdsTime() || err != nil {
		return fmt.Sprintf("ledgerctl alter %s --add %v", name, field)
	}
	return fmt.Sprintf("ledgerctl alter %s --add %v=%s --null %s=%s",
		name, field, c.AppendValue(nil, null), c.Name, c.null)
}

// lacks describes a field of the stream that the struct does not have.
func (s *Struct) lacks(name string, version *schema.Schema, columns []column, m schema.Member) string {
	text := fmt.Sprintf("%v has no field for %v: add one, read with BindPartial, or run ledgerctl alter %s --drop %s",
		s.typ, m.Field, name, m.Name)
	for _, c := range columns {
		_, inHead := head[c.Name]
		if _, matched := version.Member(c.Name); !matched && !inHead && c.Kind == m.Kind && c.Scale == m.Scale {
			return fmt.Sprintf("%s; if %s is that field, run only ledgerctl alter %s --rename %s=%s",
				text, c.label, name, m.Name, c.Name)
		}
	}
	return text
}
