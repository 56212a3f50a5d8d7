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

// Bind selects the version of the schema that has the layout of T, by the rules of stream.Bind. The error
// is stream.ErrSchemaMismatch. OpenOptions.Schema also checks scales and the time unit.
func Bind[T any](s *Stream) (Typed[T], error) {
	version, err := stream.SchemaFor[T](s.Versions(), s.named())
	if err != nil && !s.chosen { // the caller did not choose the version, so the struct does
		version, err = stream.SchemaFor[T](s.Versions(), nil)
	}
	if err != nil {
		return Typed[T]{}, fmt.Errorf("%s: %w", s.Name(), err)
	}
	s, err = s.WithSchema(version)
	return Typed[T]{s}, err
}

// Stream returns the handle in the version of T.
func (t Typed[T]) Stream() *Stream { return t.s }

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

// Encode appends values to dst in row format, and gives new dictionary strings their codes.
func (t Typed[T]) Encode(_ context.Context, dst []byte, values []T) ([]byte, error) {
	return append(dst, t.bytes(values)...), nil
}

// Decode returns a copy of the records of one step of Scan or Consume of t.Stream.
func (t Typed[T]) Decode(r Records) ([]T, error) {
	if r.Len() > 0 && !r.Segment.Schema().Equal(t.s.Schema()) {
		return nil, fmt.Errorf("%w: the records are not from %s in the version that is bound",
			stream.ErrSchemaMismatch, t.s.Name())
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
