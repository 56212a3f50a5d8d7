package unique

import (
	"context"
	"errors"
	"iter"
	"slices"

	"example.com/ledger/internal/access"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// lookupRecords is the number of records whose IDs are in one request.
const lookupRecords = 4096

// Stored is the stream of a Table.
type Stored interface {
	// Settle returns when each admitted batch is either visible to Find, or withdrawn.
	Settle(ctx context.Context) error
	// Find visits at least the records with a ts after a time whose ID is in a list such as [1,2]. It returns a number
	// that is 0 if the stream has all its records, and changes when more are gone.
	Find(ctx context.Context, after int64, ids string, visit func(Key, []byte)) (missing uint64, err error)
	// GoneUntil is the function GoneUntil for the records that Find would visit.
	GoneUntil(ctx context.Context) (int64, error)
}

// GoneUntil returns the latest ts of the records from a sequence number on that were deleted or lost, or Never.
func GoneUntil(snap *stream.Snapshot, from stream.Seq) int64 {
	return stream.Internal(access.Key{}).GoneUntil(snap, from)
}

// Rows are a step of a scan.
type Rows interface {
	AppendRows(dst []byte) ([]byte, error)
}

// Each calls visit with the records of a scan. It passes over gaps, and returns how many records they had.
func Each[R Rows](steps iter.Seq2[R, error], visit func(rows []byte) error) (missing uint64, _ error) {
	var rows []byte
	for step, err := range steps {
		if gap, ok := errors.AsType[*stream.DroppedError](err); ok && !errors.Is(err, stream.ErrTiered) {
			missing += uint64(gap.To - gap.From)
			continue
		}
		if err == nil {
			rows, err = step.AppendRows(rows[:0])
		}
		if err == nil && len(rows) > 0 {
			err = visit(rows)
		}
		if err != nil {
			return 0, err
		}
	}
	return missing, nil
}

// lookUp compares the keys of a batch with each other, and with the stored records after a time.
func (t *Table) lookUp(ctx context.Context, s Stored, r Rule, k Key, rows []byte, after int64) error {
	latest := map[string]int64{}
	var key []byte
	use := func(k Key, rows []byte) {
		for record := range slices.Chunk(rows, k.Schema.Width()) {
			key = k.append(key[:0], record)
			if last, used := latest[string(key)]; !used || schema.Time(record) > last {
				latest[string(key)] = schema.Time(record)
			}
		}
	}
	width, missing := k.Schema.Width(), uint64(0)
	for some := range slices.Chunk(rows, lookupRecords*width) {
		var err error
		if missing, err = s.Find(ctx, after, k.idList(some), use); err != nil {
			return err
		}
	}
	for i := range len(rows) / width {
		record := rows[i*width:][:width]
		if !k.present(record) {
			continue
		}
		expired := r.ExpiredBy(schema.Time(record))
		key = k.append(key[:0], record)
		last, stored := latest[string(key)]
		// Only a hash remains of a record that is gone. Fewer than one in 10^12 new keys has one of a full table.
		remembered := missing > 0 && r.Window != 0 && t.lastUse(k, record) > expired
		if remembered || (stored && last > expired) {
			return &Refusal{Err: ErrDuplicate, Record: i}
		}
		use(k, record)
	}
	if missing == t.missing || r.Window == 0 {
		return nil
	}
	gone, err := s.GoneUntil(ctx)
	if err == nil {
		t.missing, t.gone = missing, gone
	}
	return err
}
