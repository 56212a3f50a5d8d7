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

// A float is stored as the shortest decimal that reads back as the same float, which is the number that it prints.

// exactSteps bounds the counts of steps for which one multiplication finds that decimal: below it, the errors of the
// float and of the product together stay under half a step.
const exactSteps = 1 << 51

func isFloat(t reflect.Type) bool { return t.Kind() == reflect.Float32 || t.Kind() == reflect.Float64 }

// stepsOf returns a float64 as a count of steps, if that is quick, exact, and fits the field.
func (c *column) stepsOf(f float64) (int64, bool) {
	factor := float64(c.factor)
	steps := math.RoundToEven(f * factor)
	isExact := math.Abs(steps) < exactSteps && steps/factor == f
	return int64(steps), isExact && (c.Kind == schema.I64 || c.Kind.Fits(int64(steps), schema.I64))
}

// putFloats is putUsual for floats.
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

// putPrinted stores any float of 32 or 64 bits through its digits.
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
	}
	steps, err := schema.ParseDecimal(unsafe.String(unsafe.SliceData(*scratch), len(*scratch)), c.Kind, c.decimals)
	if err != nil {
		return fmt.Errorf("%w: %s does not fit %v with %d decimals", schema.ErrRange,
			strconv.FormatFloat(f, 'g', -1, bits), c.Kind, c.decimals)
	}
	putInteger(stored, steps)
	return nil
}

// setFloats sets each float to the one that is nearest to its stored decimal.
func (c *column) setFloats(to, from Values) {
	const exactFloats = 1 << 53 // the integers that a float64 holds
	factor, bits := float64(c.factor), c.typ.Bits()
	for i := range from.n {
		steps := c.Kind.Int(from.bytes(i, c.size))
		f := float64(steps) / factor
		isWrapped := steps < 0 && c.Kind == schema.U64
		if bits == 32 || steps > exactFloats || steps < -exactFloats || isWrapped {
			var buffer [24]byte
			digits := schema.Field{Kind: c.Kind, Scale: c.decimals}.AppendValue(buffer[:0], steps)
			f, _ = strconv.ParseFloat(string(digits), bits) // every integer of 64 bits is in range
		}
		if bits == 32 {
			*(*float32)(to.at(i)) = float32(f)
		} else {
			*(*float64)(to.at(i)) = f
		}
	}
}
