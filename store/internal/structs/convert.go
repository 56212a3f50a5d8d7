package structs

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"math/big"
	"reflect"
	"strings"
	"time"
	"unsafe"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// putInteger stores the low bytes of v in dst, which has 1, 2, 4 or 8.
func putInteger(dst []byte, v int64) {
	switch len(dst) {
	case 1:
		dst[0] = byte(v)
	case 2:
		binary.LittleEndian.PutUint16(dst, uint16(v))
	case 4:
		binary.LittleEndian.PutUint32(dst, uint32(v))
	default:
		binary.LittleEndian.PutUint64(dst, uint64(v))
	}
}

func convertInteger(dst []byte, to schema.Kind, src []byte, from schema.Kind) error {
	v := from.Int(src)
	if !to.Fits(v, from) {
		return errRange(v, from, to)
	}
	putInteger(dst, v)
	return nil
}

// setInteger sets a Go integer or bool, which has the memory of own, to a value of the kind from.
func setInteger(t reflect.Type, own schema.Kind, value unsafe.Pointer, v int64, from schema.Kind) error {
	noBool := v > 1 && t.Kind() == reflect.Bool
	if !own.Fits(v, from) || noBool {
		return errRange(v, from, t)
	}
	putInteger(unsafe.Slice((*byte)(value), own.Size()), v)
	return nil
}

func errRange(v int64, from schema.Kind, to fmt.Stringer) error {
	return fmt.Errorf("%w: %s does not fit %v", schema.ErrRange, schema.Field{Kind: from}.AppendValue(nil, v), to)
}

const (
	wordSize = 8
	ones     = 0x0101010101010101
)

func wordAt(p unsafe.Pointer, at int) uint64 {
	return binary.LittleEndian.Uint64((*[wordSize]byte)(unsafe.Add(p, at))[:])
}

func halfWordAt(p unsafe.Pointer, at int) uint64 {
	return uint64(binary.LittleEndian.Uint32((*[wordSize / 2]byte)(unsafe.Add(p, at))[:]))
}

// unprintable returns 0 if no byte of a word is below 0x20 or above 0x7e. Otherwise the first such byte is the lowest
// that is not 0 in the result.
func unprintable(word uint64) uint64 {
	return (word | (word - 0x20*ones) | (word + ones)) & (0x80 * ones)
}

// putPrintable stores the usual ID, which is 8 or more bytes of printable ASCII, in a zeroed field of size bytes. It
// takes a quarter of the time of values.PutID. If it reports false, that function must decide.
func putPrintable(field unsafe.Pointer, size int, text string) bool {
	if len(text) < wordSize || len(text) > size {
		return false
	}
	src, last := unsafe.Pointer(unsafe.StringData(text)), len(text)-wordSize
	bad := unprintable(wordAt(src, last))
	for at := 0; at < last; at += wordSize {
		bad |= unprintable(wordAt(src, at))
		copyValue(unsafe.Add(field, at), unsafe.Add(src, at), wordSize)
	}
	copyValue(unsafe.Add(field, last), unsafe.Add(src, last), wordSize)
	return bad == 0
}

// ParseField is ParseNumber, and also takes the name of a side or a kind.
func ParseField(text string, f schema.Field) (int64, error) {
	if f.Scale == 0 {
		if code, ok := shapes.ParseCode(f.Name, text); ok {
			return int64(code), nil
		}
	}
	return ParseNumber(text, f.Kind, f.Scale)
}

// ParseNumber is schema.ParseDecimal for what decimal libraries print: it also takes zeros beyond the scale,
// exponents and fractions. It never rounds.
func ParseNumber(text string, kind schema.Kind, scale uint8) (int64, error) {
	v, err := schema.ParseDecimal(schema.TrimZeros(text), kind, scale)
	if !errors.Is(err, schema.ErrDecimal) {
		return v, err
	}
	const exponentMax = len("+999") // a longer one could take a second to expand
	_, exponent, _ := strings.Cut(strings.ToLower(text), "e")
	// In a fraction, SetString would read a leading zero as octal.
	numerator, denominator, isFraction := strings.Cut(strings.TrimLeft(text, "+-"), "/")
	octal := isFraction && (strings.HasPrefix(numerator, "0") || strings.HasPrefix(denominator, "0"))
	if len(exponent) > exponentMax || octal || strings.Trim(text, "0123456789+-./eE") != "" {
		return 0, err
	}
	exact, ok := new(big.Rat).SetString(text)
	if !ok {
		return 0, err
	}
	digits, finite := exact.FloatPrec()
	if !finite {
		return 0, &schema.RangeError{Kind: kind, Scale: scale, Value: fmt.Sprintf("%.40s", text), TooFine: true}
	}
	return schema.ParseDecimal(exact.FloatString(digits), kind, scale)
}

// countOf returns a time in a unit since 1970, if that is exact and fits. Otherwise, and for the zero Time, it
// returns 0 and false.
func countOf(t time.Time, unit schema.Unit) (int64, bool) {
	switch v, ok := nanosecondsOf(&t); { // a division by a constant is a multiplication
	case ok && unit == schema.Nanosecond:
		return v, true
	case ok && unit == schema.Microsecond && v%1e3 == 0:
		return v / 1e3, true
	case ok && unit == schema.Millisecond && v%1e6 == 0:
		return v / 1e6, true
	}
	v := t.Unix()*unit.PerSecond() + int64(t.Nanosecond())/(int64(time.Second)/unit.PerSecond())
	if t.IsZero() || !timeOf(v, unit, false).Equal(t) {
		return 0, false
	}
	return v, true
}

// nanosecondsOf is countOf for nanoseconds, except that it reports false for the first and last second that fit.
func nanosecondsOf(t *time.Time) (int64, bool) {
	const secondsMax = math.MaxInt64/int64(time.Second) - 1
	seconds := t.Unix()
	return seconds*int64(time.Second) + int64(t.Nanosecond()), -secondsMax <= seconds && seconds <= secondsMax
}

// timeOf is the inverse of countOf. In an optional field, 0 is the zero Time.
func timeOf(v int64, unit schema.Unit, optional bool) time.Time {
	switch {
	case v == 0 && optional:
		return time.Time{}
	case unit == schema.Millisecond:
		return time.UnixMilli(v).UTC()
	case unit == schema.Microsecond:
		return time.UnixMicro(v).UTC()
	}
	return time.Unix(0, v).UTC()
}

func errTime(t time.Time, unit schema.Unit) error {
	text := t.UTC().Format(time.RFC3339Nano)
	if int64(t.Nanosecond())%(int64(time.Second)/unit.PerSecond()) != 0 {
		return fmt.Errorf("%w: %s is finer than the stream's unit, %v; truncate it", schema.ErrRange, text, unit)
	}
	return fmt.Errorf("%w: %s is too far from 1970 for the unit %v", schema.ErrRange, text, unit)
}
