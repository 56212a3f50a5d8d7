// Package dictionarytest reads and overwrites the dictionary of a stream that a test does not have open.
package dictionarytest

import (
	"os"
	"path/filepath"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/internal/format/metafile"
)

// Open reads the dictionary of the stream in dir.
func Open(dir string) (*dictionary.Dictionary, error) {
	path := filepath.Join(dir, metafile.StreamFile)
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	s, err := metafile.DecodeStream(path, b)
	if err != nil {
		return nil, err
	}
	id, err := metafile.ParseID(s.ID)
	if err != nil {
		return nil, err
	}
	return dictionary.Load(dir, id)
}

// Overwrite replaces the dictionary file of the stream in dir, which has that id, with the entries of d.
func Overwrite(dir string, id [16]byte, d *dictionary.Dictionary) error {
	table := &dictfile.Table{Stream: metafile.FormatID(id), Fields: map[string]*dictfile.List{}}
	for field, n := range d.Lens() {
		table.Fields[field] = &dictfile.List{}
		for i := range uint64(n) {
			table.Fields[field].Add(dictfile.Entry(d.Entry(field, i+1)))
		}
	}
	b, err := metafile.EncodeDictionary(table)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, dictionary.File), b, 0o600)
}
