package keytable

import "math/bits"

// A line is a bucket of Counts that fills one cache line: seven slots as in a Table, and a word that describes them.
// That word has a byte for each slot, which is 0 or a mark from the hash. One comparison therefore searches the line.
// Its last byte counts the keys that found the line full and are stored further on, so a removal moves no other key.
type line [lineWords]uint64

const (
	lineWords = 8
	lineMarks = lineWords - 1 // the index of the word that describes the slots

	lowBits  = 0x01010101010101 // of the byte of each slot
	highBits = lowBits << 7

	passedOne = 1 << 56
	passedMax = 0xff * passedOne // a count that reaches this stays, which only lengthens searches
)

func markOf(hash uint64) uint64 { return hash>>32&0x7f | 0x80 }

// matching returns a bit for each slot that may have the hash.
func (l *line) matching(hash uint64) uint64 {
	differences := l[lineMarks] ^ markOf(hash)*lowBits
	return (differences - lowBits) &^ differences & highBits
}

// empty returns a bit for each slot that is free.
func (l *line) empty() uint64 { return ^l[lineMarks] & highBits }

// firstSlot returns the index for the lowest of such bits, or 0 if there is none.
func firstSlot(found uint64) uint { return uint(bits.TrailingZeros64(found)) / 8 % lineWords }

// wasPassed reports whether a search must continue in the next line.
func (l *line) wasPassed() bool { return l[lineMarks] >= passedOne }

// lines is a hash table of lines. A position is the index of a line's first word.
type lines struct {
	words []uint64
	shift uint
}

func (t *lines) home(hash uint64) uint64 { return hash >> (t.shift & 63) &^ (lineWords - 1) }

func (t *lines) next(at uint64) uint64 { return (at + lineWords) & uint64(len(t.words)-1) }

func (t *lines) line(at uint64) *line { return (*line)(t.words[at : at+lineWords]) }

// put stores a slot. The table must not be full.
func (t *lines) put(slot uint64) {
	for at := t.home(slot); ; at = t.next(at) {
		l := t.line(at)
		if free := l.empty(); free != 0 {
			i := firstSlot(free)
			l[i] = slot
			l[lineMarks] |= markOf(slot) << (8 * i)
			return
		}
		if l[lineMarks] < passedMax {
			l[lineMarks] += passedOne
		}
	}
}

// remove frees slot i of the line at a position.
func (t *lines) remove(at uint64, i uint) {
	l := t.line(at)
	l[lineMarks] &^= 0xff << (8 * i)
	for before := t.home(l[i]); before != at; before = t.next(before) {
		if passed := t.line(before); passed[lineMarks] < passedMax {
			passed[lineMarks] -= passedOne
		}
	}
}

// copyTo returns a table with the same slots in words, whose length is a power of two.
func (t *lines) copyTo(words []uint64) lines {
	larger := lines{words: words, shift: uint(bits.LeadingZeros64(uint64(len(words) - 1)))}
	for at := uint64(0); at < uint64(len(t.words)); at += lineWords {
		l := t.line(at)
		for used := l[lineMarks] & highBits; used != 0; used &= used - 1 {
			larger.put(l[firstSlot(used)])
		}
	}
	return larger
}
