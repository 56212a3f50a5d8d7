package columnar

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"
	"uuid"
)

var le = binary.LittleEndian

const (
	daySeconds = 86400
	julian1970 = 2440588 // the Julian day of 1970-01-01

	// Times from the year 1 to the year 9999 have a text.
	firstSecond, lastSecond = -62135596800, 253402300799
)

func decimalColumn(precision, scale int64) Column {
	if scale < -scaleMax || scale > scaleMax {
		return unsupported(fmt.Sprintf("decimal with scale %d (the limit is %d in either direction)", scale, scaleMax))
	}
	return Column{Type: Decimal, Precision: int(precision), Scale: int(scale)}
}

// Unscaled returns an Int, a Bool or the digits of a Decimal. ok is false if they do not fit an int64.
func (c *Column) Unscaled(v *Vector, row int) (n int64, ok bool) {
	if !c.wide {
		return v.Ints[row], !c.Unsigned || v.Ints[row] >= 0
	}
	b := v.bytes[row]
	at, step := 0, 1
	if c.littleEndian {
		at, step = len(b)-1, -1
	}
	if b == "" {
		return 0, false
	}
	n = int64(int8(b[at]))
	for range len(b) - 1 {
		if n != n<<8>>8 {
			return 0, false
		}
		at += step
		n = n<<8 | int64(b[at])
	}
	return n, true
}

// Float returns the exact value of a Float.
func (c *Column) Float(v *Vector, row int) float64 {
	switch c.Bits {
	case 64:
		return math.Float64frombits(uint64(v.Ints[row]))
	case 32:
		return float64(math.Float32frombits(uint32(v.Ints[row])))
	}
	bits := int(v.bytes[row][0]) | int(v.bytes[row][1])<<8
	sign, exponent, fraction := float64(1-bits>>15*2), bits>>10&31, float64(bits&1023)
	switch {
	case exponent == 0:
		return sign * math.Ldexp(fraction, -24)
	case exponent < 31:
		return sign * math.Ldexp(1024+fraction, exponent-25)
	case fraction == 0:
		return math.Inf(int(sign))
	}
	return math.NaN()
}

// Instant returns a Timestamp or a Time as seconds and nanoseconds, the latter from 0 to 999,999,999.
func (c *Column) Instant(v *Vector, row int) (seconds, nanos int64) {
	var n int64
	if c.wide { // INT96: nanoseconds of the day, then the Julian day
		b := []byte(v.bytes[row][:12])
		n, seconds = int64(le.Uint64(b)), (int64(int32(le.Uint32(b[8:])))-julian1970)*daySeconds
	} else {
		n = v.Ints[row]
	}
	seconds, n = seconds+n/c.PerSecond, n%c.PerSecond
	if n < 0 {
		seconds, n = seconds-1, n+c.PerSecond
	}
	return seconds, n * (1e9 / c.PerSecond)
}

// Text returns a value as a CSV file would have it, and "" for null. The result is valid until the
// next use of scratch or the next batch. An error means that the value is outside the range of its type.
func (c *Column) Text(v *Vector, row int, scratch *[]byte) (text string, err error) {
	if c.Type == Null || v.IsNull(row) {
		return "", nil
	}
	b := (*scratch)[:0]
	switch c.Type {
	case String:
		return v.bytes[row], nil
	case UUID:
		return uuid.UUID([]byte(v.bytes[row])).String(), nil
	case Bool:
		return strconv.FormatBool(v.Ints[row] != 0), nil
	case Int:
		if c.Unsigned {
			b = strconv.AppendUint(b, uint64(v.Ints[row]), 10)
		} else {
			b = strconv.AppendInt(b, v.Ints[row], 10)
		}
	case Decimal:
		b, err = c.appendDecimal(b, v, row)
	case Float:
		b = c.appendFloat(b, c.Float(v, row))
	default:
		b, err = c.appendTime(b, v, row)
	}
	*scratch = b
	return view(b), err
}

// appendFloat writes the shortest decimal that identifies f. Where that would change real digits, as
// in half floats and large single floats, it writes the exact value.
func (c *Column) appendFloat(b []byte, f float64) []byte {
	switch {
	case c.Bits == 32 && math.Abs(f) >= 1<<24:
		return strconv.AppendFloat(b, f, 'f', 0, 64)
	case c.Bits == 32:
		return strconv.AppendFloat(b, f, 'f', -1, 32)
	case c.Bits == 16 && !math.IsNaN(f) && !math.IsInf(f, 0):
		return bytes.TrimSuffix(bytes.TrimRight(strconv.AppendFloat(b, f, 'f', 24, 64), "0"), []byte("."))
	}
	return strconv.AppendFloat(b, f, 'f', -1, 64)
}

func (c *Column) appendDecimal(b []byte, v *Vector, row int) ([]byte, error) {
	if n, ok := c.Unscaled(v, row); ok {
		return placePoint(strconv.AppendInt(b, n, 10), c.Scale), nil
	}
	if !c.wide {
		return placePoint(strconv.AppendUint(b, uint64(v.Ints[row]), 10), c.Scale), nil
	}
	raw := []byte(v.bytes[row])
	if len(raw) == 0 || len(raw) > decimalMax {
		return b, fmt.Errorf("a decimal of %d bytes; it must have 1 to %d", len(raw), decimalMax)
	}
	if c.littleEndian {
		slices.Reverse(raw)
	}
	n := new(big.Int).SetBytes(raw)
	if raw[0]&0x80 != 0 {
		n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(raw))))
	}
	return placePoint(n.Append(b, 10), c.Scale), nil
}

// placePoint divides the integer in b by 10^scale.
func placePoint(b []byte, scale int) []byte {
	if scale <= 0 {
		if string(b) == "0" {
			return b
		}
		return append(b, strings.Repeat("0", -scale)...)
	}
	first := 0
	if b[0] == '-' {
		first = 1
	}
	for len(b)-first <= scale {
		b = slices.Insert(b, first, '0')
	}
	return slices.Insert(b, len(b)-scale, '.')
}

func (c *Column) appendTime(b []byte, v *Vector, row int) ([]byte, error) {
	var seconds, nanos int64
	if c.PerSecond == 0 {
		seconds = v.Ints[row] * daySeconds
	} else {
		seconds, nanos = c.Instant(v, row)
	}
	layout := "2006-01-02T15:04:05.999999999"
	switch {
	case c.Type == Time && (seconds < 0 || seconds >= daySeconds):
		return b, fmt.Errorf("%d seconds after midnight is not a time of day", seconds)
	case seconds < firstSecond || seconds > lastSecond:
		return b, fmt.Errorf("%d seconds after 1970 is outside the years 1 to 9999", seconds)
	case c.Type == Date && (seconds%daySeconds != 0 || nanos != 0):
		return b, fmt.Errorf("the date %d is not a whole number of days", v.Ints[row])
	case c.Type == Time:
		layout = "15:04:05.999999999"
	case c.Type == Date:
		layout = time.DateOnly
	case c.Zoned:
		layout = time.RFC3339Nano
	}
	return time.Unix(seconds, nanos).UTC().AppendFormat(b, layout), nil
}

// decodeFixed sets the first n values of v from little-endian values of a width. Integers are signed.
func decodeFixed(v *Vector, wide bool, data []byte, width, n int) {
	if wide {
		all := view(data)
		for i := range v.bytes[:n] {
			v.bytes[i] = all[i*width : (i+1)*width]
		}
		return
	}
	switch dst := v.Ints[:n]; width {
	case 1:
		for i := range dst {
			dst[i] = int64(int8(data[i]))
		}
	case 2:
		for i := range dst {
			dst[i] = int64(int16(le.Uint16(data[2*i:])))
		}
	case 4:
		for i := range dst {
			dst[i] = int64(int32(le.Uint32(data[4*i:])))
		}
	default:
		for i := range dst {
			dst[i] = int64(le.Uint64(data[8*i:]))
		}
	}
}

// zeroExtend undoes the sign extension of unsigned integers that were stored in width bytes.
func zeroExtend(values []int64, width int) {
	if width < 8 {
		for i := range values {
			values[i] &= 1<<(8*width) - 1
		}
	}
}
