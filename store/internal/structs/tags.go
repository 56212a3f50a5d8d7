// Package structs converts between ordinary Go structs and records. Package store documents the tags.
//
// There are three steps. Of reads a type's fields and tags, once for each type. Struct.Check compares them with the
// versions of a stream's schema. A Codec then converts batches, one field at a time, so that each inner loop does one
// kind of work without reflection. Results does the same for the printed cells of a query.
package structs

import (
	"encoding"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode"

	"example.com/ledger/schema"
)

// A Struct is the fields of a Go type that stand for fields of a record, or columns of a result.
type Struct struct {
	typ     reflect.Type
	fields  []field
	skipped bool     // the type has other fields, except padding
	partial bool     // see Partial
	opaque  []string // the labels of embedded types that have only unexported fields
}

// A field is one field of a Struct. Its Kind is 0 unless the tag has one.
type field struct {
	schema.Field
	label  string // as in Fill.Px
	typ    reflect.Type
	offset uintptr
	scaled bool // the tag has a scale, which may be 0
	dict   bool
	unit   schema.Unit // 0 unless the tag has one
	hint   string      // ends its errors if the tag seems to lack its name
}

var known sync.Map // reflect.Type to *Struct

// Of returns the fields of a struct type. The error is schema.ErrSchema.
func Of(t reflect.Type) (*Struct, error) {
	if s, ok := known.Load(t); ok {
		return s.(*Struct), nil
	}
	if t.Kind() != reflect.Struct {
		return nil, fmt.Errorf("%w: %v is not a struct", schema.ErrSchema, t)
	}
	s := &Struct{typ: t}
	if err := s.collect(t, 0); err != nil {
		return nil, err
	}
	known.Store(t, s)
	return s, nil
}

// collect adds the fields of t, which is the struct itself or one that it embeds at an offset.
func (s *Struct) collect(t reflect.Type, offset uintptr) error {
	var errs []error
	for declared := range t.Fields() {
		tag, tagged := declared.Tag.Lookup("ledger")
		f := field{label: strings.TrimPrefix(s.typ.Name()+"."+declared.Name, "."), typ: declared.Type}
		f.offset = offset + declared.Offset
		switch {
		case declared.Name == "_":
		case declared.Anonymous && !tagged && f.typ.Kind() == reflect.Struct && !hasText(f.typ):
			if isOpaque(f.typ) {
				s.opaque = append(s.opaque, f.label)
			}
			errs = append(errs, s.collect(f.typ, f.offset))
		case tag == "-", !declared.IsExported() && !tagged && !declared.Anonymous:
			s.skipped = true
		case !declared.IsExported():
			errs = append(errs, f.invalid("it is not exported"))
		default:
			errs = append(errs, s.add(f, declared.Name, tag))
		}
	}
	return errors.Join(errs...)
}

// isOpaque reports whether a struct has data, but no field that collect would look at.
func isOpaque(t reflect.Type) bool {
	visible := func(f reflect.StructField) bool { return f.IsExported() || f.Anonymous }
	return t.Size() > 0 && !slices.ContainsFunc(slices.Collect(t.Fields()), visible)
}

func (s *Struct) add(f field, goName, tag string) error {
	// A column's name may have commas, as in vwap(px,qty).
	call := strings.LastIndexByte(tag, ')') + 1
	name, options, _ := strings.Cut(tag[call:], ",")
	f.Name = tag[:call] + name
	if f.Name == "" {
		f.Name = snakeCase(goName)
	} else if onlyOptions(tag) {
		f.hint = fmt.Sprintf("; a tag begins with the field's name, so write `ledger:\",%s\"` or `ledger:\"%s,%s\"`",
			tag, snakeCase(goName), tag)
	}
	if other := s.field(f.Name); other != nil {
		return f.invalid("%s also has the name %s", other.label, f.Name)
	}
	for option := range strings.SplitSeq(options, ",") {
		if err := f.set(strings.TrimSpace(option)); err != nil {
			return err
		}
	}
	s.fields = append(s.fields, f)
	return nil
}

// onlyOptions reports whether a tag's name is an option too. That is no error, because a field can be named uuid.
func onlyOptions(tag string) bool {
	var probe field
	for option := range strings.SplitSeq(tag, ",") {
		if probe.set(strings.TrimSpace(option)) != nil {
			return false
		}
	}
	return true
}

// Warnings describes each field whose tag has named it after a kind. A field named uuid is too usual for that.
// It also describes each embedded type of which nothing is stored.
func (s *Struct) Warnings() []string {
	var warnings []string
	for _, f := range s.fields {
		if f.hint != "" && f.Name != "uuid" {
			warnings = append(warnings, fmt.Sprintf("%s is stored under the name %s%s", f.label, f.Name, f.hint))
		}
	}
	for _, label := range s.opaque {
		warnings = append(warnings, label+" is not stored, because it has no exported fields; "+
			"if that is intended, tag it `ledger:\"-\"`")
	}
	return warnings
}

// set applies one option of a tag.
func (f *field) set(option string) error {
	key, value, hasValue := strings.Cut(option, "=")
	var err error
	switch {
	case option == "":
	case key == "scale" && !f.scaled:
		scale, err := strconv.ParseUint(value, 10, 8)
		if err != nil || scale > schema.ScaleMax {
			return f.invalid("%q: a scale is 0 to %d", option, schema.ScaleMax)
		}
		f.Scale, f.scaled = uint8(scale), true
	case key == "unit" && f.unit == 0:
		f.unit, err = schema.ParseUnit(value)
	case key == "dict" && f.Kind == 0:
		f.Kind, f.dict = schema.U32, true
		if hasValue {
			f.Kind, err = schema.ParseKind(value)
		}
	case !hasValue && f.Kind == 0:
		f.Kind, err = schema.ParseKind(option)
	default:
		return f.invalid("the option %q is unknown or contradicts another; "+
			"there are a kind such as i32 or char24, scale=N, dict=KIND and unit=UNIT", option)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", f.label, err)
	}
	return nil
}

func (f *field) invalid(format string, args ...any) error {
	return fmt.Errorf("%w: %s: %s%s", schema.ErrSchema, f.label, fmt.Sprintf(format, args...), f.hint)
}

// field returns the field with a name, or nil.
func (s *Struct) field(name string) *field {
	for i := range s.fields {
		if s.fields[i].Name == name {
			return &s.fields[i]
		}
	}
	return nil
}

// snakeCase turns ClOrdID into cl_ord_id, HTTPCode into http_code, and NumIDs into num_ids. Streams store the
// result, so the rule never changes.
func snakeCase(name string) string {
	runes := []rune(name)
	var b strings.Builder
	for i, r := range runes {
		if i > 0 && unicode.IsUpper(r) && runes[i-1] != '_' {
			beforeLower := i+1 < len(runes) && unicode.IsLower(runes[i+1])
			plural := beforeLower && runes[i+1] == 's' && (i+2 == len(runes) || !unicode.IsLower(runes[i+2]))
			if beforeLower && !plural || !unicode.IsUpper(runes[i-1]) {
				b.WriteByte('_')
			}
		}
		b.WriteRune(unicode.ToLower(r))
	}
	return b.String()
}

var timeType = reflect.TypeFor[time.Time]()

// A textual is a pointer to a value that converts itself to text and back.
type textual interface {
	encoding.TextMarshaler
	encoding.TextUnmarshaler
}

// hasText reports whether t, or a pointer to it, is textual.
func hasText(t reflect.Type) bool {
	if t.Kind() != reflect.Pointer {
		t = reflect.PointerTo(t)
	}
	return t.Implements(reflect.TypeFor[textual]())
}

// integerKind returns the kind that has the memory of an integer or bool type, or 0.
func integerKind(t reflect.Type) schema.Kind {
	var bySize [9]schema.Kind
	switch t.Kind() {
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		bySize = [9]schema.Kind{1: schema.I8, 2: schema.I16, 4: schema.I32, 8: schema.I64}
	case reflect.Bool, reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		bySize = [9]schema.Kind{1: schema.U8, 2: schema.U16, 4: schema.U32, 8: schema.U64}
	default:
		return 0
	}
	return bySize[t.Size()]
}

func isByteArray(t reflect.Type) bool {
	return t.Kind() == reflect.Array && t.Elem().Kind() == reflect.Uint8
}
