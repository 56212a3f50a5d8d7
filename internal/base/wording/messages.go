package wording

import (
	"errors"
	"slices"
	"strings"
)

// ErrNotUTF8 is wrapped at the end of the message about a string that is not UTF-8.
var ErrNotUTF8 = errors.New("is not valid UTF-8")

// WithoutPrefix returns an error's message without some prefixes, such as "ledger: ", each where it leads the rest.
func WithoutPrefix(err error, prefixes ...string) string {
	message := err.Error()
	for _, prefix := range prefixes {
		message = strings.TrimPrefix(message, prefix)
	}
	return message
}

// Detail returns what an error's message adds to that of the sentinel with which it begins.
func Detail(err, sentinel error) string { return WithoutPrefix(err, sentinel.Error()) }

// Replace returns an error's message with the reader's own words in the first place of each term. Terms and words
// alternate.
func Replace(err error, termsAndWords ...string) string {
	message := err.Error()
	for pair := range slices.Chunk(termsAndWords, 2) {
		message = strings.Replace(message, pair[0], pair[1], 1)
	}
	return message
}

// ReplaceAll is Replace for every place of each term.
func ReplaceAll(err error, termsAndWords ...string) string {
	return strings.NewReplacer(termsAndWords...).Replace(err.Error())
}

// Mentions reports whether an error's message has a text already, so that a longer message need not repeat it.
func Mentions(err error, text string) bool { return strings.Contains(err.Error(), text) }

// Plain is an error's text on one line, without the prefix that the engine's
// packages put before theirs.
func Plain(err error) string {
	text := strings.Join(strings.FieldsFunc(err.Error(), func(r rune) bool { return r == '\n' || r == '\r' }),
		"; ")
	return strings.ReplaceAll(strings.TrimPrefix(text, "ledger: "), ": ledger: ", ": ")
}
