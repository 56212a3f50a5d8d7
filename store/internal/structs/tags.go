// Package structs converts between ordinary Go structs and records. Package store documents the tags.
//
// There are three steps. [Of] reads a type's fields and tags, once for each type. [Struct.Check] compares them with the
// versions of a stream's schema. A [Codec] then converts batches, one field at a time, so that each inner loop does one
// kind of work without reflection. [Struct.Results] converts the printed cells of a query's result.
package structs

import (
	"cmp"
	"encoding"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unicode"

	"example.com/ledger/schema"
)

// A Struct describes how the fields of a Go struct type map to the fields of a record, or to the columns of a result.
type Struct struct {
	typ     reflect.Type
	fields  []field
	skipped bool    // the type has fields, other than padding, that are not stored
	partial bool    // see Partial
	opaque  []field // the embedded types that have only unexported fields
	omitted []field // the fields that are not stored; their tag is "-" or ""

	problems   []error       // the errors found in the tags
	registered *registration // nil unless Register has given the tags
	used       *atomic.Bool  // set once the Struct has been used to convert records or results
}

// A field is one field of a Struct. Its Kind is 0 unless the tag names a kind.
type field struct {
	schema.Field
	label  string // the name for messages, such as Fill.Px
	path   string // the path from the outer struct, such as Paper.Ticker
	tag    string
	typ    reflect.Type
	offset uintptr
	scaled bool // the tag has a scale, which may be 0
	dict   bool
	unit   schema.Unit // the value of the tag's unit option, or 0
	hint   string      // advice appended to the field's errors if the tag seems to have options but no name
	round  bool
	broken bool // the tag has an error

	omitEmpty   bool // a value that is present but empty is stored as absent
	hasTimeRole bool // the tag has role=time; the next field in Struct.fields is the derived ts
	copiesTime  bool // the field is the ts derived from a role=time field; it is never decoded
	notInJSON   bool // the field, or a struct that contains it, has the tag json:"-"
	unexported  bool // the field is unexported and untagged: it appears only in suggested tags

	fullPath string // like field.path, but also names embedded structs; "" in a registered struct

	null      string            // the value of the tag's null option, or ""
	role      string            // the standard name of the tag's role option (the field's use in queries), or ""
	words     map[string]string // maps each value to its word, from options such as buy=BOT
	converter *Converter

	wrapper wrapper // the pointer or sql.Null around the value; set by field.unwrapped
}

var known sync.Map // a cache from reflect.Type to *Struct

// Of returns the fields of a struct type. The error is schema.ErrSchema.
func Of(t reflect.Type) (*Struct, error) {
	s, err := lookup(t)
	if err == nil {
		err = errors.Join(s.problems...)
	}
	if err != nil {
		return nil, err
	}
	return s, nil
}

// lookup is like Of, but leaves tag errors in Struct.problems instead of returning them. It caches its results.
func lookup(t reflect.Type) (*Struct, error) {
	if s, ok := known.Load(t); ok {
		return s.(*Struct), nil
	}
	if t.Kind() != reflect.Struct {
		return nil, fmt.Errorf("%w: %v is not a struct", schema.ErrSchema, t)
	}
	s := &Struct{typ: t, used: new(atomic.Bool)}
	s.collect(t, nesting{})
	first, _ := known.LoadOrStore(t, s)
	return first.(*Struct), nil
}

// A nesting is the position and naming context of an embedded or nested struct within the outer struct.
type nesting struct {
	offset uintptr
	path   string // ends with a dot, unless it is ""
	prefix string // prepended to the names of the struct's fields
	named  bool   // prefix comes from a tag, so it also applies to field names given in tags

	fullPath  string
	notInJSON bool
}

// newField returns a field for the given path, with its tag not yet parsed.
func (s *Struct) newField(path string, t reflect.Type, offset uintptr) field {
	return field{label: strings.TrimPrefix(s.typ.Name()+"."+path, "."), path: path, typ: t, offset: offset}
}

// collect adds the fields of t, which is the struct itself or a struct nested in it.
func (s *Struct) collect(t reflect.Type, at nesting) {
	for declared := range t.Fields() {
		tag, tagged := declared.Tag.Lookup("ledger")
		f := s.newField(at.path+declared.Name, declared.Type, at.offset+declared.Offset)
		f.notInJSON = at.notInJSON || declared.Tag.Get("json") == "-"
		f.fullPath = at.fullPath + declared.Name
		inner := at
		inner.offset, inner.notInJSON, inner.fullPath = f.offset, f.notInJSON, f.fullPath+"."
		switch {
		case declared.Name == "_":
		case declared.Anonymous && !tagged && f.typ.Kind() == reflect.Struct && !hasText(f.typ):
			if isLock(f.typ) {
				s.omit(f, "-")
				continue
			}
			stored := len(s.fields)
			s.collect(f.typ, inner)
			if isOpaque(f.typ) && len(s.fields) == stored {
				s.opaque = append(s.opaque, f)
			}
		case tag == "-":
			s.omit(f, tag)
		case !declared.IsExported() && !tagged && !declared.Anonymous:
			f.unexported = true
			s.omit(f, "")
		case !declared.IsExported() && !tagged:
			f.unexported = true
			s.omit(f, "")
			s.problems = append(s.problems, f.invalid("it is not exported, so it needs a tag"))
		case isNested(f.typ) && !strings.Contains(tag, ","):
			inner.path, inner.named = f.path+".", at.named || tag != ""
			inner.prefix += cmp.Or(tag, snakeCase(declared.Name)) + "_"
			s.collect(f.typ, inner)
		default:
			s.add(f, tag, at, snakeCase(declared.Name))
		}
	}
}

// omit notes a field that is not stored.
func (s *Struct) omit(f field, tag string) {
	f.tag, f.Name = tag, nameOfPath(f.path)
	s.skipped, s.omitted = true, append(s.omitted, f)
}

func nameOfPath(path string) string { return snakeCase(strings.ReplaceAll(path, ".", "_")) }

// isLock reports whether t is a struct from package sync or sync/atomic, whose fields are not record data.
func isLock(t reflect.Type) bool {
	return isOpaque(t) && (t.PkgPath() == "sync" || t.PkgPath() == "sync/atomic")
}

// isNested reports whether a struct is stored as its separate fields rather than as one value. The result is false for
// a struct with an untagged unexported field, because storing the fields separately would lose that field.
func isNested(t reflect.Type) bool {
	if t.Kind() != reflect.Struct || t.NumField() == 0 || isTime(t) || hasText(t) || hasJSON(t) {
		return false
	}
	_, _, isOptional := validFields(t)
	isLost := func(f reflect.StructField) bool {
		_, tagged := f.Tag.Lookup("ledger")
		return !f.IsExported() && !tagged && f.Name != "_"
	}
	return !isOptional && !slices.ContainsFunc(slices.Collect(t.Fields()), isLost)
}

// isOpaque reports whether a struct has data, but no exported or embedded field.
func isOpaque(t reflect.Type) bool {
	visible := func(f reflect.StructField) bool { return f.IsExported() || f.Anonymous }
	return t.Size() > 0 && !slices.ContainsFunc(slices.Collect(t.Fields()), visible)
}

// add parses a field's tag and adds the field. An invalid field is added too, so that the advice covers every field.
func (s *Struct) add(f field, tag string, at nesting, ownName string) {
	// A result column's name may have commas, as in vwap(px,qty), so look for options only after the last parenthesis.
	call := strings.LastIndexByte(tag, ')') + 1
	name, options, _ := strings.Cut(tag[call:], ",")
	f.tag, f.Name = tag, tag[:call]+name
	switch {
	case f.Name == "":
		f.Name = at.prefix + ownName
	case onlyOptions(tag):
		f.hint = fmt.Sprintf("; a tag begins with the field's name, so write `ledger:\",%s\"` or `ledger:\"%s,%s\"`",
			tag, ownName, tag)
	case at.named:
		f.Name = at.prefix + f.Name
	}
	var err error
	if other := s.field(f.Name); other != nil {
		err = f.invalid("%s also has the name %s", other.label, f.Name)
	}
	for option := range strings.SplitSeq(options, ",") {
		if err == nil {
			err = f.set(strings.TrimSpace(option))
		}
	}
	if err != nil {
		f.broken = true
		s.problems = append(s.problems, err)
	}
	s.fields = append(s.fields, f)
	if f.hasTimeRole && !f.broken {
		ts := field{label: f.label, path: f.path, typ: f.typ, offset: f.offset, copiesTime: true}
		s.add(ts, "ts", nesting{}, "ts")
	}
}

// onlyOptions reports whether every part of the tag, even the first, is a valid option, as in "scale=2". The name was
// then probably forgotten. That is not an error, because an option such as uuid is also a valid field name.
func onlyOptions(tag string) bool {
	var probe field
	for option := range strings.SplitSeq(tag, ",") {
		if probe.set(strings.TrimSpace(option)) != nil {
			return false
		}
	}
	return tag != "round" && tag != "omitempty"
}

func (f *field) invalid(format string, args ...any) error {
	return fmt.Errorf("%w: %s: %s%s", schema.ErrSchema, f.label, fmt.Sprintf(format, args...), f.hint)
}

// field returns the field that has the given name, or nil.
func (s *Struct) field(name string) *field {
	for i := range s.fields {
		if s.fields[i].Name == name {
			return &s.fields[i]
		}
	}
	return nil
}

// snakeCase turns ClOrdID into cl_ord_id, HTTPCode into http_code, and NumIDs into num_ids. The rule must never change,
// because streams store these names.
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

// integerKind returns the kind with the same size and sign as an integer or bool type, or 0 for any other type.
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
