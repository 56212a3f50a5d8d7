package source

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"example.com/ledger/internal/text/textio"
)

// CSV has a header that shows which fields the input leaves 0. In JSON, those are the fields whose key no row has. A
// key that only some rows have is like a column with empty cells, and is refused.

// openJSON returns the table of a JSON input, and the preset without the fields that the input lacks.
func (r *Reader) openJSON(p Preset) (*jsonTable, Preset, error) {
	absent, err := r.absentFields(p)
	if err != nil {
		return nil, p, err
	}
	p.Drop = append(slices.Clone(p.Drop), absent...)
	t, err := newJSON(r.all, p.wanted(r.schema))
	if err != nil || len(absent) == 0 || !r.in.Once {
		return t, p, err
	}
	t.pick.KeepKeys()
	r.vet = func(_ []string, wanted bool) *RowError {
		i := slices.IndexFunc(absent, func(field string) bool { return r.hasKey(t, field) })
		if !wanted || i < 0 {
			return nil
		}
		return &RowError{Err: fmt.Errorf("it has %s, which the first row of this pipe lacks: "+
			"say what rows without it mean, as in --empty %[1]s=0", absent[i])}
	}
	return t, p, nil
}

// absentFields returns the fields for which no row has a key. A pipe is judged by its first row.
func (r *Reader) absentFields(p Preset) ([]string, error) {
	fields := r.requiredKeys(p)
	if len(fields) == 0 {
		return nil, nil
	}
	// The first row usually has every key, so the start of the input is examined, and kept for the import.
	start, kept := &io.LimitedReader{R: r.all, N: 1 << 20}, new(bytes.Buffer)
	if r.in.Once {
		start.N = 2 * textio.DocumentMax
	}
	fields, err := r.lacking(io.TeeReader(start, kept), p, fields, true)
	if err != nil && start.N > 0 {
		return nil, err
	}
	r.all = io.MultiReader(kept, r.all)
	if r.in.Once || fields != nil && len(fields) == 0 {
		return fields, nil
	}
	src, err := r.in.open()
	if err != nil {
		return nil, err
	}
	defer src.Close()
	return r.lacking(src, p, r.requiredKeys(p), false)
}

// requiredKeys returns the fields that are filled by name alone, and have no other value for a row without their key.
func (r *Reader) requiredKeys(p Preset) (fields []string) {
	side, _ := r.signFields(p)
	for _, f := range r.schema.Members() {
		_, empty := p.Empty[f.Name]
		_, hasNull := r.env.meanings().DeclaredNulls()[f.Name]
		_, optional := r.versions.optional(f.Name)
		signed := p.SignedQty && f.Name == r.versions.Current(side)
		if p.same(f.Name) && !f.Kind.IsID() && !empty && !hasNull && !optional && !signed && !r.in.hasFolder(f.Name) {
			fields = append(fields, f.Name)
		}
	}
	return fields
}

func (in *File) hasFolder(key string) bool {
	return slices.ContainsFunc(in.folders, func(f Folder) bool { return strings.EqualFold(f.Key, key) })
}

// lacking removes the fields whose keys occur in the rows that the filters keep, or in the first of them. It returns
// nil if there is no such row.
func (r *Reader) lacking(src io.Reader, p Preset, fields []string, firstOnly bool) (left []string, _ error) {
	t, err := newJSON(src, p.wanted(r.schema))
	if err != nil {
		return nil, err
	}
	t.pick.KeepKeys()
	for {
		cells, err := t.next()
		if _, bad := errors.AsType[*badRow](err); bad {
			continue
		}
		if errors.Is(err, io.EOF) {
			return left, nil
		}
		if err != nil {
			return nil, err
		}
		excluded := slices.ContainsFunc(p.Filters, func(f Filter) bool {
			cell := cells[slices.Index(t.names, f.Column)]
			return !r.in.hasFolder(f.Column) && slices.Contains(f.Values, cell) == f.Not
		})
		if excluded {
			continue
		}
		fields = slices.DeleteFunc(fields, func(field string) bool { return r.hasKey(t, field) })
		left = fields
		if firstOnly || len(left) == 0 {
			return left, nil
		}
	}
}

// hasKey reports whether the current row has a key for a field. One in another letter case does not fill the field, but
// counts: the row is then refused rather than stored with 0.
func (r *Reader) hasKey(t *jsonTable, field string) bool {
	return slices.ContainsFunc(r.versions.names(field), func(name string) bool {
		return slices.ContainsFunc(t.pick.Keys(), func(key string) bool { return strings.EqualFold(key, name) })
	})
}
