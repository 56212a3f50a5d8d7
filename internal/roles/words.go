package roles

import (
	"strings"

	"example.com/ledger/shapes"
)

// codedRoles are those whose values have words.
var codedRoles = []string{Side, Kind, Status}

// The codes of statuses. Unlike those of sides and kinds, they are never stored.
const (
	StatusOpen = iota + 1
	StatusFilled
	StatusCancelled
	StatusRejected
	StatusExpired
)

var statusWords = []string{StatusOpen: "open", StatusFilled: "filled", StatusCancelled: "cancelled",
	StatusRejected: "rejected", StatusExpired: "expired"}

// StatusWord returns the word for the code of a status.
func StatusWord(code uint8) string { return statusWords[code] }

// wordsOf returns the words of a role, each at its code.
func wordsOf(role string) []string {
	if role == Status {
		return statusWords
	}
	return shapes.NamesOf(role)
}

// synonyms are the further plain spellings. A word such as done, which may mean filled or cancelled, is none.
var synonyms = map[string]map[string]string{
	Side: {"b": "buy", "bot": "buy", "bought": "buy", "bid": "buy",
		"s": "sell", "sld": "sell", "sold": "sell", "ask": "sell", "offer": "sell"},
	Kind: {"post_only": "post-only"},
	Status: {"new": "open", "accepted": "open", "working": "open", "partial": "open", "partially_filled": "open",
		"canceled": "cancelled"},
}

// PlainWord returns the word that a string means without a statement, or "".
func PlainWord(role, text string) string {
	if code, ok := shapes.ParseCode(role, text); ok {
		return wordsOf(role)[code]
	}
	if role != Status {
		return ""
	}
	for spelling, word := range lowerSpellings(role) {
		if Fold(spelling) == Fold(text) {
			return word
		}
	}
	return ""
}

func lowerSpellings(role string) map[string]string {
	words := map[string]string{}
	for _, word := range wordsOf(role) {
		if word != "" {
			words[word] = word
		}
	}
	for synonym, word := range synonyms[role] {
		words[synonym] = word
	}
	return words
}

// spellings returns the plain words of a char field. No dictionary lists its strings, and a filter needs a list.
func spellings(role string) map[string]string {
	words := map[string]string{}
	for lower, word := range lowerSpellings(role) {
		upper := strings.ToUpper(lower)
		words[lower], words[upper], words[upper[:1]+lower[1:]] = word, word, word
	}
	return words
}
