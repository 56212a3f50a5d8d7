package structs

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"
	"unsafe"

	"example.com/ledger/internal/text/values"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

var errPartial = fmt.Errorf("%w: a handle from BindPartial only reads", stream.ErrSchemaMismatch)

// Encode appends the values to dst as records. With an error, the result is dst.
//
// Strings that have no code yet are collected, and get theirs only once every value has passed. So a batch with a bad
// value adds no string.
func (c *Codec) Encode(ctx context.Context, dst []byte, from Values) ([]byte, error) {
	if c.partial {
		return dst, errPartial
	}
	size := from.n * c.width
	all := slices.Grow(dst, size)[:len(dst)+size]
	rows := all[len(dst):]
	for {
		clear(rows)
		var unknown unknownStrings
		for i := range from.n {
			if failed, err := c.encodeRecord(unsafe.Pointer(&rows[i*c.width]), from.at(i), &unknown); err != nil {
				return dst, fmt.Errorf("record %d of the batch: %s: %w", i, failed.label, err)
			}
		}
		if unknown == nil {
			return all, nil
		}
		if err := c.intern(ctx, unknown); err != nil {
			return dst, err
		}
	}
}

// encodeRecord fills a zeroed record from a struct. With an error it returns the column.
func (c *Codec) encodeRecord(record, value unsafe.Pointer, unknown *unknownStrings) (*column, error) {
	for _, m := range c.moves {
		copyValue(unsafe.Add(record, m.at), unsafe.Add(value, m.offset), m.size)
	}
	for i := range c.columns {
		column := &c.columns[i]
		to, from := unsafe.Add(record, column.at), unsafe.Add(value, column.offset)
		// The usual values of the usual types take no call of encodeField, which would cost as much as they do.
		switch column.usual {
		case usualTime:
			if v, ok := nanosecondsOf((*time.Time)(from)); ok && v != 0 {
				*(*int64)(to) = v
				continue
			}
		case usualID:
			if putPrintable(to, column.size, *(*string)(from)) {
				continue
			}
		case usualString:
			if e := column.strings.codes.find(*(*string)(from)); e != nil {
				putInteger(unsafe.Slice((*byte)(to), column.size), int64(e.code))
				continue
			}
		}
		if err := c.encodeField(column, unsafe.Slice((*byte)(to), column.size), from, unknown); err != nil {
			return column, err
		}
	}
	return nil, nil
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

// encodeField converts any value of a column.
func (c *Codec) encodeField(column *column, stored []byte, value unsafe.Pointer, unknown *unknownStrings) error {
	switch column.form {
	case instant:
		t := *(*time.Time)(value)
		v, fits := countOf(t, c.schema.Unit())
		putInteger(stored, v)
		if v == 0 {
			return c.checkTime(column, t, fits)
		}
		return nil
	case integer:
		return convertInteger(stored, column.Kind, unsafe.Slice((*byte)(value), column.own.Size()), column.own)
	}
	texts := column.texts
	if texts.methods {
		scratch := textBuffers.Get().(*[]byte)
		defer textBuffers.Put(scratch)
		texts.scratch = scratch
	}
	text, err := texts.get(value)
	if err != nil {
		return err
	}
	switch column.form {
	case dictText:
		return column.encodeString(stored, text, unknown)
	case idText:
		return values.PutID(column.Field, stored, unsafe.Slice(unsafe.StringData(text), len(text)))
	}
	v, err := parseNumber(text, column.Kind, column.Scale)
	putInteger(stored, v)
	return err
}

// textBuffers hold the text of a value that appends it.
var textBuffers = sync.Pool{New: func() any { return new([]byte) }}

// checkTime decides about a time that would be stored as 0.
func (c *Codec) checkTime(column *column, t time.Time, fits bool) error {
	switch {
	case t.IsZero() && column.Name == "ts" && !c.stamped:
		return fmt.Errorf("%w: the time is not set; set it, or use Config.AppendTime with the right to read",
			schema.ErrRange)
	case t.IsZero():
		return nil
	case !fits:
		return errTime(t, c.schema.Unit())
	case column.Name != "ts":
		return fmt.Errorf("%w: %s would be stored as 0, which means no time", schema.ErrRange, t.UTC())
	}
	return nil
}
