// Package fieldname has the two forms of a field's name that are not what the user typed.
//
// An ID field is stored as a run of u64 words, and each word is a field whose name says where it
// belongs: "id.1of3", or "id.hi" and "id.lo" for a UUID. A name that a user gives has no dot. The
// marker is in the name so that it survives all code that copies or compares fields.
//
// Footers and tags have 12 bytes for a name. There a word has the name of its ID and a marker in
// place of its scale, and a longer name has a short form.
package fieldname

import (
	"fmt"
	"hash/crc32"
	"strconv"
	"strings"
)

const (
	// StoredMax is the room for a name in a footer or tag, in bytes.
	StoredMax = 12
	// WordsMax is the largest number of words of an ID.
	WordsMax = 8

	shortPrefix = 5 // bytes of a long name that its short form keeps
)

// Bits of the scale byte of a word: 0x80 | uuid<<6 | (words-1)<<3 | index.
const (
	markWord   = 0x80
	markUUID   = 0x40
	wordsShift = 3
	countMask  = WordsMax - 1
)

// A Word is 8 bytes of an ID field.
type Word struct {
	ID    string // the name of the ID field
	UUID  bool
	Index int // from 0
	Words int // of the whole ID: 1 to WordsMax
}

// Name returns the name of the field that holds the word.
func (w Word) Name() string {
	switch {
	case !w.UUID:
		return w.ID + "." + strconv.Itoa(w.Index+1) + "of" + strconv.Itoa(w.Words) // each footer needs many
	case w.Index == 0:
		return w.ID + ".hi"
	}
	return w.ID + ".lo"
}

func (w Word) valid() bool {
	if w.UUID && w.Words != 2 {
		return false
	}
	return 0 <= w.Index && w.Index < w.Words && w.Words <= WordsMax
}

// ParseWord reads what Word.Name returns. It does not check the name of the ID.
func ParseWord(name string) (Word, bool) {
	id, marker, _ := strings.Cut(name, ".")
	var w Word
	switch {
	case marker == "hi":
		w = Word{ID: id, UUID: true, Index: 0, Words: 2}
	case marker == "lo":
		w = Word{ID: id, UUID: true, Index: 1, Words: 2}
	case len(marker) == len("1of3") && marker[1:3] == "of":
		w = Word{ID: id, Index: int(marker[0]) - '1', Words: int(marker[3]) - '0'}
	}
	if !w.valid() {
		return Word{}, false
	}
	return w, true
}

// Declared returns the name that the user gave: that of the ID for a word, and otherwise name itself.
func Declared(name string) string {
	id, _, _ := strings.Cut(name, ".")
	return id
}

// Describe returns a column's name for people: "px", or "id (bytes 8-15)" for a word.
func Describe(name string) string {
	w, isWord := ParseWord(name)
	if !isWord {
		return name
	}
	return fmt.Sprintf("%s (bytes %d-%d)", w.ID, 8*w.Index, 8*w.Index+7)
}

// Plain reports whether a footer holds the name as it is: it is neither long nor a word's.
func Plain(name string) bool { return len(name) <= StoredMax && !strings.Contains(name, ".") }

// Short returns a declared name in at most StoredMax bytes. A longer one becomes its first 5 bytes,
// an underscore, and the low 24 bits of its CRC-32 as 6 hex digits.
func Short(name string) string {
	if len(name) <= StoredMax {
		return name
	}
	sum := crc32.ChecksumIEEE([]byte(name))
	return fmt.Sprintf("%s_%06x", name[:shortPrefix], sum&0xffffff)
}

// Encode returns the name and the scale byte that stand for a field in a footer or tag.
func Encode(name string, scale uint8) (stored string, scaleByte uint8) {
	w, isWord := ParseWord(name)
	if !isWord {
		return Short(name), scale
	}
	scaleByte = markWord | uint8(w.Words-1)<<wordsShift | uint8(w.Index)
	if w.UUID {
		scaleByte |= markUUID
	}
	return Short(w.ID), scaleByte
}

// Decode is the inverse of Encode, except that a long name stays in its short form. It returns a
// scale byte that is no valid marker as the scale, which package schema then refuses.
func Decode(stored string, scaleByte uint8) (name string, scale uint8) {
	w := Word{
		ID:    stored,
		UUID:  scaleByte&markUUID != 0,
		Index: int(scaleByte & countMask),
		Words: int(scaleByte>>wordsShift&countMask) + 1,
	}
	if scaleByte&markWord == 0 || !w.valid() {
		return stored, scaleByte
	}
	return w.Name(), 0
}
