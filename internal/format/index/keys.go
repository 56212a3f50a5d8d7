package index

import (
	"math"
	"slices"
	"unsafe"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/kernel"
	"example.com/ledger/internal/base/parallel"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// goldenRatio is 2^64 over that ratio. Its multiples are spread evenly.
const goldenRatio = 0x9e3779b97f4a7c15

// Hash returns the hash of a value of a stored field: the words of an ID, or an integer widened to 64 bits.
func Hash(field int, words ...uint64) uint64 {
	hash := uint64(field+1) * goldenRatio
	for _, word := range words {
		hash = kernel.MixOne(hash ^ word)
	}
	return hash
}

// keyBlock is the number of records that are hashed at a time, a word after the other.
const keyBlock = 1024

// appendPairs appends a pair for each value of the run's fields in a segment, apart from empty IDs.
func (h *head) appendPairs(dst []pair, g segment.Segment, position int, pace pace) ([]pair, error) {
	g = g.Stored()
	for _, m := range g.Schema().Members() {
		if !h.Fields.Has(m.Index) {
			continue
		}
		err := disk.Guard(func() (err error) {
			dst, err = h.appendField(dst, g, m, position, pace)
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return dst, nil
}

func (h *head) appendField(dst []pair, g segment.Segment, m schema.Member, position int, pace pace) ([]pair, error) {
	n := min(keyBlock, g.Len())
	scratch, present := make([]uint64, n), make([]uint64, n)
	seed, from, dense := sharedWords(g, m)
	dst = slices.Grow(dst, g.Len())
	for lo := 0; lo < g.Len(); lo += keyBlock {
		n = min(keyBlock, g.Len()-lo)
		hashes := dst[len(dst):][:n]
		fill(hashes, seed)
		clear(present)
		for w := from; w < m.Words; w++ {
			words, err := wordsOf(g, m, w, lo, scratch[:n])
			if err != nil {
				return nil, err
			}
			kernel.Mix(hashes, words)
			if !dense {
				kernel.Combine('|', present[:n], present, words)
			}
		}
		dst = dst[:len(dst)+toPairs(hashes, present, dense, h.cut(math.MaxUint64), uint64(position))]
		pace(n)
	}
	return dst, nil
}

// A pace leaves the processor to appends during a pass over so many pairs.
type pace func(pairs int)

func awaitedPace(int) { parallel.GiveWay() }

func (p Place) pace() pace {
	if p.Awaited {
		return awaitedPace
	}
	return backgroundPace
}

func backgroundPace(pairs int) {
	const bytesEach = 32 // of a seal's work, which takes about as long
	disk.PaceMemory(bytesEach * pairs)
}

// sharedWords returns the hash of the words with which all values of a field begin, such as a gateway's prefix, and
// their number. It leaves at least one. dense says that every record has a key.
func sharedWords(g segment.Segment, m schema.Member) (hash uint64, n int, dense bool) {
	hash, dense = Hash(m.Index), !m.Kind.IsID()
	for ; n < m.Words-1; n++ {
		word, shared := g.OnlyValue(m.Index + n)
		if !shared {
			break
		}
		hash = kernel.MixOne(hash ^ uint64(word))
		dense = dense || word != 0
	}
	return hash, n, dense
}

func fill(words []uint64, word uint64) {
	words[0] = word
	for done := 1; done < len(words); done *= 2 {
		copy(words[done:], words[:done])
	}
}

// toPairs turns the hashes of the keys that are present into pairs, and returns their number. In its caller, the loop
// would lose its registers.
//
//go:noinline
func toPairs(hashes, present []uint64, dense bool, mask, position uint64) (n int) {
	if dense {
		for i, hash := range hashes {
			hashes[i] = hash&mask | position
		}
		return len(hashes)
	}
	for i, hash := range hashes {
		if present[i] != 0 {
			hashes[n] = hash&mask | position
			n++
		}
	}
	return n
}

// wordsOf returns word w of a field, for as many records from lo on as scratch has room for. It does not read a word
// that all IDs share by the file's bounds, such as their unused end.
func wordsOf(g segment.Segment, m schema.Member, w, lo int, scratch []uint64) ([]uint64, error) {
	if only, shared := g.OnlyValue(m.Index + w); shared && m.Kind.IsID() {
		fill(scratch, uint64(only))
		return scratch, nil
	}
	column, err := g.Values(m.Index + w)
	if err != nil {
		return nil, err
	}
	stored, plain := column.Slice()
	switch {
	case column.Kind().Size() < 8:
		for i := range scratch {
			scratch[i] = uint64(column.At(lo + i))
		}
	case plain:
		return unsafe.Slice((*uint64)(unsafe.Pointer(&stored[8*lo])), len(scratch)), nil
	default:
		column.Copy(unsafe.Slice((*byte)(unsafe.Pointer(&scratch[0])), 8*len(scratch)), lo)
	}
	return scratch, nil
}
