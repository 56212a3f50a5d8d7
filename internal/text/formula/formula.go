// Package formula keeps spreadsheets from evaluating the strings in CSV output, by putting an apostrophe
// before them, and undoes that on input.
package formula

import (
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// A Mode says which strings are escaped. A number never is.
type Mode uint8

const (
	// Harmful escapes as All does, except for tickers such as @ES#. It is for output that programs read.
	Harmful Mode = iota
	// All escapes every string that a spreadsheet would evaluate.
	All
	// None escapes nothing.
	None
)

const (
	starts = "=+-@＝＋－＠"
	digits = "0123456789"
)

// Escapes reports whether a cell gets an apostrophe before it. So does a cell that Unescape would change.
func Escapes[T string | []byte](m Mode, cell T) bool {
	if m == None || len(cell) == 0 || cell[0] >= 'A' && cell[0] < utf8.RuneSelf {
		return false
	}
	if cell[0] >= '0' && cell[0] <= '9' { // as most UUIDs begin; converting them would allocate
		return false
	}
	return suspect(string(cell)) && (m == All || !ticker(string(cell)))
}

// Unescape removes the apostrophe from a cell if Escapes may have asked for it.
func Unescape(cell string) string {
	if cell != "" && cell[0] == '\'' && suspect(cell) {
		return cell[1:]
	}
	return cell
}

// suspect reports whether a cell, without any apostrophes at its start, would be evaluated.
func suspect(cell string) bool {
	cell = strings.TrimLeft(cell, "'")
	first, _ := utf8.DecodeRuneInString(strings.TrimLeftFunc(cell, unicode.IsSpace))
	return strings.ContainsRune(starts, first) && !number(cell)
}

// number reports whether a cell is a sign followed by a decimal number, which may have an exponent.
func number(cell string) bool {
	if cell[0] != '-' && cell[0] != '+' || strings.Trim(cell, digits+"+-.eE") != "" {
		return false
	}
	_, err := strconv.ParseFloat(cell, 64)
	return err == nil
}

// ticker reports whether a cell is +, - or @ and a name, which cannot call a function or another program.
func ticker(cell string) bool {
	letter := func(r rune) bool { return r < utf8.RuneSelf && unicode.IsLetter(r) }
	other := func(r rune) bool {
		return !letter(r) && !strings.ContainsRune(digits+"#._-@", r) && (r != '=' || cell[0] != '@') // @ES=11
	}
	if name := cell[1:]; strings.Contains("+-@", cell[:1]) && !strings.ContainsFunc(name, other) {
		return cell[0] == '@' || name == "" || letter(rune(name[0]))
	}
	return false
}
