package query

import (
	"math/bits"
	"math/rand/v2"
)

// The screen and the pass know an ID only by a hash of 64 bits. It is a sum with one term for each word, so that a
// whole column is hashed at a time. A word of 0 adds nothing, so an ID has the same hash in fields of any width.

// The factors are random, so that no input can aim at a collision.
var (
	wordFactors   = randomFactors(idSizeMax / wordSize)
	columnFactors = randomFactors(orderNumbers)
)

func randomFactors(n int) []uint64 {
	factors := make([]uint64, n)
	for i := range factors {
		factors[i] = rand.Uint64() | 1
	}
	return factors
}

func addHashes(hashes []uint64, words []int64, factor uint64) {
	for i, word := range words[:len(hashes)] {
		hi, lo := bits.Mul64(uint64(word), factor)
		hashes[i] += hi ^ lo
	}
}

// addHashes adds the ID of each row to its hash.
func (n *nameColumn) addHashes(hashes []uint64, rows *Rows) {
	for word := range n.words {
		addHashes(hashes, rows.vals[n.at+word], wordFactors[word])
	}
}

// addColumnHashes adds some columns of each row to its hash.
func addColumnHashes(hashes []uint64, v *eventColumns, columns ...int) {
	for _, column := range columns {
		addHashes(hashes, v[column], columnFactors[column])
	}
}
