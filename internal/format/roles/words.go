package roles

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"example.com/ledger/internal/format/sideword"
	"example.com/ledger/shapes"
)

// codedRoles are those whose values have words.
var codedRoles = []string{Side, Kind, Status, TimeInForce}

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
	switch role {
	case Status:
		return statusWords
	case TimeInForce:
		return tifWords
	}
	return shapes.NamesOf(role)
}

// statusSynonyms are the further plain spellings. A word such as done, which may mean filled or cancelled, is none.
var statusSynonyms = map[string]string{"new": "open", "accepted": "open", "working": "open", "partial": "open",
	"partially filled": "open", "canceled": "cancelled",
	"pending new": "open", "pending cancel": "open", "pending replace": "open"}

// PlainWord returns the word that a string means without a statement, or "".
func PlainWord(role, text string) string {
	if code, ok := shapes.ParseCode(role, text); ok {
		return wordsOf(role)[code]
	}
	if role != Status && role != TimeInForce {
		return ""
	}
	for spelling, word := range lowerSpellings(role) {
		if Fold(spelling) == Fold(text) {
			return word
		}
	}
	return ""
}

// lowerSpellings returns the word for each plain spelling, whose parts blanks separate.
func lowerSpellings(role string) map[string]string {
	words := map[string]string{}
	for _, word := range wordsOf(role) {
		if word != "" {
			words[strings.ReplaceAll(word, "-", " ")] = word
		}
	}
	switch role {
	case Status:
		maps.Copy(words, statusSynonyms)
	case Side:
		for _, spelling := range slices.Concat(sideword.Buy, sideword.Sell) {
			words[spelling] = PlainWord(Side, spelling)
		}
	}
	return words
}

// spellings has the plain words of a char field, by role. No dictionary lists its strings, and a filter needs a list.
var spellings = sync.OnceValue(func() map[string]map[string]string {
	title := func(s string) string { return strings.ToUpper(s[:1]) + s[1:] }
	all := map[string]map[string]string{}
	for _, role := range codedRoles {
		words := map[string]string{}
		for spelling, word := range lowerSpellings(role) {
			parts := strings.Fields(spelling)
			var titles []string
			for _, part := range parts {
				titles = append(titles, title(part))
			}
			for _, gap := range []string{"", " ", "_", "-"} {
				lower := strings.Join(parts, gap)
				for _, text := range []string{lower, strings.ToUpper(lower), title(lower), strings.Join(titles, gap)} {
					words[text] = word
				}
			}
		}
		all[role] = words
	}
	return all
})

// IsQualified reports whether a plain word says more than the side, as "sell short" does.
func IsQualified(text string) bool {
	folded := Fold(text)
	isSame := func(word string) bool { return Fold(word) == folded }
	return slices.ContainsFunc(sideword.QualifiedBuy, isSame) || slices.ContainsFunc(sideword.QualifiedSell, isSame)
}

// SaysFill reports whether a string of a field such as status says that its record is a fill.
func SaysFill(text string) bool {
	return slices.Contains([]string{"filled", "fill", "executed", "trade"}, Fold(text))
}
