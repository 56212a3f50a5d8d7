package schema

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// A Unit is what a stream's timestamps count since 1970-01-01 UTC.
type Unit uint8

// Units are written to disk: never renumber one, never reuse a number.
const (
	Nanosecond  Unit = 1 // an int64 reaches from 1677 to 2262
	Microsecond Unit = 2
	Millisecond Unit = 3
)

var unitNames = [...]string{Nanosecond: "ns", Microsecond: "us", Millisecond: "ms"}

func (u Unit) valid() bool { return u >= Nanosecond && u <= Millisecond }

// String returns "ns", "us" or "ms".
func (u Unit) String() string {
	if !u.valid() {
		return "unit(" + strconv.Itoa(int(u)) + ")"
	}
	return unitNames[u]
}

// ParseUnit reads what String writes. Anything else is ErrSchema.
func ParseUnit(s string) (Unit, error) {
	for u := Nanosecond; u <= Millisecond; u++ {
		if s == unitNames[u] {
			return u, nil
		}
	}
	return 0, fmt.Errorf("%w: unit %q must be ns, us or ms", ErrSchema, shorten(s))
}

// PerSecond returns how many of the unit make a second: 1e9, 1e6 or 1e3; 0 for
// no unit.
func (u Unit) PerSecond() int64 {
	switch u {
	case Nanosecond:
		return 1e9
	case Microsecond:
		return 1e6
	case Millisecond:
		return 1e3
	}
	return 0
}

// A Kind is the type of a field: an integer, or an ID that is stored in the record.
type Kind uint8

// Kinds are written to disk: never renumber one, never reuse a number.
const (
	I8  Kind = 1 // two's complement, as all signed kinds
	U8  Kind = 2
	I16 Kind = 3
	U16 Kind = 4
	I32 Kind = 5
	U32 Kind = 6
	I64 Kind = 7
	U64 Kind = 8
)

// The kinds of ID fields. A record holds the bytes in their natural order, so a [16]byte is a UUID
// and a [24]byte is a Char24. Shorter text is padded with zeros, and all zeros means no ID.
const (
	UUID   Kind = 16
	Char8  Kind = 17
	Char16 Kind = 18
	Char24 Kind = 19
	Char32 Kind = 20
	Char40 Kind = 21
	Char48 Kind = 22
	Char56 Kind = 23
	Char64 Kind = 24
)

var kindNames = [...]string{
	I8: "i8", U8: "u8", I16: "i16", U16: "u16", I32: "i32", U32: "u32", I64: "i64", U64: "u64",
	UUID: "uuid", Char8: "char8", Char16: "char16", Char24: "char24", Char32: "char32",
	Char40: "char40", Char48: "char48", Char56: "char56", Char64: "char64",
}

// kindSizes has an entry for every byte, so that Size needs no test.
var kindSizes = [256]uint8{
	I8: 1, U8: 1, I16: 2, U16: 2, I32: 4, U32: 4, I64: 8, U64: 8,
	UUID: 16, Char8: 8, Char16: 16, Char24: 24, Char32: 32, Char40: 40, Char48: 48, Char56: 56, Char64: 64,
}

// valid reports whether k is an integer kind.
func (k Kind) valid() bool { return k >= I8 && k <= U64 }

// IsID reports whether the kind is UUID or one of Char8 to Char64.
func (k Kind) IsID() bool { return k >= UUID && k <= Char64 }

// Size returns the width of a value in bytes: 1, 2, 4 or 8 for an integer, 8 to 64 for an ID, and 0 for no kind.
func (k Kind) Size() int { return int(kindSizes[k]) }

// charKind returns the smallest Char kind that holds text of size bytes, if there is one.
func charKind(size int) (Kind, bool) {
	if size < 1 || size > Char64.Size() {
		return 0, false
	}
	return Char8 + Kind((size-1)/wordSize), true
}

// Signed reports whether the kind holds negative values.
func (k Kind) Signed() bool { return k&1 == 1 && k.valid() }

// Int returns the value of the kind at the beginning of b, little-endian: sign-extended
// to 64 bits if the kind is signed, and of a U64 its bit pattern. It panics if b is too
// short.
func (k Kind) Int(b []byte) int64 {
	switch k {
	case I8:
		return int64(int8(b[0]))
	case U8:
		return int64(b[0])
	case I16:
		return int64(int16(le.Uint16(b)))
	case U16:
		return int64(le.Uint16(b))
	case I32:
		return int64(int32(le.Uint32(b)))
	case U32:
		return int64(le.Uint32(b))
	}
	return int64(le.Uint64(b))
}

// String returns "i8", "u8", "i16", "uuid", "char24" and so on.
func (k Kind) String() string {
	if k.Size() == 0 {
		return "kind(" + strconv.Itoa(int(k)) + ")"
	}
	return kindNames[k]
}

// ParseKind reads what String writes. Anything else is ErrSchema.
func ParseKind(s string) (Kind, error) {
	for k, name := range kindNames {
		if name != "" && s == name {
			return Kind(k), nil
		}
	}
	if digits, isChar := strings.CutPrefix(s, "char"); isChar {
		return 0, badCharKind(s, digits)
	}
	return 0, fmt.Errorf("%w: kind %q must be one of i8, u8, i16, u16, i32, u32, i64, u64, uuid, char8 to char64",
		ErrSchema, shorten(s))
}

// badCharKind explains why there is no such kind as char20.
func badCharKind(s, digits string) error {
	remedy := "longer text needs a dictionary"
	size, err := strconv.Atoi(digits)
	if err != nil || size < 1 {
		remedy = "write for example char24"
	} else if k, ok := charKind(size); ok {
		remedy = "use " + k.String()
	}
	return fmt.Errorf("%w: kind %q: the size of charN is a multiple of 8, up to 64; %s", ErrSchema, shorten(s), remedy)
}

// min returns the smallest value of the kind.
func (k Kind) min() int64 {
	if !k.Signed() {
		return 0
	}
	return math.MinInt64 >> (64 - 8*k.Size())
}

// max returns the largest value of the kind.
func (k Kind) max() uint64 {
	if !k.valid() {
		return 0
	}
	m := uint64(math.MaxUint64) >> (64 - 8*k.Size())
	if k.Signed() {
		m >>= 1
	}
	return m
}
