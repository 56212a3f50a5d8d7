package savedkeys

import (
	"bufio"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"io"
	"iter"
	"math"
	"math/bits"
	"slices"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/runfile"
	"github.com/klauspost/crc32"
)

// A run's file has a magic, the keys by hash, and one slot for each range of hashes. A slot is a cache line with a
// Bloom filter and its own checksum. So a new key costs one line of each run, and no check is ever remembered.
const (
	runMagic = "LKY1"
	keySize  = 24
	slotKeys = 32 // on average
	slotSize = 64
	countMax = 1 << 25

	// The offsets in a slot, after the words of its filter.
	filterWords = 6
	firstAt     = 48
	countAt     = 52
	keysCRCAt   = 56
	slotCRCAt   = 60
)

var (
	le         = binary.LittleEndian
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
)

// A Run describes an immutable file of keys.
type Run struct {
	ID       uint64 `json:"id,string"` // a hash of the content
	Count    uint32 `json:"count"`     // of its keys
	Slots    uint32 `json:"slots"`
	Checksum uint32 `json:"checksum"` // of the whole file
	First    uint64 `json:"first,string"`
	End      uint64 `json:"end,string"` // the keys of records from here on do not count
	Earliest int64  `json:"min_ts,string"`
	Latest   int64  `json:"max_ts,string"`
	// Renumbered is set if record 0 may stand for the records of a migration's sources.
	Renumbered bool `json:"renumbered,omitzero"`

	image []byte // the file, while it exists only as a part of keys.json 1
}

// Name returns that of the run's file.
func (r *Run) Name() string { return metafile.KeyRunName(r.ID) }

// Size returns that of the run's file, in bytes.
func (r *Run) Size() int64 { return r.slotAt(r.Slots) }

func keyAt(index uint32) int64 { return int64(len(runMagic)) + keySize*int64(index) }

func (r *Run) slotAt(slot uint32) int64 {
	return (keyAt(r.Count)/slotSize + 1 + int64(slot)) * slotSize
}

func (r *Run) slotOf(hash uint64) uint32 {
	slot, _ := bits.Mul64(hash, uint64(r.Slots))
	return uint32(slot)
}

// slotCRC is seeded with the run and the slot, so another file or a misplaced sector fails it too.
func (r *Run) slotCRC(slot uint32, b []byte) uint32 {
	return crc32.Update(uint32(r.ID)+slot, castagnoli, b[:slotCRCAt])
}

// filterBit returns the bit that a hash has in one word of its slot's filter.
func filterBit(hash uint64, word int) (at int, mask byte) {
	bit := int(hash >> (6 * word) & 63)
	return 8*word + bit/8, 1 << (bit % 8)
}

func (k Key) append(b []byte) []byte {
	return le.AppendUint64(le.AppendUint64(le.AppendUint64(b, k.Hash), uint64(k.Time)), k.Seq)
}

func decodeKey(b []byte) Key { return Key{le.Uint64(b), int64(le.Uint64(b[8:])), le.Uint64(b[16:])} }

func compare(a, b Key) int {
	if a.Hash != b.Hash {
		return cmp.Compare(a.Hash, b.Hash)
	}
	return cmp.Compare(b.Time, a.Time)
}

// sorted sorts keys in place, and yields them.
func sorted(keys []Key) iter.Seq2[Key, error] {
	slices.SortFunc(keys, compare)
	return func(yield func(Key, error) bool) {
		for _, k := range keys {
			if !yield(k, nil) {
				return
			}
		}
	}
}

// encodeRun writes a run of at most so many keys, which come in order. Only the slots are kept in memory.
func encodeRun(to io.Writer, atMost int, keys iter.Seq2[Key, error]) (Run, error) {
	r := Run{Slots: uint32(atMost/slotKeys + 1), First: math.MaxUint64, Earliest: math.MaxInt64, Latest: Never}
	slots := make([]byte, r.Slots*slotSize)
	identity, checksum := sha256.New(), crc32.New(castagnoli)
	w := bufio.NewWriterSize(io.MultiWriter(to, checksum), runfile.Sequential) // it keeps its first error
	_, _ = w.WriteString(runMagic)
	b := make([]byte, 0, keySize)
	for k, err := range keys {
		if err != nil {
			return r, err
		}
		b = k.append(b[:0])
		_, _ = w.Write(b)
		r.note(slots[r.slotOf(k.Hash)*slotSize:], k, b)
	}
	identity.Write(slots) // they have the checksums of all keys
	r.ID = le.Uint64(identity.Sum(nil))
	for slot := range r.Slots {
		b := slots[slot*slotSize:]
		le.PutUint32(b[slotCRCAt:], r.slotCRC(slot, b))
	}
	_, _ = w.Write(make([]byte, r.slotAt(0)-keyAt(r.Count)))
	_, _ = w.Write(slots)
	err := w.Flush()
	r.Checksum = checksum.Sum32()
	return r, err
}

// note adds the next key to its slot and to the run's bounds.
func (r *Run) note(slot []byte, k Key, encoded []byte) {
	for word := range filterWords {
		at, mask := filterBit(k.Hash, word)
		slot[at] |= mask
	}
	count := le.Uint32(slot[countAt:])
	le.PutUint32(slot[firstAt:], r.Count-count)
	le.PutUint32(slot[countAt:], count+1)
	le.PutUint32(slot[keysCRCAt:], crc32.Update(le.Uint32(slot[keysCRCAt:]), castagnoli, encoded))
	r.Count++
	r.First, r.End = min(r.First, k.Seq), max(r.End, k.Seq+1)
	r.Earliest, r.Latest = min(r.Earliest, k.Time), max(r.Latest, k.Time)
}
