// Package dictionary keeps the texts that numbers in a stream's records stand
// for, such as symbols and accounts, in dictionary.json in the stream's directory.
// ledgerctl, its imports and the HTTP server use it too: what a program writes here
// they print, read and compare with as texts.
//
// A text, once it has a number, keeps it; numbers are given from 1, and 0 is
// none. A number must be on disk before a record that holds it is appended: Learn
// sees to that for one text, Assign and then Save for many.
//
// Whoever changes a dictionary has the stream open for writing. Reading one needs no
// lock, and finds the state before a change or after it. A Dictionary belongs to one
// goroutine.
package dictionary

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"strings"
	"unicode/utf8"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/engine/codes"
	"example.com/ledger/internal/engine/dictstore"
	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/schema"
)

// File is the name of a dictionary in its stream's directory.
const File = metafile.DictionaryFile

// An Entry is a text and what is known of it. The scales are the decimals that
// hold all prices and quantities that were seen with it.
type Entry struct {
	Text     string `json:"text"`
	PxScale  uint8  `json:"px_scale,omitempty"`
	QtyScale uint8  `json:"qty_scale,omitempty"`
	Tick     string `json:"tick,omitempty"` // the step of its prices, where it was given
}

// A Dictionary has a list of texts for each field that holds such numbers.
type Dictionary struct {
	t        *dictfile.Table
	composed map[string]map[string]uint64 // by field: codes of texts that are stored in another Unicode form
	dirty    bool

	dir    string               // of the stream; "" if it is unknown
	locked disk.FS              // reaches the directory that the writer has locked; nil if there is only the path
	file   *dictstore.File      // nil unless entries are read on demand
	held   map[string]codes.Set // by field: codes beyond the list that records hold

	versions *schema.History  // nil if the schema has one version
	declared metafile.Strings // string fields, which need not have entries; never changed in place
}

// ErrClosed: a field's texts are closed, and the text is none of them.
var ErrClosed = dictstore.ErrClosed

// New returns an empty dictionary for the stream with that id.
func New(id [16]byte) *Dictionary { return &Dictionary{t: dictfile.New(metafile.FormatID(id))} }

// Load reads the dictionary of the stream in dir, which has that id; it is empty
// if the stream has never had one. A lost or damaged one, or another stream's, is stream.ErrCorrupt.
func Load(dir string, id [16]byte) (*Dictionary, error) { return load(disk.OS(), dir, id) }

func load(fsys disk.FS, dir string, id [16]byte) (*Dictionary, error) {
	declared, err := streamdir.ReadStrings(fsys, dir)
	if err != nil {
		return nil, err
	}
	path := filepath.Join(dir, File)
	b, err := streamdir.Read(fsys, path, metafile.SidecarMax)
	if errors.Is(err, fs.ErrNotExist) {
		b, err = nil, streamdir.MissingDictionary(dir, declared)
	} else if err == nil && b == nil {
		b = []byte{}
	}
	if err != nil {
		return nil, err
	}
	d, err := Decode(path, b, id)
	if err == nil {
		d.dir, d.declared = dir, declared
		d.loadVersions()
	}
	return d, err
}

// SetEntries gives a field that has no texts those of another dictionary, as they are:
// number n is entry n−1. A text that is there twice is an error.
func (d *Dictionary) SetEntries(field string, list []Entry) error {
	field = d.keyForChange(field)
	if err := dictstore.CheckField(d.versions, field); err != nil {
		return err
	}
	l := &dictfile.List{}
	for _, e := range list {
		if l.Find(e.Text) != 0 {
			return fmt.Errorf("%q appears twice", e.Text)
		}
		l.Add(dictfile.Entry(e))
	}
	d.t.Fields[field] = l
	d.indexComposed(field)
	return nil
}

// Save writes the dictionary to dir, if anything is new in it.
func (d *Dictionary) Save(dir string) error {
	if err := d.Err(); err != nil || !d.dirty { // records may rest on a lookup that failed
		return err
	}
	err := dictstore.Save(d.fs(), dir, d.t)
	d.dirty = err != nil
	return err
}

// Changed reports whether Save has anything to write.
func (d *Dictionary) Changed() bool { return d.dirty }

// Clone returns a copy that can be changed on its own.
func (d *Dictionary) Clone() *Dictionary {
	return &Dictionary{t: d.t.Clone(), composed: maps.Clone(d.composed), dirty: d.dirty, dir: d.dir,
		locked: d.locked, held: maps.Clone(d.held), versions: d.versions, declared: d.declared}
}

// Err returns the reason why a lookup has failed, in a dictionary that reads its entries on demand: see
// store.Stream.DictionaryOnDemand. For any other it is nil.
func (d *Dictionary) Err() error { return d.t.Err() }

// Has reports whether the field's numbers stand for texts: it has some, or the stream has declared that it will.
func (d *Dictionary) Has(field string) bool {
	return d.Len(field) > 0 || d.declared[d.OriginalName(field)] != ""
}

// Len returns how many texts a field has: its highest number.
func (d *Dictionary) Len(field string) int { return d.t.Fields[d.OriginalName(field)].Len() }

// Texts returns the texts of each field that has some: number n is entry n−1. A field that was
// renamed appears under each of its names.
func (d *Dictionary) Texts() map[string][]string {
	all := map[string][]string{}
	for field, list := range d.t.Fields {
		for i := range uint64(list.Len()) {
			all[field] = append(all[field], list.Entry(i+1).Text)
		}
		if texts := all[field]; texts != nil {
			for _, name := range d.names(field) {
				all[name] = texts
			}
		}
	}
	return all
}

// Text returns the text of a field's number, and whether there is one.
func (d *Dictionary) Text(field string, n uint64) (string, bool) {
	if n == 0 || n > uint64(d.Len(field)) {
		return "", false
	}
	if text := d.Entry(field, n).Text; text != "" && !metafile.IsPlaceholder(n, text) {
		return text, true
	}
	return "", false
}

// Number returns the number of a field's text, and whether it has one. A text that isn't
// there as it is written is looked up as Composed.
func (d *Dictionary) Number(field, text string) (uint64, bool) {
	field = d.OriginalName(field)
	n := d.t.Fields[field].Find(text)
	if n == 0 {
		n = d.findEquivalent(field, text)
	}
	return n, n != 0
}

// Learn is Assign, but that the number is on disk when it returns: a record may hold it.
// dir is the stream's.
func (d *Dictionary) Learn(dir, field, text string) (uint64, error) {
	if d.dir == "" {
		d.dir = dir
	}
	n, err := d.Assign(field, text)
	if err != nil {
		return 0, err
	}
	return n, d.Save(dir)
}

// Close makes the texts that a field has its codes: numbers 1 to Len, of which no other
// text becomes one. Save writes that.
func (d *Dictionary) Close(field string) {
	field = d.keyForChange(field)
	d.dirty = d.dirty || !d.t.Closed[field]
	d.t.Closed[field] = true
}

// ClosedFields returns the fields that accept no new strings, sorted, by their original names.
func (d *Dictionary) ClosedFields() []string { return d.t.ClosedFields() }

// Assign returns the number of a field's text, and gives it the next one if it
// has none; in a field that is closed that is ErrClosed. The text is UTF-8 without
// control characters, of 1 to 256 bytes, and is kept as Composed.
//
// A dictionary from Load, Of or Open skips the codes that stored records already hold, which
// happens after its file was lost or replaced by an older copy. If those records cannot be
// read, the error is ErrUnverified. Text reports no text for a skipped code.
func (d *Dictionary) Assign(field, text string) (uint64, error) {
	field = d.keyForChange(field)
	if n, ok := d.Number(field, text); ok {
		return n, nil
	}
	if err := dictstore.CheckField(d.versions, field); err != nil {
		return 0, err
	}
	text, _ = Composed(text)
	if err := dictstore.CheckText(text); err != nil {
		return 0, err
	}
	if strings.ContainsRune(text, utf8.RuneError) { // not in CheckText: a replica must take the stored strings
		return 0, fmt.Errorf("%q is not valid UTF-8: U+FFFD stands for a character that was lost", text)
	}
	if d.t.Closed[field] {
		return 0, fmt.Errorf("%w: %q is none of %s's", ErrClosed, text, field)
	}
	known := d.Len(field)
	if err := d.reserveHeld(field); err != nil {
		return 0, err
	}
	if d.Len(field) > known {
		if n := d.t.Fields[field].Find(text); n != 0 { // another partition had it
			return n, nil
		}
	}
	if err := d.t.Fields[field].Err(); err != nil { // it may have the text after all
		return 0, fmt.Errorf("%w: %w", ErrUnverified, err)
	}
	return d.add(field, Entry{Text: strings.Clone(text)}), nil // it outlives the line it was cut from
}

// add gives an entry the field's next code.
func (d *Dictionary) add(field string, e Entry) uint64 {
	d.dirty = true
	return d.t.List(field).Add(dictfile.Entry(e))
}

// Entry returns what is known of a field's number, which must have a text.
func (d *Dictionary) Entry(field string, n uint64) Entry {
	return Entry(d.t.Fields[d.OriginalName(field)].Entry(n))
}

// Widen says that prices and quantities of so many decimals have been seen with a
// field's number. Numbers without a text are passed over.
func (d *Dictionary) Widen(field string, n uint64, px, qty uint8) {
	if n == 0 || n > uint64(d.Len(field)) {
		return
	}
	e := d.Entry(field, n)
	if px > e.PxScale || qty > e.QtyScale {
		e.PxScale, e.QtyScale = max(px, e.PxScale), max(qty, e.QtyScale)
		d.set(field, n, e)
	}
}

func (d *Dictionary) set(field string, n uint64, e Entry) {
	d.t.Fields[d.OriginalName(field)].Set(n, dictfile.Entry(e))
	d.dirty = true
}

// SetTick sets the step of the prices of a field's text, which gets a number if
// it has none. Another step than before is an error.
func (d *Dictionary) SetTick(field, text, tick string) error {
	n, err := d.Assign(field, text)
	if err != nil {
		return err
	}
	e := d.Entry(field, n)
	if e.Tick != "" && e.Tick != tick {
		return fmt.Errorf("%s has the tick %s, not %s", text, e.Tick, tick)
	}
	if e.Tick == "" {
		e.Tick = tick
		d.set(field, n, e)
	}
	return nil
}

// Lens returns how many texts each field has that has some, by its original name.
func (d *Dictionary) Lens() map[string]int {
	lens := map[string]int{}
	for field, list := range d.t.Fields {
		lens[field] = list.Len()
	}
	return lens
}

// SetStream makes the dictionary that of the stream with that id.
func (d *Dictionary) SetStream(id [16]byte) { d.t.Stream = metafile.FormatID(id) }

// Draft returns a copy whose new codes are provisional: Assign does not check them against stored
// records. Do not save it. store.Stream.InternEntries returns the final codes.
func (d *Dictionary) Draft() *Dictionary {
	c := d.Clone()
	c.dir, c.held = "", nil
	return c
}

// WithField returns d with the strings of another dictionary's field under a new name. The result shares
// its lists with both, and is only for reading.
func (d *Dictionary) WithField(name string, from *Dictionary, field string) *Dictionary {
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
