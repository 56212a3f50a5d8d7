package client

import (
	"context"
	"fmt"
	"slices"
	"unsafe"

	"example.com/ledger/stream"
)

// Typed appends and decodes a Stream's records as values of the struct T. Create it with Bind.
// It is safe for concurrent use.
type Typed[T any] struct {
	s *Stream
}

// Bind checks that T has the layout of the stream's records, by the rules of stream.Bind. The error
// is stream.ErrSchemaMismatch. A struct has no scales or time unit: set StreamOptions.Schema to check
// those too. The result stays valid across reconnects, because a Stream never moves to another stream.
// A Stream has one schema version, so a struct for another one needs StreamOptions.Schema.
//
// Deprecated: Use store.Ensure or store.Bind, and store.Producer for pipelined appends.
func Bind[T any](s *Stream) (Typed[T], error) {
	version, err := stream.SchemaFor[T](s.history, s.wanted)
	if err != nil {
		return Typed[T]{}, fmt.Errorf("%s: %w", s.name, err)
	}
	if !sameFields(s.history, version, s.schema) {
		return Typed[T]{}, fmt.Errorf("%w: %s is open with schema %q, and the struct is for %q: "+
			"set StreamOptions.Schema", stream.ErrSchemaMismatch, s.name, s.schema, version)
	}
	return Typed[T]{s}, nil
}

// bytes returns the memory of records. Bind has checked that each is exactly one record wide.
func (t Typed[T]) bytes(recs []T) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(recs))), len(recs)*t.s.schema.Width())
}

// Append is Stream.Append. Unlike an embedded append, it does not write sequence numbers into recs.
func (t Typed[T]) Append(ctx context.Context, recs []T) (first, end stream.Seq, err error) {
	return t.s.Append(ctx, t.bytes(recs))
}

// AppendAt is Stream.AppendAt.
func (t Typed[T]) AppendAt(ctx context.Context, want stream.Seq, recs []T) (first, end stream.Seq, err error) {
	return t.s.AppendAt(ctx, want, t.bytes(recs))
}

// AppendAsync is Stream.AppendAsync.
func (t Typed[T]) AppendAsync(ctx context.Context, recs []T) (*Pending, error) {
	return t.s.AppendAsync(ctx, t.bytes(recs))
}

// Records appends copies of a batch's records to dst. For a batch of another stream it returns dst
// unchanged and stream.ErrStreamChanged.
func (t Typed[T]) Records(dst []T, b Batch) ([]T, error) {
	if len(b.Rows) > 0 && b.next.Stream != t.s.ID() {
		return dst, fmt.Errorf("%w: the batch was not read from %s", stream.ErrStreamChanged, t.s.name)
	}
	if len(b.Rows) > 0 && b.schema != t.s.schema && !b.schema.Equal(t.s.schema) {
		return dst, fmt.Errorf("%w: the batch was read in another version of %s", stream.ErrSchemaMismatch, t.s.name)
	}
	count := len(b.Rows) / t.s.schema.Width()
	all := slices.Grow(dst, count)[:len(dst)+count]
	copy(t.bytes(all[len(dst):]), b.Rows)
	return all, nil
}
