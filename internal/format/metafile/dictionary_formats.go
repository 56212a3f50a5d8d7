package metafile

import (
	"fmt"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/dictfile"
)

// DictionaryJSONMax is the size up to which a dictionary is stored as JSON. A larger one is indexed.
const DictionaryJSONMax = 128 << 10

// ClusterDictionaryMax is the DictionarySize beyond which a replicated stream takes no new strings, because
// every checkpoint contains its dictionary.
const ClusterDictionaryMax = 16 << 20

type dictionaryJSON struct {
	Version int                         `json:"version"`
	Stream  string                      `json:"stream"`
	Fields  map[string][]dictfile.Entry `json:"fields"`
	Closed  []string                    `json:"closed,omitempty"`
}

// DecodeDictionary reads and verifies a dictionary in either format. The result may share b.
func DecodeDictionary(path string, b []byte) (*dictfile.Table, error) {
	if dictfile.Detect(b) {
		t, err := dictfile.Open(path, dictfile.Bytes(b), int64(len(b)), nil)
		if err != nil {
			return nil, err
		}
		return t, t.Load()
	}
	var f dictionaryJSON
	if err := DecodeSidecar(path, b, &f); err != nil {
		return nil, err
	}
	t := dictfile.New(f.Stream)
	for field, entries := range f.Fields {
		l := t.List(field)
		for _, e := range entries {
			if l.Find(e.Text) != 0 {
				return nil, &disk.CorruptError{Path: path, Offset: -1, Field: field,
					Detail: fmt.Sprintf("%q appears twice", e.Text)}
			}
			l.Add(e)
		}
	}
	for _, field := range f.Closed {
		t.Closed[field] = true
	}
	return t, nil
}

// EncodeDictionary returns a dictionary's file, in the format for its size.
func EncodeDictionary(t *dictfile.Table) ([]byte, error) {
	if DictionarySize(t) <= DictionaryJSONMax {
		return EncodeDictionaryJSON(t)
	}
	_, b, err := t.Whole()
	return b, err
}

// EncodeDictionaryJSON returns a dictionary as JSON, which every release reads.
func EncodeDictionaryJSON(t *dictfile.Table) ([]byte, error) {
	f := dictionaryJSON{version, t.Stream, map[string][]dictfile.Entry{}, t.ClosedFields()}
	for field, l := range t.Fields {
		f.Fields[field] = l.Entries(0)
	}
	if err := t.Err(); err != nil {
		return nil, err
	}
	return seal(f)
}

// DictionarySize returns the length of EncodeDictionaryJSON's result, without reading any entry. Unlike
// the size of an indexed file, it never decreases.
func DictionarySize(t *dictfile.Table) (size int64) {
	f := dictionaryJSON{version, t.Stream, map[string][]dictfile.Entry{}, t.ClosedFields()}
	for field, l := range t.Fields {
		if f.Fields[field] = make([]dictfile.Entry, min(1, l.Len())); l.Len() > 0 {
			size += l.Weight() - dictfile.Weight(dictfile.Entry{})
		}
	}
	b, _ := seal(f) // strings and numbers cannot fail
	return size + int64(len(b))
}

// DictionaryAsJSON converts an indexed dictionary to JSON, and returns any other content as it is.
func DictionaryAsJSON(path string, b []byte) ([]byte, error) {
	if !dictfile.Detect(b) {
		return b, nil
	}
	t, err := DecodeDictionary(path, b)
	if err != nil {
		return nil, err
	}
	return EncodeDictionaryJSON(t)
}

// IndexDictionary converts a dictionary that is too large for JSON, and returns any other as it is.
func IndexDictionary(path string, b []byte) ([]byte, error) {
	if len(b) <= DictionaryJSONMax || dictfile.Detect(b) {
		return b, nil
	}
	t, err := DecodeDictionary(path, b)
	if err != nil {
		return nil, err
	}
	return EncodeDictionary(t)
}
