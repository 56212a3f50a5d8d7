package dictionary

import "maps"

// Entries returns a field's list, in which code n is entry n−1. It includes placeholders, and the
// caller must not change it.
func (internalAPI) Entries(d *Dictionary, field string) []Entry { return d.lists[field] }

// WithField returns d with the strings of another dictionary's field under a new name. The result shares
// its lists with both, and is only for reading.
func (internalAPI) WithField(d *Dictionary, name string, from *Dictionary, field string) *Dictionary {
	view := *d
	view.lists, view.numbers = maps.Clone(d.lists), maps.Clone(d.numbers)
	view.lists[name], view.numbers[name] = from.lists[field], from.numbers[field]
	return &view
}
