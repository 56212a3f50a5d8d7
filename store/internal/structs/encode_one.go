package structs

import (
	"time"
	"unsafe"
)

// A recordPlan lists the work for one record by its kind, so that no step has to ask what its field is. Setting up
// the loops of encodeColumns would take longer than the work.
type recordPlan struct {
	words, smaller              []step // are copied
	times, ids, strings, others []step
}

// A step converts a field, or copies a part of one.
type step struct {
	offset, at, size uint32
	column           *column // nil for a copy
}

func (s step) places(record, value unsafe.Pointer) (to, from unsafe.Pointer) {
	return unsafe.Add(record, s.at), unsafe.Add(value, s.offset)
}

func (c *Codec) planRecord() {
	p := &c.plan
	for _, m := range c.moves {
		list := &p.smaller
		if m.size == wordSize {
			list = &p.words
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

// EncodeKnown fills one zeroed record. It reports false for a new string or a bad value, which need Encode.
func (c *Codec) EncodeKnown(record, value unsafe.Pointer) bool {
	p := &c.plan
	for _, s := range p.strings { // first, so that the other steps run during their cache misses
		to, from := s.places(record, value)
		slot, found, _, _ := probe(*s.column.strings.codes.slots.Load(), *(*string)(from))
		if !found {
			return false
		}
		slot.put(to, uintptr(s.size))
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
