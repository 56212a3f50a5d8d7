package dictionary

import (
	"maps"

	"example.com/ledger/internal/dictfile"
)

// List returns a field's entries, including placeholders, or nil. Changing them bypasses all checks.
func (internalAPI) List(d *Dictionary, field string) *dictfile.List {
	return d.t.Fields[d.OriginalName(field)]
}

// SetSource gives a field that has no strings those of s.
func (internalAPI) SetSource(d *Dictionary, field string, s dictfile.Source) {
	d.t.Fields[d.OriginalName(field)] = dictfile.NewList(s)
}

// WithField returns d with the strings of another dictionary's field under a new name. The result shares
// its lists with both, and is only for reading.
func (internalAPI) WithField(d *Dictionary, name string, from *Dictionary, field string) *Dictionary {
	table := *d.t
	table.Fields = maps.Clone(table.Fields)
	view := &Dictionary{t: &table, composed: map[string]map[string]uint64{}, versions: d.versions,
		declared: d.declared}
	name, field = d.OriginalName(name), from.OriginalName(field)
	maps.Copy(view.composed, d.composed)
	if list := from.t.Fields[field]; list != nil {
		table.Fields[name], view.composed[name] = list, from.composed[field]
	}
	return view
}
