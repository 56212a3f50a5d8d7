package importing

import (
	"fmt"
	"strings"
)

// OverlapDoubt is the name with which --accept appends rows that cannot be compared with the stream. Unlike the
// other doubts, it also arises with a preset.
const OverlapDoubt = "overlap"

// MemoryField is the field among whose strings a stream remembers what its imports have found, with codes that no
// record has. docs/spec/format.md has the entries.
const MemoryField = "import_map"

// LabelSuffix ends the name of each field in which an import keeps a column of labels that nobody has asked for.
const LabelSuffix = "_label"

// MultipleEntry returns the string of MemoryField which says that a symbol's amounts are a multiple of price times
// quantity.
func MultipleEntry(symbol string, multiple float64) string {
	const sizeMax = 192
	start := strings.ToValidUTF8(symbol[:min(len(symbol), sizeMax)], "")
	return fmt.Sprintf("%s%v %s", multipleMark, multiple, start)
}

const multipleMark = "(multiple) "

// ParseMultiple is the inverse of MultipleEntry. It reports false for any other entry.
func ParseMultiple(entry string) (symbol, multiple string, ok bool) {
	rest, ok := strings.CutPrefix(entry, multipleMark)
	multiple, symbol, _ = strings.Cut(rest, " ")
	return symbol, multiple, ok
}
