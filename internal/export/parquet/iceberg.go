package parquet

import (
	"math"

	"github.com/parquet-go/parquet-go"

	"example.com/ledger/internal/engine/columns"
	"example.com/ledger/schema"
)

// nanosSuffix ends the name of the column that has all digits of a time in nanoseconds.
const nanosSuffix = "_ns"

// icebergColumns returns a column with a type that Iceberg has, and for a time in nanoseconds a
// second one with the integer.
func icebergColumns(from columns.Column, s *schema.Schema, o Options) []column {
	o.Raw = false
	c := newColumn(from, s.Unit(), o)
	plain := from.Field.Scale == 0 && c.text == nil && c.ids == nil
	switch {
	case from.IsTime():
		c.node = parquet.Timestamp(parquet.Microsecond)
		c.micros = map[schema.Unit]int64{schema.Nanosecond: -1000, schema.Millisecond: 1000}[s.Unit()]
	case from.Number == columns.Seq:
		c.node = parquet.Leaf(parquet.Int64Type)
	case plain && from.Field.Kind == schema.U64:
		c.node = wideDecimal(0, columns.Digits(schema.U64))
	case plain && (from.Field.Kind == schema.U32 || from.Field.Kind.Size() == 8):
		c.node = parquet.Leaf(parquet.Int64Type)
	case plain:
		c.node = parquet.Leaf(parquet.Int32Type)
	}
	if c.nullable && (plain || from.IsTime()) {
		c.node = parquet.Optional(c.node)
	}
	c.exact = o.Portable
	name, displaced := NanosName(s, from.Field.Name)
	if !from.IsTime() || s.Unit() != schema.Nanosecond || displaced {
		return []column{c}
	}
	return []column{c, nanosColumn(c, name)}
}

// inMicros multiplies a time by a factor, or divides it by a negative one, rounding down. What
// is too large is the largest or the smallest.
func inMicros(v, factor int64) int64 {
	switch {
	case factor < 0:
		by := -factor
		q := v / by
		if v%by < 0 {
			q--
		}
		return q
	case v > math.MaxInt64/factor:
		return math.MaxInt64
	case v < math.MinInt64/factor:
		return math.MinInt64
	}
	return v * factor
}
