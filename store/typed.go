package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"math"
	"reflect"
	"sync"
	"time"
	"unsafe"

	"example.com/ledger/internal/codeguard"
	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/reading/follow"
	"example.com/ledger/report"
	"example.com/ledger/store/internal/structs"
	"example.com/ledger/stream"
)

// Typed appends and reads a stream's records as values of the struct T. Create it with Ensure, BindByName or Bind.
// It is safe for concurrent use.
type Typed[T any] struct {
	s     *Stream
	codec *structs.Codec // nil if the memory of T is the record
	codes *codeCaches    // nil unless T has dictionary strings, of which codec knows none
}

// Bind selects the version of the schema that has the layout of T, by the rules of stream.Bind. The error
// is stream.ErrSchemaMismatch. OpenOptions.Schema also checks scales and the time unit.
//
// For a struct whose fields match by name, as with [Ensure], use [BindByName].
func Bind[T any](s *Stream) (Typed[T], error) {
	version, err := stream.SchemaFor[T](s.Versions(), s.named())
	if err != nil && !s.chosen { // the caller did not choose the version, so the struct does
		version, err = stream.SchemaFor[T](s.Versions(), nil)
	}
	if err != nil {
		return Typed[T]{}, bindError[T](s, err)
	}
	s, err = s.WithSchema(version)
	return Typed[T]{s: s}, err
}

// bindError names the better remedy for a struct that has the stream's fields, but not the layout of its records.
func bindError[T any](s *Stream, err error) error {
	if _, byName := BindByName[T](s); byName == nil {
		return disk.Sentinel(fmt.Sprintf("%s: %v: %v has the stream's fields, but not the memory layout of its "+
			"records that Bind needs; use BindByName", s.Name(), stream.ErrSchemaMismatch, reflect.TypeFor[T]()), err)
	}
	return fmt.Errorf("%s: %w", s.Name(), err)
}

// Stream returns the handle in the version of T.
func (t Typed[T]) Stream() *Stream { return t.s }

// Partition is Stream.Partition.
func (t Typed[T]) Partition(index int) (Typed[T], error) {
	part, err := t.s.Partition(index)
	if err != nil {
		return Typed[T]{}, err
	}
	return Typed[T]{s: part, codec: t.codec, codes: t.codes}, nil
}

func (t Typed[T]) bytes(values []T) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(values))), len(values)*t.s.Schema().Width())
}

// Append is Stream.Append. Take sequence numbers from the result, not from values. If a value does not fit its field,
// nothing is appended, and the error names the record and the field.
func (t Typed[T]) Append(ctx context.Context, values []T) ([]Appended, error) {
	return t.appendValues(ctx, values, &stream.AppendOptions{})
}

// AppendWith is Stream.AppendWith.
func (t Typed[T]) AppendWith(ctx context.Context, values []T, o stream.AppendOptions) ([]Appended, error) {
	return t.appendValues(ctx, values, &o)
}

func (t *Typed[T]) appendValues(ctx context.Context, values []T, o *stream.AppendOptions) ([]Appended, error) {
	if t.codec == nil {
		return t.s.appendRows(ctx, t.bytes(values), o, nil)
	}
	scratch := appendScratches.Get().(*appendScratch)
	defer appendScratches.Put(scratch)
	for try := 1; ; try++ {
		rows, guard, err := t.encode(ctx, scratch.rows[:0], values, false)
		if err != nil {
			return nil, err
		}
		scratch.rows = rows
		done, err := t.s.appendRows(guard.Attach(ctx), rows, o, scratch.nextResult())
		if err == nil || try == encodeTries || !mayEncodeAgain(err) {
			return done, err
		}
	}
}

// An appendScratch is the memory that an append needs.
type appendScratch struct {
	rows    []byte
	results []Appended // that no caller has yet
}

var appendScratches = sync.Pool{New: func() any { return new(appendScratch) }}

// nextResult returns room for one result, which the caller keeps. Several share an allocation, which would otherwise
// be a tenth of a single append.
func (s *appendScratch) nextResult() []Appended {
	if len(s.results) == 0 {
		s.results = make([]Appended, 16)
	}
	result := s.results[:0:1]
	s.results = s.results[1:]
	return result
}

// encodeTries is how often an append encodes its batch. Each further try needs another restore.
const encodeTries = 3

// rowBuffers hold records while they are decoded.
var rowBuffers = sync.Pool{New: func() any { return new([]byte) }}

// Encode appends values to dst in row format, and gives new dictionary strings their codes. With an error, the
// result is dst. The codes are checked by no later append, so do not keep the rows: see Stream.Intern.
func (t Typed[T]) Encode(ctx context.Context, dst []byte, values []T) ([]byte, error) {
	if t.codec == nil {
		rows := append(dst, t.bytes(values)...)
		t.s.Schema().ClearPadding(rows[len(dst):])
		return rows, nil
	}
	if t.codes != nil && codeguard.IsOrNoCode(ctx) { // with a codec of its own, so that no cache keeps NoCode
		return t.codes.newCodec(&readCache{Stream: t.codes.s}).Encode(ctx, dst, structs.ValuesOf(values))
	}
	if t.codes != nil && codeguard.IsOnlyKnown(ctx) {
		return t.codes.forReading(nil).codec.Encode(ctx, dst, structs.ValuesOf(values))
	}
	rows, guard, err := t.encode(ctx, dst, values, false)
	guard.Deliver(ctx)
	return rows, err
}

// encode is Encode with a codec. It also returns the guard for an append of the rows. queued is for a producer.
func (t Typed[T]) encode(ctx context.Context, dst []byte, values []T,
	queued bool) (rows []byte, g *codeguard.Guard, err error) {
	codec := t.codec
	if t.codes != nil {
		w := t.codes.forWriting()
		codec, g = w.codec, w.guard
	}
	rows, err = codec.Encode(ctx, dst, structs.ValuesOf(values))
	if err != nil && g != nil {
		again := func(ctx context.Context, provisional *codeguard.Guard) (err error) {
			w := t.codes.forWriting()
			if provisional != nil {
				w = t.codes.newWriteCache(w.epoch, provisional)
			}
			g = w.guard
			rows, err = w.codec.Encode(ctx, dst, structs.ValuesOf(values))
			return err
		}
		err = t.codes.memory.Retry(ctx, err, t.s.Schema(), queued, again)
	}
	if err != nil {
		return dst, nil, fmt.Errorf("%s: %w", t.s.Name(), err)
	}
	return rows, g, nil
}

// decodeWait is how long Decode waits for dictionary strings.
const decodeWait = 10 * time.Second

// Decode returns a copy of the records of one step of Scan or Consume of t.Stream. If T has dictionary strings, prefer
// DecodeContext: Decode fails with report.ErrDictionary until t has appended or loaded some. After that it waits up to
// 10 seconds for those that t lacks, as it does after a reconnect.
func (t Typed[T]) Decode(r Records) ([]T, error) {
	if t.codes == nil || !t.codes.met.Load() {
		return t.decode(context.Background(), r, false)
	}
	ctx, cancel := context.WithTimeout(context.Background(), decodeWait)
	defer cancel()
	return t.DecodeContext(ctx, r)
}

// DecodeContext is Decode that first loads the dictionary strings that the records need.
func (t Typed[T]) DecodeContext(ctx context.Context, r Records) ([]T, error) {
	return t.decode(ctx, r, t.codes != nil && r.Len() > 0)
}

func (t Typed[T]) decode(ctx context.Context, r Records, load bool) ([]T, error) {
	if r.Len() > 0 && !r.Segment.Schema().Equal(t.s.Schema()) {
		return nil, fmt.Errorf("%w: the records are not from %s in the version that is bound",
			stream.ErrSchemaMismatch, t.s.Name())
	}
	values := make([]T, r.Len())
	if t.codec == nil {
		rows, err := r.AppendRows(t.bytes(values)[:0])
		if err != nil {
			return nil, err
		}
		copy(t.bytes(values), rows)
		return values, nil
	}
	buffer := rowBuffers.Get().(*[]byte)
	defer rowBuffers.Put(buffer)
	codec := t.codec
	if load {
		codec = t.codes.forDecoding(r.Cursor)
	}
	err := t.convert(codec, values, &r, buffer)
	if load && errors.Is(err, report.ErrDictionary) { // rare, so no pass looks for unknown codes beforehand
		err = t.loadAndConvert(ctx, values, &r, buffer)
	}
	if err != nil {
		return nil, err
	}
	return values, nil
}

// convertRecords are converted at a time. The codec passes over them once for each field, so they must stay in the
// processor's first cache.
const convertRecords = 128

// convert sets zero values from as many records.
func (t Typed[T]) convert(codec *structs.Codec, values []T, r *Records, buffer *[]byte) error {
	for done := 0; done < len(values); done += convertRecords {
		end := min(done+convertRecords, len(values))
		rows, err := r.appendRowsAt((*buffer)[:0], r.At[done:end])
		if err != nil {
			return err
		}
		*buffer = rows
		if err := codec.Decode(structs.ValuesOf(values[done:end]), rows); err != nil {
			return fmt.Errorf("%s: %w", t.s.Name(), err)
		}
	}
	return nil
}

// loadAndConvert loads the strings of all the records, and converts them again.
func (t Typed[T]) loadAndConvert(ctx context.Context, values []T, r *Records, buffer *[]byte) error {
	rows, err := r.AppendRows((*buffer)[:0])
	if err != nil {
		return err
	}
	*buffer = rows
	codec, err := t.codes.load(ctx, t.s, r.Cursor, rows)
	if err != nil {
		return fmt.Errorf("%s: %w", t.s.Name(), err)
	}
	clear(values)
	return t.convert(codec, values, r, buffer)
}

// Scan is Stream.Scan with decoded records, which the caller may keep.
func (t Typed[T]) Scan(ctx context.Context, r ScanRequest) iter.Seq2[[]T, error] {
	steps := t.s.Scan(ctx, r)
	if r.Follow {
		ctx = follow.Patient(ctx) // an outage may begin between a step's records and its strings
	}
	return t.decoded(ctx, steps, scanValues)
}

// scanValues are yielded at a time by Scan. Those of a whole step would leave the processor's caches before they are
// used. Consume yields whole steps, because it commits them.
const scanValues = 2048

// Consume is Stream.Consume with decoded records, which the caller may keep.
func (t Typed[T]) Consume(ctx context.Context, name string, o ConsumeOptions) iter.Seq2[[]T, error] {
	return t.decoded(follow.Patient(ctx), t.s.Consume(ctx, name, o), math.MaxInt)
}

// decoded yields each step in parts of at most so many values.
func (t Typed[T]) decoded(ctx context.Context, steps iter.Seq2[Records, error], most int) iter.Seq2[[]T, error] {
	return func(yield func([]T, error) bool) {
		for records, err := range steps {
			for rest, more := records.At, true; more; more = len(rest) > 0 {
				n := min(most, len(rest))
				records.At, rest = rest[:n], rest[n:]
				values, unreadable := t.DecodeContext(ctx, records)
				if !yield(values, cmp.Or(err, unreadable)) || unreadable != nil {
					return
				}
			}
		}
	}
}
