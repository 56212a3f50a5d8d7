package stream

import (
	"fmt"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"

	"example.com/ledger/internal/base/lease"
	"example.com/ledger/schema"
)

// fitting has for each struct that was found to be a record the schema of it,
// the last one if there are several: a loop over batches asks again and again.
var fitting sync.Map // reflect.Type → *atomic.Pointer[schema.Schema]

// fits is the error of Bind.
func fits[T any](s *schema.Schema) error {
	t := reflect.TypeFor[T]()
	if known, ok := fitting.Load(t); ok {
		k := known.(*atomic.Pointer[schema.Schema])
		if k.Load() == s {
			return nil
		}
		if k.Load().Equal(s) {
			k.Store(s) // so that a tail compares the fields once, and not for each record
			return nil
		}
	}
	if err := bindable(t, s); err != nil {
		return fmt.Errorf("%w: %w", ErrSchemaMismatch, err)
	}
	k := new(atomic.Pointer[schema.Schema])
	k.Store(s)
	fitting.Store(t, k)
	return nil
}

// Records appends the records of a batch to dst as values of the Go struct T,
// whose memory is the record, as Bind wants it. It is for readers, whose batches
// come from a snapshot, a tail or a consumer; the values are the caller's own and
// outlive the batch. It may be called from any number of goroutines. Errors:
// ErrSchemaMismatch if T's memory isn't the record, ErrCorrupt, ErrStale; dst comes back as it was.
// If the schema has several versions, the records are read in the one that T matches: see SchemaFor.
func Records[T any](dst []T, b Batch) ([]T, error) {
	if b.Len() == 0 {
		return dst, nil
	}
	g, err := recordsFor[T](b)
	if err != nil {
		return dst, err
	}
	n := len(dst)
	all := slices.Grow(dst, b.Len())[:n+b.Len()]
	if _, err := g.Rows(bytesOf(all[n:])[:0], 0, g.Len()); err != nil {
		return dst, err
	}
	return all, nil
}

// RecordOf returns a record in the form of docs/spec/format.md, as a tail of partitions yields
// it, as a value of the Go struct T: see Records. Errors: ErrSchemaMismatch, ErrBatchSize,
// and in race builds ErrStale for a record that was kept past its loop iteration.
func RecordOf[T any](s *schema.Schema, record []byte) (T, error) {
	var one [1]T
	if err := fits[T](s); err != nil {
		return one[0], err
	}
	if len(record) != s.Width() {
		return one[0], fmt.Errorf("%w: got %d bytes, record width is %d", ErrBatchSize, len(record), s.Width())
	}
	if err := lease.CheckRecord(record); err != nil {
		return one[0], err
	}
	copy(bytesOf(one[:]), record)
	return one[0], nil
}
