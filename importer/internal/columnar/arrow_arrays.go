package columnar

import (
	"cmp"
	"slices"
	"strings"
)

// A columnReader reads one selected column, which is null wherever a struct around it is.
type columnReader struct {
	*arrayReader
	out     *Vector
	structs []validity
}

func newColumnReader(f *arrowField, mem *budget, out *Vector) *columnReader {
	c := &columnReader{arrayReader: newArrayReader(f, mem), out: out}
	for p := f.parent; p != nil; p = p.parent {
		c.structs = append(c.structs, validity{})
	}
	return c
}

func (c *columnReader) openColumn(b *batch) error {
	for i, p := 0, c.field.parent; p != nil; i, p = i+1, p.parent {
		if err := c.structs[i].openBitmap(c.mem, b, p, b.rows); err != nil {
			return err
		}
	}
	if length, _ := pairAt(b.nodes, c.field.node); length != b.rows && !c.field.Nested {
		return damaged("an array has %d values, and its batch %d", length, b.rows)
	}
	return c.open(b, b.rows)
}

func (c *columnReader) readColumn(n int) error {
	err := c.read(c.out, n)
	for i := range c.structs {
		if err == nil {
			err = c.structs[i].apply(c.out, n)
		}
	}
	return err
}

// An arrayReader reads an array in portions of at most BatchRows values.
type arrayReader struct {
	field           *arrowField
	mem             *budget
	valid           validity
	values, payload bufferReader
	offset          int64    // the end of the previous string; -1 before the first
	blocks          [][]byte // the data buffers of views

	// For dictionaries and runs.
	indexes  *arrayReader
	portion  Vector
	entries  wholeArray
	ends     wholeArray
	row, run int64
}

func newArrayReader(f *arrowField, mem *budget) *arrayReader {
	r := &arrayReader{field: f, mem: mem}
	switch f.layout {
	case layoutDictionary:
		r.indexes, r.entries.reader = newArrayReader(f.indexes, mem), newArrayReader(f.entries, mem)
	case layoutRuns:
		r.ends.reader, r.entries.reader = newArrayReader(f.children[0], mem), newArrayReader(f.children[1], mem)
	}
	return r
}

// open prepares to read the first rows of the field's array.
func (r *arrayReader) open(b *batch, rows int64) error {
	f := r.field
	if f.layout == layoutDictionary {
		f.indexes.node, f.indexes.buffer = f.node, f.buffer
		return r.indexes.open(b, rows)
	}
	if err := r.valid.openBitmap(r.mem, b, f, rows); err != nil || rows == 0 {
		return err
	}
	switch f.layout {
	case layoutNone:
		return nil
	case layoutRuns:
		r.row, r.run = 0, 0
		return cmp.Or(r.ends.load(b, false), r.entries.load(b, false))
	case layoutOffsets:
		r.offset = -1
		if err := r.payload.open(r.mem, b, f.buffer+2); err != nil {
			return err
		}
	case layoutViews:
		if err := r.loadBlocks(b); err != nil {
			return err
		}
	}
	return r.values.open(r.mem, b, f.buffer+1)
}

func (r *arrayReader) loadBlocks(b *batch) error {
	for _, block := range r.blocks {
		_ = r.mem.charge(int64(cap(block)), -1) // releasing cannot fail
	}
	clear(r.blocks)
	if err := resize(r.mem, &r.blocks, r.field.variadic); err != nil {
		return err
	}
	for i := range r.blocks {
		err := r.payload.open(r.mem, b, r.field.buffer+2+i)
		if err == nil {
			r.blocks[i], err = r.payload.take(r.payload.left)
		}
		if r.payload.data = nil; err != nil {
			return err
		}
	}
	return nil
}

func (r *arrayReader) read(v *Vector, n int) error {
	f := r.field
	if err := cmp.Or(v.resize(r.mem, f.wide, n), r.valid.apply(v, n)); err != nil {
		return err
	}
	switch f.layout {
	case layoutBits:
		data, err := r.values.take(int64(n+7) / 8)
		if err != nil {
			return err
		}
		for i := range v.Ints {
			v.Ints[i] = int64(data[i/8] >> (i % 8) & 1)
		}
		return nil
	case layoutFixed:
		data, err := r.values.take(int64(n) * int64(f.width))
		if err != nil {
			return err
		}
		if decodeFixed(v, f.wide, data, f.width, n); f.Unsigned {
			zeroExtend(v.Ints, f.width)
		}
	case layoutOffsets:
		return r.readStrings(v, n)
	case layoutViews:
		return r.readViews(v, n)
	case layoutDictionary:
		return r.lookUp(v, n, r.indexes.read(&r.portion, n))
	case layoutRuns:
		return r.lookUp(v, n, r.readRuns(n))
	}
	return nil
}

// nextOffsets reads n offsets into portion.
func (r *arrayReader) nextOffsets(n int) error {
	data, err := r.values.take(int64(n * r.field.width))
	if err = cmp.Or(err, r.portion.resize(r.mem, false, n)); err == nil {
		decodeFixed(&r.portion, false, data, r.field.width, n)
	}
	return err
}

func (r *arrayReader) readStrings(v *Vector, n int) error {
	if r.offset < 0 {
		if err := r.nextOffsets(1); err != nil {
			return err
		}
		r.offset = r.portion.Ints[0]
		if _, err := r.payload.take(r.offset); err != nil {
			return err
		}
	}
	if err := r.nextOffsets(n); err != nil {
		return err
	}
	start, ends := r.offset, r.portion.Ints
	for _, end := range ends {
		if err := checkValue(max(end, -1) - r.offset); err != nil {
			return err
		}
		r.offset = end
	}
	data, err := r.payload.take(r.offset - start)
	if err != nil {
		return err
	}
	for i, end := range ends {
		v.bytes[i], data, start = view(data[:end-start]), data[end-start:], end
	}
	return nil
}

func (r *arrayReader) readViews(v *Vector, n int) error {
	const viewSize, inlineMax = 16, 12
	data, err := r.values.take(int64(n) * viewSize)
	if err != nil {
		return err
	}
	for i := range n {
		b := data[i*viewSize:][:viewSize]
		size, block, at := int64(le.Uint32(b)), int64(le.Uint32(b[8:])), int64(le.Uint32(b[12:]))
		switch {
		case v.IsNull(i):
			v.bytes[i] = ""
		case size <= inlineMax:
			v.bytes[i] = view(b[4 : 4+size])
		case block >= int64(len(r.blocks)) || at+size > int64(len(r.blocks[block])):
			return damaged("a view is outside its buffer")
		case size > valueMax:
			return checkValue(size)
		default:
			v.bytes[i] = view(r.blocks[block][at : at+size])
		}
	}
	return nil
}

// readRuns sets portion to the numbers of the runs of the next n rows.
func (r *arrayReader) readRuns(n int) error {
	if err := r.portion.resize(r.mem, false, n); err != nil {
		return err
	}
	ends := r.ends.Ints
	for i := range n {
		if r.run < int64(len(ends)) && ends[r.run] == r.row {
			r.run++
		}
		if r.run >= int64(len(ends)) || ends[r.run] <= r.row {
			return damaged("the run ends do not rise, or do not cover the array")
		}
		r.portion.Ints[i] = r.run
		r.row++
	}
	return nil
}

// lookUp sets v to the entries whose indexes are in portion, unless reading those has failed.
func (r *arrayReader) lookUp(v *Vector, n int, err error) error {
	if err != nil || r.field.Type == Null {
		return err
	}
	if len(r.portion.nulls) > 0 || r.entries.hasNulls {
		if err := v.allowNulls(r.mem, n); err != nil {
			return err
		}
		copy(v.nulls, r.portion.nulls)
	}
	if err := v.gather(&r.entries.Vector, r.field.wide, r.portion.Ints); err != nil || !r.entries.hasNulls {
		return err
	}
	for i, index := range r.portion.Ints {
		v.nulls[i] = v.nulls[i] || r.entries.nulls[index]
	}
	return nil
}

// updateDictionary applies a DictionaryBatch if the array uses that dictionary.
func (r *arrayReader) updateDictionary(t flatTable, m message) error {
	f := r.field
	if f.layout == layoutRuns {
		return r.entries.reader.updateDictionary(t, m)
	}
	if f.layout != layoutDictionary || f.dictionary != t.number(0, 8, 0) {
		return nil
	}
	b, err := newBatch(t.table(1), m, []*arrowField{f.entries})
	if err != nil {
		return err
	}
	return r.entries.load(b, t.number(2, 1, 0) != 0)
}

// A wholeArray is a copy of all values of an array, for random access.
type wholeArray struct {
	Vector
	reader   *arrayReader
	portion  Vector
	hasNulls bool
	charged  int64
}

// load replaces the values by those of a batch, or appends these.
func (w *wholeArray) load(b *batch, delta bool) error {
	r := w.reader
	if !delta {
		_ = r.mem.charge(w.charged, -1) // releasing cannot fail
		clear(w.bytes)
		w.Vector, w.hasNulls, w.charged = Vector{w.Ints[:0], w.bytes[:0], w.nulls[:0]}, false, 0
	}
	left, _ := pairAt(b.nodes, r.field.node)
	const entrySize = 24
	if err := w.charge(left, entrySize); err != nil {
		return err
	}
	if w.nulls = slices.Grow(w.nulls, int(left)); r.field.wide {
		w.bytes = slices.Grow(w.bytes, int(left))
	} else {
		w.Ints = slices.Grow(w.Ints, int(left))
	}
	err := r.open(b, left)
	for ; left > 0 && err == nil; left -= BatchRows {
		err = w.append(int(min(left, BatchRows)))
	}
	return err
}

func (w *wholeArray) charge(count, size int64) error {
	w.charged += count * size
	return w.reader.mem.charge(count, size)
}

func (w *wholeArray) append(n int) error {
	v := &w.portion
	if err := w.reader.read(v, n); err != nil {
		return err
	}
	for i := range n {
		w.nulls, w.hasNulls = append(w.nulls, v.IsNull(i)), w.hasNulls || v.IsNull(i)
	}
	w.Ints = append(w.Ints, v.Ints...)
	for _, value := range v.bytes {
		if err := w.charge(int64(len(value)), 1); err != nil {
			return err
		}
		w.bytes = append(w.bytes, strings.Clone(value))
	}
	return nil
}
