// Package dictfile holds a dictionary's content and its indexed file format, version 2, in which finding
// or adding a string does not depend on the number of strings. docs/spec/format.md describes the format.
package dictfile

import (
	"maps"
	"slices"
)

// An Entry is dictionary.Entry.
type Entry struct {
	Text     string `json:"text"`
	PxScale  uint8  `json:"px_scale,omitempty"`
	QtyScale uint8  `json:"qty_scale,omitempty"`
	Tick     string `json:"tick,omitempty"`
}

// A Table is the content of a dictionary. Any number of goroutines may read one that nobody changes.
type Table struct {
	Stream string // its ID in hexadecimal
	Fields map[string]*List
	Closed map[string]bool
	Saved  Saves

	end  int64 // of the file's last commit; 0 if the table is not known to match an indexed file
	mark [trailerSize]byte
	torn bool
}

// Saves describes how this process has saved a table, so that the next time can leave out what is done.
type Saves struct {
	Dir    string // in which the file's name is synced
	Fields int    // that stream.json lists as in use
	Times  int
}

// New returns an empty table.
func New(stream string) *Table {
	return &Table{Stream: stream, Fields: map[string]*List{}, Closed: map[string]bool{}}
}

// List returns the list of a field, which it creates if needed.
func (t *Table) List(field string) *List {
	if t.Fields[field] == nil {
		t.Fields[field] = &List{}
	}
	return t.Fields[field]
}

// ClosedFields returns the fields that accept no new strings, sorted.
func (t *Table) ClosedFields() []string { return slices.Sorted(maps.Keys(t.Closed)) }

// Clone returns a copy that can be changed on its own. Stored entries are shared, not copied.
func (t *Table) Clone() *Table {
	c := *t
	c.Fields, c.Closed = make(map[string]*List, len(t.Fields)), maps.Clone(t.Closed)
	for field, l := range t.Fields {
		c.Fields[field] = l.Clone()
	}
	return &c
}

// Load reads and verifies all entries, so that no lookup can fail afterwards.
func (t *Table) Load() error {
	for _, l := range t.Fields {
		if err := l.load(); err != nil {
			return err
		}
	}
	return nil
}

// Err returns the reason why a lookup has failed, if one has.
func (t *Table) Err() error {
	for _, l := range t.Fields {
		if err := l.Err(); err != nil {
			return err
		}
	}
	return nil
}

// Torn reports whether the file ended with an incomplete commit.
func (t *Table) Torn() bool { return t.torn }

// Detach makes the next save write the whole file.
func (t *Table) Detach() { t.end = 0 }

// Indexed reports whether the table matches an indexed file.
func (t *Table) Indexed() bool { return t.end > 0 }
