package structs

import (
	"time"
	"unsafe"
)

// A recordPlan lists the steps that encode a single record, grouped by kind so that no step branches on its field's
// type. For one record, setting up the loops of encodeColumns would take longer than the encoding.
type recordPlan struct {
	pairs, words, smaller       []step // plain copies of 16 bytes, 8 bytes, and fewer
	times, ids, strings, others []step
}

// A step converts one field, or copies one run of bytes.
type step struct {
	offset, at, size uint32
	column           *column // nil for a copy
}

func (s step) places(record, value unsafe.Pointer) (to, from unsafe.Pointer) {
	return unsafe.Add(record, s.at), unsafe.Add(value, s.offset)
}

func (c *Codec) planRecord() {
	p := &c.plan
	c.joined = joinMoves(c.moves)
	for _, m := range c.joined {
		list := &p.smaller
		switch m.size {
		case wordSize:
			list = &p.words
		case pairSize:
			list = &p.pairs
		}
		*list = append(*list, step{uint32(m.offset), uint32(m.at), uint32(m.size), nil})
	}
	lists := [...]*[]step{0: &p.others, usualTime: &p.times, usualID: &p.ids, usualString: &p.strings}
	for i := range c.columns {
		column := &c.columns[i]
		list := lists[column.usual]
		*list = append(*list, step{uint32(column.offset), uint32(column.at), uint32(column.size), column})
	}
}

// pairSize is the largest number of bytes that one move copies.
const pairSize = 2 * wordSize

// joinMoves merges pairs of moves that have the same size and are adjacent in both the struct and the record.
func joinMoves(moves []move) (joined []move) {
	for _, m := range moves {
		for len(joined) > 0 && m.size < pairSize {
			last := joined[len(joined)-1]
			if last.size != m.size || last.offset+m.size != m.offset || last.at+m.size != m.at {
				break
			}
			m = move{offset: last.offset, at: last.at, size: 2 * m.size}
			joined = joined[:len(joined)-1]
		}
		joined = append(joined, m)
	}
	return joined
}

// EncodeKnown is the fast path that encodes one value into a zeroed record. It reports false if a string has no cached
// code or a value is invalid; the caller must then use Encode.
func (c *Codec) EncodeKnown(record, value unsafe.Pointer) bool {
	if c.forgotten != nil && c.checkForgotten(0, value) != nil {
		return false
	}
	p := &c.plan
	for _, s := range p.strings { // strings first, so that their CPU cache misses overlap with the other steps
		to, from := s.places(record, value)
		slot, found, _, _ := probe(*s.column.strings.codes.slots.Load(), *(*string)(from))
		if !found {
			return false
		}
		slot.put(to, uintptr(s.size))
	}
	for _, s := range p.pairs {
		to, from := s.places(record, value)
		*(*[pairSize]byte)(to) = *(*[pairSize]byte)(from)
	}
	for _, s := range p.words {
		to, from := s.places(record, value)
		copyValue(to, from, wordSize)
	}
	for _, s := range p.smaller {
		to, from := s.places(record, value)
		copyValue(to, from, uintptr(s.size))
	}
	for _, s := range p.times {
		to, from := s.places(record, value)
		v, fits := nanosecondsOf((*time.Time)(from))
		*(*int64)(to) = v
		if (!fits || v == 0) && !c.encodeKnownField(s.column, to, from) {
			return false
		}
	}
	for _, s := range p.ids {
		to, from := s.places(record, value)
		if !putPrintable(to, int(s.size), *(*string)(from)) && !c.encodeKnownField(s.column, to, from) {
			return false
		}
	}
	for _, s := range p.others {
		to, from := s.places(record, value)
		if !c.encodeKnownField(s.column, to, from) {
			return false
		}
	}
	return true
}

func (c *Codec) encodeKnownField(column *column, to, from unsafe.Pointer) bool {
	var unknown unknownStrings
	err := c.encodeField(column, unsafe.Slice((*byte)(to), column.size), from, &unknown)
	return err == nil && unknown == nil
}
