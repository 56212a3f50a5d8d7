package query

import (
	"cmp"
	"math"
	"math/big"
	"strconv"
	"strings"

	"example.com/ledger/internal/format/exact"
	"example.com/ledger/internal/format/syntax"
	"example.com/ledger/schema"
)

// A Value is one exact number of a result: an integer, a decimal, or a quotient
// of two (an average), which is rounded only when it is printed, and once. It
// may also be null: the smallest of no records, or a VWAP without volume. The
// zero Value is null.
type Value struct {
	num    exact.Int
	den    exact.Int // of a quotient; else 0
	set    bool      // not null
	scale  uint8
	digits uint8 // decimals of a quotient's text
}

// intValue returns num / 10^scale.
func intValue(num exact.Int, scale uint8) Value {
	return Value{num: num, set: true, scale: scale, digits: scale}
}

// quotient returns num / den / 10^scale, null if den is 0.
func quotient(num, den exact.Int, scale, digits uint8) Value {
	switch den.Sign() {
	case 0:
		return Value{digits: digits}
	case -1:
		num, den = num.Neg(), den.Neg()
	}
	return Value{num: num, den: den, set: true, scale: scale, digits: digits}
}

// IsNull reports whether there is no value.
func (v Value) IsNull() bool { return !v.set }

// Int64 returns the value as it is stored in a field: 6412350 for 64123.50 with
// scale 2. It is false for null, for a quotient, and where int64 can't hold it.
func (v Value) Int64() (int64, bool) {
	if !v.set || v.den != (exact.Int{}) {
		return 0, false
	}
	return v.num.Int64()
}

// Uint64 is Int64 for values that are not negative.
func (v Value) Uint64() (uint64, bool) {
	if !v.set || v.den != (exact.Int{}) || v.num[1]|v.num[2] != 0 {
		return 0, false
	}
	return v.num[0], true
}

// Scale returns the decimals of the field that Int64 and Uint64 are in.
func (v Value) Scale() uint8 { return v.scale }

// Rat returns the exact value, or nil for null.
func (v Value) Rat() *big.Rat {
	if !v.set {
		return nil
	}
	den := pow10(v.scale)
	if v.den != (exact.Int{}) {
		den.Mul(den, v.den.Big())
	}
	return new(big.Rat).SetFrac(v.num.Big(), den)
}

// Float64 returns the nearest float64, for charts; null is NaN.
func (v Value) Float64() float64 {
	if !v.set {
		return math.NaN()
	}
	f, _ := v.Rat().Float64()
	return f
}

// Cmp compares two values exactly. Null is less than every number.
func (v Value) Cmp(o Value) int {
	switch {
	case !v.set || !o.set:
		if v.set {
			return 1
		}
		if o.set {
			return -1
		}
		return 0
	case v.den == o.den && v.scale == o.scale:
		return v.num.Cmp(o.num)
	case v.scale == o.scale:
		a, b := rational{v.num, cmp.Or(v.den, exact.Int{1})}, rational{o.num, cmp.Or(o.den, exact.Int{1})}
		return a.compare(&b)
	}
	return v.Rat().Cmp(o.Rat())
}

// String returns the value as people read it, with all its decimals; null is "".
func (v Value) String() string { return string(v.Append(nil)) }

// Append appends what String returns.
func (v Value) Append(b []byte) []byte { return v.append(b, v.scale) }

// AppendRaw appends the value as it is stored in a field, without the decimal point
// of its scale: 6412350 for 64123.50. A quotient keeps the digits after that.
func (v Value) AppendRaw(b []byte) []byte { return v.append(b, 0) }

// append prints num/den/10^scale with as many digits less as scale is less than v's.
func (v Value) append(b []byte, scale uint8) []byte {
	if !v.set {
		return b
	}
	if v.den == (exact.Int{}) {
		return v.num.AppendDecimal(b, scale)
	}
	more := v.digits - v.scale
	if exact.ProductFits(&v.num, &exact.PowersOfTen[more]) {
		n := v.num.Times(exact.PowersOfTen[more]).Rounded(v.den)
		return n.AppendDecimal(b, scale+more)
	}
	return exact.AppendBig(b, v.round(more), scale+more)
}

// Digits returns the decimals that String prints.
func (v Value) Digits() uint8 { return v.digits }

// round returns the quotient times 10^more, rounded to the nearest integer, to
// the even one of two.
func (v Value) round(more uint8) *big.Int {
	num, den := v.num.Big(), v.den.Big()
	num.Mul(num, pow10(more))
	return exact.DivHalfEven(num, den)
}

var one = big.NewInt(1)

func pow10(n uint8) *big.Int {
	return new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(n)), nil)
}

// A Column describes a column of a Result, or of Rows.
type Column struct {
	Name  string
	Kind  schema.Kind // of the field; 0 for what isn't one field's value: a sum, a count, an average
	Scale uint8       // decimals of the field; of a quotient, those that are printed
	// Time marks a time or the begin of an interval, in the stream's unit. A time of a joined stream with a finer
	// unit has the decimals that it needs: Scale is then 3 or 6.
	Time bool
}

// String returns the name.
func (c Column) String() string { return c.Name }

// fieldValue returns a field's value, as its bits say.
func fieldValue(bits uint64, kind schema.Kind, scale uint8) Value {
	return intValue(exact.FromBits(bits, kind.Signed()), scale)
}

// ParseValue reads a whole or a decimal number as String writes it: "-12.50" has
// scale 2. "" is null. The error is ErrInvalid.
func ParseValue(s string) (Value, error) {
	if s == "" {
		return Value{}, nil
	}
	abs, neg := strings.CutPrefix(s, "-")
	whole, frac, point := strings.Cut(abs, ".")
	if !digits(whole) || point && !digits(frac) || len(whole)+len(frac) > exact.DigitsMax {
		return Value{}, syntax.BadAt(0, "%s is not a number of up to %d digits", strconv.Quote(s), exact.DigitsMax)
	}
	if len(whole)+len(frac) <= 18 { // an int64 has room, and is ten times as fast
		n := int64(0)
		for i := range len(abs) {
			if abs[i] != '.' {
				n = 10*n + int64(abs[i]-'0')
			}
		}
		if neg {
			n = -n
		}
		return intValue(exact.Of(n), uint8(len(frac))), nil
	}
	z, _ := new(big.Int).SetString(whole+frac, 10)
	if neg {
		z.Neg(z)
	}
	return intValue(exact.FromBig(z), uint8(len(frac))), nil
}

// MarshalText returns what String does.
func (v Value) MarshalText() ([]byte, error) { return v.Append(nil), nil }

// UnmarshalText is ParseValue.
func (v *Value) UnmarshalText(text []byte) (err error) {
	*v, err = ParseValue(string(text))
	return err
}

// scaled returns the value times 10^scale; false if that is no whole number of 190
// bits.
func (v Value) scaled(scale uint8) (exact.Int, bool) {
	if !v.set || v.den == (exact.Int{}) && v.scale == scale {
		return v.num, v.set
	}
	r := v.Rat()
	r.Mul(r, new(big.Rat).SetInt(pow10(scale)))
	if !r.IsInt() || r.Num().BitLen() > 190 {
		return exact.Int{}, false
	}
	return exact.FromBig(r.Num()), true
}
