package structs

import (
	"context"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"unsafe"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

var errPartial = fmt.Errorf("%w: a handle from BindPartial only reads", stream.ErrSchemaMismatch)

// Encode appends the values to dst as records. On error it returns dst unchanged.
//
// Strings that have no dictionary code yet are collected, and interned only after every value has been validated. A
// batch with a bad value therefore adds no string to the dictionary.
func (c *Codec) Encode(ctx context.Context, dst []byte, from Values) ([]byte, error) {
	if c.partial {
		return dst, errPartial
	}
	for i := 0; c.forgotten != nil && i < from.n; i++ {
		if err := c.checkForgotten(i, from.at(i)); err != nil {
			return dst, err
		}
	}
	size := from.n * c.width
	all := slices.Grow(dst, size)[:len(dst)+size]
	rows := all[len(dst):]
	for {
		clear(rows)
		if from.n == 0 || (from.n == 1 && c.EncodeKnown(unsafe.Pointer(&rows[0]), from.first)) {
			return all, nil
		}
		var unknown unknownStrings
		if err := c.encodeColumns(c.records(rows, from.n), from, &unknown); err != nil {
			return dst, err
		}
		if unknown == nil {
			return all, nil
		}
		if err := c.intern(ctx, unknown); err != nil {
			return dst, err
		}
	}
}

// encodeColumns fills zeroed records, one field after the other.
func (c *Codec) encodeColumns(to, from Values, unknown *unknownStrings) error {
	for _, m := range c.joined {
		copyEach(to.shifted(m.at), from.shifted(m.offset), m.size)
	}
	for j := range c.columns {
		column := &c.columns[j]
		to, from := to.shifted(uintptr(column.at)), from.shifted(column.offset)
		for i := column.putUsual(to, from, 0); i < from.n; i = column.putUsual(to, from, i+1) {
			if err := c.encodeField(column, to.bytes(i, column.size), from.at(i), unknown); err != nil {
				return column.refuse(i, err)
			}
		}
	}
	return nil
}

// putUsual stores values from index i on by the column's fast path. It returns the index of the first value that needs
// encodeField, or from.n.
func (c *column) putUsual(to, from Values, i int) int {
	switch c.usual {
	case usualTime:
		return putTimes(to, from, i)
	case usualID:
		return putIDs(to, from, i, c.size)
	case usualString:
		return c.strings.codes.putCodes(to, from, i, c.size)
	}
	switch {
	case c.pointsToWord:
		return c.putPointed(to, from, i)
	case c.optional:
		return i
	case c.form == integer:
		return c.putIntegers(to, from, i)
	case c.form == floating:
		return c.putFloats(to, from, i)
	}
	return i
}

func putTimes(to, from Values, i int) int {
	for ; i < from.n; i++ {
		v, fits := nanosecondsOf((*time.Time)(from.at(i)))
		if !fits || v == 0 {
			break
		}
		*(*int64)(to.at(i)) = v
	}
	return i
}

func putIDs(to, from Values, i, size int) int {
	for i < from.n && putPrintable(to.at(i), size, *(*string)(from.at(i))) {
		i++
	}
	return i
}

func (c *column) putIntegers(to, from Values, i int) int {
	size := c.own.Size()
	for i < from.n && convertInteger(to.bytes(i, c.size), c.Kind, from.bytes(i, size), c.own) == nil {
		i++
	}
	return i
}

func (c *column) refuse(index int, err error) error {
	return fmt.Errorf("record %d of the batch: %s: %w", index, c.label, err)
}

// copyValue copies 1, 2, 4 or 8 bytes. A call of copy would cost more than a move of a fixed size.
func copyValue(to, from unsafe.Pointer, size uintptr) {
	switch size {
	case 8:
		*(*[8]byte)(to) = *(*[8]byte)(from)
	case 4:
		*(*[4]byte)(to) = *(*[4]byte)(from)
	case 2:
		*(*[2]byte)(to) = *(*[2]byte)(from)
	default:
		*(*byte)(to) = *(*byte)(from)
	}
}

// encodeField is the general path that converts one value of a column, optional or not.
func (c *Codec) encodeField(column *column, stored []byte, value unsafe.Pointer, unknown *unknownStrings) error {
	if column.optional {
		return c.encodeOptional(column, stored, value, unknown)
	}
	return c.encodeValue(column, stored, value, unknown)
}

// encodeValue converts one Go value into stored. The caller has already removed any pointer or sql.Null wrapper.
func (c *Codec) encodeValue(column *column, stored []byte, value unsafe.Pointer, unknown *unknownStrings) error {
	switch column.form {
	case instant:
		return c.putTime(column, stored, *(*time.Time)(value))
	case integer:
		return convertInteger(stored, column.Kind, unsafe.Slice((*byte)(value), column.own.Size()), column.own)
	case verbatim:
		copy(stored, unsafe.Slice((*byte)(value), len(stored)))
		return nil
	case floating:
		return column.putFloat(stored, value)
	case counted:
		return column.putCount(stored, value)
	}
	texts := column.texts
	if texts.methods {
		scratch := textBuffers.Get().(*[]byte)
		defer textBuffers.Put(scratch)
		texts.scratch = scratch
	}
	text, err := texts.get(value)
	switch {
	case err != nil:
		return err
	case column.copiesTime:
		return c.putTimeCopy(column, stored, text)
	case text == "" && column.optional:
		return errEmpty
	case text == "" && column.hidesNull && !texts.methods:
		putInteger(stored, column.nullBits)
		return nil
	case column.form == dictText:
		return column.encodeString(stored, text, unknown)
	case column.form == idText:
		return column.putID(stored, text)
	case column.form == timeText:
		return c.putTimeText(column, stored, text)
	}
	if text != "" && text[0] > '9' { // probably a word such as "buy"; numbers skip putWord, because it is slow
		return c.putWord(column, stored, text)
	}
	return column.putDecimal(stored, text)
}

func (c *column) putID(stored []byte, text string) error {
	err := values.PutID(c.Field, stored, unsafe.Slice(unsafe.StringData(text), len(text)))
	if err != nil && text == c.texts.zeroText() { // a zero value means no ID, even if it prints as, say, "null"
		clear(stored)
		return nil
	}
	if err != nil && c.Kind != schema.UUID && len(text) > len(stored) {
		return fmt.Errorf("%w; the tag dict holds up to 256 bytes%s", err, inNewStream)
	}
	return err
}

// putWord stores the stream's code for a word, such as "buy", in a side or kind field.
func (c *Codec) putWord(column *column, stored []byte, word string) error {
	value, err := roles.StoredInteger(c.stream.Versions(), c.schema, column.Name, word)
	if err != nil {
		return err
	}
	code, _ := strconv.ParseInt(value, 10, 64)
	if value != word && column.spellings != nil && column.spellings[code] == "" {
		return fmt.Errorf("%w: the stream has its own code for %q, which %v does not read back", schema.ErrRange, word,
			column.typ)
	}
	if value != word && column.spellings != nil {
		if err := column.checkSpelling(code, word); err != nil {
			return err
		}
	}
	return column.putDecimal(stored, value)
}

func (c *column) putDecimal(stored []byte, text string) error {
	v, err := values.ParseExactField(text, schema.Field{Name: c.Name, Kind: c.Kind, Scale: c.decimals})
	putInteger(stored, v)
	outside, isOutside := errors.AsType[*schema.RangeError](err)
	switch {
	case isOutside && outside.TooFine && c.round:
		return c.putRounded(stored, text)
	case errors.Is(err, schema.ErrRange):
		return fmt.Errorf("%w%s", err, c.fittingScale(text))
	case err != nil || c.spellings == nil:
		return err
	}
	return c.checkSpelling(v, text)
}

// putRounded stores a decimal that has more decimals than the column's scale, rounding half to even.
func (c *column) putRounded(stored []byte, text string) error {
	exact, ok := new(big.Rat).SetString(text)
	if !ok {
		return fmt.Errorf("%w: %.40q", schema.ErrDecimal, text)
	}
	factor := new(big.Rat).SetInt64(c.factor)
	steps := new(big.Rat).Mul(exact, factor)
	if isHalf := steps.Denom().Cmp(big.NewInt(2)) == 0; isHalf { // round a tie here: FloatString rounds away from 0
		even := new(big.Int).Rsh(steps.Num(), 1)
		steps.SetInt(even.Add(even, big.NewInt(int64(even.Bit(0)))))
	}
	digits := steps.Quo(steps, factor).FloatString(int(c.decimals))
	f, _ := exact.Float64()
	decimals, isFinite := exact.FloatPrec()
	if !isFinite {
		decimals = schema.ScaleMax
	}
	if err := c.checkRounded(f, []byte(digits), decimals); err != nil {
		return err
	}
	return c.putDecimal(stored, digits)
}

// These suffixes end an error that suggests a different tag. They say where that tag works, because Ensure would reject
// it on the existing stream. ledgerctl migrate can change a scale, but cannot move a field to the dictionary.
const (
	inNewStream    = ", in a new stream"
	afterMigration = inNewStream + " or after ledgerctl migrate"
)

// fittingScale returns advice to append to the error for a number that does not fit. Of the scales that can hold the
// number, the advice names the one that is nearest to the column's scale.
func (c *column) fittingScale(number string) string {
	if c.holdsTime() || c.Scale == 0 {
		return ""
	}
	for distance := 1; distance <= schema.ScaleMax; distance++ {
		for _, scale := range []int{int(c.Scale) - distance, int(c.Scale) + distance} {
			if scale < 0 || scale > schema.ScaleMax {
				continue
			}
			kept := number
			if whole, fraction, _ := strings.Cut(number, "."); c.round && len(fraction) > scale {
				kept = strings.TrimSuffix(whole+"."+fraction[:scale], ".")
			}
			if _, err := values.ParseExact(kept, c.Kind, uint8(scale)); err != nil {
				continue
			}
			if scale > int(c.Scale) { // also offer the option round, because a larger scale reduces the range
				return fmt.Sprintf("; without the option round, it needs scale=%d%s", scale, afterMigration)
			}
			return fmt.Sprintf("; it needs scale=%d%s", scale, afterMigration)
		}
	}
	if c.form == floating {
		return ""
	}
	remedy := "; no scale of this kind holds it, but the tag dict does as text" + inNewStream
	if _, fraction, _ := strings.Cut(number, "."); len(fraction) > int(c.Scale) {
		remedy += "; the option round drops the excess decimals"
	}
	return remedy
}

// textBuffers pools the scratch buffers into which values are formatted as text.
var textBuffers = sync.Pool{New: func() any { return new([]byte) }}
