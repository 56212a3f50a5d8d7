package store

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"unsafe"

	"example.com/ledger/stream"
)

// Typed appends and reads a stream's records as values of the struct T. Create it with Bind.
type Typed[T any] struct{ s *Stream }

// Bind checks that T has the layout of the stream's records, by the rules of stream.Bind. The error
// is stream.ErrSchemaMismatch. OpenOptions.Schema also checks scales and the time unit.
func Bind[T any](s *Stream) (Typed[T], error) {
	if err := stream.CheckType[T](s.Schema()); err != nil {
		return Typed[T]{}, fmt.Errorf("%s: %w", s.Name(), err)
	}
	return Typed[T]{s}, nil
}

func (t Typed[T]) bytes(values []T) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(values))), len(values)*t.s.Schema().Width())
}

// Append is Stream.Append. Take sequence numbers from the result, not from values.
func (t Typed[T]) Append(ctx context.Context, values []T) ([]Appended, error) {
	return t.s.Append(ctx, t.bytes(values))
}

// AppendWith is Stream.AppendWith.
func (t Typed[T]) AppendWith(ctx context.Context, values []T, o stream.AppendOptions) ([]Appended, error) {
	return t.s.AppendWith(ctx, t.bytes(values), o)
}

// Decode returns a copy of the records of one step of Stream.Scan or Stream.Consume.
func (t Typed[T]) Decode(r Records) ([]T, error) {
	if r.Len() > 0 && !r.Segment.Schema().Equal(t.s.Schema()) {
		return nil, fmt.Errorf("%w: the records are not from %s", stream.ErrSchemaMismatch, t.s.Name())
	}
	values := make([]T, r.Len())
	rows, err := r.AppendRows(t.bytes(values)[:0])
	if err != nil {
		return nil, err
	}
	copy(t.bytes(values), rows)
	return values, nil
}

// Scan is Stream.Scan with decoded records, which the caller may keep.
func (t Typed[T]) Scan(ctx context.Context, r ScanRequest) iter.Seq2[[]T, error] {
	return t.decoded(t.s.Scan(ctx, r))
}

// Consume is Stream.Consume with decoded records, which the caller may keep.
func (t Typed[T]) Consume(ctx context.Context, name string, o ConsumeOptions) iter.Seq2[[]T, error] {
	return t.decoded(t.s.Consume(ctx, name, o))
}

func (t Typed[T]) decoded(steps iter.Seq2[Records, error]) iter.Seq2[[]T, error] {
	return func(yield func([]T, error) bool) {
		for records, err := range steps {
			values, unreadable := t.Decode(records)
			if !yield(values, cmp.Or(err, unreadable)) || unreadable != nil {
				return
			}
		}
	}
}
