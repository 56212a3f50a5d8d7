package query

import (
	"math"
	"unsafe"

	"example.com/ledger/internal/base/packed"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

const (
	// blockColumns is the number of records scanned at a time in a column file:
	// two columns of 4 bytes fill an eighth of a MiB, which a core's own cache holds.
	blockColumns = 16384
	// blockRows is that of rows: a column is gathered from them, so the rows
	// themselves have to stay in the cache.
	blockRows = 1024
	// registersKept is how many registers a block keeps for the next query.
	registersKept = 8
)

// A block is a window on a segment, with scratch memory for the values in it
// that are not laid out as kernels need them: its size is bounded, and it is reused.
type block struct {
	s    *schema.Schema
	g    segment.Segment
	part *part // that g comes from, if a cursor has opened it
	size int   // records of a window
	lo   int   // the window's first record in g
	n    int   // records in the window
	cols []buffer
	mask [][]uint64 // one for each depth of a condition
	mid  [2]int     // the fields of midColumn
	over bool       // a sum of both was more than 64 bits hold

	midNulls [2]*int64 // of the fields of midColumn; no record that has one is selected

	ranksBefore uint64 // of the records of earlier snapshots
	copied      bool   // it shows records that a shuffle has copied, and no segment

	blocks *segment.Values // one of the columns that are packed; nil if none is
	pairs  [2]packed.Pairs // scratch: two columns' packed values
	less   [2][]uint64     // scratch: the same with 64 bits each

	among       []uint32    // scratch: the positions that an earlier condition has left
	amongValues [2][]uint64 // scratch: the values of two columns there

	taken []uint64 // scratch: the selected values of a narrow column, for copyColumn

	most      int         // the limit of size
	registers []*register // scratch: one for each depth of a term
	matches   *matches    // of an as-of join

	estimated map[*term]bool // the terms for which an estimate is likely to be faster than a vector
}

// A buffer is one column of a block.
type buffer struct {
	kind    schema.Kind
	from    segment.Values // all of the segment; none of seq
	stored  []byte         // the same, where they are stored as kernels need them; else nil
	largest float64        // no magnitude in the segment exceeds it
	bounds  span           // the same for the order numbers
	have    state          // what holds for this window
	values  []uint64       // scratch: the window's values, as stored
	widened []uint64       // scratch: the same with 64 bits each
	packed  []uint64       // scratch: only the selected, as stored
	packedW []uint64       // scratch: only the selected, with 64 bits each
}

// state is which of a buffer's scratch is filled for this window.
type state uint8

const (
	haveValues state = 1 << iota
	haveWidened
	havePacked
	havePacked64
)

func newBlock(s *schema.Schema) *block {
	b := &block{s: s, most: blockColumns, cols: make([]buffer, s.NumFields()+3)}
	for i := range b.cols {
		b.cols[i].kind = columnAt(s, i-2).kind
	}
	return b
}

func (b *block) col(id int) *buffer { return &b.cols[id+2] }

// open turns to a segment, of which these columns will be used: they are checked.
func (b *block) open(g segment.Segment, cols []int) error {
	b.g, b.size, b.blocks, b.copied = g, b.most, nil, false
	b.col(colSeq).stored = nil
	for i := range b.cols {
		b.cols[i].have, b.cols[i].largest = 0, math.Inf(1)
		b.cols[i].bounds = span{0, math.MaxUint64}
	}
	for _, id := range cols {
		if id == colSeq || id == midColumn(b.s) {
			continue
		}
		var err error
		c := b.col(id)
		if c.from, err = g.Values(id); err != nil {
			return err
		}
		var ok bool
		switch c.stored, ok = c.from.Slice(); {
		case c.from.Packed():
			b.size, b.blocks = min(b.size, windowPacked), &c.from
		case !ok && !c.from.Converted():
			b.size = blockRows
		}
	}
	return nil
}

// close releases the segment.
func (b *block) close() {
	b.g, b.part, b.blocks, b.matches = segment.Segment{}, nil, nil, nil
	b.ranksBefore, b.copied = 0, false
	if len(b.registers) > registersKept {
		b.registers = nil
	}
	for i := range b.cols {
		b.cols[i].from, b.cols[i].stored = segment.Values{}, nil
	}
}

// load moves the window to records [lo, hi), at most size of them.
func (b *block) load(lo, hi int) {
	b.lo, b.n = lo, hi-lo
	for i := range b.cols {
		b.cols[i].have = 0
	}
}

// scratch returns memory for n values of 64 bits, of which it makes as much as a
// window can need.
func (b *block) scratch(p *[]uint64, n int) []uint64 {
	if cap(*p) < n {
		*p = make([]uint64, max(n, b.size))
	}
	return (*p)[:n]
}

// values returns a column's values in the window, as stored.
func (b *block) values(id int) vec {
	c := b.col(id)
	v := vec{n: b.n, kind: c.kind}
	if b.n == 0 {
		return v
	}
	size := c.kind.Size()
	if c.stored != nil {
		v.p = unsafe.Pointer(&c.stored[b.lo*size])
		return v
	}
	w := b.scratch(&c.values, (b.n*size+7)/8)
	v.p = unsafe.Pointer(&w[0])
	if c.have&haveValues != 0 {
		return v
	}
	c.have |= haveValues
	if id == colSeq {
		first := b.g.SeqAt(b.lo)
		for i := range w {
			w[i] = first + uint64(i)
		}
		return v
	}
	if id == midColumn(b.s) {
		x, y := b.values64(b.mid[0]), b.values64(b.mid[1])
		for i := range w {
			w[i] = x[i] + y[i]
			if int64((x[i]^w[i])&(y[i]^w[i])) < 0 && !isNull(x[i], b.midNulls[0]) && !isNull(y[i], b.midNulls[1]) {
				b.over = true
			}
		}
		return v
	}
	c.from.Copy(unsafe.Slice((*byte)(v.p), b.n*size), b.lo)
	return v
}
