// Package codetext spells the values of a dictionary field that plain text would confuse.
//
// A code without a string is "(code 7)". In a listing, which is output that can be read back, "0" is
// code 0, so the string 0 is "(string 0)". So is any string that looks like one of these two forms.
package codetext

import (
	"strconv"
	"strings"

	"example.com/ledger/internal/format/metafile"
)

const (
	codePrefix   = "(code "
	stringPrefix = "(string "
)

// None is the spelling of no string that cannot be mistaken for the string 0.
const None = codePrefix + "0)"

// Code returns the spelling of a code that is written as these digits.
func Code(digits string) string { return codePrefix + digits + ")" }

// CutCode is the inverse of Code.
func CutCode(text string) (digits string, ok bool) {
	digits, ok = cut(text, codePrefix)
	return digits, ok && IsDigits(strings.TrimPrefix(digits, "-"))
}

// Escape returns the spelling of a string in a listing.
func Escape(text string) string {
	if text == "" || text != "0" && text[0] != '(' {
		return text
	}
	_, code := CutCode(text)
	if _, escaped := Unescape(text); code || escaped || text == "0" {
		return stringPrefix + text + ")"
	}
	return text
}

// Unescape returns the string that Escape has wrapped. ok is false for any other text.
func Unescape(text string) (_ string, ok bool) { return cut(text, stringPrefix) }

// EscapeAll changes the result of Dictionary.Texts to the spellings of a listing, and returns it.
func EscapeAll(texts map[string][]string) map[string][]string {
	for _, list := range texts {
		for i, text := range list {
			if list[i] = Escape(text); metafile.IsPlaceholder(uint64(i+1), text) {
				list[i] = Code(strconv.Itoa(i + 1))
			}
		}
	}
	return texts
}

// IsListing reports whether a table that starts with this column is a listing.
func IsListing(firstColumn string) bool { return firstColumn == "seq" || firstColumn == "partition" }

// IsDigits reports whether text consists of one or more decimal digits.
func IsDigits(text string) bool {
	for i := range len(text) {
		if text[i]-'0' > 9 {
			return false
		}
	}
	return text != ""
}

func cut(text, prefix string) (string, bool) {
	inner, ok := strings.CutPrefix(text, prefix)
	if !ok || len(inner) < 2 {
		return "", false
	}
	return strings.CutSuffix(inner, ")")
}

// IsNumeral reports whether a string looks like a number, as the account "7" does.
func IsNumeral(text string) bool {
	return strings.Trim(text, "0123456789.,+-") == "" && strings.ContainsAny(text, "0123456789")
}
