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

// A Converter holds the functions that convert one struct field to and from text.
type Converter struct {
	path   string
	typ    reflect.Type // the field's type; nil if NewConverter was given a nil function
	format func(value unsafe.Pointer) string
	parse  func(value unsafe.Pointer, text string) error
}

// NewConverter returns a converter for the field of type F at the given path.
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

// A registration records the arguments of Register, to recognize a repeated call. Functions cannot be compared, so only
// the path of each converter is kept.
type registration struct {
	tags      map[string]string
	converted map[string]bool
}

func (r *registration) equals(other *registration) bool {
	return other != nil && maps.Equal(r.tags, other.tags) && maps.Equal(r.converted, other.converted)
}

// Register sets the tags of t's fields, keyed by path. The function Of then returns only the listed fields, sorted by
// path. Repeating a call has no effect. The error is schema.ErrSchema.
func Register(t reflect.Type, tags map[string]string, converters []Converter) error {
	old, err := lookup(t)
	if err != nil {
		return err
	}
	call := &registration{maps.Clone(tags), map[string]bool{}}
	s := &Struct{typ: t, skipped: true, registered: call, used: new(atomic.Bool)}
	for _, path := range slices.Sorted(maps.Keys(tags)) {
		f, err := s.fieldAt(path)
		other := slices.IndexFunc(s.fields, f.overlaps)
		switch {
		case err != nil:
			s.problems = append(s.problems, err)
		case tags[path] == "-":
			s.omit(f, "-")
		case other >= 0:
			s.problems = append(s.problems, f.invalid("it overlaps %s", s.fields[other].label))
		default:
			s.add(f, tags[path], nesting{}, nameOfPath(path))
		}
	}
	s.omitUnlisted(t, nesting{}, slices.Concat(s.fields, s.omitted))
	for _, c := range converters {
		call.converted[c.path] = true
		s.problems = append(s.problems, s.addConverter(c))
	}
	if err := errors.Join(s.problems...); err != nil {
		return err
	}
	s.problems = nil
	if old.registered == nil && !old.used.Load() {
		known.CompareAndSwap(t, old, s) // if a concurrent call wins, the check below compares its tags with ours
	}
	if current, _ := lookup(t); !call.equals(current.registered) {
		return fmt.Errorf("%w: %v is already registered with other tags, or in use; call Register before Ensure",
			schema.ErrSchema, t)
	}
	return nil
}

// omitUnlisted adds to s.omitted the fields of t that the call of Register does not list. t may be a nested struct.
func (s *Struct) omitUnlisted(t reflect.Type, at nesting, listed []field) {
	for declared := range t.Fields() {
		f := s.newField(at.path+declared.Name, declared.Type, at.offset+declared.Offset)
		includes := func(other field) bool { return other.offset <= f.offset && f.end() <= other.end() }
		isEmbedded := declared.Anonymous && f.typ.Kind() == reflect.Struct && !isOpaque(f.typ) && !hasText(f.typ)
		switch {
		case declared.Name == "_", f.typ.Size() == 0, slices.ContainsFunc(listed, includes):
		case declared.Tag.Get("ledger") == "-":
			s.omit(f, "-")
		case isEmbedded, slices.ContainsFunc(listed, f.overlaps):
			s.omitUnlisted(f.typ, nesting{offset: f.offset, path: f.path + "."}, listed)
		default:
			s.omit(f, "")
		}
	}
}

func (f field) end() uintptr { return f.offset + f.typ.Size() }

func (f field) overlaps(other field) bool { return f.offset < other.end() && other.offset < f.end() }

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
		for _, i := range declared.Index { // a promoted field has one index for each level of embedding
			if f.typ.Kind() != reflect.Struct {
				return f, f.invalid("the path leads through an embedded pointer")
			}
			f.offset, f.typ = f.offset+f.typ.Field(i).Offset, f.typ.Field(i).Type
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
