package metafile

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/internal/format/dictfile"
)

const placeholderPrefix = "(reserved code "

// Placeholder returns the dictionary text that reserves a code whose value is unknown. The texts
// of a field are unique, so it avoids those that are taken.
func Placeholder(code uint64, taken func(text string) bool) string {
	text := placeholderPrefix + strconv.FormatUint(code, 10) + ")"
	for taken(text) {
		text += "'"
	}
	return text
}

// IsPlaceholder reports whether text is a Placeholder of that code.
func IsPlaceholder(code uint64, text string) bool {
	rest, ok := strings.CutPrefix(text, placeholderPrefix)
	return ok && strings.TrimRight(rest, "'") == strconv.FormatUint(code, 10)+")"
}

type dictionaryFile struct {
	Version int                          `json:"version"`
	Stream  string                       `json:"stream"`
	Fields  map[string][]json.RawMessage `json:"fields"`
	Closed  []string                     `json:"closed,omitempty"`
}

// CopyDictionary returns a dictionary's content, in the same format, for the stream with another ID.
func CopyDictionary(path string, b []byte, id string) ([]byte, error) {
	t, err := DecodeDictionary(path, b)
	if err != nil {
		return nil, err
	}
	if t.Stream = id; dictfile.Detect(b) {
		return EncodeDictionary(t)
	}
	return EncodeDictionaryJSON(t)
}

// MergeDictionaries fills the missing and reserved codes of current, which may be nil, from another
// copy of the stream's dictionary. merged is nil if nothing was added. Fields in which the copies
// give one code different values are left unchanged and returned as conflicts.
func MergeDictionaries(current, other []byte) (merged []byte, conflicts []string, err error) {
	var to, from dictionaryFile
	if err := DecodeSidecar(DictionaryFile, other, &from); err != nil {
		return nil, nil, err
	}
	if current == nil {
		return other, nil, nil
	}
	if err := DecodeSidecar(DictionaryFile, current, &to); err != nil {
		return nil, nil, err
	}
	if to.Fields == nil {
		to.Fields = map[string][]json.RawMessage{}
	}
	changed := false
	for field, entries := range from.Fields {
		list, added, ok := mergeEntries(to.Fields[field], entries)
		if !ok {
			conflicts = append(conflicts, field)
		} else if added {
			to.Fields[field], changed = list, true
			if slices.Contains(from.Closed, field) && !slices.Contains(to.Closed, field) {
				to.Closed = append(to.Closed, field)
			}
		}
	}
	slices.Sort(conflicts)
	slices.Sort(to.Closed)
	if changed {
		merged, err = EncodeSidecar(to)
	}
	return merged, conflicts, err
}

// DictionaryCovers reports whether dictionary b has every value of other, with the same code.
func DictionaryCovers(b, other []byte) bool {
	all, errAll := DecodeDictionary(DictionaryFile, b)
	some, errSome := DecodeDictionary(DictionaryFile, other)
	if errAll != nil || errSome != nil {
		return false
	}
	for field, entries := range some.Fields {
		list := all.Fields[field]
		for code := uint64(1); code <= uint64(entries.Len()); code++ {
			text := entries.Entry(code).Text
			if !IsPlaceholder(code, text) && (code > uint64(list.Len()) || list.Entry(code).Text != text) {
				return false
			}
		}
	}
	return true
}

// mergeEntries merges one field. A value that has a newer code keeps it; its old code stays reserved.
func mergeEntries(current, other []json.RawMessage) (list []json.RawMessage, added, ok bool) {
	list = slices.Clone(current)
	taken := map[string]bool{}
	for _, e := range list {
		taken[entryText(e)] = true
	}
	for i, e := range other {
		code, text := uint64(i+1), entryText(e)
		if i == len(list) {
			reserved := Placeholder(code, func(text string) bool { return taken[text] })
			list, added = append(list, json.RawMessage(`{"text":"`+reserved+`"}`)), true
			taken[reserved] = true
		}
		switch have := entryText(list[i]); {
		case have == text || IsPlaceholder(code, text):
		case !IsPlaceholder(code, have):
			return nil, false, false
		case !taken[text]:
			list[i], taken[text], added = e, true, true
		}
	}
	return list, added, true
}

func entryText(entry json.RawMessage) string {
	var e struct{ Text string }
	_ = json.Unmarshal(entry, &e) // package dictionary reports a malformed entry
	return e.Text
}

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
