package columns

import (
	"encoding/binary"
	"slices"
)

// wordSize is the size of each stored field of an ID, in bytes.
const wordSize = 8

// IDs is a list of the texts of an ID column. No ID is empty. The zero value is an empty list.
type IDs struct {
	text []byte
	ends []int // of each ID in text

	word   []int64 // scratch: one word of each selected record
	stored []byte  // scratch: the selected IDs as records hold them
}

// Len returns the number of IDs.
func (l *IDs) Len() int { return len(l.ends) }

// At returns the text of ID i, which is valid until Reset.
func (l *IDs) At(i int) []byte {
	start := 0
	if i > 0 {
		start = l.ends[i-1]
	}
	return l.text[start:l.ends[i]]
}

// Reset empties the list and keeps its memory.
func (l *IDs) Reset() { l.text, l.ends = l.text[:0], l.ends[:0] }

// ReadIDs adds the selected records' values of the ID column c to l. It may fault on a mapped file.
func (r *Reader) ReadIDs(l *IDs, c Column) error {
	n, size := r.hi-r.lo, c.Field.Kind.Size()
	if r.at != nil {
		n = len(r.at)
	}
	l.word = slices.Grow(l.word[:0], n)[:n]
	l.stored = slices.Grow(l.stored[:0], n*size)[:n*size]
	for w := range size / wordSize {
		if err := r.readWord(l.word, c.Number+w); err != nil {
			return err
		}
		for k, v := range l.word {
			binary.LittleEndian.PutUint64(l.stored[k*size+w*wordSize:], uint64(v))
		}
	}
	for id := range slices.Chunk(l.stored, size) {
		l.text = c.Field.AppendID(l.text, id)
		l.ends = append(l.ends, len(l.text))
	}
	return nil
}

// readWord is Read for a word of an ID. Most of those are padding or a common prefix, which the segment's bounds give
// without reading and checking a column.
func (r *Reader) readWord(dst []int64, number int) error {
	value, ok := r.g.OnlyValue(number)
	if !ok {
		return r.Read(dst, number)
	}
	for i := range dst {
		dst[i] = value
	}
	return nil
}
