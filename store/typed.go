package store

import (
	"context"
	"fmt"
	"reflect"
	"sync"
	"sync/atomic"
	"unsafe"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/store/internal/structs"
	"example.com/ledger/stream"
)

// Typed appends and reads a stream's records as values of the struct T. Create it with Ensure, BindByName or Bind.
// It is safe for concurrent use.
type Typed[T any] struct {
	s     *Stream
	codec *structs.Codec // nil if T has the memory layout of a record
	codes *codeCaches    // codecs that cache dictionary codes; nil unless T has dictionary strings

	direct   *atomic.Pointer[direct] // cached writer for fast appends; nil in a handle from Partition
	integers *integerFields
}

// Bind returns a Typed for the schema version that has the memory layout of T, by the rules of stream.Bind. If there is
// none, the error is stream.ErrSchemaMismatch. Set OpenOptions.Schema to check scales and the time unit too.
//
// For a struct whose fields match by name, as with [Ensure], use [BindByName].
func Bind[T any](s *Stream) (Typed[T], error) {
	version, err := stream.SchemaFor[T](s.Versions(), s.named())
	if err != nil && !s.chosen { // the caller chose no schema version, so use any version that fits T
		version, err = stream.SchemaFor[T](s.Versions(), nil)
	}
	if err != nil {
		return Typed[T]{}, bindError[T](s, err)
	}
	s, err = s.WithSchema(version)
	if err != nil {
		return Typed[T]{}, err
	}
	return Typed[T]{s: s, direct: new(atomic.Pointer[direct]), integers: newIntegerFields(s, nil)}, nil
}

// bindError wraps a failure of Bind. It suggests BindByName if T has the stream's fields but not its memory layout.
func bindError[T any](s *Stream, err error) error {
	if _, byName := BindByName[T](s); byName == nil {
		return disk.Sentinel(fmt.Sprintf("%s: %v: %v has the stream's fields, but not the memory layout of its "+
			"records that Bind needs; use BindByName", s.Name(), stream.ErrSchemaMismatch, reflect.TypeFor[T]()), err)
	}
	return fmt.Errorf("%s: %w", s.Name(), err)
}

// Stream returns the underlying handle, which uses the schema version that T is bound to.
func (t Typed[T]) Stream() *Stream { return t.s }

// Partition returns a typed handle for one partition of a set. See Stream.Partition.
func (t Typed[T]) Partition(index int) (Typed[T], error) {
	part, err := t.s.Partition(index)
	if err != nil {
		return Typed[T]{}, err
	}
	return Typed[T]{s: part, codec: t.codec, codes: t.codes, integers: t.integers}, nil
}

func (*Typed[T]) bytes(values []T) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(values))), len(values)*int(unsafe.Sizeof(values[0])))
}

// Append appends values as Stream.Append does. Take sequence numbers from the result, not from values. If a value does
// not fit its field, nothing is appended, and the error names the record and the field.
//
// An integer in a field that holds dictionary strings would be read as a code. It is refused with
// stream.ErrSchemaMismatch, unless Stream.Intern or Stream.Dictionary has given the field's codes to the same Store.
func (t Typed[T]) Append(ctx context.Context, values []T) ([]Appended, error) {
	return t.appendPlain(ctx, values, make([]Appended, 0, 1))
}

// AppendWith is like Append, but takes options. See Stream.AppendWith.
func (t Typed[T]) AppendWith(ctx context.Context, values []T, o stream.AppendOptions) ([]Appended, error) {
	return t.appendValues(ctx, values, &o, make([]Appended, 0, 1))
}

func (t *Typed[T]) appendValues(ctx context.Context, values []T, o *stream.AppendOptions,
	result []Appended) ([]Appended, error) {
	if t.codec == nil {
		return t.appendRows(ctx, codeguard.Rows{Bytes: t.bytes(values)}, o, result)
	}
	buffer := rowBuffers.Get().(*[]byte)
	defer rowBuffers.Put(buffer)
	for try := 1; ; try++ {
		rows, err := t.encode(ctx, (*buffer)[:0], values, false)
		if err != nil {
			return nil, err
		}
		*buffer = rows.Bytes
		done, err := t.appendRows(ctx, rows, o, result)
		if err == nil || !codeguard.MayEncodeAgain(try, err) {
			return done, err
		}
	}
}

// appendRows appends encoded values, unless one of their integers would be read as a string.
func (t *Typed[T]) appendRows(ctx context.Context, rows codeguard.Rows, o *stream.AppendOptions,
	result []Appended) ([]Appended, error) {
	if err := t.integers.check(ctx, rows.Bytes); err != nil && !t.isStored(ctx, o) {
		return nil, err
	}
	done, err := t.s.appendRows(ctx, rows, o, result)
	if len(done) > 0 {
		t.integers.noteWriter()
	}
	return done, err
}

// isStored reports whether an append is the retry of a numbered batch, which must get its first response.
func (t *Typed[T]) isStored(ctx context.Context, o *stream.AppendOptions) bool {
	if o.Number == 0 {
		return false
	}
	newest, err := t.s.Producer(ctx, o.Producer)
	return err == nil && o.Number <= newest
}

// rowBuffers pools the buffers that hold records during conversion.
var rowBuffers = sync.Pool{New: func() any { return new([]byte) }}

// Encode appends values to dst in row format, and assigns codes to new dictionary strings. On error it returns dst
// unchanged. Do not keep the rows, because an append does not check that their codes are still valid: see
// Stream.Intern.
func (t Typed[T]) Encode(ctx context.Context, dst []byte, values []T) ([]byte, error) {
	rows, err := t.EncodeGuarded(ctx, dst, values, codeguard.Add)
	return rows.Bytes, err
}

// EncodeGuarded is like Encode, but also returns the guard of the new rows, for Stream.AppendGuarded.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
func (t Typed[T]) EncodeGuarded(ctx context.Context, dst []byte, values []T,
	unknown codeguard.Unknown) (rows codeguard.Rows, err error) {
	if t.codec == nil {
		rows.Bytes = append(dst, t.bytes(values)...)
		t.s.Schema().ClearPadding(rows.Bytes[len(dst):])
		return rows, nil
	}
	if t.codes == nil || unknown == codeguard.Add {
		return t.encode(ctx, dst, values, false)
	}
	rows.Bytes, err = t.codes.forComparing(unknown).Encode(ctx, dst, structs.ValuesOf(values))
	return rows, err
}

// encode converts values to rows, for a Typed that has a codec. On error the rows are dst. The argument queued is true
// if a Producer will send the rows.
func (t Typed[T]) encode(ctx context.Context, dst []byte, values []T, queued bool) (rows codeguard.Rows, err error) {
	codec := t.codec
	if t.codes != nil {
		w := t.codes.forWriting()
		codec, rows.Guard = w.codec, w.guard
	}
	rows.Bytes, err = codec.Encode(ctx, dst, structs.ValuesOf(values))
	if err != nil && rows.Guard != nil {
		again := func(attempt codeguard.Attempt) (err error) {
			w := t.codes.forAttempt(attempt)
			rows.Guard = w.guard
			rows.Bytes, err = w.codec.Encode(ctx, dst, structs.ValuesOf(values))
			return err
		}
		err = t.codes.memory.Retry(err, t.s.Schema(), queued, again)
	}
	if err != nil {
		return codeguard.Rows{Bytes: dst}, fmt.Errorf("%s: %w", t.s.Name(), err)
	}
	return rows, nil
}
