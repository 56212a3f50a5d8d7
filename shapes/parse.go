package shapes

import (
	"strings"

	"example.com/ledger/internal/format/sideword"
)

// ParseCode is like CodeOf, but accepts the spellings found in imported files. It ignores letter case, spaces, hyphens
// and underscores, and knows the usual synonyms of sides, such as B, BOT, SLD, SHORT and COVER.
func ParseCode(field, text string) (n uint64, ok bool) {
	var buf [24]byte
	name := foldName(buf[:0], text)
	switch {
	case len(name) == 0:
	case field == "side":
		side, ok := sides[string(name)]
		return uint64(side), ok
	case field == "kind":
		for code, kind := range kindNames {
			var other [24]byte
			if string(foldName(other[:0], kind)) == string(name) {
				return uint64(code), true
			}
		}
	}
	return 0, false
}

// foldName appends text in lower case and without inner separators. It returns nil if b is too small.
func foldName(b []byte, text string) []byte {
	if len(text) > cap(b) {
		return nil
	}
	for i := range len(text) {
		switch c := text[i]; {
		case c >= 'A' && c <= 'Z':
			b = append(b, c+'a'-'A')
		case c != ' ' && c != '-' && c != '_' || i == 0 || i == len(text)-1:
			b = append(b, c)
		}
	}
	return b
}

// sides maps each word for a side, as foldName normalizes it, to its Side.
var sides = func() map[string]Side {
	all := map[string]Side{"none": NoSide}
	for side, words := range [][]string{Buy: sideword.Buy, Sell: sideword.Sell} {
		for _, word := range words {
			all[strings.ReplaceAll(word, " ", "")] = Side(side)
		}
	}
	return all
}()
