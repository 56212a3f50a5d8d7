package schema

import (
	"errors"
	"fmt"
	"slices"
)

// ErrChanged is returned when a stream's schema has changed, and an operation is not possible in the caller's version.
var ErrChanged = errors.New("ledger: the stream's schema has changed")

// A Mapping converts records between two schemas of one History. It is immutable.
type Mapping struct {
	from, to *Schema
	sources  []Source // one for each field of the target schema
}

// A Source says where a Mapping takes the values of one field from.
type Source struct {
	Field   int   // the field's index in the source schema; -1 if the source lacks it and Default is used
	Default int64 // the value to use if Field is -1, encoded as Schema.Int returns it
	Narrows bool  // the source field can hold values that the target field cannot
}

// Mapping returns the conversion between two schemas of the history, or nil if they are equal.
// The error is ErrChanged if the history lacks one of them.
func (h *History) Mapping(from, to *Schema) (*Mapping, error) {
	if from == to {
		return nil, nil
	}
	key := [2]*Schema{from, to}
	if m, ok := h.mappings.Load(key); ok {
		return m.(*Mapping), nil
	}
	for i, s := range key {
		if key[i], _ = h.Find(s); key[i] == nil {
			return nil, fmt.Errorf("%w: %v is not one of its versions", ErrChanged, s)
		}
	}
	if from.Equal(to) {
		return nil, nil
	}
	// key now holds the history's own copies of the schemas. Cache only such keys: callers can pass any number of equal
	// copies, whose pointers would make the cache grow without bound.
	m, ok := h.mappings.Load(key)
	if !ok {
		m, _ = h.mappings.LoadOrStore(key, h.newMapping(key[0], key[1]))
	}
	return m.(*Mapping), nil
}

func (h *History) newMapping(from, to *Schema) *Mapping {
	m := &Mapping{from: from, to: to, sources: make([]Source, len(to.fields))}
	for i, f := range to.fields {
		if k, ok := h.Index(from, f.Name); ok {
			m.sources[i] = Source{Field: k, Narrows: !f.Kind.Holds(from.fields[k].Kind)}
		} else {
			value, _ := h.Default(f.Name)
			m.sources[i] = Source{Field: -1, Default: value}
		}
	}
	return m
}

// To returns the schema of the converted records.
func (m *Mapping) To() *Schema { return m.to }

// Source returns the source of a field of To. It panics if there is no such field.
func (m *Mapping) Source(field int) Source { return m.sources[field] }

// Check returns ErrChanged if the source value v does not fit the given field of the target schema. seq is the sequence
// number of v's record, for the error message.
func (m *Mapping) Check(field int, v int64, seq uint64) error {
	from, to := m.from.fields[m.sources[field].Field], m.to.fields[field]
	if to.Kind.Fits(v, from.Kind) {
		return nil
	}
	return fmt.Errorf("%w: record %d has %s = %s, which does not fit %v; read it with a newer version",
		ErrChanged, seq, from.Name, from.AppendValue(nil, v), to)
}

// Append converts whole records and appends them to dst, with zeroed padding. If a value does not fit, Append returns
// dst unchanged and ErrChanged.
func (m *Mapping) Append(dst, recs []byte) ([]byte, error) {
	from, to := m.from, m.to
	size := len(recs) / from.width * to.width
	all := slices.Grow(dst, size)[:len(dst)+size]
	out := all[len(dst):]
	clear(out)
	for ; len(out) > 0; out, recs = out[to.width:], recs[from.width:] {
		*(*[headSize]byte)(out) = [headSize]byte(recs)
		for i, s := range m.sources {
			v := s.Default
			if s.Field >= 0 {
				v = from.Int(recs, s.Field)
			}
			if s.Narrows {
				if err := m.Check(i, v, Seq(recs)); err != nil {
					return dst, err
				}
			}
			put(out, &to.slots[i], uint64(v))
		}
	}
	return all, nil
}
