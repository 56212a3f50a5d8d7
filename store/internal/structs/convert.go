package structs

import (
	"encoding/binary"
	"fmt"
	"math"
	"reflect"
	"time"
	"unsafe"

	"example.com/ledger/schema"
)

// putInteger stores the low bytes of v in dst, which must be 1, 2, 4 or 8 bytes long.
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

// setInteger writes v, a stored value of kind from, to *value: a Go integer or bool whose type is t and kind is own.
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

// unprintable returns 0 if all bytes of word are from 0x20 to 0x7e. Otherwise the lowest non-zero byte of the result
// marks the first byte outside that range.
func unprintable(word uint64) uint64 {
	return (word | (word - 0x20*ones) | (word + ones)) & (0x80 * ones)
}

// putPrintable stores an ID in a zeroed field of the given size. It handles only printable ASCII of 8 or more bytes, in
// a quarter of the time of values.PutID. If it reports false, fall back to values.PutID.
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

// countOf returns t as a count of units since 1970. It returns 0 and false if the count is inexact or overflows, or if
// t is the zero Time.
func countOf(t time.Time, unit schema.Unit) (int64, bool) {
	switch v, ok := nanosecondsOf(&t); { // one case per unit, because constant divisors compile to multiplications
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

// nanosecondsOf is the fast path of countOf for nanoseconds. It also reports false for times in the first and last
// second of the int64 range.
func nanosecondsOf(t *time.Time) (int64, bool) {
	const secondsMax = math.MaxInt64/int64(time.Second) - 1
	seconds := t.Unix()
	return seconds*int64(time.Second) + int64(t.Nanosecond()), -secondsMax <= seconds && seconds <= secondsMax
}

// timeOf converts a count of units since 1970 to a time. If the field is optional, 0 becomes the zero Time.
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
