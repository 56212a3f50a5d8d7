package segment

import (
	"sync/atomic"

	"example.com/ledger/schema"
)

// The offsets of a file's columns never change once they are made.
type offsets struct {
	s    *schema.Schema
	geo  Geometry
	n    int     // columns: ts and the fields
	cols []place // n of them: room for the widest schema would cost each packed file 2 KiB
}

// A place is the offset of a column in a column file, and of its values in a record.
type place struct {
	off    int // of the first value in the file
	bytes  int // that its checksum is of
	target int // of the value in a record in row form
	size   int // of a value
}

func newOffsets(s *schema.Schema, geo Geometry) *offsets {
	o := &offsets{s: s, geo: geo, n: 1 + s.NumFields()}
	o.cols = make([]place, o.n)
	for c := range o.n {
		size := columnField(s, c).Kind.Size()
		o.cols[c] = place{int(geo.Offset(c)), int(geo.Count) * size, recordOffset(s, c), size}
	}
	return o
}

// newest are the offsets that offsetsOf made last.
var newest atomic.Pointer[offsets]

// offsetsOf returns the offsets of a file that isn't packed, and whose size was checked. Files
// of a stream mostly have the same, and share them: reads of any file then find them in the
// processor's cache.
func offsetsOf(s *schema.Schema, l Layout, count uint64) *offsets {
	if o := newest.Load(); o != nil && o.s == s && o.geo.Layout == l && o.geo.Count == count {
		return o
	}
	geo, _ := Locate(s, l, count)
	o := newOffsets(s, geo)
	newest.Store(o)
	return o
}
