package store

import (
	"context"
	"errors"
	"unsafe"

	"example.com/ledger/internal/access"
	"example.com/ledger/partition"
	"example.com/ledger/store/internal/structs"
	"example.com/ledger/stream"
)

// The layers between a Typed and the engine decide the same for each append to a plain stream in a directory: which
// partition, which writer, which version, and which codes. So after one append has passed through them, the handle
// keeps what they found. The engine refuses that writer once any of it may have changed. Whatever else is unusual is
// left to the layers too, so that each rule and each error stands in one place.

var streams = stream.Internal(access.Key{})

// A lender is a Log whose engine may be in this process.
type lender interface {
	// Lend returns the open writer for appends without a number, or nil. It fails with stream.ErrClosed later.
	Lend() *stream.Stream
}

// A direct is a writer with the codec whose codes hold for as long as it takes appends.
type direct struct {
	writer *stream.Stream
	codec  *structs.Codec // nil if the memory of a value is the record
	width  int
}

// resolve lets later appends go to the engine, if that is possible.
func (t *Typed[T]) resolve() {
	l, ok := t.s.log().(lender)
	if !ok || t.direct == nil || t.direct.Load() != nil {
		return
	}
	writer := l.Lend()
	if writer == nil {
		return
	}
	d := &direct{writer: writer, codec: t.codec, width: t.s.Schema().Width()}
	if t.codes != nil { // after the loan, so that these are not of an earlier writer
		d.codec = t.codes.forWriting().codec
	}
	t.direct.Store(d)
}

// directWords of a record are converted on the stack.
const directWords = 32

// directRows returns the records of values, perhaps in the memory of record, or nil if the general route is needed.
func directRows[T any](d *direct, values []T, record *[directWords]uint64) []byte {
	first := unsafe.Pointer(unsafe.SliceData(values))
	if d.codec == nil {
		return unsafe.Slice((*byte)(first), len(values)*d.width)
	}
	if len(values) == 1 && d.width <= 8*directWords && d.codec.EncodeKnown(unsafe.Pointer(record), first) {
		return unsafe.Slice((*byte)(unsafe.Pointer(record)), d.width)
	}
	return nil
}

// appendPlain is Append. It appends to result, which can then be on the caller's stack.
func (t *Typed[T]) appendPlain(ctx context.Context, values []T, result []Appended) ([]Appended, error) {
	var d *direct
	if t.direct != nil {
		d = t.direct.Load()
	}
	var record [directWords]uint64
	var rows []byte
	if d != nil && !t.s.closed.Load() && ctx.Err() == nil {
		rows = directRows(d, values, &record)
	}
	if len(rows) > 0 {
		t.s.watchAppend(rows)
		first, end, err := streams.Append(d.writer, rows)
		if err == nil {
			return append(result, Appended{Range: partition.Range{First: first, End: end}}), nil
		}
		if !errors.Is(err, stream.ErrClosed) || end > first {
			return nil, err
		}
		t.direct.CompareAndSwap(d, nil)
	}
	result, err := t.appendValues(ctx, values, &stream.AppendOptions{}, result)
	if err == nil && len(values) > 0 {
		t.resolve()
	}
	return result, err
}
