package columnar

import (
	"cmp"
	"fmt"

	"github.com/parquet-go/parquet-go/deprecated"
	"github.com/parquet-go/parquet-go/format"
)

// Members of the union LogicalType.
const (
	logicalString    = 1
	logicalMap       = 2
	logicalList      = 3
	logicalEnum      = 4
	logicalDecimal   = 5
	logicalDate      = 6
	logicalTime      = 7
	logicalTimestamp = 8
	logicalInteger   = 10
	logicalUnknown   = 11
	logicalJSON      = 12
	logicalBSON      = 13
	logicalUUID      = 14
	logicalFloat16   = 15
	logicalVariant   = 16
	logicalGeometry  = 17
	logicalGeography = 18
)

// A schemaElement is a node of a Parquet schema.
type schemaElement struct {
	name       []byte
	physical   format.Type // -1 for a group
	length     int64
	repetition format.FieldRepetitionType
	children   int64
	annotation *Column // the logical or converted type; nil if there is none
}

func readSchemaElement(t *thrift) schemaElement {
	e := schemaElement{physical: -1}
	converted, scale, precision := int64(-1), int64(0), int64(0)
	for id := range t.fields {
		switch id {
		case 1:
			e.physical = format.Type(t.integer())
		case 2:
			e.length = t.integer()
		case 3:
			e.repetition = format.FieldRepetitionType(t.integer())
		case 4:
			e.name = t.binary()
		case 5:
			e.children = t.integer()
		case 6:
			converted = t.integer()
		case 7:
			scale = t.integer()
		case 8:
			precision = t.integer()
		case 10:
			for member := range t.fields {
				e.annotation = new(readLogicalType(t, member))
			}
		}
	}
	if e.annotation == nil && converted >= 0 {
		e.annotation = new(convertedType(deprecated.ConvertedType(converted), precision, scale))
	}
	return e
}

var plainLogicalTypes = map[int64]Column{
	logicalString: {Type: String}, logicalEnum: {Type: String}, logicalJSON: {Type: String},
	logicalDate: {Type: Date}, logicalUnknown: {Type: Null}, logicalUUID: {Type: UUID},
	logicalFloat16: {Type: Float, Bits: 16},
	logicalMap:     unsupported("map"), logicalList: unsupported("list"), logicalBSON: unsupported("BSON"),
	logicalVariant: unsupported("variant"), logicalGeometry: unsupported("geometry"),
	logicalGeography: unsupported("geography"),
}

func readLogicalType(t *thrift, member int64) (c Column) {
	switch member {
	case logicalDecimal:
		var values [3]int64
		for id := range t.fields {
			if id == 1 || id == 2 {
				values[id] = t.integer()
			}
		}
		return decimalColumn(values[2], values[1])
	case logicalInteger:
		c.Type = Int
		for id := range t.fields {
			switch id {
			case 1:
				c.Bits = int(t.integer())
			case 2:
				c.Unsigned = !t.boolean()
			}
		}
		return c
	case logicalTime, logicalTimestamp:
		if c.Type = Timestamp; member == logicalTime {
			c.Type = Time
		}
		for id := range t.fields {
			switch id {
			case 1:
				c.Zoned = t.boolean()
			case 2:
				for unit := range t.fields {
					c.PerSecond = perSecond(unit)
				}
			}
		}
		return c
	}
	return cmp.Or(plainLogicalTypes[member], unsupported(fmt.Sprintf("logical type %d", member)))
}

// perSecond returns the resolution of a time unit, which both formats number alike, or 0.
func perSecond(unit int64) int64 {
	if unit < 0 || unit > 3 {
		return 0
	}
	return [...]int64{1, 1e3, 1e6, 1e9}[unit]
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

// column combines the physical type of a leaf with its annotation.
func (e *schemaElement) column() Column {
	stored, known := physicalTypes[e.physical]
	fixed := e.physical == format.FixedLenByteArray
	switch {
	case !known:
		return unsupported(fmt.Sprintf("physical type %d", e.physical))
	case fixed && (e.length < 1 || e.length > valueMax):
		return unsupported(fmt.Sprintf("binary of %d bytes (the limit is %d MiB)", e.length, valueMax>>20))
	case e.annotation == nil:
		return stored
	}
	c, fits := *e.annotation, true
	switch c.Type {
	case Int:
		fits = stored.Type == Int && validBits(c.Bits) && c.Bits <= stored.Bits
	case Decimal:
		fits = stored.Type == Int || stored.Type == String
	case Date:
		fits = e.physical == format.Int32
	case Time, Timestamp:
		fits = stored.Type == Int && c.PerSecond > 0
	case String:
		fits = stored.Type == String
	case UUID:
		fits = fixed && e.length == 16
	case Float:
		fits = fixed && e.length == 2
	}
	if !fits {
		return unsupported(fmt.Sprintf("%v with an invalid annotation", e.physical))
	}
	c.wide = stored.wide
	return c
}

func validBits(n int) bool { return n == 8 || n == 16 || n == 32 || n == 64 }

// width returns the size of a plain value, or 0 for booleans and byte arrays.
func (e *schemaElement) width() int {
	switch e.physical {
	case format.Int96:
		return 12
	case format.FixedLenByteArray:
		return int(e.length)
	}
	return physicalTypes[e.physical].Bits / 8
}

// A parquetLeaf says where and how a column is stored.
type parquetLeaf struct {
	Column
	index    int // among the chunks of a row group
	physical format.Type
	width    int
	defined  int64 // the definition level of a value that is not null
}

// A schemaGroup is a group whose children are being read.
type schemaGroup struct {
	prefix  string
	left    int64
	defined int64
	hidden  bool // it is, or is inside, an unsupported column
}

// readSchema flattens the schema. A list, a map or a variant becomes one unsupported column.
func (p *parquetSource) readSchema(t *thrift) {
	var open []schemaGroup
	var size schemaSize
	p.leaves, p.chunks = nil, 0
	for range t.elements {
		e := readSchemaElement(t)
		if open == nil {
			open = append(open, schemaGroup{left: e.children})
			continue
		}
		for len(open) > 1 && open[len(open)-1].left <= 0 {
			open = open[:len(open)-1]
		}
		parent := &open[len(open)-1]
		parent.left--
		if err := size.add(len(parent.prefix)+len(e.name), len(open)); err != nil {
			t.fail(err)
			return
		}
		name, group := parent.prefix+string(e.name), e.children > 0 || e.physical < 0
		leaf := parquetLeaf{e.column(), p.chunks, e.physical, e.width(), parent.defined}
		if e.repetition != format.Required {
			leaf.defined++
		}
		visible := !parent.hidden
		switch {
		case e.repetition == format.Repeated:
			leaf.Column = unsupported("list")
		case group && e.annotation != nil:
			leaf.Column = unsupported(cmp.Or(e.annotation.TypeName, "group"))
		case group:
			visible = false
		}
		if leaf.Name, leaf.Nested = name, len(open) > 1; visible {
			p.leaves = append(p.leaves, leaf)
		}
		if group {
			open = append(open, schemaGroup{name + ".", e.children, leaf.defined, parent.hidden || visible})
		} else {
			p.chunks++
		}
	}
}
