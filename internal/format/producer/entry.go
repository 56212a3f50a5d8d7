// Package producer remembers which numbered batches a stream has, so that a
// batch that is sent again is answered and not appended a second time.
//
// Each producer numbers its batches 1, 2, 3. A Table has the newest number of each
// one and the answers to its newest batches. It works on bytes and opens nothing.
package producer

import (
	"encoding/binary"
	"slices"
)

// An ID names a producer.
type ID [16]byte

// An Entry is a numbered batch, as a journal's extension frame holds it:
//
//	 0  16  id
//	16  8   number
//	24  8   first sequence number
//	32  8   records
//	40  8   CRC-64/ECMA of the records
type Entry struct {
	ID ID
	Batch
}

// A Batch is the answer to a numbered batch, and what it is known by.
type Batch struct {
	Number uint64 // the producer's, from 1
	First  uint64 // sequence number of its first record
	Count  uint64 // records
	Sum    uint64 // see Sum
}

// End is the sequence number after the batch.
func (b Batch) End() uint64 { return b.First + b.Count }

// Sizes on disk, in bytes.
const (
	EntrySize = 48
	batchSize = 32
)

// Append appends the entry's 48 bytes to b.
func (e Entry) Append(b []byte) []byte { return AppendEntries(b, []Entry{e}) }

// AppendEntries is Append for each entry.
func AppendEntries(b []byte, entries []Entry) []byte {
	start, size := len(b), len(entries)*EntrySize
	b = slices.Grow(b, size)[:start+size]
	for i := range entries {
		to := b[start+i*EntrySize:][:EntrySize]
		*(*ID)(to) = entries[i].ID
		entries[i].put(to[len(ID{}):])
	}
	return b
}

func (b *Batch) put(to []byte) {
	binary.LittleEndian.PutUint64(to, b.Number)
	binary.LittleEndian.PutUint64(to[8:], b.First)
	binary.LittleEndian.PutUint64(to[16:], b.Count)
	binary.LittleEndian.PutUint64(to[24:], b.Sum)
}

// DecodeEntry reads an entry from b, which has at least EntrySize bytes.
func DecodeEntry(b []byte) Entry { return Entry{ID: ID(b[:16]), Batch: decodeBatch(b[16:])} }

func decodeBatch(b []byte) Batch {
	return Batch{Number: binary.LittleEndian.Uint64(b), First: binary.LittleEndian.Uint64(b[8:]),
		Count: binary.LittleEndian.Uint64(b[16:]), Sum: binary.LittleEndian.Uint64(b[24:])}
}

// Sum is the checksum by which a batch is known again: that of the bytes of each
// record of width bytes from byte from on. What the engine stamps is before that.
//
// The records' parts are gathered first: the sum of many small pieces is that of all in
// one, which takes a fraction of the time.
func Sum(recs []byte, width, from int) (sum uint64) {
	if len(recs) == width {
		return update(0, recs[from:])
	}
	var gathered [laneSum]byte
	n, size := 0, width-from
	for i := from; i+size <= len(recs); i += width {
		if size > len(gathered)-n {
			sum = update(sum, gathered[:n])
			n = 0
		}
		if size > len(gathered) {
			sum = update(sum, recs[i:i+size])
			continue
		}
		to, piece := gathered[n:n+size], recs[i:i+size]
		for ; len(piece) >= 16; to, piece = to[16:], piece[16:] { // a call of copy takes longer
			*(*[16]byte)(to) = [16]byte(piece)
		}
		copy(to, piece)
		n += size
	}
	return update(sum, gathered[:n])
}
