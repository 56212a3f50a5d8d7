package columnar

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/parquet-go/parquet-go/deprecated"
	"github.com/parquet-go/parquet-go/format"
)

// annotationOf returns the logical or converted type of a node, or nil.
func annotationOf(e *format.SchemaElement) *Column {
	switch {
	case e.LogicalType.Value != nil:
		return new(logicalType(e.LogicalType.Value))
	case e.ConvertedType.Valid:
		return new(convertedType(e.ConvertedType.V, int64(e.Precision.V), int64(e.Scale.V)))
	}
	return nil
}

func logicalType(logical format.LogicalTypeValue) Column {
	resolution := func(unit format.TimeUnit) int64 {
		if unit.Value == nil {
			return 0
		}
		return int64(time.Second / unit.Value.Duration())
	}
	switch t := logical.(type) {
	case *format.StringType, *format.EnumType, *format.JsonType:
		return Column{Type: String}
	case *format.DateType:
		return Column{Type: Date}
	case *format.NullType:
		return Column{Type: Null}
	case *format.UUIDType:
		return Column{Type: UUID}
	case *format.Float16Type:
		return Column{Type: Float, Bits: 16}
	case *format.DecimalType:
		return decimalColumn(int64(t.Precision), int64(t.Scale))
	case *format.IntType:
		return Column{Type: Int, Bits: int(t.BitWidth), Unsigned: !t.IsSigned}
	case *format.TimeType:
		return Column{Type: Time, PerSecond: resolution(t.Unit), Zoned: t.IsAdjustedToUTC}
	case *format.TimestampType:
		return Column{Type: Timestamp, PerSecond: resolution(t.Unit), Zoned: t.IsAdjustedToUTC}
	case *format.BsonType:
		return unsupported("BSON")
	}
	name, _, _ := strings.Cut(fmt.Sprint(logical), "(") // such as LIST or GEOMETRY("OGC:CRS84")
	return unsupported(strings.ToLower(name))
}

func convertedType(t deprecated.ConvertedType, precision, scale int64) Column {
	switch {
	case t == deprecated.Decimal:
		return decimalColumn(precision, scale)
	case t >= deprecated.Uint8 && t <= deprecated.Int64:
		return Column{Type: Int, Bits: 8 << ((t - deprecated.Uint8) % 4), Unsigned: t <= deprecated.Uint64}
	}
	return cmp.Or(plainConvertedTypes[t], unsupported(fmt.Sprintf("converted type %d", t)))
}

var plainConvertedTypes = map[deprecated.ConvertedType]Column{
	deprecated.UTF8: {Type: String}, deprecated.Enum: {Type: String}, deprecated.Json: {Type: String},
	deprecated.Date:            {Type: Date},
	deprecated.TimeMillis:      {Type: Time, PerSecond: 1e3},
	deprecated.TimeMicros:      {Type: Time, PerSecond: 1e6},
	deprecated.TimestampMillis: {Type: Timestamp, PerSecond: 1e3, Zoned: true},
	deprecated.TimestampMicros: {Type: Timestamp, PerSecond: 1e6, Zoned: true},
	deprecated.Map:             unsupported("map"),
	deprecated.MapKeyValue:     unsupported("map"),
	deprecated.List:            unsupported("list"),
	deprecated.Bson:            unsupported("BSON"),
	deprecated.Interval:        unsupported("interval"),
}

var physicalTypes = map[format.Type]Column{
	format.Boolean: {Type: Bool}, format.Int32: {Type: Int, Bits: 32}, format.Int64: {Type: Int, Bits: 64},
	format.Int96: {Type: Timestamp, Bits: Int96Bits, PerSecond: 1e9, wide: true},
	format.Float: {Type: Float, Bits: 32}, format.Double: {Type: Float, Bits: 64},
	format.ByteArray: {Type: String, wide: true}, format.FixedLenByteArray: {Type: String, wide: true},
}

// leafColumn combines the physical type of a leaf with its annotation.
func leafColumn(e *format.SchemaElement) Column {
	physical, length, annotation := e.Type.V, e.TypeLength.V, annotationOf(e)
	stored, known := physicalTypes[physical]
	fixed := physical == format.FixedLenByteArray
	switch {
	case !known:
		return unsupported(fmt.Sprintf("physical type %d", physical))
	case fixed && (length < 1 || length > valueMax):
		return unsupported(fmt.Sprintf("binary of %d bytes (the limit is %d MiB)", length, valueMax>>20))
	case annotation == nil:
		return stored
	}
	c, fits := *annotation, true
	switch c.Type {
	case Int:
		fits = stored.Type == Int && validBits(c.Bits) && c.Bits <= stored.Bits
	case Decimal:
		fits = stored.Type == Int || stored.Type == String
	case Date:
		fits = physical == format.Int32
	case Time, Timestamp:
		fits = stored.Type == Int && c.PerSecond > 0
	case String:
		fits = stored.Type == String
	case UUID:
		fits = fixed && length == 16
	case Float:
		fits = fixed && length == 2
	}
	if !fits {
		return unsupported(fmt.Sprintf("%v with an invalid annotation", physical))
	}
	c.wide = stored.wide
	return c
}

func validBits(n int) bool { return n == 8 || n == 16 || n == 32 || n == 64 }

// A parquetLeaf says where and how a column is stored.
type parquetLeaf struct {
	Column
	index    int // among the chunks of a row group
	physical format.Type
}

// A schemaGroup is a group whose children are being read.
type schemaGroup struct {
	prefix string
	left   int32
	hidden bool // it is, or is inside, an unsupported column
}

// flatten returns the columns of a schema, which begins with its root. A list, a map or a variant becomes one
// unsupported column.
func flatten(elements []format.SchemaElement) (leaves []parquetLeaf, _ error) {
	open, chunks := []schemaGroup{{left: elements[0].NumChildren.V}}, 0
	var size schemaSize
	for _, e := range elements[1:] {
		for len(open) > 1 && open[len(open)-1].left <= 0 {
			open = open[:len(open)-1]
		}
		parent := &open[len(open)-1]
		parent.left--
		if err := size.add(len(parent.prefix)+len(e.Name), len(open)); err != nil {
			return nil, err
		}
		isGroup, isVisible := e.NumChildren.V > 0 || !e.Type.Valid, !parent.hidden
		leaf := parquetLeaf{leafColumn(&e), chunks, e.Type.V}
		switch annotation := annotationOf(&e); {
		case e.RepetitionType.V == format.Repeated:
			leaf.Column = unsupported("list")
		case isGroup && annotation != nil:
			leaf.Column = unsupported(cmp.Or(annotation.TypeName, "group"))
		case isGroup:
			isVisible = false
		}
		leaf.Name, leaf.Nested = parent.prefix+e.Name, len(open) > 1
		if isVisible {
			leaves = append(leaves, leaf)
		}
		if isGroup {
			open = append(open, schemaGroup{leaf.Name + ".", e.NumChildren.V, parent.hidden || isVisible})
		} else {
			chunks++
		}
	}
	if chunks == 0 {
		return nil, damaged("the footer has no columns")
	}
	return leaves, nil
}
