package structs

import (
	"bytes"
	"fmt"
	"math"
	"reflect"
	"strconv"
	"unsafe"

	"example.com/ledger/schema"
)

// A float is stored as the shortest decimal that parses back to the same float, which is the number that Go prints. A
// "step" is one unit of the stored integer, such as 0.01 at scale 2.

// exactSteps bounds the fast path. If a float times the scale factor is below this limit, rounding the product gives
// the exact stored integer: the errors of the float and of the product add up to less than 0.5.
const exactSteps = 1 << 51

func isFloat(t reflect.Type) bool { return t.Kind() == reflect.Float32 || t.Kind() == reflect.Float64 }

// priceTolerance is the fraction by which the option round may change a price.
const priceTolerance = 0.001

// stepsOf is the fast path that converts a float64 to the stored integer. It reports true only if the result fits the
// field and equals what putPrinted would store.
func (c *column) stepsOf(f float64) (int64, bool) {
	factor := float64(c.factor)
	product := float64(f * factor) // the explicit conversion prevents a fused multiply-add
	steps := math.RoundToEven(product)
	// With the option round, leave a product that lies exactly halfway between two integers to putPrinted, because the
	// exact product could be on either side. Any other product rounds as the exact one would, because below exactSteps
	// a float64 can represent every halfway point.
	change := math.Abs(product - steps)
	isSmall := !c.isNearPrice || change < math.Abs(product)*priceTolerance/2
	isRounded := c.round && change < 0.5 && steps != 0 && isSmall && c.unit == 0
	isKnown := math.Abs(steps) < exactSteps && (isRounded || steps/factor == f)
	return int64(steps), isKnown && (c.Kind == schema.I64 || c.Kind.Fits(int64(steps), schema.I64))
}

// putFloats encodes float64 values from index i on. It returns the index of the first value that needs the slow path.
func (c *column) putFloats(to, from Values, i int) int {
	if c.typ.Kind() != reflect.Float64 {
		return i
	}
	for ; i < from.n; i++ {
		steps, ok := c.stepsOf(*(*float64)(from.at(i)))
		if !ok {
			break
		}
		putInteger(to.bytes(i, c.size), steps)
	}
	return i
}

func (c *column) putFloat(stored []byte, value unsafe.Pointer) error {
	if c.typ.Kind() == reflect.Float32 {
		return c.putPrinted(stored, float64(*(*float32)(value)), 32)
	}
	f := *(*float64)(value)
	if steps, ok := c.stepsOf(f); ok {
		putInteger(stored, steps)
		return nil
	}
	return c.putPrinted(stored, f, 64)
}

// putPrinted is the slow path that stores a float of 32 or 64 bits by formatting it and parsing the digits.
func (c *column) putPrinted(stored []byte, f float64, bits int) error {
	if math.IsNaN(f) && c.hidesNull {
		putInteger(stored, c.nullBits)
		return nil
	}
	if math.IsNaN(f) || math.IsInf(f, 0) {
		return fmt.Errorf("%w: %v is not a number that a record can hold", schema.ErrRange, f)
	}
	scratch := textBuffers.Get().(*[]byte)
	defer textBuffers.Put(scratch)
	*scratch = strconv.AppendFloat((*scratch)[:0], f, 'f', -1, bits)
	_, fraction, _ := bytes.Cut(*scratch, []byte("."))
	if len(fraction) > int(c.decimals) {
		if !c.round {
			return fmt.Errorf("%w: %s has more than %d decimals; round it, or add the option round to the tag",
				schema.ErrRange, strconv.FormatFloat(f, 'g', -1, bits), c.decimals)
		}
		*scratch = strconv.AppendFloat((*scratch)[:0], f, 'f', int(c.decimals), bits)
		if err := c.checkRounded(f, *scratch, len(fraction)); err != nil {
			return err
		}
	}
	steps, err := schema.ParseDecimal(unsafe.String(unsafe.SliceData(*scratch), len(*scratch)), c.Kind, c.decimals)
	if err != nil {
		return fmt.Errorf("%w: %s does not fit %v with %d decimals%s", schema.ErrRange,
			strconv.FormatFloat(f, 'g', -1, bits), c.Kind, c.decimals, c.fittingScale(string(*scratch)))
	}
	putInteger(stored, steps)
	return nil
}

// isResidue reports whether f looks like a floating-point error that stands for 0, such as 0.1 + 0.2 - 0.3. Such a
// result is tiny, or is small with a mantissa that ends in many zero bits, which is rare in a real price.
func isResidue(f float64) bool {
	const tiny, lowBits = 1e-15, 1<<40 - 1
	return math.Abs(f) < tiny || (math.Abs(f) < 1e-6 && math.Float64bits(f)&lowBits == 0)
}

// checkRounded checks whether rounding f has lost too much. Its other arguments are the rounded number as text, and the
// number of decimals before rounding. No value may become 0, unless f is just a floating-point error (see isResidue),
// and no price may change by more than priceTolerance.
func (c *column) checkRounded(f float64, digits []byte, decimals int) error {
	becomesZero := len(bytes.Trim(digits, "-0.")) == 0
	if c.unit != 0 || (!becomesZero && !c.isNearPrice) {
		return nil
	}
	if becomesZero && !c.isPrice && isResidue(f) {
		return nil
	}
	rounded, _ := strconv.ParseFloat(string(digits), 64) // digits is always a valid number
	if math.Abs(rounded-f) <= math.Abs(f)*priceTolerance {
		return nil
	}
	const significant = 4 // this many digits keep any number within priceTolerance
	fitting := min(decimals, significant-1-int(math.Floor(math.Log10(math.Abs(f)))))
	remedy := fmt.Sprintf("it needs scale=%d%s", fitting, afterMigration)
	if fitting > schema.ScaleMax {
		remedy = "no scale can hold it"
	}
	return fmt.Errorf("%w: %v would be rounded to %v at scale=%d; %s", schema.ErrRange, f, rounded, c.decimals, remedy)
}

// setFloats sets each float to the value nearest to its stored decimal.
func (c *column) setFloats(to, from Values) {
	const exactFloats = 1 << 53 // a float64 holds every integer up to this exactly
	factor, bits, i := float64(c.factor), c.typ.Bits(), 0
	for isUsual := c.Kind == schema.I64 && bits == 64; isUsual && i < from.n; i++ {
		steps := *(*int64)(from.at(i))
		if steps > exactFloats || steps < -exactFloats {
			break
		}
		*(*float64)(to.at(i)) = float64(steps) / factor
	}
	for ; i < from.n; i++ {
		steps := c.Kind.Int(from.bytes(i, c.size))
		f := float64(steps) / factor
		isWrapped := steps < 0 && c.Kind == schema.U64
		if bits == 32 || steps > exactFloats || steps < -exactFloats || isWrapped {
			var buffer [24]byte
			digits := schema.Field{Kind: c.Kind, Scale: c.decimals}.AppendValue(buffer[:0], steps)
			f, _ = strconv.ParseFloat(string(digits), bits) // cannot fail: any 64-bit integer is in a float's range
		}
		if bits == 32 {
			*(*float32)(to.at(i)) = float32(f)
		} else {
			*(*float64)(to.at(i)) = f
		}
	}
}
