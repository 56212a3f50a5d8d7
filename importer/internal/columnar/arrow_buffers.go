package columnar

import (
	"bytes"
	"cmp"
	"io"

	"github.com/klauspost/compress/zstd"
)

// Values of CompressionType in Arrow's Message.fbs.
const (
	arrowUncompressed = iota - 1
	arrowLZ4
	arrowZstd
)

const pairSize = 16 // of a FieldNode and of a Buffer

// A batch locates the arrays of a record batch in the body of its message.
type batch struct {
	rows           int64
	nodes, buffers []byte
	codec          int64
	body           *io.SectionReader
	shared         *decompressor
}

// newBatch reads a RecordBatch table, and sets the positions of the fields.
func newBatch(t flatTable, m message, fields []*arrowField) (*batch, error) {
	b := &batch{t.number(0, 8, 0), t.structs(1, pairSize), t.structs(2, pairSize), arrowUncompressed,
		m.body, m.shared}
	if compression := t.table(3); compression.at != 0 {
		if b.codec = compression.number(0, 1, arrowLZ4); b.codec != arrowLZ4 && b.codec != arrowZstd {
			return nil, damaged("the unknown compression %d", b.codec)
		}
	}
	counts, next, buffers := t.structs(4, 8), 0, len(b.buffers)/pairSize
	for i, f := range fields {
		if f.node, f.buffer = i, next; f.layout == layoutViews {
			if len(counts) < 8 {
				return nil, errBatch
			}
			f.variadic, counts = int(min(le.Uint64(counts), uint64(buffers))), counts[8:]
		}
		if next += f.buffers + f.variadic; next > buffers {
			break
		}
	}
	if t.err != nil || len(b.nodes) != len(fields)*pairSize || next > buffers {
		return nil, errBatch
	}
	return b, nil
}

var errBatch = damaged("a record batch does not match the schema")

func pairAt(pairs []byte, i int) (first, second int64) {
	return int64(le.Uint64(pairs[i*pairSize:])), int64(le.Uint64(pairs[i*pairSize+8:]))
}

// A bufferReader reads one buffer from start to end, and decompresses it on the way.
type bufferReader struct {
	mem        *budget
	in         io.Reader
	left       int64
	compressed bool
	data       []byte
	expanded   []byte       // all of a small compressed buffer
	own        decompressor // of large buffers
}

func (r *bufferReader) open(mem *budget, b *batch, index int) error {
	at, size := pairAt(b.buffers, index)
	if size != 0 && (at < 0 || size < 0 || size > b.body.Size()-at) {
		return damaged("a buffer is outside its batch")
	}
	r.mem, r.in, r.left, r.compressed = mem, io.NewSectionReader(b.body, at, size), size, false
	if b.codec == arrowUncompressed || size == 0 {
		return nil
	}
	head := make([]byte, min(size, 8+zstd.HeaderMaxSize))
	if len(head) < 8 {
		return errTruncated
	}
	if err := readAt(b.body, head, at); err != nil {
		return err
	}
	r.in, r.left = io.NewSectionReader(b.body, at+8, size-8), int64(le.Uint64(head))
	switch r.left {
	case -1: // stored as it is
		r.left = size - 8
		return nil
	case 0:
		return nil
	}
	return r.decompress(b, head[8:])
}

// decompress replaces the input by its content. A buffer that is smaller than a decompressor is expanded
// at once by that of the file, so that many small buffers do not need one each.
func (r *bufferReader) decompress(b *batch, frame []byte) error {
	window, err := frameWindow(b.codec, frame)
	if err != nil {
		return err
	}
	if r.left > decompressorSize(window) {
		r.in, err = r.own.open(r.mem, b.codec, window, r.in)
		r.compressed = true
		return err
	}
	in, err := b.shared.open(r.mem, b.codec, window, r.in)
	if err = cmp.Or(err, resize(r.mem, &r.expanded, r.left)); err != nil {
		return err
	}
	if err := readExactly(in, r.expanded); err != nil {
		return damagedBuffer(err)
	}
	r.in = bytes.NewReader(r.expanded)
	return nil
}

// take returns the next bytes, which are valid until the next call.
func (r *bufferReader) take(n int64) ([]byte, error) {
	if n > r.left {
		return nil, errTruncated
	}
	if err := resize(r.mem, &r.data, n); err != nil || n == 0 {
		return nil, err
	}
	_, err := io.ReadFull(r.in, r.data)
	if r.left -= n; err == nil && r.compressed && r.left == 0 {
		err = expectEnd(r.in)
	}
	if err != nil && r.compressed {
		return nil, damagedBuffer(err)
	}
	return r.data, truncated(err)
}

// A validity reads the bitmap of an array.
type validity struct {
	bufferReader
	hasNulls bool
}

func (r *validity) openBitmap(mem *budget, b *batch, f *arrowField, rows int64) error {
	length, nulls := pairAt(b.nodes, f.node)
	if length < rows {
		return damaged("an array has %d values, and its batch %d", length, rows)
	}
	if r.hasNulls = nulls != 0 && f.buffers > 0; !r.hasNulls {
		return nil
	}
	return r.open(mem, b, f.buffer)
}

// apply marks the nulls among the next n rows. n is a multiple of 8, except at the end of the array.
func (r *validity) apply(v *Vector, n int) error {
	if !r.hasNulls {
		return nil
	}
	bits, err := r.take(int64(n+7) / 8)
	if err == nil {
		err = v.allowNulls(r.mem, n)
	}
	if err != nil {
		return err
	}
	for i := range v.nulls {
		v.nulls[i] = v.nulls[i] || bits[i/8]>>(i%8)&1 == 0
	}
	return nil
}

// allowNulls gives each of n rows a null marker, unless they have one.
func (v *Vector) allowNulls(mem *budget, n int) error {
	if len(v.nulls) > 0 {
		return nil
	}
	err := resize(mem, &v.nulls, n)
	clear(v.nulls)
	return err
}
