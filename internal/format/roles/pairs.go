package roles

import (
	"maps"
	"slices"
)

// Two streams that store sides differently are reconciled by words. This file decides which values are equal.

// Classes numbers the values of two fields from 1, by Value.Key. Two values are equal if they have the same number.
//
// All values of a word are equal, unless both fields have several values for that word. Then a value that both fields
// have is equal only to itself. With 2=sell and 5=sell in both streams, a short sale is therefore no sale.
func (c *Codes) Classes(other *Codes) (ours, theirs map[uint64]uint64) {
	distinct := c.sharedSynonyms(other)
	classesOf := func(codes *Codes) map[uint64]uint64 {
		classes := map[uint64]uint64{}
		for _, v := range codes.Values {
			place := uint64(1 + slices.Index(distinct, v.Text)) // 0 for a value that is not distinct
			classes[uint64(v.Key)] = 1 + uint64(v.Code) + place<<8
		}
		return classes
	}
	return classesOf(c), classesOf(other)
}

// MergedWith returns the first set of values of c that Classes does not tell apart, or nil.
func (c *Codes) MergedWith(other *Codes) []Value {
	classes, theirs := c.Classes(other)
	matched := slices.Collect(maps.Values(theirs))
	for _, v := range c.Values {
		class := classes[uint64(v.Key)]
		equal := slices.DeleteFunc(c.With(v.Code), func(w Value) bool { return classes[uint64(w.Key)] != class })
		if len(equal) > 1 && slices.Contains(matched, class) {
			return equal
		}
	}
	return nil
}

// sharedSynonyms returns the values that both fields have for one word, where each field has several for that word.
func (c *Codes) sharedSynonyms(other *Codes) (shared []string) {
	ours, theirs := c.Words(), other.Words()
	ourCounts, theirCounts := countWords(ours), countWords(theirs)
	for value, word := range ours {
		if theirs[value] == word && ourCounts[word] > 1 && theirCounts[word] > 1 {
			shared = append(shared, value)
		}
	}
	slices.Sort(shared)
	return shared
}

func countWords(words map[string]string) map[string]int {
	counts := map[string]int{}
	for _, word := range words {
		counts[word]++
	}
	return counts
}
