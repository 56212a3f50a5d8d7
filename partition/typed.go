package partition

import (
	"unsafe"

	"example.com/ledger/stream"
)

// A Typed appends records to partitions as values of the Go struct T, whose memory is the
// record. It may be used from any number of goroutines. stream.RecordOf is the way back, from
// an Entry.
type Typed[T any] struct{ s *Stream }

// Bind checks once that T's memory is the partitions' record: see stream.Bind. The error is
// stream.ErrSchemaMismatch, naming every difference.
//
// Deprecated: Use store.Ensure with Config.Partitions, or store.Bind.
func Bind[T any](s *Stream) (Typed[T], error) {
	named := s.schema
	if s.assumed {
		named = nil
	}
	version, err := stream.SchemaFor[T](s.parts[0].Info().Versions(), named)
	if err != nil && !s.named { // the caller did not choose the version, so the struct does
		version, err = stream.SchemaFor[T](s.parts[0].Info().Versions(), nil)
	}
	if err == nil {
		s, err = s.WithSchema(version)
	}
	if err != nil {
		return Typed[T]{}, err
	}
	return Typed[T]{s}, nil
}

// Append is Stream.Append of records that are Go values. The first field of each is set to its
// number in its partition.
func (t Typed[T]) Append(recs []T) ([]Range, error) { return t.s.Append(bytesOf(recs)) }

// AppendAsync is Stream.AppendAsync.
func (t Typed[T]) AppendAsync(recs []T) ([]Range, error) { return t.s.AppendAsync(bytesOf(recs)) }

// Of returns the partition that a record belongs to.
func (t Typed[T]) Of(rec T) int { return t.s.Of(bytesOf([]T{rec})) }

// bytesOf is the memory of records, which Bind has checked.
func bytesOf[T any](recs []T) []byte {
	if len(recs) == 0 {
		return nil
	}
	var zero T
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(recs))), len(recs)*int(unsafe.Sizeof(zero)))
}
