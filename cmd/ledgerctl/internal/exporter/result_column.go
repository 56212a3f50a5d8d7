package exporter

import (
	"bytes"
	"fmt"
	"math/big"
	"strconv"
	"strings"
	"time"

	apache "github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"example.com/ledger/internal/text/listing"
)

// The most digits of a decimal128, and the most that always fit an int64.
const (
	decimalDigits = 38
	int64Digits   = 18
)

// A resultColumn chooses the Arrow type of a column of a listing, and converts the cells.
type resultColumn struct {
	listing.Column
	kind     string // of numbers, as the query has declared it: a field's kind, "decimal" or ""
	scale    int    // the most decimals of a number, or of a time's seconds
	digits   int    // the most that a number has before its point
	hasWords bool   // a cell is no number, although the column is numeric
}

func newResultColumn(from listing.Column) resultColumn {
	c := resultColumn{Column: from}
	if kind, scale, isNumber := strings.Cut(from.Type, ":"); isNumber {
		c.kind = kind
		c.scale, _ = strconv.Atoi(scale) // the cells have the last word
	} else {
		c.scale = map[string]int{"us": 6, "ns": 9}[from.Type]
	}
	return c
}

// observe makes the type wide enough for a cell.
func (c *resultColumn) observe(cell []byte) {
	const decimal = "0123456789"
	if c.Kind == listing.Text || c.Kind == listing.Bool {
		return
	}
	whole, fraction, _ := bytes.Cut(bytes.TrimPrefix(cell, []byte("-")), []byte("."))
	suffix := bytes.TrimLeft(fraction, decimal)
	c.scale = max(c.scale, len(fraction)-len(suffix))
	if c.Kind != listing.Time {
		c.digits = max(c.digits, len(whole))
		c.hasWords = c.hasWords || len(suffix) > 0 || len(bytes.TrimLeft(whole, decimal)) > 0
	}
}

// arrowType returns a type that has every observed value exactly.
func (c *resultColumn) arrowType() apache.DataType {
	switch {
	case c.Kind == listing.Text, c.hasWords, c.digits+c.scale > decimalDigits:
		return apache.BinaryTypes.String
	case c.Kind == listing.Bool:
		return apache.FixedWidthTypes.Boolean
	case c.Kind == listing.Time && c.scale <= 3:
		return apache.FixedWidthTypes.Timestamp_ms
	case c.Kind == listing.Time && c.scale <= 6:
		return apache.FixedWidthTypes.Timestamp_us
	case c.Kind == listing.Time:
		return apache.FixedWidthTypes.Timestamp_ns
	case c.scale == 0 && c.kind == "u64":
		return apache.PrimitiveTypes.Uint64
	case c.scale == 0 && (c.kind == "i64" || c.digits <= int64Digits):
		return apache.PrimitiveTypes.Int64
	}
	return &apache.Decimal128Type{Precision: decimalDigits, Scale: int32(c.scale)}
}

// appendCell adds a cell to a builder of the column's type.
func (c *resultColumn) appendCell(to array.Builder, cell string) error {
	if cell == "" && (c.Kind != listing.Text || c.Null) {
		to.AppendNull()
		return nil
	}
	switch to := to.(type) {
	case *array.StringBuilder:
		to.Append(strings.ToValidUTF8(cell, "\ufffd"))
	case *array.TimestampBuilder:
		return appendTime(to, cell)
	case *array.Decimal128Builder: // the library's own parser goes through a float
		whole, fraction, _ := strings.Cut(cell, ".")
		n, ok := new(big.Int).SetString(whole+fraction+strings.Repeat("0", c.scale-len(fraction)), 10)
		if !ok {
			return fmt.Errorf("%q is not a number", cell)
		}
		to.Append(decimal128.FromBigInt(n))
	default:
		return to.AppendValueFromString(cell)
	}
	return nil
}

func appendTime(to *array.TimestampBuilder, cell string) error {
	t, err := time.Parse(time.RFC3339Nano, cell)
	if err != nil {
		return err
	}
	unit := to.Type().(*apache.TimestampType).Unit
	stamp, err := apache.TimestampFromTime(t, unit)
	if err != nil || !stamp.ToTime(unit).Equal(t) {
		return fmt.Errorf("%s does not fit a timestamp in %s", cell, unit)
	}
	to.Append(stamp)
	return nil
}
