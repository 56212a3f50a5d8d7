package arrow

import (
	"context"
	"fmt"
	"maps"
	"sync/atomic"

	apache "github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"example.com/ledger/internal/base/parallel"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// Options choose what of a snapshot is read, and its types. The zero value shows all.
type Options struct {
	// Columns are the columns, in this order; none means seq, ts and all fields.
	Columns []string
	// From and To are the numbers [From, To). From is raised to the snapshot's
	// Oldest, and To 0 is its End. Tiered records that cannot be read go to Dropped.
	From, To stream.Seq
	// Where leaves out records for which it doesn't hold; nil keeps all. What is
	// kept of a segment is then copied.
	Where *query.Filter
	// BatchRecords is how many records a batch has at most. 0 means as many as a
	// segment has.
	BatchRecords int
	// Raw leaves ts and scaled fields the integers that they are stored as.
	Raw bool
	// Texts are what the numbers of a field represent: number n is entry n−1. The
	// field's column is strings then; a number that has no text is its digits. Raw
	// and fields with a scale have none. The texts of one batch's column may have
	// 2 GiB.
	Texts map[string][]string
	// MarkCodes writes a number other than 0 that has no text as "(code 7)", so that it differs from
	// a text of digits.
	MarkCodes bool
	// Nulls are the values that stand for none, by field, as they are stored. They are
	// null in Arrow. ts and seq have none. Unless Raw is set, a Reader adds those that the stream declares.
	Nulls map[string]int64
	// Meanings go into the schema's metadata as "ledger.meanings". With nil, a Reader takes those of the stream.
	Meanings *schema.Meanings
	// Dropped is called for each range in between that is gone. If it is nil such a
	// range ends the reading with its *stream.DroppedError.
	Dropped func(*stream.DroppedError)
	// Allocator is for what is copied; nil means memory.DefaultAllocator.
	Allocator memory.Allocator
}

// A Reader reads a snapshot as record batches, none of which is empty. It is an
// array.RecordReader: begin with Next, check Err when that is false, and Release
// it. One goroutine at a time may use it, but for Retain and Release, which any
// may call.
type Reader struct {
	refs atomic.Int64
	c    *Converter
	o    Options
	next func() (*query.Selection, error, bool)
	stop func()
	cur  apache.RecordBatch
	err  error
}

var _ array.RecordReader = (*Reader)(nil)

// NewReader returns a Reader of a snapshot, which must stay open as long as Next
// is called; batches live longer (see the package's comment). Nothing is opened
// before the first Next. A column that isn't there, or is named twice, is
// segment.ErrField, and a negative BatchRecords stream.ErrOption.
func NewReader(v *stream.Snapshot, o Options) (*Reader, error) {
	if declared := roles.Resolve(v.Versions(), v.Schema(), nil, nil).DeclaredNulls(); declared != nil && !o.Raw {
		maps.Copy(declared, o.Nulls)
		o.Nulls = declared
	}
	if o.Meanings == nil {
		o.Meanings = roles.Exported(v.Versions(), v.Schema())
	}
	c, err := NewConverter(v.Schema(), o)
	if err != nil {
		return nil, err
	}
	if o.BatchRecords < 0 {
		return nil, fmt.Errorf("%w: batches of %d records", stream.ErrOption, o.BatchRecords)
	}
	o.From = max(o.From, v.Start())
	if o.To == 0 || o.To > v.End() {
		o.To = v.End()
	}
	where := o.Where
	if where == nil {
		if where, err = query.NewFilter(v.Schema(), query.And()); err != nil {
			return nil, err
		}
	}
	r := &Reader{c: c, o: o}
	r.next, r.stop = parallel.Pull(where.Scan(context.Background(), v, query.Scan{
		From: o.From, To: max(o.To, o.From), Records: o.BatchRecords, Missing: r.dropped,
	}))
	r.refs.Store(1)
	return r, nil
}

// Schema returns the schema of the batches.
func (r *Reader) Schema() *apache.Schema { return r.c.schema }

// Retain adds a reference.
func (r *Reader) Retain() { r.refs.Add(1) }

// Release releases a reference. The last one ends the reading, and releases the
// batch that RecordBatch returns.
func (r *Reader) Release() {
	if r.refs.Add(-1) == 0 {
		r.end()
		r.drop()
	}
}

// RecordBatch returns the batch that Next found. The reader's own reference on it
// is released at the next Next: Retain it to keep it.
func (r *Reader) RecordBatch() apache.RecordBatch { return r.cur }

// Record is RecordBatch, under its old name.
func (r *Reader) Record() apache.RecordBatch { return r.cur }

// Err returns what ended the reading: nil at the end, damage, ErrClosed of the
// snapshot, ErrDropped.
func (r *Reader) Err() error { return r.err }

// Next goes on to the next batch. It is false at the end and after an error.
func (r *Reader) Next() bool {
	r.drop()
	for r.err == nil {
		found, err, ok := r.next()
		if !ok {
			break
		}
		if r.err = err; err == nil {
			r.cur, r.err = r.batch(found)
		}
		if r.cur != nil {
			return true
		}
	}
	r.end()
	return false
}

// dropped decides about a range that is gone.
func (r *Reader) dropped(d *stream.DroppedError) error {
	if r.o.Dropped == nil {
		return d
	}
	r.o.Dropped(d)
	return nil
}

// batch makes a batch of records. All of a segment's neighbours are shown where
// they are, and hold its file.
func (r *Reader) batch(found *query.Selection) (apache.RecordBatch, error) {
	if found.At != nil {
		return r.c.batch(found.Segment, found.At, nil)
	}
	if _, err := found.Part.Acquire(); err != nil {
		return nil, err
	}
	p := newPin(found.Part.Release)
	defer p.unpin()
	return r.c.batch(found.Segment, nil, p)
}

// drop releases the present batch.
func (r *Reader) drop() {
	if r.cur != nil {
		r.cur.Release()
		r.cur = nil
	}
}

// end releases what reading on would need.
func (r *Reader) end() { r.stop() }

// A pin keeps a part of a snapshot mapped as long as buffers show it. As far as
// Arrow knows it is the allocator of their memory, which it only ever frees.
type pin struct {
	refs    atomic.Int64
	release func()
}

// newPin returns a pin with one reference, the caller's. The last one that is
// released calls release.
func newPin(release func()) *pin {
	p := &pin{release: release}
	p.refs.Store(1)
	return p
}

// buffer returns a buffer that shows b and holds the pin until it is freed.
func (p *pin) buffer(b []byte) *memory.Buffer {
	p.refs.Add(1)
	return memory.NewBufferWithAllocator(b, p)
}

// unpin releases a reference.
func (p *pin) unpin() {
	if p.refs.Add(-1) == 0 {
		p.release()
	}
}

// Free is called when the last reference on a buffer is gone.
func (p *pin) Free([]byte) { p.unpin() }

// Allocate is never called: buffers of a pin are not resizable.
func (p *pin) Allocate(int) []byte { panic("arrow: a mapped file can't grow") }

// Reallocate is never called: buffers of a pin are not resizable.
func (p *pin) Reallocate(int, []byte) []byte { panic("arrow: a mapped file can't grow") }
