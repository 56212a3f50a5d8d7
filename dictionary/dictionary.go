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
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"example.com/ledger/internal/codes"
	"example.com/ledger/internal/jsonfile"
	"example.com/ledger/internal/metafile"
	"example.com/ledger/stream"
)

// File is the name of a dictionary in its stream's directory.
const File = metafile.DictionaryFile

// textMax is the longest text, bytes.
const textMax = 256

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
	id      string
	lists   map[string][]Entry
	numbers map[string]map[string]uint64
	closed  map[string]bool // fields whose texts are all there are
	dirty   bool

	dir  string               // of the stream; "" if it is unknown
	held map[string]codes.Set // by field: codes beyond the list that records hold
}

// ErrClosed: a field's texts are closed, and the text is none of them.
var ErrClosed = errors.New("no such code")

// file is the form on disk. Number n of a field is entry n−1 of its list.
type file struct {
	Version int                `json:"version"`
	Stream  string             `json:"stream"`
	Fields  map[string][]Entry `json:"fields"`
	Closed  []string           `json:"closed,omitempty"`
}

// New returns an empty dictionary for the stream with that id.
func New(id [16]byte) *Dictionary {
	return &Dictionary{id: hex.EncodeToString(id[:]), lists: map[string][]Entry{},
		numbers: map[string]map[string]uint64{}, closed: map[string]bool{}}
}

// Load reads the dictionary of the stream in dir, which has that id; it is empty
// where there is none. A damaged one, or another stream's, is stream.ErrCorrupt.
func Load(dir string, id [16]byte) (*Dictionary, error) {
	var f file
	ok, err := jsonfile.Read(dir, File, &f)
	d := New(id)
	if ok {
		if d, err = f.open(filepath.Join(dir, File), id); err != nil {
			return nil, err
		}
	}
	d.dir = dir
	return d, err
}

// decode is Load for a file's content; it is empty for nil.
func decode(path string, b []byte, id [16]byte) (*Dictionary, error) {
	if b == nil {
		return New(id), nil
	}
	var f file
	if err := jsonfile.Decode(path, b, &f); err != nil {
		return nil, err
	}
	return f.open(path, id)
}

func (f file) open(path string, id [16]byte) (*Dictionary, error) {
	d := New(id)
	if f.Stream != d.id {
		return nil, &stream.CorruptError{Path: path, Offset: -1,
			Field: "stream", Detail: "the dictionary of another stream"}
	}
	for field, list := range f.Fields {
		if err := d.SetEntries(field, list); err != nil {
			return nil, &stream.CorruptError{Path: path, Offset: -1,
				Field: field, Detail: err.Error()}
		}
	}
	for _, field := range f.Closed {
		d.closed[field] = true
	}
	return d, nil
}

// SetEntries gives a field that has no texts those of another dictionary, as they are:
// number n is entry n−1. A text that is there twice is an error.
func (d *Dictionary) SetEntries(field string, list []Entry) error {
	for i, e := range list {
		if _, twice := d.numbers[field][e.Text]; twice {
			return fmt.Errorf("%q appears twice", e.Text)
		}
		d.index(field, e.Text, uint64(i+1))
	}
	for i, e := range list { // that was kept before Assign composed texts
		if text, changed := Composed(e.Text); changed && d.numbers[field][text] == 0 {
			d.index(field, text, uint64(i+1))
		}
	}
	d.lists[field] = list
	return nil
}

// Of returns the dictionary of a stream that this program has open.
func Of(s *stream.Stream) (*Dictionary, error) {
	info := s.Info()
	return Load(info.Dir, info.ID)
}

// Open is Load for whoever doesn't have the stream at hand.
func Open(dir string) (*Dictionary, error) {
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
	return Load(dir, id)
}

// SameStream reports whether both dictionaries belong to one stream.
func (d *Dictionary) SameStream(other *Dictionary) bool { return d.id == other.id }

// Save writes the dictionary to dir, if anything is new in it.
func (d *Dictionary) Save(dir string) error { return d.SaveSome(dir, nil) }

// SaveSome is Save without the texts of some fields that have higher numbers than
// those here: texts that no record has yet. A later call writes them.
func (d *Dictionary) SaveSome(dir string, upTo map[string]uint64) error {
	if !d.dirty {
		return nil
	}
	left, err := d.write(dir, d.id, upTo)
	if err == nil {
		d.dirty = left
	}
	return err
}

// Changed reports whether Save has anything to write.
func (d *Dictionary) Changed() bool { return d.dirty }

// CopyTo writes what SaveSome would to dir, as the dictionary of the stream with that id:
// of another partition, whose numbers mean the same.
func (d *Dictionary) CopyTo(dir string, id [16]byte, upTo map[string]uint64) error {
	_, err := d.write(dir, hex.EncodeToString(id[:]), upTo)
	return err
}

func (d *Dictionary) write(dir, id string, upTo map[string]uint64) (left bool, err error) {
	lists := maps.Clone(d.lists)
	for field, n := range upTo {
		if list := lists[field]; n < uint64(len(list)) {
			lists[field], left = list[:n], true
		}
	}
	return left, jsonfile.Write(dir, File, file{1, id, lists, slices.Sorted(maps.Keys(d.closed))})
}

// Clone returns a copy that can be changed on its own.
func (d *Dictionary) Clone() *Dictionary {
	c := &Dictionary{id: d.id, lists: map[string][]Entry{}, numbers: map[string]map[string]uint64{},
		closed: maps.Clone(d.closed), dirty: d.dirty, dir: d.dir, held: maps.Clone(d.held)}
	for field, list := range d.lists {
		c.lists[field] = slices.Clone(list)
		c.numbers[field] = maps.Clone(d.numbers[field])
	}
	return c
}

// Has reports whether the field's numbers stand for texts.
func (d *Dictionary) Has(field string) bool { return d.Len(field) > 0 }

// Len returns how many texts a field has: its highest number.
func (d *Dictionary) Len(field string) int { return len(d.lists[field]) }

// Texts returns the texts of each field that has some: number n is entry n−1.
func (d *Dictionary) Texts() map[string][]string {
	all := map[string][]string{}
	for field, list := range d.lists {
		for _, e := range list {
			all[field] = append(all[field], e.Text)
		}
	}
	return all
}

// Text returns the text of a field's number, and whether there is one.
func (d *Dictionary) Text(field string, n uint64) (string, bool) {
	list := d.lists[field]
	if n == 0 || n > uint64(len(list)) || metafile.IsPlaceholder(n, list[n-1].Text) {
		return "", false
	}
	return list[n-1].Text, true
}

// Number returns the number of a field's text, and whether it has one. A text that isn't
// there as it is written is looked up as Composed.
func (d *Dictionary) Number(field, text string) (uint64, bool) {
	n, ok := d.numbers[field][text]
	if !ok {
		if composed, changed := Composed(text); changed {
			n, ok = d.numbers[field][composed]
		}
	}
	return n, ok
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
	d.dirty = d.dirty || !d.closed[field]
	d.closed[field] = true
}

// ClosedFields returns the fields that accept no new strings, sorted.
func (d *Dictionary) ClosedFields() []string { return slices.Sorted(maps.Keys(d.closed)) }

// Assign returns the number of a field's text, and gives it the next one if it
// has none; in a field that is closed that is ErrClosed. The text is UTF-8 without
// control characters, of 1 to 256 bytes, and is kept as Composed.
//
// A dictionary from Load, Of or Open skips the codes that stored records already hold, which
// happens after its file was lost or replaced by an older copy. If those records cannot be
// read, the error is ErrUnverified. Text reports no text for a skipped code.
func (d *Dictionary) Assign(field, text string) (uint64, error) {
	if n, ok := d.Number(field, text); ok {
		return n, nil
	}
	text, _ = Composed(text)
	if err := check(text); err != nil {
		return 0, err
	}
	if d.closed[field] {
		return 0, fmt.Errorf("%w: %q is none of %s's", ErrClosed, text, field)
	}
	if err := d.reserveHeld(field); err != nil {
		return 0, err
	}
	if n, ok := d.numbers[field][text]; ok { // another partition had it
		return n, nil
	}
	return d.add(field, Entry{Text: strings.Clone(text)}), nil // it outlives the line it was cut from
}

// add gives an entry the field's next code.
func (d *Dictionary) add(field string, e Entry) uint64 {
	d.lists[field] = append(d.lists[field], e)
	n := uint64(len(d.lists[field]))
	d.index(field, e.Text, n)
	d.dirty = true
	return n
}

func (d *Dictionary) index(field, text string, n uint64) {
	if d.numbers[field] == nil {
		d.numbers[field] = map[string]uint64{}
	}
	d.numbers[field][text] = n
}

func check(text string) error {
	switch {
	case text == "" || len(text) > textMax:
		return fmt.Errorf("a text has 1 to %d bytes, this one %d", textMax, len(text))
	case !utf8.ValidString(text):
		return fmt.Errorf("%q is no UTF-8", text)
	}
	for _, r := range text {
		if r < ' ' || r == 0x7f {
			return fmt.Errorf("%q has a control character", text)
		}
	}
	return nil
}

// Entry returns what is known of a field's number, which must have a text.
func (d *Dictionary) Entry(field string, n uint64) Entry { return d.lists[field][n-1] }

// Widen says that prices and quantities of so many decimals have been seen with a
// field's number. Numbers without a text are passed over.
func (d *Dictionary) Widen(field string, n uint64, px, qty uint8) {
	list := d.lists[field]
	if n == 0 || n > uint64(len(list)) {
		return
	}
	e := &list[n-1]
	if px > e.PxScale || qty > e.QtyScale {
		e.PxScale, e.QtyScale = max(px, e.PxScale), max(qty, e.QtyScale)
		d.dirty = true
	}
}

// SetTick sets the step of the prices of a field's text, which gets a number if
// it has none. Another step than before is an error.
func (d *Dictionary) SetTick(field, text, tick string) error {
	n, err := d.Assign(field, text)
	if err != nil {
		return err
	}
	e := &d.lists[field][n-1]
	if e.Tick != "" && e.Tick != tick {
		return fmt.Errorf("%s has the tick %s, not %s", text, e.Tick, tick)
	}
	if e.Tick == "" {
		e.Tick, d.dirty = tick, true
	}
	return nil
}

// Lens returns how many texts each field has that has some.
func (d *Dictionary) Lens() map[string]int {
	lens := map[string]int{}
	for field, list := range d.lists {
		lens[field] = len(list)
	}
	return lens
}

// SetStream makes the dictionary that of the stream with that id.
func (d *Dictionary) SetStream(id [16]byte) { d.id = hex.EncodeToString(id[:]) }
