package schema

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/internal/format/fieldname"
)

const (
	// MaxFields is how many fields a record has at most, seq and ts not counted.
	// An ID is one field.
	MaxFields = 16
	// WidthMax is the size of the widest record without IDs, bytes.
	WidthMax = headSize + 8*MaxFields
	// ColumnsMax is the largest NumFields: one for each integer, and one for each 8 bytes of an ID.
	// With ts and the footer, so many fill the 64-bit mask of a segment's checked parts.
	ColumnsMax = 62
	// RecordMax is the size of the widest record, bytes.
	RecordMax = headSize + wordSize*ColumnsMax
	// ScaleMax is the largest number of decimals of a field.
	ScaleMax = 18
	// NameMax is the room for a name in each column's entry in a sealed file, bytes. A longer
	// name is stored there in a short form.
	NameMax = fieldname.StoredMax
	// LongNameMax is the longest name of a field, bytes.
	LongNameMax = 64

	headSize = 16 // seq and ts
	wordSize = 8  // of an ID's words
)

// A Field is one integer or ID of a record.
type Field struct {
	Name  string // 1 to 64 bytes of [a-z0-9_], not seq or ts
	Kind  Kind
	Scale uint8 // decimals of the value as people read it, 0 to 18; 0 for an ID
}

// String returns the field as ParseField reads it: "px:i32:2", or "qty:i32"
// with scale 0.
func (f Field) String() string {
	s := f.Name + ":" + f.Kind.String()
	if f.Scale > 0 {
		s += fmt.Sprintf(":%d", f.Scale)
	}
	return s
}

// IsTime reports whether the field holds a time of its own, such as a venue's: of kind
// i64 without decimals, and named so that it ends in _ts. Like ts, it counts the
// schema's unit since 1970; 0 is none.
func (f Field) IsTime() bool {
	return f.Kind == I64 && f.Scale == 0 && strings.HasSuffix(f.Name, "_ts")
}

// A Schema is the shape of every record of a stream. New makes one; the zero
// Schema is of no use.
type Schema struct {
	unit   Unit
	width  int
	slots  []slot // of each field
	fields []Field
	gaps   []gap // the padding

	members []Member
}

// A slot is what it takes to read and write a field. Fields are aligned and the
// width is a multiple of 8, so each field is inside one 8-byte word of the
// record: it is read as that word, moved left until the field is on top, then
// right until it is at the bottom.
type slot struct {
	offset uint16 // of the field in the record
	word   uint16 // of its word: offset rounded down to 8
	left   uint8  // bits
	right  uint8  // bits
	member uint8  // the index in members
	sign   uint64 // the sign bit of a signed kind, at the bottom; 0 if unsigned
	min    int64  // of the kind
	max    uint64
}

// A gap is padding of 1, 2 or 4 bytes that one store clears. Longer padding is
// several gaps.
type gap struct{ offset, size int }

// New makes a schema of 0 to 16 fields; unit 0 means Nanosecond. An ID may be given as
// one field, or as all its words in order, as Fields returns them. If rules are
// broken, the error names all of them, and is ErrSchema.
func New(unit Unit, fields ...Field) (*Schema, error) {
	if unit == 0 {
		unit = Nanosecond
	}
	declared := declare(fields)
	if err := check(unit, declared); err != nil {
		return nil, err
	}
	s := &Schema{
		unit:    unit,
		slots:   make([]slot, 0, len(fields)),
		fields:  make([]Field, 0, len(fields)),
		members: make([]Member, 0, len(declared)),
	}
	offset := headSize
	for _, f := range declared {
		s.place(&offset, f)
	}
	s.pad(&offset, 8)
	s.width = offset
	return s, nil
}

// place adds a declared field at or after offset, and moves offset past it.
func (s *Schema) place(offset *int, f Field) {
	words := f.words()
	s.pad(offset, words[0].Kind.Size())
	m := Member{Field: f, Index: len(s.fields), Words: len(words), Offset: *offset}
	for _, w := range words {
		sl := newSlot(w.Kind, *offset)
		sl.member = uint8(len(s.members))
		s.slots = append(s.slots, sl)
		s.fields = append(s.fields, w)
		*offset += w.Kind.Size()
	}
	s.members = append(s.members, m)
}

// pad moves offset to the next multiple of align, and notes what is between.
func (s *Schema) pad(offset *int, align int) {
	for *offset%align != 0 {
		size := *offset & -*offset // the largest aligned store here; it doesn't pass the multiple
		s.gaps = append(s.gaps, gap{*offset, size})
		*offset += size
	}
}

func newSlot(k Kind, offset int) slot {
	bits := 8 * k.Size()
	sl := slot{
		offset: uint16(offset),
		word:   uint16(offset &^ 7),
		left:   uint8(64 - bits - 8*(offset&7)),
		right:  uint8(64 - bits),
		min:    k.min(),
		max:    k.max(),
	}
	if k.Signed() {
		sl.sign = 1 << (bits - 1)
	}
	return sl
}

// check returns every rule that declared fields break, joined.
func check(unit Unit, fields []Field) error {
	var errs []error
	bad := func(format string, args ...any) {
		errs = append(errs, fmt.Errorf("%w: "+format, append([]any{ErrSchema}, args...)...))
	}
	if !unit.valid() {
		bad("%v is not a time unit", unit)
	}
	if len(fields) > MaxFields {
		bad("%d fields, at most %d", len(fields), MaxFields)
	} else if n := countColumns(fields); n > ColumnsMax {
		bad("the fields need %d columns, at most %d; an ID needs one for each 8 bytes", n, ColumnsMax)
	}
	firsts := make(map[string]int, len(fields))
	for i, f := range fields {
		short := fieldname.Short(f.Name)
		if what := checkName(f.Name); what != "" {
			bad("field %d %q: %s", i, shorten(f.Name), what)
		} else if first, ok := firsts[short]; !ok {
			firsts[short] = i
		} else if fields[first].Name == f.Name {
			bad("field %d %q: the name of field %d", i, f.Name, first)
		} else {
			bad("field %d %q: files would store it as %s, like field %d; choose another name", i, f.Name, short, first)
		}
		if f.Kind.Size() == 0 {
			bad("field %d %q: %v is not a kind", i, shorten(f.Name), f.Kind)
		}
		if f.Kind.IsID() && f.Scale != 0 {
			bad("field %d %q: %v has no scale", i, shorten(f.Name), f.Kind)
		} else if f.Scale > ScaleMax {
			bad("field %d %q: scale %d, at most %d", i, shorten(f.Name), f.Scale, ScaleMax)
		}
	}
	return errors.Join(errs...)
}

// countColumns returns the number of stored fields that declared fields need.
func countColumns(fields []Field) int {
	n := 0
	for _, f := range fields {
		n += max(1, f.Kind.Size()/wordSize)
	}
	return n
}

// checkName says what is wrong with a field's name, "" if nothing is.
func checkName(name string) string {
	switch {
	case name == "":
		return "no name"
	case len(name) > LongNameMax:
		return fmt.Sprintf("a name has at most %d bytes", LongNameMax)
	case name == "seq" || name == "ts":
		return "the name is reserved"
	case strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789_") != "":
		return "a name may contain only a-z, 0-9 and _"
	}
	return ""
}

// Unit returns what ts counts.
func (s *Schema) Unit() Unit { return s.unit }

// Width returns the size of a record in bytes: a multiple of 8, 16 to RecordMax.
func (s *Schema) Width() int { return s.width }

// NumFields returns the number of stored fields, seq and ts not counted. Each word of an ID is one.
func (s *Schema) NumFields() int { return len(s.fields) }

// Field returns field i, 0 ≤ i < NumFields. It panics outside.
func (s *Schema) Field(i int) Field { return s.fields[i] }

// Fields returns a copy of all fields, in order.
func (s *Schema) Fields() []Field { return slices.Clone(s.fields) }

// Offset returns where field i begins in a record, bytes. It panics outside
// 0 ≤ i < NumFields.
func (s *Schema) Offset(i int) int { return int(s.slots[i].offset) }

// Index returns the number of the field of that name, and whether there is one.
// seq and ts are not fields, and the name of an ID is known only to Member.
func (s *Schema) Index(name string) (int, bool) {
	for i := range s.fields {
		if s.fields[i].Name == name {
			return i, true
		}
	}
	return 0, false
}

// Equal reports whether both have the same unit and the same fields, in the same
// order. No schema equals nil but nil.
func (s *Schema) Equal(o *Schema) bool {
	if s == nil || o == nil || s == o {
		return s == o
	}
	return s.unit == o.unit && slices.Equal(s.fields, o.fields)
}

// WithUnit returns the same fields with times in another unit.
func (s *Schema) WithUnit(unit Unit) (*Schema, error) { return New(unit, s.fields...) }

// WithScale returns the same schema with another scale of one field. An unknown
// name and a scale above 18 are ErrSchema.
func (s *Schema) WithScale(field string, scale uint8) (*Schema, error) {
	fields := declare(s.fields)
	i := slices.IndexFunc(fields, func(f Field) bool { return f.Name == field })
	if i < 0 {
		return nil, fmt.Errorf("%w: no field %q", ErrSchema, shorten(field))
	}
	fields[i].Scale = scale
	return New(s.unit, fields...)
}
