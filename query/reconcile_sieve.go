package query

import (
	"math/bits"

	"example.com/ledger/internal/kernel"
	"example.com/ledger/internal/keytable"
)

// Streams that are worth reconciling have few differences, so the second pass finds few of the records that it
// looks up. A bitmap of the keys with differences rules out most of the others in a fraction of the time.

const (
	// sievedMax is the number of tuples up to which the bitmap is used. It then takes at most 1 MiB.
	sievedMax = 1 << 18
	// sieveBits is the logarithm of the bitmap's size for each tuple, without the rounding up.
	sieveBits = 5
	// cachedSieveBits is the logarithm of the size up to which a bitmap is made sparser than that.
	cachedSieveBits = 19
)

// A tupleSieve finds the tuples of a batch that a table may have.
type tupleSieve struct {
	bitmap kernel.Bitmap // has no words if every tuple passes
	keys   int           // the leading words of a tuple that the bitmap knows

	folded, mask []uint64   // scratch
	at           []uint32   // scratch
	tuples, own  [][]uint64 // scratch: the result, and its memory
}

func newTupleSieve(table *keytable.Table, keys, width int) *tupleSieve {
	s := &tupleSieve{keys: keys, tuples: make([][]uint64, width), own: make([][]uint64, width)}
	if table.Len() >= sievedMax {
		return s
	}
	s.bitmap = foldedBitmap(table.Len(), func(i int) []uint64 { return table.Key(uint32(i))[:keys] })
	return s
}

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

// pass returns those of the tuples that the table may have, and their positions. Both are scratch memory.
func (s *tupleSieve) pass(tuples [][]uint64) ([][]uint64, []uint32) {
	n := len(tuples[0])
	mask := sized(&s.mask, kernel.Words(n))
	if s.bitmap.Words == nil {
		kernel.FillMask(mask, n)
		s.at = kernel.Select(s.at[:0], mask, n)
		return tuples, s.at
	}
	folded := sized(&s.folded, n)
	copy(folded, tuples[0])
	for _, column := range tuples[1:s.keys] {
		for i, word := range column {
			folded[i] = fold(folded[i], word)
		}
	}
	s.bitmap.Test(mask, folded)
	s.at = kernel.Select(s.at[:0], mask, n)
	if len(s.at) == 0 {
		return nil, nil
	}
	for c, column := range tuples {
		s.tuples[c] = gatherInto(&s.own[c], column, s.at)
	}
	return s.tuples, s.at
}
