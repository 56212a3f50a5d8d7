package index

import "slices"

// search returns the pairs of a slot that have one of its hashes, which are sorted, in the memory of found.
func (c *slotCodec) search(found []pair, slot uint64, hashes []uint64, b []byte) ([]pair, error) {
	if c.isRice {
		return c.searchRice(found, slot, hashes, b)
	}
	count, err := c.count(slot, b)
	if err != nil {
		return nil, err
	}
	var wanted sieve
	for _, hash := range hashes {
		wanted.add(hash >> c.gap & c.hashMask() >> c.positionBits)
	}
	found = found[:0]
	size, end := uint(c.entrySize), uint(count*c.entrySize)
	for at := wanted.next(b, 0, end, c); at < end; {
		var p [1]pair
		if position := c.getEntries(p[:], b[at:], slot); position >= c.segments {
			return nil, ErrUnusable
		}
		if c.hasOneOf(p[0], hashes) {
			found = append(found, p[0])
		}
		at = wanted.next(b, at+size, end, c)
	}
	return found, nil
}

// hasOneOf reports whether a pair has one of some sorted hashes.
func (c *slotCodec) hasOneOf(p pair, hashes []uint64) bool {
	down := c.gap + c.positionBits
	i, _ := slices.BinarySearch(hashes, p>>down<<down)
	return i < len(hashes) && hashes[i]>>down == p>>down
}

// A sieve has a bit for each value of the lowest 12 bits that an entry has of a hash.
type sieve [64]uint64

func (s *sieve) add(hash uint64) { s[hash/64%64] |= 1 << (hash % 64) }

// next returns the place of the first entry from at on that passes the sieve, or end.
//
//go:noinline
func (s *sieve) next(b []byte, at, end uint, c *slotCodec) uint {
	hashMask, down, entrySize := c.hashMask(), c.positionBits&63, uint(c.entrySize)
	for ; at < end; at += entrySize {
		if hash := le.Uint64(wordAt(b, at)) & hashMask >> down; s[hash/64%64]&(1<<(hash%64)) != 0 {
			break
		}
	}
	return at
}
