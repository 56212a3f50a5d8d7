package query

import (
	"math/bits"

	"example.com/ledger/internal/kernel"
)

const (
	// sieveBits is the logarithm of a bitmap's size for each key, without the rounding up.
	sieveBits = 5
	// cachedSieveBits is the logarithm of the size up to which a bitmap is made sparser than that.
	cachedSieveBits = 19
)

// foldedBitmap returns a bitmap that has the folded words of n keys.
func foldedBitmap(n int, key func(i int) []uint64) kernel.Bitmap {
	length := bits.Len(uint(n)) + sieveBits
	length = max(length, min(length+3, cachedSieveBits))
	b := kernel.Bitmap{Factor: memberHash, Shift: uint(64 - length), Last: 1<<length - 1}
	b.Words = make([]uint64, b.Last/64+1)
	for i := range n {
		var folded uint64
		for _, word := range key(i) {
			folded = fold(folded, word)
		}
		at := b.Position(folded)
		b.Words[at/64] |= 1 << (at % 64)
	}
	return b
}

// fold adds a word to the hash of a key's earlier words.
func fold(hash, word uint64) uint64 { return bits.RotateLeft64(hash*memberHash, 32) + word }
