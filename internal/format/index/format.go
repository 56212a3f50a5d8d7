// Package index finds the segments that may hold an ID. docs/spec/format.md has its bytes, and ADR 0066 the reasons.
//
// The index of a stream is a folder of runs. A run lists some consecutive segments, and has one pair of a hash and a
// segment's position for each key in each of them. A Builder writes small runs from records, and merges them
// into larger ones. A Lookup reads one slot of each run.
//
// All of it is derived, and may be missing, corrupt or stale. So the index only ever rules out a segment, and only
// after its Source has confirmed that the stream holds the very segment that the run lists.
package index

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/bits"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/segment"
	"github.com/klauspost/crc32"
)

// Folder, in a stream's directory, has the runs and the Settings.
const Folder = metafile.Index

// A run's file is a head, its CRC, the segments, the offset of each slot and of the file's end, and the slots.
const (
	runSuffix   = ".run"
	crcSize     = 4
	headSize    = 62 + crcSize
	segmentSize = 24
	offsetSize  = 8

	positionBits = 13
	segmentsMax  = 1 << positionBits
	hashBitsMin  = 22 // beyond those that number a segment's records: one false segment in four million, per field
	hashBitsMax  = 42 // with a position, a value still fits in one unaligned load
	slotPairs    = 256
	slotBytesMax = 16 << 20
)

var (
	le         = binary.LittleEndian
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
	runMagic   = [4]byte{'L', 'I', 'X', '2'}
	riceMagic  = [4]byte{'L', 'I', 'X', '1'}
)

// ErrUnusable means that a run is corrupt, of another stream, or of an unknown version.
var ErrUnusable = errors.New("unusable index file")

// A Segment identifies the content of a sealed segment. Repairs and restores assign sequence numbers again.
type Segment struct {
	First, Count uint64
	Tag, CRC     uint32
}

// SegmentOf returns the identity of the segment with that header.
func SegmentOf(h segment.Header) Segment {
	return Segment{First: h.First, Count: h.Count, Tag: h.Tag, CRC: h.CRC}
}

// End returns the sequence number after the last record.
func (s Segment) End() uint64 { return s.First + s.Count }

// Fields is a set of stored fields. An ID is represented by its first word.
type Fields uint64

// Has reports whether the set has a field.
func (f Fields) Has(field int) bool { return f>>field&1 != 0 }

// A pair has a hash in its top bits, and the position of a segment in its run in the lowest.
type pair = uint64

func positionOf(p pair) int { return int(p % segmentsMax) }

// A head begins a run. The order and the sizes of its fields are those on disk.
type head struct {
	Magic       [4]byte
	Stream      [16]byte
	First, End  uint64
	Fields      Fields // those whose stored values are all in the run
	Pairs       uint64 // at most
	Segments    uint32
	SegmentsCRC uint32
	HashBits    uint8
	SlotBits    uint8 // the top bits of a hash, which choose its slot
}

func (h *head) encode() (b []byte, digest uint32) {
	b, _ = binary.Append(nil, le, h) // it has a fixed size
	digest = crc32.Checksum(b, castagnoli)
	return le.AppendUint32(b, digest), digest
}

// decodeHead decodes the first bytes of a file of that size.
func decodeHead(b []byte, size int64) (h head, digest uint32, err error) {
	if len(b) < headSize {
		return h, 0, ErrUnusable
	}
	n, _ := binary.Decode(b, le, &h) // b is long enough
	digest = le.Uint32(b[n:])
	switch {
	case h.Magic != runMagic && h.Magic != riceMagic, digest != crc32.Checksum(b[:n], castagnoli),
		h.First >= h.End, h.Segments < 1, h.Segments > segmentsMax,
		h.HashBits < hashBitsMin, h.HashBits > hashBitsMax,
		h.SlotBits > h.HashBits, h.SlotBits != slotBitsFor(h.Pairs), h.offsetAt(h.slots()+1) > size:
		return h, 0, ErrUnusable
	}
	return h, digest, nil
}

func hashBitsFor(capacity int) uint8 {
	return uint8(min(hashBitsMin+bits.Len(uint(capacity-1)), hashBitsMax))
}

func slotBitsFor(pairs uint64) uint8 { return uint8(bits.Len64(pairs / slotPairs)) }

func (h *head) name() string { return fmt.Sprintf("%020d-%020d%s", h.First, h.End, runSuffix) }

func (h *head) slots() uint64 { return 1 << h.SlotBits }

func (h *head) slotOf(p pair) uint64 { return p >> (64 - h.SlotBits) }

// cut returns the bits of a hash that the run keeps.
func (h *head) cut(hash uint64) uint64 { return hash &^ (1<<(64-h.HashBits) - 1) }

// offsetAt returns the place in the file that has the offset of a slot.
func (h *head) offsetAt(slot uint64) int64 {
	return headSize + int64(h.Segments)*segmentSize + int64(slot)*offsetSize
}

func encodeSegments(list []Segment) (b []byte) {
	for _, s := range list {
		b = le.AppendUint64(b, s.First)
		b = le.AppendUint64(b, s.Count)
		b = le.AppendUint32(b, s.Tag)
		b = le.AppendUint32(b, s.CRC)
	}
	return b
}

func (h *head) decodeSegments(b []byte) ([]Segment, error) {
	if crc32.Checksum(b, castagnoli) != h.SegmentsCRC {
		return nil, ErrUnusable
	}
	list := make([]Segment, h.Segments)
	next := h.First
	for i := range list {
		e := b[i*segmentSize:]
		s := Segment{First: le.Uint64(e), Count: le.Uint64(e[8:]), Tag: le.Uint32(e[16:]), CRC: le.Uint32(e[20:])}
		if s.First != next || s.End() <= s.First {
			return nil, ErrUnusable
		}
		list[i] = s
		next = s.End()
	}
	if next != h.End {
		return nil, ErrUnusable
	}
	return list, nil
}
