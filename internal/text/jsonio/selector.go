package jsonio

import (
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"slices"
)

// elementsMax limits the rows of one JSON value.
const elementsMax = 2_000_000

// A Selector picks texts out of JSON values.
type Selector struct {
	outer   *branch // what is wanted once
	list    path    // leads to the list whose elements are rows
	inner   *branch // what is wanted of each of them; nil if the value is one row
	unwrap  bool    // paths began with []
	json    jsonValue
	cells   []string // of the value
	numbers []bool   // by cell: it is an unquoted number
	rows    []jsontext.Value
	pending bool // the value is a row that Next has not returned yet

	keepKeys bool
	keys     []string // of the value
}

// NewSelector returns a Selector of the values at paths. Where some lead through the
// elements of a list, as data[].price does, each element is a row; the other paths are
// the same for all of them.
func NewSelector(paths []string) (*Selector, error) {
	s := &Selector{outer: newBranch(), cells: make([]string, len(paths)), numbers: make([]bool, len(paths))}
	for i, text := range paths {
		p, err := parsePath(text)
		if err != nil {
			return nil, err
		}
		if p[0].each && len(p) > 1 { // Documents returns the elements of the largest list
			s.unwrap, p = true, p[1:]
		}
		before, after, each, err := p.split()
		if err != nil {
			return nil, fmt.Errorf("%q: %w", text, err)
		}
		at := s.outer
		for _, step := range before {
			at = at.grow(step)
		}
		if each {
			if s.inner != nil && !slices.Equal(s.list, before) {
				return nil, fmt.Errorf("%q goes through another list than the paths before it", text)
			}
			if s.inner == nil {
				s.inner = newBranch()
			}
			s.list, at.each = before, true
			at = s.inner
			for _, step := range after {
				at = at.grow(step)
			}
		}
		at.cell = i
	}
	return s, nil
}

// Lists reports whether rows are lists: a path begins with the number of an element.
func (s *Selector) Lists() bool { return s.outer.list != nil && !s.unwrap }

// KeepKeys makes Select note the names of a value's members.
func (s *Selector) KeepKeys() { s.keepKeys = true }

// Keys returns the names of the current value's own members, after KeepKeys.
func (s *Selector) Keys() []string { return s.keys }

// Select begins with a value, of which Next returns the rows.
func (s *Selector) Select(value []byte) error {
	clear(s.cells)
	s.rows, s.json.plain = s.rows[:0], s.json.plain[:0]
	s.keys = s.keys[:0]
	s.pending = s.inner == nil
	return s.walk(value, s.outer, s.cells)
}

// Next fills cells with the texts of the next row: a string's contents, a number, true
// and false as they are written, nothing for null and for what isn't there. ok is false
// after the last row.
func (s *Selector) Next(cells []string) (ok bool, err error) {
	copy(cells, s.cells)
	if s.inner == nil {
		ok, s.pending = s.pending, false
		return ok, nil
	}
	if len(s.rows) == 0 {
		return false, nil
	}
	row := s.rows[0]
	s.rows = s.rows[1:]
	return true, s.walk(row, s.inner, cells)
}

// Numbers tells for each cell of the current row that is not empty whether it is an unquoted number.
// The slice is always the same.
func (s *Selector) Numbers() []bool { return s.numbers }

// walk takes from one value, which is all that text holds.
func (s *Selector) walk(text []byte, b *branch, cells []string) error {
	s.json.begin(text)
	if kind := s.json.dec.PeekKind(); kind != '{' && kind != '[' && kind != 0 && b.cell < 0 {
		return errors.New("neither a JSON object nor a list")
	}
	if err := s.value(b, cells); err != nil {
		return err
	}
	return s.json.end()
}

func (s *Selector) value(b *branch, cells []string) (err error) {
	switch kind := s.json.dec.PeekKind(); {
	case b == nil:
	case b.each:
		return s.elements(kind)
	case b.cell >= 0:
		s.numbers[b.cell] = kind == '0'
		cells[b.cell], err = s.json.scalar()
		return err
	case kind == '{' && (b.members != nil || b == s.outer && s.keepKeys):
		return s.object(b, cells)
	case kind == '[' && b.list != nil:
		return s.array(b, cells)
	}
	return plainError(s.json.dec.SkipValue())
}

func (s *Selector) object(b *branch, cells []string) error {
	if err := s.json.token(); err != nil {
		return err
	}
	for s.json.dec.PeekKind() != '}' {
		quoted, err := s.json.read()
		if err != nil {
			return err
		}
		name, err := s.json.unquote(quoted)
		if err != nil {
			return err
		}
		if s.keepKeys && b == s.outer {
			s.keys = append(s.keys, name)
		}
		if err := s.value(b.members[name], cells); err != nil {
			return fmt.Errorf("%.40s: %w", name, err)
		}
	}
	return s.json.token()
}

func (s *Selector) array(b *branch, cells []string) error {
	if err := s.json.token(); err != nil {
		return err
	}
	for i := 0; s.json.dec.PeekKind() != ']'; i++ {
		var element *branch
		if i < len(b.list) {
			element = b.list[i]
		}
		if err := s.value(element, cells); err != nil {
			return fmt.Errorf("[%d]: %w", i, err)
		}
	}
	return s.json.token()
}

// elements keeps the elements of the list whose elements are rows. What isn't a list
// is a row by itself, and null is none.
func (s *Selector) elements(kind jsontext.Kind) error {
	if kind != '[' {
		v, err := s.json.read()
		if err == nil && kind != 'n' {
			s.rows = append(s.rows, v)
		}
		return err
	}
	if err := s.json.token(); err != nil {
		return err
	}
	for s.json.dec.PeekKind() != ']' {
		v, err := s.json.read()
		if err != nil {
			return err
		}
		if len(s.rows) == elementsMax {
			return fmt.Errorf("a list has more than %d rows, the limit for one JSON value: write one row a line",
				elementsMax)
		}
		s.rows = append(s.rows, v)
	}
	return s.json.token()
}
