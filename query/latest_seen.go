package query

import (
	"slices"

	"example.com/ledger/internal/base/kernel"
)

// seenSpan is the number of values that seenKeys covers.
const seenSpan = 1 << 22

// seenKeys is a bitmap of the keys around the first one, for keys of a single column. It spares most
// records the key table, which needs wider values and 32 times the cache.
//
// In a running process, that saves over a third of `latest --by sym` if some codes have no records.
type seenKeys struct {
	bitmap  *[seenSpan / 64]uint64
	base    uint64
	outside int // records whose key is not covered, less those whose key is
	fresh   [rowsWindow]uint32
}

// useful reports whether the bitmap covers most records.
func (s *seenKeys) useful() bool { return s.outside <= 0 }

// filter marks the keys, and returns the ascending positions of those that may be new. Of equal
// keys it returns the last.
func (s *seenKeys) filter(keys vec) []uint32 {
	switch keys.kind.Size() {
	case 1:
		return freshKeys(s, words[uint8](keys))
	case 2:
		return freshKeys(s, words[uint16](keys))
	case 4:
		return freshKeys(s, words[uint32](keys))
	}
	return freshKeys(s, words[uint64](keys))
}

func freshKeys[T kernel.Word](s *seenKeys, keys []T) []uint32 {
	if s.bitmap == nil {
		s.bitmap, s.base = new([seenSpan / 64]uint64), uint64(keys[0])-seenSpan/2
	}
	s.outside -= len(keys)
	first := len(s.fresh)
	for i := lastUnseen(s.bitmap, s.base, keys); i >= 0; i = lastUnseen(s.bitmap, s.base, keys[:i]) {
		if at := uint64(keys[i]) - s.base; at < seenSpan {
			s.bitmap[at/64] |= 1 << (at % 64)
		} else {
			s.outside += 2
		}
		first--
		s.fresh[first] = uint32(i)
	}
	return s.fresh[first:]
}

//go:noinline
func lastUnseen[T kernel.Word](bitmap *[seenSpan / 64]uint64, base uint64, keys []T) int {
	_ = bitmap[0] // one nil check for the loop
	for i, key := range slices.Backward(keys) {
		if at := uint64(key) - base; at >= seenSpan || bitmap[at/64]&(1<<(at%64)) == 0 {
			return i
		}
	}
	return -1
}
