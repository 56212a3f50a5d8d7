package metafile

import (
	"maps"
	"slices"

	"example.com/ledger/internal/dictfile"
)

// Strings has the state of each field that holds dictionary codes, by its original name. A field with dictionary
// entries holds codes even if it is not listed: an earlier release drops the list when it changes a setting.
type Strings map[string]string

// The states of a field in Strings.
const (
	StringsDeclared = "declared" // it has no codes yet
	StringsInUse    = "in_use"   // the dictionary has had entries for it, so that file must exist
)

// StringsOf returns the fields for which a dictionary has entries.
func StringsOf(t *dictfile.Table) Strings {
	s := Strings{}
	for field, list := range t.Fields {
		if list.Len() > 0 {
			s[field] = StringsInUse
		}
	}
	return s
}

// With returns the fields of both lists. A field that is in use stays so.
func (s Strings) With(more Strings) Strings {
	all := Strings{}
	maps.Copy(all, s)
	for field, state := range more {
		if all[field] != StringsInUse {
			all[field] = state
		}
	}
	return all
}

// InUse returns the fields whose codes records may hold, sorted.
func (s Strings) InUse() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s)), func(field string) bool { return s[field] != StringsInUse })
}
