package structs

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"unsafe"

	"example.com/ledger/schema"
)

// A Converter makes one field text.
type Converter struct {
	path   string
	typ    reflect.Type // nil if a function is missing
	format func(value unsafe.Pointer) string
	parse  func(value unsafe.Pointer, text string) error
}

// NewConverter returns the converter for the field with a path and the type F.
func NewConverter[F any](path string, format func(F) string, parse func(string) (F, error)) Converter {
	if format == nil || parse == nil {
		return Converter{path: path}
	}
	return Converter{
		path:   path,
		typ:    reflect.TypeFor[F](),
		format: func(value unsafe.Pointer) string { return format(*(*F)(value)) },
		parse: func(value unsafe.Pointer, text string) (err error) {
			*(*F)(value), err = parse(text)
			return err
		},
	}
}

// Register makes Of return the listed fields of t, with these tags, in the order of their paths. The error is
// schema.ErrSchema.
func Register(t reflect.Type, tags map[string]string, converters []Converter) error {
	old, err := lookup(t)
	if err != nil {
		return err
	}
	s := &Struct{typ: t, skipped: true, registered: true, used: new(atomic.Bool)}
	for _, path := range slices.Sorted(maps.Keys(tags)) {
		f, err := s.fieldAt(path)
		if err != nil {
			s.problems = append(s.problems, err)
		} else if tags[path] != "-" {
			s.add(f, tags[path], nesting{}, snakeCase(strings.ReplaceAll(path, ".", "_")))
		}
	}
	for _, c := range converters {
		s.problems = append(s.problems, s.addConverter(c))
	}
	if err := errors.Join(s.problems...); err != nil {
		return err
	}
	s.problems = nil
	if old.registered || old.used.Load() || !known.CompareAndSwap(t, old, s) {
		return fmt.Errorf("%w: %v is already registered or in use; call Register once, before Ensure",
			schema.ErrSchema, t)
	}
	return nil
}

// fieldAt finds a field by a path such as Paper.Ticker.
func (s *Struct) fieldAt(path string) (field, error) {
	f := s.newField(path, s.typ, 0)
	for name := range strings.SplitSeq(path, ".") {
		if f.typ.Kind() == reflect.Pointer {
			return f, f.invalid("the path leads through a pointer; use Convert for that field")
		}
		var declared reflect.StructField
		if f.typ.Kind() == reflect.Struct {
			declared, _ = f.typ.FieldByName(name)
		}
		if declared.Index == nil {
			return f, f.invalid("%v has no field %q", f.typ, name)
		}
		for _, i := range declared.Index { // more than one for the field of an embedded struct
			if f.typ.Kind() != reflect.Struct {
				return f, f.invalid("the path leads through an embedded pointer")
			}
			f.offset, f.typ = f.offset+f.typ.Field(i).Offset, f.typ.Field(i).Type
		}
	}
	for _, other := range s.fields {
		if f.offset < other.offset+other.typ.Size() && other.offset < f.offset+f.typ.Size() {
			return f, f.invalid("it overlaps %s", other.label)
		}
	}
	return f, nil
}

func (s *Struct) addConverter(c Converter) error {
	i := slices.IndexFunc(s.fields, func(f field) bool { return f.path == c.path })
	if i < 0 {
		return fmt.Errorf("%w: %v: Convert names %q, which has no tag", schema.ErrSchema, s.typ, c.path)
	}
	switch f := &s.fields[i]; {
	case c.typ == nil:
		return f.invalid("Convert needs both functions")
	case c.typ != f.typ:
		return f.invalid("it is of type %v, and the functions of Convert are for %v", f.typ, c.typ)
	case f.converter != nil:
		return f.invalid("it has two converters")
	}
	s.fields[i].converter = &c
	if s.fields[i].hasTimeRole && !s.fields[i].broken {
		s.fields[i+1].converter = &c
	}
	return nil
}
