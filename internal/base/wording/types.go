package wording

import (
	"slices"
	"strings"
)

// A TypeSyntax says how one front end writes the type of a field.
type TypeSyntax struct {
	Prefix  string // stands before the type, such as "px:"
	Decimal string // the type of a number with 4 decimals
	Symbol  string // the type of a string that is stored as a code of the dictionary
}

// The names that other systems have for types, without a size such as the 64 of float64.
var (
	decimalTypes = []string{"float", "f", "double", "real", "decimal", "numeric", "number", "money"}
	stringTypes  = []string{"string", "str", "text", "varchar", "utf", "symbol", "category", "enum"}
)

// Advise says what to write in place of another system's name for a type. It returns "" for an unknown name.
func (s TypeSyntax) Advise(name string) string {
	name, _, _ = strings.Cut(strings.ToLower(name), "(") // as in varchar(20)
	base := strings.TrimRight(name, "0123456789")
	bits := name[len(base):]
	if !slices.Contains([]string{"8", "16", "32"}, bits) {
		bits = "64"
	}
	write := "write " + s.Prefix
	switch {
	case slices.Contains(decimalTypes, base):
		return write + s.Decimal + " for exact numbers with 4 decimals"
	case slices.Contains(stringTypes, base):
		return write + s.Symbol + " for strings that repeat, such as symbols, or " + s.Prefix +
			"char32 for IDs of up to 32 bytes"
	case name == "int8": // which has 8 bytes in SQL
		return write + "i8 for 8 bits, or " + s.Prefix + "i64 for 8 bytes"
	case base == "int", base == "integer", base == "long", base == "bigint":
		return write + "i" + bits + " for integers"
	case base == "uint":
		return write + "u" + bits + " for integers from 0"
	case base == "bool", base == "boolean":
		return write + "u8 for the values 0 and 1"
	}
	return ""
}
