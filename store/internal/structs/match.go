package structs

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"strconv"
	"strings"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A form says how a Go value becomes the bytes of a record's field.
type form uint8

const (
	verbatim form = iota // the value has the memory of the field
	integer              // of another size or sign, or a bool
	instant              // a time.Time
	decimal              // text that is stored as a scaled integer
	idText               // text that is stored in the record
	dictText             // text that is stored as its code
)

// stored returns the field with its kind filled in, and its form.
func (f field) stored() (field, form, error) {
	isText := f.typ.Kind() == reflect.String || hasText(f.typ)
	switch {
	case f.hint != "" && strings.Contains(f.Name, "="):
		return f, 0, f.invalid("%q is not a name", f.Name)
	case f.unit != 0 && f.Name != "ts":
		return f, 0, f.invalid("only ts has a unit, which all times of a record share")
	case f.typ == timeType:
		f.Kind = cmp.Or(f.Kind, schema.I64)
		if f.Name != "ts" && !f.IsTime() || f.dict {
			return f, 0, f.invalid("a time.Time is an i64 whose name is ts or ends in _ts, as in `ledger:\"%s_ts\"`",
				strings.TrimSuffix(f.Name, "_ts"))
		}
		return f, instant, nil
	case isByteArray(f.typ) && !f.dict && !f.scaled:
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
	case integerKind(f.typ) != 0:
		return f.storedInteger()
	case isText:
		return f, 0, f.invalid("the tag must say how to store %v: char24 or uuid for an ID, "+
			"dict for values that repeat, or scale=N for a decimal", f.typ)
	case f.typ.Kind() == reflect.Float32 || f.typ.Kind() == reflect.Float64:
		return f, 0, f.invalid("a float is not exact; use an integer or a decimal type, with scale=N")
	}
	return f, 0, f.invalid("a record cannot hold %v; `ledger:\"-\"` leaves the field out", f.typ)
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
	switch f.typ.Kind() { // the schema must not depend on the machine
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

// head has the members that every record begins with.
var head = map[string]schema.Member{
	"seq": {Field: schema.Field{Name: "seq", Kind: schema.U64}, Offset: 0},
	"ts":  {Field: schema.Field{Name: "ts", Kind: schema.I64}, Offset: 8},
}

// columns returns how each field is stored, without its place in a record.
func (s *Struct) columns() ([]column, error) {
	var errs []error
	columns := make([]column, len(s.fields))
	for i, declared := range s.fields {
		f, form, err := declared.stored()
		fixed, inHead := head[f.Name]
		if err == nil && inHead && (f.Field != fixed.Field || form > instant) {
			err = f.invalid("%s is always %v, without a scale", f.Name, fixed.Kind)
		}
		errs = append(errs, err)
		columns[i] = column{field: f, form: form}
	}
	if s.field("ts") == nil && !s.partial {
		errs = append(errs, fmt.Errorf("%w: %v needs a field TS of type time.Time or int64", schema.ErrSchema, s.typ))
	}
	return columns, errors.Join(errs...)
}

// Partial returns s as the struct of a reader, which need not have all fields.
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
	var fields []schema.Field
	for _, c := range columns {
		if _, inHead := head[c.Name]; !inHead {
			fields = append(fields, c.Field)
		}
	}
	derived, err := schema.New(s.field("ts").unit, fields...)
	if err != nil {
		return nil, fmt.Errorf("%v: %w", s.typ, err)
	}
	return derived, nil
}

// Check returns stream.ErrSchemaMismatch with every difference between the struct and a schema, in which the order
// of the fields does not count. If the caller has chosen the schema, it supplies the unit and the scales that tags
// leave out. name is that of the stream, for the commands that the error suggests.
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
		return s.checkUnit(name, version, columns, chosen)
	}
	return fmt.Errorf("%w: %s: %s", stream.ErrSchemaMismatch, name, strings.Join(differences, "\n"))
}

func (c *column) difference(name string, version *schema.Schema, chosen bool) string {
	if _, inHead := head[c.Name]; inHead {
		return ""
	}
	m, ok := version.Member(c.Name)
	want := c.Field
	if ok && chosen && !c.scaled && c.form <= integer {
		want.Scale = m.Scale
	}
	if !ok {
		return fmt.Sprintf("the stream has no field for %s: run ledgerctl alter %s --add %v%s",
			c.label, name, want, c.hint)
	}
	if want == m.Field {
		return ""
	}
	remedy := "change the struct, or convert the stream with ledgerctl migrate"
	if _, err := schema.NewHistory(version).With(schema.Change{Widen: []schema.Field{want}}, 0); err == nil {
		remedy = fmt.Sprintf("run ledgerctl alter %s --change %v", name, want)
	}
	return fmt.Sprintf("%s is %v, and the stream has %v: %s", c.label, want, m.Field, remedy)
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

// checkUnit compares the time units. A time.Time converts to any, but an integer counts the unit of the tag.
func (s *Struct) checkUnit(name string, version *schema.Schema, columns []column, chosen bool) error {
	ts := cmp.Or(s.field("ts"), &field{label: "a field TS"})
	want := ts.unit
	for _, c := range columns {
		if want == 0 && !chosen && c.form != instant && (c.Name == "ts" || c.IsTime()) {
			want = schema.Nanosecond
		}
	}
	if want == 0 || want == version.Unit() {
		return nil
	}
	return fmt.Errorf("%w: %s: the times of %v are in %v, and the stream's in %v: tag %s with unit=%v",
		stream.ErrSchemaMismatch, name, s.typ, want, version.Unit(), ts.label, version.Unit())
}
