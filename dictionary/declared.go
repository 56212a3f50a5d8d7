package dictionary

import (
	"maps"
	"slices"

	"example.com/ledger/internal/format/metafile"
)

// stream.json lists the fields that hold strings, because the dictionary cannot tell before a field's first string,
// or after it is lost.

// Declared returns the original names of the string fields that have no entries, sorted.
func (d *Dictionary) Declared() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(d.declared)), func(field string) bool { return d.Len(field) > 0 })
}

// Declare makes Has report a field. It stores nothing.
func (d *Dictionary) Declare(field string) {
	d.declared = d.declared.With(metafile.Strings{d.OriginalName(field): metafile.StringsDeclared})
}
