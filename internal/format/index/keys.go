package index

import (
	"math/bits"
	"slices"
	"unsafe"

	"example.com/ledger/internal/disk"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// Hash returns the hash of a value of a stored field: the words of an ID, or an integer widened to 64 bits.
func Hash(field int, words ...uint64) uint64 {
	hash := uint64(field+1) * 0x9e3779b97f4a7c15
	for _, word := range words {
		hash = mix(hash ^ word)
	}
	return hash
}

// mix is the finalizer of SplitMix64.
func mix(x uint64) uint64 {
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// keyBlock is the number of records that are hashed at a time, a word after the other.
const keyBlock = 1024

// appendPairs appends a pair for each value of the run's fields in a segment, apart from empty IDs.
func (h *head) appendPairs(dst []pair, g segment.Segment, position int) ([]pair, error) {
	g = g.Stored()
	for _, m := range g.Schema().Members() {
		if !h.Fields.Has(m.Index) {
			continue
		}
		err := disk.Guard(func() (err error) {
			dst, err = h.appendField(dst, g, m, position)
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return dst, nil
}

func (h *head) appendField(dst []pair, g segment.Segment, m schema.Member, position int) ([]pair, error) {
	n := min(keyBlock, g.Len())
	words, hashes, present := make([]uint64, n), make([]uint64, n), make([]uint64, n)
	seed, isID := Hash(m.Index), m.Kind.IsID()
	dst = slices.Grow(dst, g.Len())
	for lo := 0; lo < g.Len(); lo += keyBlock {
		n = min(keyBlock, g.Len()-lo)
		clear(present)
		for i := range hashes {
			hashes[i] = seed
		}
		for w := range m.Words {
			column, err := g.Values(m.Index + w)
			if err != nil {
				return nil, err
			}
			widen(words[:n], &column, lo)
			for i, word := range words[:n] {
				hashes[i] = mix(hashes[i] ^ word)
				present[i] |= word
			}
		}
		for i, hash := range hashes[:n] {
			if present[i] != 0 || !isID {
				dst = append(dst, h.cut(hash)|uint64(position))
			}
		}
	}
	return dst, nil
}

// widen fills dst with the values from lo on.
func widen(dst []uint64, column *segment.Values, lo int) {
	if column.Kind().Size() == 8 {
		column.Copy(unsafe.Slice((*byte)(unsafe.Pointer(&dst[0])), 8*len(dst)), lo)
		return
	}
	for i := range dst {
		dst[i] = uint64(column.At(lo + i))
	}
}

// A sorter sorts pairs in linear time, which the even spread of hashes allows. It keeps its memory.
type sorter struct {
	out  []pair
	ends []uint32
}

// cachedPairs can be sorted within the processor's cache. More are first divided by their top partBits.
const (
	cachedPairs = 1 << 14
	partBits    = 7
)

// distinct returns the distinct pairs in order, valid until the next call. They all have the same top shared bits.
// It overwrites pairs.
func (s *sorter) distinct(pairs []pair, shared uint8) []pair {
	s.out = slices.Grow(s.out[:0], len(pairs))[:len(pairs)]
	if len(pairs) <= cachedPairs {
		s.sort(s.out, pairs, shared)
		return slices.Compact(s.out)
	}
	var ends [1 << partBits]uint32
	spread(s.out, pairs, ends[:], shared)
	begin := uint32(0)
	for _, end := range ends {
		s.sort(pairs[begin:end], s.out[begin:end], shared+partBits)
		begin = end
	}
	return slices.Compact(pairs)
}

// spread orders pairs by the bits after the shared ones that choose an element of ends, whose length is a power of
// two. Each element gets the end of its pairs in out. It reports whether more than a few pairs have the same bits.
func spread(out, pairs []pair, ends []uint32, shared uint8) (crowded bool) {
	up, down := shared&63, uint(64-bits.TrailingZeros(uint(len(ends))))&63
	clear(ends)
	for _, p := range pairs {
		ends[p<<up>>down]++
	}
	var sum, all uint32
	for i, n := range ends {
		ends[i] = sum
		sum += n
		all |= n
	}
	for _, p := range pairs {
		end := &ends[p<<up>>down]
		out[*end] = p
		*end++
	}
	return all >= crowd
}

// crowd is how many pairs with the same bits are too many for insertion, which takes quadratic time.
const crowd = 32

// sort puts the pairs into out in order.
func (s *sorter) sort(out, pairs []pair, shared uint8) {
	size := 1 << min(max(1, bits.Len(uint(len(pairs)))), 18)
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
	for i, p := range out {
		for ; i > 0 && out[i-1] > p; i-- {
			out[i] = out[i-1]
		}
		out[i] = p
	}
}
