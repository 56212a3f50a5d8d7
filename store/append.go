package store

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/engine/builtin"
	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
)

// Appended describes the records that one partition accepted.
type Appended struct {
	partition.Range
	Repeated bool // the batch is a producer's retry of a batch that was already stored
}

// Append adds records in the row format of docs/spec/format.md, each to the partition of its key. It
// returns when they are as durable as the stream promises. It may overwrite seq and ts in rows.
//
// Each partition accepts all or none of its records. If only some partitions accept theirs, the error is ErrPartial,
// and the result lists those partitions. If the stream had several schema versions at Open, choose a version with
// WithSchema first, or Append fails with stream.ErrSchemaChanged.
func (s *Stream) Append(ctx context.Context, rows []byte) ([]Appended, error) {
	return s.AppendWith(ctx, rows, stream.AppendOptions{})
}

// AppendWith is like Append, but takes options. o.Number and o.At cannot be used on a whole partition set. A partition
// refuses records of another partition with partition.ErrKey. With o.Async, call Sync later.
//
// Batch numbers start at 1. A batch with Number 0 is unnumbered, even if Producer is set, so a retry appends it twice;
// connect.Options.OnNote receives one warning about this. OpenProducer numbers batches itself.
func (s *Stream) AppendWith(ctx context.Context, rows []byte, o stream.AppendOptions) ([]Appended, error) {
	return s.AppendGuarded(ctx, codeguard.Rows{Bytes: rows}, o)
}

// AppendGuarded is like AppendWith, but refuses rows whose dictionary codes have changed their meaning. Their guard
// must be for the handle's schema version.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
func (s *Stream) AppendGuarded(ctx context.Context, rows codeguard.Rows, o stream.AppendOptions) ([]Appended, error) {
	if err := s.checkWidth(rows.Bytes); err != nil && !s.assumed {
		return nil, err
	}
	return s.appendRows(ctx, rows, &o, nil)
}

// appendRows implements AppendGuarded. rows must hold whole records. Unless s is a partition set, appendRows appends
// the outcome to the slice passed as result, and returns that slice.
func (s *Stream) appendRows(ctx context.Context, rows codeguard.Rows, o *stream.AppendOptions,
	result []Appended) ([]Appended, error) {
	if s.assumed {
		return nil, s.errVersionUnnamed()
	}
	if o.Number == 0 && o.Producer != (stream.ProducerID{}) {
		s.warnUnnumbered(o.Producer)
	}
	if err := s.usable(ctx); err != nil || len(rows.Bytes) == 0 {
		return nil, err
	}
	if err := s.checkAppend(rows.Bytes); err != nil {
		return nil, err
	}
	if s.Partitions() > 0 {
		return s.appendToSet(ctx, rows, *o)
	}
	done, err := s.appendTo(ctx, max(0, s.member), rows, *o)
	if err != nil {
		return nil, withoutFalseRetry(err)
	}
	return append(result, done), nil
}

func (s *Stream) appendToSet(ctx context.Context, rows codeguard.Rows, o stream.AppendOptions) ([]Appended, error) {
	if o.Number != 0 || o.At != nil {
		_, err := s.Log(ctx, "a batch number or an expected sequence number")
		return nil, err
	}
	done, err := s.appendRouted(ctx, rows, o)
	if err != nil && len(done) > 0 {
		return done, partial(err)
	}
	return done, withoutFalseRetry(err)
}

// appendTo appends to one partition, or to a plain stream at index 0.
func (s *Stream) appendTo(ctx context.Context, index int, rows codeguard.Rows,
	o stream.AppendOptions) (Appended, error) {
	// A batch number or an expected sequence number is the caller's own protection against other instances.
	if f := s.fence.Load(); f != nil && o.Number == 0 && o.At == nil {
		return f.append(ctx, s, index, rows)
	}
	return s.driver.Log(index).Append(ctx, rows, o)
}

func (s *Stream) checkWidth(rows []byte) error {
	if width := s.Schema().Width(); len(rows)%width != 0 {
		return fmt.Errorf("%w: %d bytes, and a record of %s has %d", stream.ErrBatchSize, len(rows), s.name, width)
	}
	return nil
}

func (s *Stream) warnUnnumbered(id stream.ProducerID) {
	if w, ok := s.store.backend.(warner); ok && !s.warned.Swap(true) {
		w.Warn(fmt.Sprintf("%s: a batch of producer %x has the number 0, so a retry would append it twice: "+
			"count from 1, or use OpenProducer", s.Name(), id))
	}
}

// Router returns a function that gives the partition of a record, as an index into Parts.
func (s *Stream) Router() (func(record []byte) int, error) {
	if s.Partitions() == 0 {
		return func([]byte) int { return 0 }, nil
	}
	if s.keyFunc != nil && s.keyed != nil && !keepsPlaces(s.Versions(), s.keyed, s.Schema()) {
		return nil, fmt.Errorf("%w: the key function is for %q; open %s with %q and a function for it",
			partition.ErrKey, s.keyed, s.name, s.Schema())
	}
	return s.Layout().Router(s.Schema(), s.keyFunc)
}

// split groups the records in rows by partition.
func (s *Stream) split(rows codeguard.Rows) ([]codeguard.Rows, error) {
	layout, width := s.driver.Layout(), s.Schema().Width()
	route, err := s.Router()
	if err != nil {
		return nil, err
	}
	batches := slices.Repeat([]codeguard.Rows{{Guard: rows.Guard}}, layout.Partitions)
	for record := range slices.Chunk(rows.Bytes, width) {
		i := route(record)
		batches[i].Bytes = append(batches[i].Bytes, record...)
	}
	for i, batch := range batches {
		if n := len(batch.Bytes) / width; n > 0 && n > s.driver.Log(i).BatchMax() {
			return nil, fmt.Errorf("%w: %d records for partition %d", stream.ErrBatchTooLarge, n, i)
		}
	}
	return batches, nil
}

// appendRouted appends each record to the partition of its key. It writes to the partitions concurrently, so that their
// syncs overlap. Records that are refused because partitions were added meanwhile are routed again.
func (s *Stream) appendRouted(ctx context.Context, rows codeguard.Rows, o stream.AppendOptions) ([]Appended, error) {
	batches, err := s.split(rows)
	if err != nil {
		return nil, err
	}
	results, errs := make([]Appended, len(batches)), make([]error, len(batches))
	var appending sync.WaitGroup
	for i, batch := range batches {
		if len(batch.Bytes) > 0 {
			appending.Go(func() { results[i], errs[i] = s.appendTo(ctx, i, batch, o) })
		}
	}
	appending.Wait()
	var done []Appended
	for i, err := range errs {
		if errors.Is(err, partition.ErrKey) && s.driver.Refresh(ctx) == nil && s.Partitions() > len(batches) {
			more, err := s.appendRouted(ctx, batches[i], o)
			done, errs[i] = append(done, more...), err
		} else if errs[i] = s.inPartition(i, err); err == nil && len(batches[i].Bytes) > 0 {
			results[i].Partition = i
			done = append(done, results[i])
		}
	}
	return done, errors.Join(errs...)
}

// BatchMax returns how many records one append may send to a partition.
func (s *Stream) BatchMax() int { return s.log().BatchMax() }

// Sync makes all acknowledged records durable, whatever the stream's durability mode. It returns stream.ErrRewound if a
// power failure made the server lose batches from a producer that is still open in this store.
func (s *Stream) Sync(ctx context.Context) error {
	_, err := each(ctx, s, func(l Log) (struct{}, error) { return struct{}{}, l.Sync(ctx) })
	return err
}

// Producer returns the number of the given producer's newest stored batch, or 0 if no batch is known. That batch is as
// durable as an acknowledged batch. s must be an unpartitioned stream or one partition.
func (s *Stream) Producer(ctx context.Context, id stream.ProducerID) (uint64, error) {
	log, err := s.Log(ctx, "a producer's batch number")
	if err != nil {
		return 0, err
	}
	return log.Producer(ctx, id)
}

// Intern returns the dictionary codes of a field's strings, and durably assigns codes to new strings. All partitions of
// a set share one dictionary. The error is stream.ErrOption for a string or field that cannot have a code, and
// stream.ErrSchemaChanged for a code that fits only a later version of the field.
//
// The empty string is code 0. Without values, Intern declares that the field holds strings.
//
// Restoring a backup rolls the dictionary back, and the lost codes are then assigned to other strings. The type Typed
// detects a restore, but raw rows are stored unchecked. So call Intern again for each batch if the stream may be
// restored while the program runs.
//
// Except in a restore, a dictionary never shrinks, so use it only for values that repeat. For IDs, use the kinds
// schema.UUID and schema.Char8 to schema.Char64. If a field's dictionary keeps growing with the number of records,
// connect.Options.OnNote receives a warning.
func (s *Stream) Intern(ctx context.Context, field string, values ...string) ([]uint64, error) {
	return s.InternEntries(ctx, field, entriesOf(values))
}

func entriesOf(values []string) []dictionary.Entry {
	entries := make([]dictionary.Entry, len(values))
	for i, value := range values {
		entries[i].Text = value
	}
	return entries
}

// InternEntries is like Intern, but each entry can also raise the number of decimals with which its symbol's prices are
// printed, and can set the symbol's tick size.
func (s *Stream) InternEntries(ctx context.Context, field string, entries []dictionary.Entry) ([]uint64, error) {
	codes, err := s.internChecked(ctx, field, entries)
	if len(codes) > 0 {
		s.noteUse(field, askedForCodes)
	}
	return codes, err
}

func (s *Stream) internChecked(ctx context.Context, field string, entries []dictionary.Entry) ([]uint64, error) {
	if err := s.usable(ctx); err != nil {
		return nil, err
	}
	codes, err := s.intern(ctx, field, entries)
	if err != nil {
		return nil, err
	}
	if err := s.checkCodes(field, entries, codes); err != nil {
		return nil, err
	}
	s.watchGrowth(ctx, field, codes)
	s.watchLookalikes(field, entries)
	if text := builtin.Warning(s.Versions(), field, entries); text != "" {
		s.warn(text)
	}
	return codes, nil
}

// intern calls Driver.Intern for the non-empty entries, and gives the empty string the code 0.
func (s *Stream) intern(ctx context.Context, field string, entries []dictionary.Entry) ([]uint64, error) {
	if !slices.Contains(entries, dictionary.Entry{}) {
		return s.driver.Intern(ctx, field, entries)
	}
	isEmpty := func(e dictionary.Entry) bool { return e == dictionary.Entry{} }
	strings := slices.DeleteFunc(slices.Clone(entries), isEmpty)
	others, err := s.driver.Intern(ctx, field, strings)
	// Ignore a server's lack of dictionary support if only the empty string was asked for: its code is always 0.
	if err != nil && (len(strings) > 0 || !errors.Is(err, errors.ErrUnsupported)) {
		return nil, err
	}
	codes := make([]uint64, len(entries))
	for i, e := range entries {
		if !isEmpty(e) {
			codes[i], others = others[0], others[1:]
		}
	}
	return codes, nil
}
