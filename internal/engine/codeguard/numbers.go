package codeguard

import (
	"fmt"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// A writer's plain numbers change their meaning too, when another writer gives their field its first string. See
// store.OpenOptions.Numbers.

// CheckNumbers returns stream.ErrSchemaMismatch if rows have a number in a field with strings that is, or may become,
// the code of a string with another meaning.
func CheckNumbers(d *dictionary.Dictionary, m schema.Member, rows []byte, width int) error {
	if number, found := MisreadNumber(d, m, rows, width); found {
		return fmt.Errorf("%w: %s holds strings now, so the number %d would be read as a string: "+
			"open the stream again, and append strings to that field", stream.ErrSchemaMismatch, m.Name, number)
	}
	return nil
}

// MisreadNumber returns the first number that CheckNumbers refuses.
func MisreadNumber(d *dictionary.Dictionary, m schema.Member, rows []byte, width int) (number int64, found bool) {
	for ; len(rows) >= width; rows = rows[width:] {
		number := m.Kind.Int(rows[m.Offset:])
		if number > 0 && !keepsMeaning(d, m.Name, uint64(number)) {
			return number, true
		}
	}
	return 0, false
}

// keepsMeaning holds for a code that is reserved because earlier records have that number, and for a built-in name's.
func keepsMeaning(d *dictionary.Dictionary, field string, code uint64) bool {
	if code > uint64(d.Len(field)) {
		return false
	}
	text := d.Entry(field, code).Text
	builtIn, isNamed := shapes.ParseCode(d.OriginalName(field), text)
	if isNamed {
		return uint64(builtIn) == code
	}
	return metafile.IsPlaceholder(code, text)
}
