package query

import (
	"iter"
	"math/bits"

	"example.com/ledger/schema"
)

// Candles, bars and levels compare and merge their keys as lists of Values. Until they are returned, an ID
// takes one Value per word, with its bytes reversed, so that the lists sort like the IDs.

// appendKey appends the Values of a key, given a function that returns its stored words.
func appendKey(keys []Value, c column, word func(i int) uint64) []Value {
	if !c.kind.IsID() {
		return append(keys, fieldValue(word(0), c.kind, c.scale))
	}
	for i := range wordCount(c.kind) {
		keys = append(keys, fieldValue(bits.ReverseBytes64(word(i)), schema.U64, 0))
	}
	return keys
}

// keys returns the Values of the row's columns [from, to), which are keys.
func (r *cellReader) keys(from, to int) []Value {
	if !r.keyedByID {
		return r.cells(from, to)
	}
	var keys []Value
	for i := from; i < to; i++ {
		kind := r.Columns[i].Kind
		if !kind.IsID() {
			keys = append(keys, r.At(r.row, i))
			continue
		}
		keys = appendKey(keys, column{kind: kind}, r.keyID(r.rows[r.row], i).word)
	}
	return keys
}

// keyValues returns how many Values take as much memory as the keys of a group, in either form.
func (q *Query) keyValues() int {
	n := len(q.by)
	for _, name := range q.by {
		if m, _ := q.s.Member(name); m.Kind.IsID() {
			n += m.Words
		}
	}
	return n
}

// withIDs returns list with one key for each field of q.by. keysOf returns an item's Keys and IDs.
func withIDs[T any](q *Query, list iter.Seq[T], keysOf func(*T) (*[]Value, *[]string)) iter.Seq[T] {
	_, columns, _ := storedNames(q.s, q.by) // the query has checked them
	if !hasID(columns) {
		return list
	}
	return func(yield func(T) bool) {
		var words []uint64
		for item := range list {
			keys, ids := keysOf(&item)
			words = words[:0]
			for _, c := range columns {
				for range wordCount(c.kind) {
					word := (*keys)[len(words)].num[0]
					if c.kind.IsID() {
						word = bits.ReverseBytes64(word)
					}
					words = append(words, word)
				}
			}
			*keys, *ids = valuesOf(columns, words)
			if !yield(item) {
				return
			}
		}
	}
}
