package parquet

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"
	"unsafe"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"

	"example.com/ledger/internal/engine/codetext"
	"example.com/ledger/internal/engine/columns"
	"example.com/ledger/schema"
)

// A column is one column of the file.
type column struct {
	columns.Column
	node     parquet.Node
	text     []string     // what its numbers stand for; nil: themselves
	marked   bool         // Options.MarkCodes
	ids      *columns.IDs // of the current row group, which values index; nil unless the field is an ID
	nullable bool
	null     int64 // the value that stands for none, where there is one
	micros   int64 // what a time is multiplied by for microseconds; below 0 it is divided; 0: neither
	exact    bool  // a time that does not fit is an error

	kind    parquet.Kind // of node
	values  []int64      // of the current row group, without its nulls
	present []byte       // if nullable: 0 for each row that is null, 1 for the others

	// The result of the last trial of encodings.
	indexed bool  // a dictionary is better
	size    int64 // bytes per full row group
}

// wideBytes is how many bytes hold each decimal of 19 or 20 digits.
const wideBytes = 9

func newColumn(from columns.Column, u schema.Unit, o Options) column {
	c := column{Column: from, marked: o.MarkCodes}
	f := from.Field
	if f.Kind.IsID() {
		return idColumn(from)
	}
	if from.Number >= 0 {
		c.null, c.nullable = o.Nulls[f.Name]
	}
	switch digits := max(columns.Digits(f.Kind), int(f.Scale)); {
	case from.IsTime() && !o.Raw:
		c.node = parquet.Timestamp(unitOf(u))
	case f.Scale > 0 && !o.Raw && digits <= 9:
		c.node = parquet.Decimal(int(f.Scale), digits, parquet.Int32Type)
	case f.Scale > 0 && !o.Raw && digits <= 18:
		c.node = parquet.Decimal(int(f.Scale), digits, parquet.Int64Type)
	case f.Scale > 0 && !o.Raw:
		c.node = wideDecimal(int(f.Scale), digits)
	case from.Number >= 0 && f.Scale == 0 && !o.Raw && len(o.Texts[f.Name]) > 0:
		c.node, c.text = parquet.String(), o.Texts[f.Name]
	case f.Kind.Signed():
		c.node = parquet.Int(8 * f.Kind.Size())
	default:
		c.node = parquet.Uint(8 * f.Kind.Size())
	}
	if c.nullable {
		c.node = parquet.Optional(c.node)
	}
	return c
}

func unitOf(u schema.Unit) parquet.TimeUnit {
	switch u {
	case schema.Microsecond:
		return parquet.Microsecond
	case schema.Millisecond:
		return parquet.Millisecond
	}
	return parquet.Nanosecond
}

// wideDecimal returns the type of decimals of 19 or 20 digits: big-endian two's complement.
func wideDecimal(scale, digits int) parquet.Node {
	return parquet.Decimal(scale, digits, parquet.FixedLenByteArrayType(wideBytes))
}

// read adds the reader's n records to the row group.
func (c *column) read(r *columns.Reader, n int) error {
	if c.ids != nil {
		return c.readIDs(r)
	}
	start := len(c.values)
	if start+n > cap(c.values) {
		c.values = append(make([]int64, 0, min(groupRecords, 16*(start+n))), c.values...)
	}
	added := c.values[start : start+n]
	if err := r.Read(added, c.Number); err != nil {
		return err
	}
	if !c.nullable && c.micros == 0 {
		c.values = c.values[:start+n]
		return nil
	}
	for _, v := range added {
		if c.nullable && v == c.null {
			c.present = append(c.present, 0)
			continue
		}
		if c.micros != 0 {
			if err := c.checkTime(v); err != nil {
				return err
			}
			v = inMicros(v, c.micros)
		}
		if c.values = append(c.values, v); c.nullable {
			c.present = append(c.present, 1)
		}
	}
	return nil
}

// directEncoding returns the column's encoding when it has no dictionary.
func (c *column) directEncoding() format.Encoding {
	switch c.kind {
	case parquet.FixedLenByteArray:
		return format.Plain
	case parquet.ByteArray:
		return format.DeltaLengthByteArray
	}
	return format.DeltaBinaryPacked
}

// label returns the string of an ID or a code, or the digits of a code that has none.
func (c *column) label(v int64) string {
	if c.ids != nil {
		return c.id(v)
	}
	if uint64(v-1) < uint64(len(c.text)) {
		return c.text[v-1]
	}
	digits := string(c.Field.AppendValue(nil, v))
	if c.marked && v != 0 {
		return codetext.Code(digits)
	}
	return digits
}

// compare orders two values as the column's type does.
func (c *column) compare(a, b int64) int {
	switch {
	case c.kind == parquet.ByteArray:
		return strings.Compare(c.label(a), c.label(b))
	case c.Field.Kind.Signed():
		return cmp.Compare(a, b)
	}
	return cmp.Compare(uint64(a), uint64(b))
}

// appendValue appends a value in the plain encoding, but a string without its length.
func (c *column) appendValue(b []byte, v int64) []byte {
	switch c.kind {
	case parquet.Int32:
		return binary.LittleEndian.AppendUint32(b, uint32(v))
	case parquet.Int64:
		return binary.LittleEndian.AppendUint64(b, uint64(v))
	case parquet.ByteArray:
		return append(b, c.label(v)...)
	}
	var sign byte
	if c.Field.Kind.Signed() {
		sign = byte(v >> 63)
	}
	return binary.BigEndian.AppendUint64(append(b, sign), uint64(v))
}

func idColumn(from columns.Column) column {
	return column{Column: from, node: parquet.Optional(parquet.String()), nullable: true, ids: new(columns.IDs)}
}

// readIDs adds the reader's records to the row group. The value of a row that has an ID is the row's number.
func (c *column) readIDs(r *columns.Reader) error {
	if err := r.ReadIDs(c.ids, c.Column); err != nil {
		return err
	}
	for row := len(c.present); row < c.ids.Len(); row++ {
		if len(c.ids.At(row)) == 0 {
			c.present = append(c.present, 0)
			continue
		}
		c.present = append(c.present, 1)
		c.values = append(c.values, int64(row))
	}
	return nil
}

// id returns the ID in a row. It is not copied, so it is valid only until the row group is written.
func (c *column) id(row int64) string {
	text := c.ids.At(int(row))
	return unsafe.String(unsafe.SliceData(text), len(text))
}

// A root is a file's schema. The library's own groups are sorted by name; this one keeps
// the order of the columns.
type root struct {
	parquet.Group
	fields []parquet.Field
}

func newRoot(columns []column) parquet.Node {
	g, names := parquet.Group{}, make([]string, len(columns))
	for i := range columns {
		names[i] = columns[i].Field.Name
		g[names[i]] = columns[i].node
	}
	return InOrder(g, names)
}

// InOrder returns the schema of a file whose columns have the order of the names.
func InOrder(g parquet.Group, names []string) parquet.Node {
	fields := g.Fields()
	slices.SortFunc(fields, func(a, b parquet.Field) int {
		return cmp.Compare(slices.Index(names, a.Name()), slices.Index(names, b.Name()))
	})
	return root{g, fields}
}

// Fields returns the columns in their order.
func (r root) Fields() []parquet.Field { return r.fields }
