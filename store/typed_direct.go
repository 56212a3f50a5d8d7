package store

import (
	"context"
	"errors"
	"unsafe"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/store/internal/structs"
	"example.com/ledger/stream"
)

// This file is the fast path for appends to an unpartitioned stream in a directory. Every such append uses the same
// partition, writer, schema version and dictionary codes, so a Typed caches them after its first append. Once any of
// them may have changed, the cached writer refuses appends. Every unusual case takes the general path, so that each
// rule and error is implemented only once.

var streams = stream.Internal(access.Key{})

// A lender is a Log that can hand out its writer, if the writer is in this process.
type lender interface {
	// Lend returns the open writer, or nil if there is none. Do not use the writer for a producer's numbered batches.
	// Once the writer is no longer valid, appends to it fail with stream.ErrClosed.
	Lend() *stream.Stream
}

// A direct holds the state of the fast path for local appends: the engine's writer, and a codec. The codec's cached
// dictionary codes stay valid for as long as that writer accepts appends.
type direct struct {
	writer *stream.Stream
	codec  *structs.Codec // nil if a value has the memory layout of a record
	width  int
}

// resolve caches the local writer and codec in t.direct, if possible, so that later appends can take the fast path.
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
	if t.codes != nil { // get the codec after Lend, or its cached codes could belong to an earlier writer
		d.codec = t.codes.forWriting().codec
	}
	t.direct.Store(d)
}

// directWords is the size, in 8-byte words, of the largest record that the fast path encodes on the stack.
const directWords = 32

// directRows converts values to rows. If d.codec is nil, the result aliases values. Otherwise only a single value can
// be converted, and the result aliases the buffer *record. directRows returns nil if the general path is needed.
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

// appendPlain implements Append. It appends the outcome to result, so that the caller can avoid a heap allocation.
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
		if err := t.s.checkAppend(rows); err != nil {
			return nil, err
		}
		if !t.integers.isSafe() {
			if err := t.integers.check(ctx, rows); err != nil {
				return nil, err
			}
		}
		first, end, err := streams.Append(d.writer, rows)
		if err == nil {
			return append(result, Appended{First: first, End: end}), nil
		}
		if !errors.Is(err, stream.ErrClosed) || end > first {
			return nil, withoutFalseRetry(err)
		}
		t.direct.CompareAndSwap(d, nil)
	}
	result, err := t.appendValues(ctx, values, &stream.AppendOptions{}, result)
	if err == nil && len(values) > 0 {
		t.resolve()
	}
	return result, err
}
