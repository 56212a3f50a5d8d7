package values

import (
	"unicode/utf8"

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

func isASCII(text []byte) bool {
	var all byte
	for _, c := range text {
		all |= c
	}
	return all < utf8.RuneSelf
}
