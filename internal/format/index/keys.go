package index

import (
	"math"
	"math/bits"
	"slices"
	"unsafe"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/kernel"
	"example.com/ledger/internal/base/parallel"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// Hash returns the hash of a value of a stored field: the words of an ID, or an integer widened to 64 bits.
func Hash(field int, words ...uint64) uint64 {
	hash := uint64(field+1) * 0x9e3779b97f4a7c15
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
	for i, hash := range hashes {
		if dense || present[i] != 0 {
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

// A sorter sorts pairs in linear time, which the even spread of hashes allows. It keeps its memory.
type sorter struct {
	out, part []pair
	ends      []uint32
}

// cachedPairs can be sorted within the processor's cache. More are first divided by their top partBits.
const (
	cachedPairs = 1 << 14
	piecePairs  = 1 << 15
	partBits    = 8
)

// distinct returns the distinct pairs in order, valid until the next call. They all have the same top shared bits.
// It overwrites pairs.
func (s *sorter) distinct(pairs []pair, shared uint8, pace pace) []pair {
	s.out = slices.Grow(s.out[:0], len(pairs))[:len(pairs)]
	if len(pairs) <= cachedPairs {
		pace(len(pairs))
		s.sort(s.out, pairs, shared)
		return slices.Compact(s.out)
	}
	// Each pass over all pairs waits for memory. So pieces that fit the cache are divided by themselves, and a part is
	// finished as soon as it is collected from them.
	ends := make([][1 + 1<<partBits]uint32, (len(pairs)+piecePairs-1)/piecePairs)
	for i := range ends {
		piece := pairs[i*piecePairs : min((i+1)*piecePairs, len(pairs))]
		s.part = slices.Grow(s.part[:0], len(piece))[:len(piece)]
		spread(s.part, piece, ends[i][1:], shared)
		copy(piece, s.part)
		pace(len(piece))
	}
	n := 0
	for part := range 1 << partBits {
		s.part = s.part[:0]
		for i := range ends {
			s.part = append(s.part, pairs[i*piecePairs:][ends[i][part]:ends[i][part+1]]...)
		}
		sorted := s.out[n:][:len(s.part)]
		clear(sorted) // brings it into the cache in order
		s.sort(sorted, s.part, shared+partBits)
		n += len(slices.Compact(sorted))
		pace(len(sorted))
	}
	return s.out[:n]
}

// spread orders pairs by the bits after the shared ones that choose an element of ends, whose length is a power of
// two. Each element gets the end of its pairs in out. It reports whether more than a few pairs have the same bits.
func spread(out, pairs []pair, ends []uint32, shared uint8) (crowded bool) {
	down, mask := uint(64-int(shared)-bits.TrailingZeros(uint(len(ends))))&63, uint64(len(ends)-1)
	clear(ends)
	for _, p := range pairs {
		ends[p>>down&mask]++
	}
	var sum, all uint32
	for i, n := range ends {
		ends[i] = sum
		sum += n
		all |= n
	}
	for _, p := range pairs {
		end := &ends[p>>down&mask]
		at := *end
		*end = at + 1
		out[at] = p
	}
	return all >= crowd
}

// crowd is how many pairs with the same bits are too many for insertion, which takes quadratic time.
const crowd = 32

// sort puts the pairs into out in order.
func (s *sorter) sort(out, pairs []pair, shared uint8) {
	size := 1 << min(max(1, bits.Len(uint(len(pairs)*2/3))), 18)
	s.ends = slices.Grow(s.ends[:0], size)[:size]
	if spread(out, pairs, s.ends, shared) { // by repeated keys
		begin := uint32(0)
		for _, end := range s.ends {
			if end-begin >= crowd {
				slices.Sort(out[begin:end])
			}
			begin = end
		}
	}
	insert(out)
}

// insert sorts pairs that are nearly in order. Whether a pair belongs before the last two cannot be predicted, so
// that takes no branch.
func insert(pairs []pair) {
	if len(pairs) < 2 {
		return
	}
	second, highest := min(pairs[0], pairs[1]), max(pairs[0], pairs[1])
	var third pair
	for i, p := range pairs[2:] {
		p, highest = min(p, highest), max(p, highest)
		p, second = min(p, second), max(p, second)
		if p >= third {
			pairs[i], third = p, p
			continue
		}
		for ; i > 0 && pairs[i-1] > p; i-- {
			pairs[i] = pairs[i-1]
		}
		pairs[i] = p
	}
	pairs[len(pairs)-2], pairs[len(pairs)-1] = second, highest
}
