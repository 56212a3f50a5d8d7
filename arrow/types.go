package arrow

import (
	apache "github.com/apache/arrow-go/v18/arrow"

	"example.com/ledger/internal/engine/columns"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
)

// MetadataKey is the key of an Arrow schema's metadata whose value is the
// stream's schema, as its String writes it: kinds and scales are found there
// where Raw left them out of the types.
const MetadataKey = "ledger.schema"

// columnSeq is the number of seq among columns; fields count from 0, and ts is
// segment.TimeField.
const columnSeq = columns.Seq

// A column is one column of the batches.
type column struct {
	number int // of a field, segment.TimeField or columnSeq
	field  schema.Field
	typ    apache.DataType
	texts  []string // what its numbers represent; nil: themselves
	marked bool     // Options.MarkCodes
	null   *int64   // the value that stands for none; nil: there is none
}

// decimal reports whether values are made into decimal128.
func (c column) decimal() bool { return c.typ.ID() == apache.DECIMAL128 }

// columnsOf returns the columns of that name, or all of them where none is named.
func columnsOf(s *schema.Schema, names []string, raw bool) ([]column, error) {
	chosen, err := columns.Choose(s, names)
	all := make([]column, len(chosen))
	for i, c := range chosen {
		typ := typeOf(c.Field, raw)
		if c.IsTime() {
			typ = timestamp(s.Unit(), raw)
		}
		all[i] = column{number: c.Number, field: c.Field, typ: typ}
	}
	return all, err
}

// timestamp returns the type of ts, and of fields that hold times. With a zone the times are points in
// time, not what a clock on a wall shows.
func timestamp(u schema.Unit, raw bool) apache.DataType {
	if raw {
		return apache.PrimitiveTypes.Int64
	}
	t := &apache.TimestampType{Unit: apache.Nanosecond, TimeZone: "UTC"}
	switch u {
	case schema.Microsecond:
		t.Unit = apache.Microsecond
	case schema.Millisecond:
		t.Unit = apache.Millisecond
	}
	return t
}

// integers are the types of fields without a scale.
var integers = [...]apache.DataType{
	schema.I8: apache.PrimitiveTypes.Int8, schema.U8: apache.PrimitiveTypes.Uint8,
	schema.I16: apache.PrimitiveTypes.Int16, schema.U16: apache.PrimitiveTypes.Uint16,
	schema.I32: apache.PrimitiveTypes.Int32, schema.U32: apache.PrimitiveTypes.Uint32,
	schema.I64: apache.PrimitiveTypes.Int64, schema.U64: apache.PrimitiveTypes.Uint64,
}

// typeOf returns the type of a field's values. Every value of the kind must fit: the 9
// digits of decimal32 and the 18 of decimal64 are one too few for kinds of that size.
func typeOf(f schema.Field, raw bool) apache.DataType {
	if f.Kind.IsID() {
		return apache.BinaryTypes.String
	}
	if raw || f.Scale == 0 {
		return integers[f.Kind]
	}
	return &apache.Decimal128Type{
		Precision: int32(max(columns.Digits(f.Kind), int(f.Scale))), Scale: int32(f.Scale)}
}

// schemaOf returns the Arrow schema of columns.
func schemaOf(s *schema.Schema, columns []column, m *schema.Meanings) *apache.Schema {
	fields := make([]apache.Field, len(columns))
	for i, c := range columns {
		fields[i] = apache.Field{Name: c.field.Name, Type: c.typ, Nullable: c.null != nil || c.field.Kind.IsID()}
	}
	keys, values := []string{MetadataKey}, []string{s.String()}
	if m != nil {
		keys, values = append(keys, roles.MetadataKey), append(values, roles.Metadata(m))
	}
	meta := apache.NewMetadata(keys, values)
	return apache.NewSchema(fields, &meta)
}
