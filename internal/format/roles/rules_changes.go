package roles

import (
	"maps"
	"slices"
	"strings"

	"example.com/ledger/internal/base/lazyregexp"
)

// These match the stated values of a field in Resolver.Rules, and each value with its word.
var (
	valuesRule = lazyregexp.New(`(\w+):\[([^\]]*)\]`)
	statedWord = lazyregexp.New(`(.+?):(\w+)(?: |$)`)
)

// ContinuesRules reports whether a state that was saved with some rules holds with others. Both texts contain
// Resolver.Rules. They may differ only in words for statuses that had none, because a saved state has the records of
// each order whose status is unknown.
func ContinuesRules(saved, now string) bool {
	if saved == now {
		return true
	}
	restOfSaved, had := cutStatuses(saved)
	restOfNow, has := cutStatuses(now)
	wordOf := func(stated map[string]string, value string) string {
		if stated == nil {
			return PlainWord(Status, value)
		}
		return stated[value]
	}
	for _, field := range slices.Concat(slices.Collect(maps.Keys(had)), slices.Collect(maps.Keys(has))) {
		for _, stated := range []map[string]string{had[field], has[field]} {
			for value := range stated {
				if word := wordOf(had[field], value); word != "" && word != wordOf(has[field], value) {
					return false
				}
			}
		}
	}
	return strings.ReplaceAll(restOfSaved, " ", "") == strings.ReplaceAll(restOfNow, " ", "")
}

// cutStatuses takes the stated statuses out of rules, and returns their words by field and value.
func cutStatuses(rules string) (rest string, stated map[string]map[string]string) {
	stated = map[string]map[string]string{}
	rest = valuesRule.ReplaceAllStringFunc(rules, func(rule string) string {
		parts, words := valuesRule.FindStringSubmatch(rule), map[string]string{}
		for _, text := range statedWord.FindAllString(parts[2], -1) {
			pair := statedWord.FindStringSubmatch(text)
			words[pair[1]] = pair[2]
		}
		if roleOfWords(words) != Status {
			return rule
		}
		stated[parts[1]] = words
		return ""
	})
	return rest, stated
}

// LacksEmpty reports whether the schema is older than the field with a first name, and that field is 0 in its records.
func (r Resolver) LacksEmpty(original string) bool {
	_, isThere := r.History.Member(r.Schema, original)
	value, _ := r.History.Default(original)
	return !isThere && value == 0
}
