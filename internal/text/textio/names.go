package textio

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/unicode/norm"
)

// FindColumn returns the index of a name in a header, or -1. An exact match wins; otherwise letter case
// and blanks are ignored. Two equally good matches are an error, which comes with the index of the first.
// A name may end with the number of its column, as in Price#7, or in #1 if the header is empty.
func FindColumn(header []string, name string) (int, error) {
	if i := slices.Index(header, name); i >= 0 {
		if slices.Contains(header[i+1:], name) {
			return i, fmt.Errorf("the column %q appears twice", name)
		}
		return i, nil
	}
	if at := strings.LastIndexByte(name, '#'); at >= 0 {
		if n, _ := strconv.Atoi(name[at+1:]); n > 0 && n <= len(header) && FoldName(header[n-1]) == FoldName(name[:at]) {
			return n - 1, nil
		}
	}
	found, folded := -1, FoldName(name)
	for i, cell := range header {
		if FoldName(cell) != folded {
			continue
		}
		if found >= 0 {
			return found, fmt.Errorf("the column %q could be %.40q or %.40q: use the exact name", name,
				header[found], cell)
		}
		found = i
	}
	return found, nil
}

// FoldName returns a column's name in lower case, without blanks.
func FoldName(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) || r == '\ufeff' {
			return -1
		}
		return unicode.ToLower(r)
	}, Comparable(name))
}

// Comparable returns a cell as it would be typed in an option: in composed form, and read as Windows-1252
// if it is not UTF-8. That is a guess, so the result is for comparing and must not be stored.
func Comparable(cell string) string {
	if !utf8.ValidString(cell) {
		cell, _ = charmap.Windows1252.NewDecoder().String(cell) // every byte has a character
	}
	return norm.NFC.String(cell)
}
