package columnar

import (
	"fmt"
	"strings"
)

// Members of the union Type in Arrow's Schema.fbs.
const (
	arrowNull = iota + 1
	arrowInt
	arrowFloat
	arrowBinary
	arrowUtf8
	arrowBool
	arrowDecimal
	arrowDate
	arrowTime
	arrowTimestamp
	arrowInterval
	arrowList
	arrowStruct
	arrowUnion
	arrowFixedBinary
	arrowFixedList
	arrowMap
	arrowDuration
	arrowLargeBinary
	arrowLargeUtf8
	arrowLargeList
	arrowRunEnd
	arrowBinaryView
	arrowUtf8View
	arrowListView
	arrowLargeListView
)

// A layout is how an array stores its values.
type layout uint8

const (
	layoutNone layout = iota
	layoutFixed
	layoutBits
	layoutOffsets
	layoutViews
	layoutStruct
	layoutRuns
	layoutDictionary
)

// An arrowField is a node of an Arrow schema.
type arrowField struct {
	Column
	layout   layout
	width    int // of a value or an offset
	buffers  int // without the data buffers of views
	parent   *arrowField
	children []*arrowField

	dictionary       int64 // its id
	indexes, entries *arrowField

	node, buffer, variadic int // positions and the number of data buffers in the current batch
}

func fixedField(c Column, width int64) arrowField {
	return arrowField{Column: c, layout: layoutFixed, width: int(width), buffers: 2}
}

func opaqueField(name string, buffers int) arrowField {
	return arrowField{Column: unsupported(name), buffers: buffers}
}

func intField(t flatTable) arrowField {
	bits := t.number(0, 4, 0)
	if !validBits(int(bits)) {
		return opaqueField(fmt.Sprintf("integer of %d bits", bits), 2)
	}
	return fixedField(Column{Type: Int, Bits: int(bits), Unsigned: t.number(1, 1, 0) == 0}, bits/8)
}

// scalarField describes the types with one fixed-width value in each row.
func scalarField(kind int64, t flatTable) arrowField {
	switch kind {
	case arrowInt:
		return intField(t)
	case arrowDuration:
		return fixedField(Column{Type: Int, Bits: 64}, 8)
	case arrowFloat:
		if precision := t.number(0, 2, 0); precision >= 0 && precision <= 2 {
			return fixedField(Column{Type: Float, Bits: 16 << precision, wide: precision == 0}, 2<<precision)
		}
	case arrowDecimal:
		c := decimalColumn(t.number(0, 4, 0), t.number(1, 4, 0))
		if bits := t.number(2, 4, 128); bits == 32 || bits == 64 || bits == 128 || bits == 256 {
			c.wide, c.littleEndian = bits > 64, true
			return fixedField(c, bits/8)
		}
	case arrowDate:
		if t.number(0, 2, 1) == 0 {
			return fixedField(Column{Type: Date}, 4)
		}
		return fixedField(Column{Type: Date, PerSecond: 1e3}, 8)
	case arrowTime:
		if per, bits := perSecond(t.number(0, 2, 1)), t.number(1, 4, 32); per > 0 && (bits == 32 || bits == 64) {
			return fixedField(Column{Type: Time, PerSecond: per}, bits/8)
		}
	case arrowTimestamp:
		if per := perSecond(t.number(0, 2, 0)); per > 0 {
			return fixedField(Column{Type: Timestamp, PerSecond: per, Zoned: t.text(1) != ""}, 8)
		}
	case arrowFixedBinary:
		width := t.number(0, 4, 0)
		if width > valueMax {
			return opaqueField(fmt.Sprintf("binary of %d bytes (the limit is %d MiB)", width, valueMax>>20), 2)
		}
		if width > 0 {
			return fixedField(Column{Type: String, wide: true}, width)
		}
	}
	return opaqueField("with an invalid width or unit", 2)
}

// A schemaReader builds the tree of fields.
type schemaReader struct {
	size    schemaSize
	version int64
}

const arrowV4 = 3 // the oldest version that is read; its unions have a validity buffer

func (s *schemaReader) typeOf(kind int64, t flatTable) (arrowField, error) {
	text := Column{Type: String, wide: true}
	switch kind {
	case arrowNull:
		return arrowField{Type: Null}, nil
	case arrowBool:
		return arrowField{Type: Bool, layout: layoutBits, buffers: 2}, nil
	case arrowInt, arrowDuration, arrowFloat, arrowDecimal, arrowDate, arrowTime, arrowTimestamp, arrowFixedBinary:
		return scalarField(kind, t), nil
	case arrowBinary, arrowUtf8:
		return arrowField{Column: text, layout: layoutOffsets, width: 4, buffers: 3}, nil
	case arrowLargeBinary, arrowLargeUtf8:
		return arrowField{Column: text, layout: layoutOffsets, width: 8, buffers: 3}, nil
	case arrowBinaryView, arrowUtf8View:
		return arrowField{Column: text, layout: layoutViews, buffers: 2}, nil
	case arrowStruct:
		return arrowField{Column: unsupported("struct"), layout: layoutStruct, buffers: 1}, nil
	case arrowRunEnd:
		return arrowField{Column: unsupported("run-end encoded"), layout: layoutRuns}, nil
	case arrowInterval:
		return opaqueField("interval", 2), nil
	case arrowList, arrowLargeList:
		return opaqueField("list", 2), nil
	case arrowListView, arrowLargeListView:
		return opaqueField("list", 3), nil
	case arrowFixedList:
		return opaqueField("list", 1), nil
	case arrowMap:
		return opaqueField("map", 2), nil
	case arrowUnion:
		buffers := 1 + int(t.number(0, 2, 0)&1) // a dense union has offsets
		if s.version == arrowV4 {
			buffers++
		}
		return opaqueField("union", buffers), nil
	}
	return arrowField{}, damaged("the unknown Arrow type %d", kind) // the buffers after it cannot be located
}

// extend applies an extension type. Unknown ones are read as their storage type.
func (f *arrowField) extend(name string) {
	switch {
	case name == "arrow.uuid" && f.Type == String && f.layout == layoutFixed && f.width == 16:
		f.Type = UUID
	case name == "arrow.bool8" && f.Type == Int:
		f.Column = Column{Type: Bool}
	case name == "arrow.opaque", name == "arrow.parquet.variant", strings.HasPrefix(name, "geoarrow."):
		f.Column = unsupported("opaque, variant or geometry")
	}
}

func (s *schemaReader) field(t flatTable, prefix string, depth int) (*arrowField, error) {
	if err := s.size.add(len(prefix)+len(t.text(0)), depth); err != nil {
		return nil, err
	}
	name := strings.Clone(prefix + t.text(0))
	f, err := s.typeOf(t.number(2, 1, 0), t.table(3))
	if err != nil {
		return nil, inColumn(name, err)
	}
	for child := range t.tables(5) {
		c, err := s.field(child, name+".", depth+1)
		if err != nil {
			return nil, err
		}
		c.parent, f.children = &f, append(f.children, c)
	}
	if f.layout == layoutRuns && len(f.children) == 2 && f.children[0].Type == Int &&
		f.children[0].layout == layoutFixed && f.children[1].layout != layoutRuns {
		f.Column = f.children[1].Column
	}
	f.extend(t.lookup(6, "ARROW:extension:name"))
	f.Name, f.Nested = name, depth > 1
	if encoding := t.table(4); encoding.at != 0 {
		return dictionaryField(&f, encoding), nil
	}
	return &f, nil
}

func dictionaryField(entries *arrowField, encoding flatTable) *arrowField {
	indexes := fixedField(Column{Type: Int, Bits: 32}, 4)
	if t := encoding.table(1); t.at != 0 {
		indexes = intField(t)
	}
	f := &arrowField{Column: entries.Column, layout: layoutDictionary, buffers: 2,
		dictionary: encoding.number(0, 8, 0), indexes: &indexes, entries: entries}
	if f.Type != Unsupported && (indexes.Type != Int || len(entries.children) > 0) {
		f.Type, f.TypeName = Unsupported, "dictionary"
	}
	return f
}

// readSchema sets the columns of r and the fields of a.
func (a *arrowSource) readSchema(r *Reader, schema flatTable, version int64) error {
	if version < arrowV4 || schema.at == 0 {
		return damaged("an Arrow schema is missing, or older than version 0.8")
	}
	if schema.number(0, 2, 0) != 0 {
		return damaged("big-endian Arrow data is not supported")
	}
	s := schemaReader{version: version}
	for t := range schema.tables(1) {
		f, err := s.field(t, "", 1)
		if err != nil {
			return err
		}
		a.flatten(f, true)
	}
	for _, f := range a.columns {
		r.Columns = append(r.Columns, f.Column)
	}
	r.Schema = strings.Clone(schema.lookup(2, schemaKey))
	r.Meanings = strings.Clone(schema.lookup(2, meaningsKey))
	return schema.err
}

// flatten lists the fields in the order of a batch's nodes. The members of a struct are columns.
func (a *arrowSource) flatten(f *arrowField, visible bool) {
	members := f.layout == layoutStruct && f.TypeName == "struct" && len(f.children) > 0
	if a.fields = append(a.fields, f); visible && !members {
		a.columns = append(a.columns, f)
	}
	for _, child := range f.children {
		a.flatten(child, visible && members)
	}
}

// perSecond returns the resolution of a time unit, or 0.
func perSecond(unit int64) int64 {
	if unit < 0 || unit > 3 {
		return 0
	}
	return [...]int64{1, 1e3, 1e6, 1e9}[unit]
}
