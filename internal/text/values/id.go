package values

import (
	"encoding/binary"
	"fmt"
	"unicode/utf8"
	"unsafe"

	"example.com/ledger/dictionary"
	"example.com/ledger/schema"
)

// PutID is f.PutID for text that people or their files supply. Like a dictionary's strings it is normalized
// to NFC, so that one ID has one stored form. Package schema cannot do that, because it links no Unicode tables.
func PutID(f schema.Field, dst, text []byte) error {
	if f.Kind != schema.UUID && !isASCII(text) && utf8.Valid(text) {
		composed, _ := dictionary.Composed(string(text))
		text = []byte(composed)
	}
	return f.PutID(dst, text)
}

// ParseID is PutID for a cell of input. Outside a listing, it refuses a long number that a spreadsheet has rounded.
func ParseID(f schema.Field, dst []byte, text string, from Origin) error {
	if from&Listing == 0 && IsAbbreviated(text) {
		return fmt.Errorf("%w: %s: %.40q %w", schema.ErrID, f.Name, text, ErrAbbreviated)
	}
	return PutID(f, dst, unsafe.Slice(unsafe.StringData(text), len(text))) // which only reads the text
}

func isASCII(text []byte) bool {
	var all uint64
	if len(text) < 8 {
		for _, c := range text {
			all |= uint64(c)
		}
		return all < utf8.RuneSelf
	}
	all = binary.LittleEndian.Uint64(text[len(text)-8:])
	for ; len(text) > 8; text = text[8:] {
		all |= binary.LittleEndian.Uint64(text)
	}
	return all&0x8080808080808080 == 0
}
