package structs

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"time"
	"unsafe"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A Stream is the part of store.Stream that has the strings.
type Stream interface {
	Schema() *schema.Schema
	Intern(ctx context.Context, field string, values ...string) ([]uint64, error)
	DictionaryOnDemand(ctx context.Context) (*dictionary.Dictionary, error)
}

// A Codec converts between values of a struct and the records of one stream. It is safe for concurrent use.
type Codec struct {
	stream  Stream
	schema  *schema.Schema
	partial bool     // it only decodes
	stamped bool     // the stream sets ts
	columns []column // those with a dictionary come last, so that a batch with a bad value adds no string
}

// A column is a field of the struct with its place in the record.
type column struct {
	field
	form    form
	at      int
	strings *stringCache // for dictText
}

// Codec returns the codec for a schema that Check has accepted. It is nil if the struct's memory is the record.
func (s *Struct) Codec(version *schema.Schema, stream Stream, stamped bool) *Codec {
	columns, _ := s.columns() // Check has reported any error
	same := !s.skipped && !s.partial && s.field("seq") != nil && int(s.typ.Size()) == version.Width()
	var plain, coded []column
	for _, c := range columns {
		m, ok := head[c.Name]
		if !ok {
			m, _ = version.Member(c.Name)
		}
		c.Field, c.at = m.Field, m.Offset
		same = same && c.form == verbatim && int(c.offset) == c.at
		if c.form == dictText {
			c.strings = newStringCache()
			coded = append(coded, c)
		} else {
			plain = append(plain, c)
		}
	}
	if same {
		return nil
	}
	return &Codec{stream: stream, schema: version, stamped: stamped, partial: s.partial,
		columns: append(plain, coded...)}
}

// Values is the memory of a slice of structs, or of records.
type Values struct {
	first  unsafe.Pointer
	stride uintptr
	n      int
}

// ValuesOf returns the memory of a slice.
func ValuesOf[T any](slice []T) Values {
	return Values{unsafe.Pointer(unsafe.SliceData(slice)), reflect.TypeFor[T]().Size(), len(slice)}
}

// shifted returns the same field of each value.
func (v Values) shifted(offset uintptr) Values {
	v.first = unsafe.Add(v.first, offset)
	return v
}

func (v Values) at(i int) unsafe.Pointer { return unsafe.Add(v.first, uintptr(i)*v.stride) }

func (v Values) bytes(i, size int) []byte { return unsafe.Slice((*byte)(v.at(i)), size) }

// records returns the first n records of rows.
func (c *Codec) records(rows []byte, n int) Values {
	return Values{unsafe.Pointer(unsafe.SliceData(rows[:n*c.schema.Width()])), uintptr(c.schema.Width()), n}
}

var errPartial = fmt.Errorf("%w: a handle from BindPartial only reads", stream.ErrSchemaMismatch)

// Encode appends the values to dst as records. With an error, the result is dst.
func (c *Codec) Encode(ctx context.Context, dst []byte, from Values) ([]byte, error) {
	if c.partial {
		return dst, errPartial
	}
	size := from.n * c.schema.Width()
	all := slices.Grow(dst, size)[:len(dst)+size]
	rows := all[len(dst):]
	clear(rows)
	for i := 0; size > 0 && i < len(c.columns); i++ {
		column := &c.columns[i]
		to := c.records(rows, from.n).shifted(uintptr(column.at))
		if err := c.encode(ctx, column, to, from.shifted(column.offset)); err != nil {
			return dst, err
		}
	}
	return all, nil
}

func (c *Codec) encode(ctx context.Context, column *column, to, from Values) error {
	switch column.form {
	case verbatim:
		copyEach(to, from, column.Kind.Size())
		return nil
	case instant:
		return c.encodeTimes(column, to, from)
	case dictText:
		return column.encodeStrings(ctx, c.stream, to, from)
	}
	texts := newTexts(column.typ)
	own := integerKind(column.typ)
	plainID := column.form == idText && column.Kind != schema.UUID && !texts.methods
	for i := range from.n {
		var err error
		stored := to.bytes(i, column.Kind.Size())
		if plainID && putPrintable(stored, *(*string)(from.at(i))) {
			continue
		}
		if column.form == integer {
			err = convertInteger(stored, column.Kind, from.bytes(i, own.Size()), own)
		} else {
			err = column.encodeText(stored, &texts, from.at(i))
		}
		if err != nil {
			return column.refuse(i, err)
		}
	}
	return nil
}

func (c *column) encodeText(stored []byte, texts *texts, value unsafe.Pointer) error {
	text, err := texts.get(value)
	if err != nil {
		return err
	}
	if c.form == idText {
		return values.PutID(c.Field, stored, unsafe.Slice(unsafe.StringData(text), len(text)))
	}
	v, err := parseNumber(text, c.Kind, c.Scale)
	putInteger(stored, v)
	return err
}

func (c *Codec) encodeTimes(column *column, to, from Values) error {
	unit := c.schema.Unit()
	for i := range from.n {
		t := *(*time.Time)(from.at(i))
		v, ok := countOf(t, unit)
		if !ok || v == 0 {
			if err := c.checkTime(column, t, ok); err != nil {
				return column.refuse(i, err)
			}
		}
		*(*int64)(to.at(i)) = v
	}
	return nil
}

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

func (c *column) refuse(index int, err error) error {
	return fmt.Errorf("record %d of the batch: %s: %w", index, c.label, err)
}

// Load reads the strings of the records' codes that the codec does not know yet.
func (c *Codec) Load(ctx context.Context, rows []byte) error {
	records := c.records(rows, len(rows)/c.schema.Width())
	for i := range c.columns {
		if column := &c.columns[i]; column.form == dictText && records.n > 0 {
			if err := column.loadStrings(ctx, c.stream, records.shifted(uintptr(column.at))); err != nil {
				return err
			}
		}
	}
	return nil
}

// Decode sets zero values from as many records.
func (c *Codec) Decode(to Values, rows []byte) error {
	records := c.records(rows, to.n)
	for i := 0; to.n > 0 && i < len(c.columns); i++ {
		column := &c.columns[i]
		failed, err := c.decode(column, to.shifted(column.offset), records.shifted(uintptr(column.at)))
		if err != nil {
			return fmt.Errorf("record %d: %s: %w", schema.Seq(records.bytes(failed, 8)), column.label, err)
		}
	}
	return nil
}

// decode converts one column. With an error it returns the index of the record.
func (c *Codec) decode(column *column, to, from Values) (int, error) {
	switch column.form {
	case verbatim:
		copyEach(to, from, column.Kind.Size())
		return 0, nil
	case dictText:
		return column.decodeStrings(to, from)
	}
	texts := newTexts(column.typ)
	var text []byte
	for i := range from.n {
		var err error
		stored := from.bytes(i, column.Kind.Size())
		switch column.form {
		case instant:
			*(*time.Time)(to.at(i)) = timeOf(schema.I64.Int(stored), c.schema.Unit(), column.Name != "ts")
		case integer:
			err = setInteger(column.typ, to.at(i), column.Kind.Int(stored), column.Kind)
		case idText:
			text = column.AppendID(text[:0], stored)
			err = texts.set(to.at(i), string(text))
		default:
			text = column.AppendValue(text[:0], column.Kind.Int(stored))
			err = texts.set(to.at(i), string(text))
		}
		if err != nil {
			return i, err
		}
	}
	return 0, nil
}

// copyEach copies size bytes of each value. A call of copy would cost more than a move of a fixed size.
func copyEach(to, from Values, size int) {
	switch size {
	case 1:
		copyAs[[1]byte](to, from)
	case 2:
		copyAs[[2]byte](to, from)
	case 4:
		copyAs[[4]byte](to, from)
	default:
		for word := uintptr(0); word < uintptr(size); word += 8 {
			copyAs[[8]byte](to.shifted(word), from.shifted(word))
		}
	}
}

func copyAs[T any](to, from Values) {
	for i := range from.n {
		*(*T)(to.at(i)) = *(*T)(from.at(i))
	}
}
