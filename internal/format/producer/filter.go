package producer

import (
	"encoding/binary"

	"example.com/ledger/internal/base/kernel"
)

// A filter is the producers that were forgotten, as a Bloom filter: it never
// misses one, and takes a new producer for a forgotten one seldom, once in a
// thousand times when 100,000 were forgotten. That one is refused, and may take
// another id: the other mistake would append a batch twice. It is nil until one is
// forgotten.
type filter []byte

const (
	filterSize   = 256 << 10 // bytes
	filterHashes = 4
)

// places calls f with the byte and the bit of each of the id's places until it
// returns false. Ids are random, or names: so their bytes are mixed first.
func places(id ID, f func(at int, bit byte) bool) {
	mix := kernel.MixOne
	a, b := mix(binary.LittleEndian.Uint64(id[:])), mix(binary.LittleEndian.Uint64(id[8:])+0x9e3779b97f4a7c15)
	h, step := mix(a^b<<1), mix(a+b)|1
	for range filterHashes {
		n := h % (filterSize * 8)
		if !f(int(n/8), 1<<(n%8)) {
			return
		}
		h += step
	}
}

func (f *filter) add(id ID) {
	if *f == nil {
		*f = make(filter, filterSize)
	}
	places(id, func(at int, bit byte) bool {
		(*f)[at] |= bit
		return true
	})
}

func (f filter) has(id ID) bool {
	found := f != nil
	if found {
		places(id, func(at int, bit byte) bool {
			found = f[at]&bit != 0
			return found
		})
	}
	return found
}

// fill makes all ids forgotten ones.
func (f *filter) fill() {
	*f = make(filter, filterSize)
	for i := range *f {
		(*f)[i] = 0xff
	}
}
