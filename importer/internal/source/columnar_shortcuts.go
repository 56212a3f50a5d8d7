package source

import (
	"math"
	"slices"
	"time"

	"example.com/ledger/importer/internal/columnar"
	"example.com/ledger/internal/text/walltime"
	"example.com/ledger/schema"
)

// A shortcut converts a value of the current batch that is not null, without going through text. If ok
// is true, the binding's conversion would have given the same result for the value's text.
type shortcut func(row int) (v int64, ok bool)

var powersOfTen = [...]int64{1, 10, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15,
	1e16, 1e17, 1e18}

// floatDigits is the number of decimal digits that every float64 keeps.
const floatDigits = 15

// numberShortcut stands for Decimal or, with integer, for Integer. Without negatives it leaves those
// to the conversion, which compares the sign with another column. It may return nil.
func numberShortcut(c *fileColumn, f schema.Field, integer, negatives bool) shortcut {
	bits := 8*f.Kind.Size() - 1
	low, high := int64(-1)<<bits, int64(uint64(1)<<bits-1)
	if !f.Kind.Signed() {
		low, high = 0, (2*high+1)&math.MaxInt64
	}
	if !negatives {
		low = 0
	}
	shift := int(f.Scale) - c.Scale
	switch {
	case integer && c.Type != columnar.Int, max(shift, -shift) >= len(powersOfTen):
		return nil
	case c.Type == columnar.Float && c.Bits == 64:
		factor := float64(powersOfTen[shift])
		return func(row int) (int64, bool) {
			// No other decimal with so few digits rounds to the same float, so this is its shortest text.
			x := c.Float(c.values, row)
			n := math.RoundToEven(x * factor)
			v := int64(n)
			return v, math.Abs(n) < 1e15 && n/factor == x && v >= low && v <= high && (v != 0 || !math.Signbit(x))
		}
	case c.Type != columnar.Int && c.Type != columnar.Decimal:
		return nil
	case shift < 0:
		divisor := powersOfTen[-shift]
		return func(row int) (int64, bool) {
			n, ok := c.Unscaled(c.values, row)
			v := n / divisor
			return v, ok && v*divisor == n && v >= low && v <= high
		}
	}
	factor := powersOfTen[shift]
	low, high = low/factor, high/factor
	return func(row int) (int64, bool) {
		n, ok := c.Unscaled(c.values, row)
		return n * factor, ok && n >= low && n <= high
	}
}

// Times that every format accepts, in seconds since 1970: from 2000 to 2100.
const usualBegin, usualEnd = 946684800, 4102444800

// timeShortcut stands for Time in the format of that name. It may return nil.
func timeShortcut(c *fileColumn, format string, o walltime.Options) shortcut {
	unit := o.Unit.PerSecond()
	switch per := map[string]int64{"s": 1, "ms": 1e3, "us": 1e6, "ns": 1e9}[format]; {
	case c.Type == columnar.Int && per > 0:
		return countShortcut(c, per, unit)
	case c.Type == columnar.Int && format == "auto":
		units := []shortcut{countShortcut(c, 1e9, unit), countShortcut(c, 1e6, unit), countShortcut(c, 1e3, unit),
			countShortcut(c, 1, unit)}
		return func(row int) (int64, bool) {
			for _, count := range units {
				if v, ok := count(row); ok {
					return v, true
				}
			}
			return 0, false
		}
	case c.Type != columnar.Timestamp || !slices.Contains([]string{"auto", "iso", "date"}, format),
		!c.Zoned && o.Zone != time.UTC:
		return nil
	case c.Bits != columnar.Int96Bits:
		return countShortcut(c, c.PerSecond, unit)
	}
	step := 1e9 / unit
	return func(row int) (int64, bool) {
		seconds, nanos := c.Instant(c.values, row)
		return seconds*unit + nanos/step, seconds >= usualBegin && seconds < usualEnd && nanos%step == 0
	}
}

// countShortcut converts counts since 1970 from one resolution to another.
func countShortcut(c *fileColumn, from, to int64) shortcut {
	begin, end := usualBegin*from, usualEnd*from
	if from <= to {
		factor := to / from
		return func(row int) (int64, bool) {
			n := c.values.Ints[row]
			return n * factor, n >= begin && n < end
		}
	}
	divisor := from / to
	return func(row int) (int64, bool) {
		n := c.values.Ints[row]
		return n / divisor, n >= begin && n < end && n%divisor == 0
	}
}
