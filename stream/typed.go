package stream

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"unsafe"

	"example.com/ledger/schema"
)

// A Typed appends and reads records as values of the Go struct T, whose memory
// is the record. It may be used from any number of goroutines.
type Typed[T any] struct {
	s *Stream
}

// Bind checks once that T's memory is the stream's record: a struct whose
// fields are an unsigned 64-bit sequence number, a signed 64-bit time, then the
// schema's fields in order, each of its kind and at its offset. An ID is an array of bytes, such as [24]byte for
// char24, or a named type of one, such as a UUID. It starts at a multiple of 8, where Go would not pad. Names may
// differ, but a field must not have the name of a different schema field, ignoring case and
// underscores. Struct tags are not read, and nested structs are refused.
// Fields named _ are padding, and must be written out where the record
// has some at its end. The error is ErrSchemaMismatch, naming every difference. Readers
// have no stream to bind to: see Records.
//
// If the schema has several versions, the result uses the one that T matches. It never replaces a
// version that the caller named and that T fits: see SchemaFor.
func Bind[T any](s *Stream) (Typed[T], error) {
	version, err := versionFor[T](s.newestInfo().Versions(), s.view)
	if err == nil {
		s, err = s.WithSchema(version)
	}
	if err != nil {
		return Typed[T]{}, err
	}
	return Typed[T]{s}, nil
}

var kindOf = map[reflect.Kind]schema.Kind{
	reflect.Int8: schema.I8, reflect.Uint8: schema.U8, reflect.Int16: schema.I16, reflect.Uint16: schema.U16,
	reflect.Int32: schema.I32, reflect.Uint32: schema.U32, reflect.Int64: schema.I64,
	reflect.Uint64: schema.U64,
}

// A recordField is a field of a record, including seq and ts.
type recordField struct {
	name   string
	kind   schema.Kind
	offset int
}

// accepts reports whether a struct field of type t has the memory of the record's field.
func (r recordField) accepts(t reflect.Type) bool {
	if r.kind.IsID() {
		return t.Kind() == reflect.Array && t.Elem().Kind() == reflect.Uint8 && t.Len() == r.kind.Size()
	}
	return kindOf[t.Kind()] == r.kind
}

// check returns an error unless the field f of the struct t has the type and the offset of the record's field.
func (r recordField) check(t reflect.Type, f reflect.StructField) error {
	gap := r.offset - int(f.Offset)
	remedy := ""
	switch {
	case r.accepts(f.Type) && gap == 0:
		return nil
	case !r.kind.IsID():
	case !r.accepts(f.Type):
		remedy = fmt.Sprintf(": use [%d]byte", r.kind.Size())
	case 0 < gap && gap < 8:
		remedy = fmt.Sprintf(": an ID starts at a multiple of 8, so put a field _ [%d]byte before %s", gap, f.Name)
	}
	return fmt.Errorf("%v.%s is %v at %d, but %s is %v at %d%s", t, f.Name, f.Type, f.Offset,
		r.name, r.kind, r.offset, remedy)
}

// misplaced returns the schema field that a struct field is named after, if that is not own.
// Case is ignored. Underscores count only where they tell two fields apart.
func misplaced(field string, own recordField, all []recordField) (recordField, bool) {
	fold := func(name string) string { return strings.ReplaceAll(name, "_", "") }
	field = strings.ToLower(field)
	if field == own.name || field == fold(own.name) {
		return recordField{}, false
	}
	for _, c := range all {
		if field == c.name || fold(field) == fold(c.name) && fold(field) != fold(own.name) {
			return c, true
		}
	}
	return recordField{}, false
}

// bindable reports all differences between a struct's memory and a record.
func bindable(t reflect.Type, s *schema.Schema) error {
	if t.Kind() != reflect.Struct {
		return fmt.Errorf("%v is not a struct", t)
	}
	wants := []recordField{{"seq", schema.U64, 0}, {"ts", schema.I64, 8}}
	for _, m := range s.Members() {
		wants = append(wants, recordField{m.Name, m.Kind, m.Offset})
	}
	var errs []error
	k := 0
	for i := range t.NumField() {
		f := t.Field(i)
		if f.Name == "_" {
			continue
		}
		if k == len(wants) {
			errs = append(errs, fmt.Errorf("%v.%s has no field in the schema", t, f.Name))
			continue
		}
		w := wants[k]
		k++
		if c, ok := misplaced(f.Name, w, wants); ok {
			errs = append(errs, fmt.Errorf("%v.%s is in the position of %s, but %s is at offset %d: reorder or rename the field",
				t, f.Name, w.name, c.name, c.offset))
		}
		if err := w.check(t, f); err != nil {
			errs = append(errs, err)
		}
	}
	for _, w := range wants[k:] {
		errs = append(errs, &MissingFieldError{Type: t.String(), Field: w.name})
	}
	if len(errs) == 0 && t.Size() != uintptr(s.Width()) {
		errs = append(errs, fmt.Errorf("%v has %d bytes, a record %d: write padding out as a field _", t, t.Size(), s.Width()))
	}
	return errors.Join(errs...)
}

// bytesOf is the memory of records.
func bytesOf[T any](recs []T) []byte {
	if len(recs) == 0 {
		return nil
	}
	var zero T
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(recs))), len(recs)*int(unsafe.Sizeof(zero)))
}

// Append is Stream.Append of records that are Go values: nothing is copied on
// the way in. The first field of each is set to its number.
func (t Typed[T]) Append(recs []T) (first, end Seq, err error) { return t.s.Append(bytesOf(recs)) }

// AppendAsync is Stream.AppendAsync.
func (t Typed[T]) AppendAsync(recs []T) (first, end Seq, err error) {
	return t.s.AppendAsync(bytesOf(recs))
}

// AppendOnce is Stream.AppendOnce.
func (t Typed[T]) AppendOnce(id ProducerID, number uint64, recs []T) (first, end Seq, err error) {
	return t.s.AppendOnce(id, number, bytesOf(recs))
}

// AppendWith is Stream.AppendWith.
func (t Typed[T]) AppendWith(recs []T, o AppendOptions) (first, end Seq, err error) {
	return t.s.AppendWith(bytesOf(recs), o)
}

// Read copies the records from number from on into dst and returns how many:
// fewer than len(dst) only at the end of the snapshot, or with an error. Records
// that are gone are ErrDropped, with what was read before them.
func (t Typed[T]) Read(dst []T, n *Snapshot, from Seq) (int, error) {
	version := n.v.own(t.s.view.schema)
	if version == nil {
		return 0, fmt.Errorf("%w: the snapshot is of another schema", ErrSchemaMismatch)
	}
	buf := bytesOf(dst)
	done := 0
	for b, err := range n.Range(from, from+Seq(len(dst))) {
		if err != nil {
			return done, err
		}
		g, err := b.in(version)
		if err != nil {
			return done, err
		}
		rows, err := g.Rows(buf[:done*version.Width()], 0, g.Len())
		if err != nil {
			return done, err
		}
		done = len(rows) / version.Width()
	}
	return done, nil
}
