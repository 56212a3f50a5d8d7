package query

import (
	"fmt"

	"example.com/ledger/shapes"
)

// CheckStandardCodes returns ErrInvalid if d gives a field of sides or kinds other codes than package
// shapes, which positions, books and volume by side rely on. meaning is "side" or "kind". d may be nil.
func CheckStandardCodes(d Dictionary, field, meaning string) error {
	if d == nil {
		return nil
	}
	for code := range uint64(d.Len(field)) + 1 {
		text, ok := d.Text(field, code)
		standard, named := shapes.ParseCode(meaning, text)
		if ok && (named && standard != code || !named && code < uint64(len(shapes.NamesOf(meaning)))) {
			return fmt.Errorf("%w: the field %s holds strings, such as %.40q, and not the standard codes of a %s; "+
				"convert a copy: ledgerctl create NEW --like OLD, then ledgerctl dump OLD | ledgerctl append NEW "+
				"with --learn for the other fields that have strings", ErrInvalid, field, text, meaning)
		}
	}
	return nil
}
