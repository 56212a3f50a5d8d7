package unique

import (
	"context"
	"errors"
	"iter"
	"math"
	"slices"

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
	// Has reports whether Find could visit a record with a ts up to latest.
	Has(ctx context.Context, after, latest int64) (bool, error)
	// GoneUntil returns the latest ts of the lost keys among the records that Find would visit.
	GoneUntil(ctx context.Context, after int64) (int64, error)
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

// Any reports whether a scan has a record.
func Any[R Rows](steps iter.Seq2[R, error]) (found bool, err error) {
	_, err = Each(steps, func([]byte) error {
		found = true
		return nil
	})
	return found, err
}

// uses has the latest ts of some keys.
type uses map[string]int64

func (u uses) add(k Key, rows []byte) {
	for record := range slices.Chunk(rows, k.Schema.Width()) {
		if !u.after(k, record, schema.Time(record)) {
			u[string(k.append(nil, record))] = schema.Time(record)
		}
	}
}

// after reports whether a record's key was used after a time.
func (u uses) after(k Key, record []byte, ts int64) bool {
	last, used := u[string(k.append(nil, record))]
	return used && last > ts
}

// find adds the stored records after a time that have the IDs of rows. Its results are those of Stored.Find.
func (u uses) find(ctx context.Context, s Stored, k Key, rows []byte, after int64) (missing uint64, err error) {
	for some := range slices.Chunk(rows, lookupRecords*k.Schema.Width()) {
		if missing, err = s.Find(ctx, after, k.idList(some), u.add); err != nil {
			return 0, err
		}
	}
	return missing, nil
}

// Screen sets a *Refusal for each batch that is certain to repeat a stored key, with one lookup. It admits none.
func (t *Table) Screen(ctx context.Context, s Stored, r Rule, k Key, batches [][]byte, refusals []error) {
	width, after := k.Schema.Width(), int64(math.MaxInt64)
	var suspects []byte
	for _, rows := range batches {
		for record := range slices.Chunk(rows, width) {
			expired := r.ExpiredBy(schema.Time(record))
			if k.present(record) && max(t.lastUse(k, record), t.forgotten) > expired {
				suspects, after = append(suspects, record...), min(after, expired)
			}
		}
	}
	stored := uses{}
	_, _ = stored.find(ctx, s, k, suspects, after) // Admit decides about what this has not found
	for n, rows := range batches {
		refusals[n] = r.findRepeats(k, rows, stored.after)
	}
}

// findRepeats returns a *Refusal for the records whose keys are stored, or occur earlier in the batch. Otherwise it
// returns nil.
func (r Rule) findRepeats(k Key, rows []byte, isStored func(k Key, record []byte, after int64) bool) error {
	width, earlier := k.Schema.Width(), uses{}
	var repeats []int
	for i := range len(rows) / width {
		record := rows[i*width:][:width]
		expired := r.ExpiredBy(schema.Time(record))
		switch {
		case !k.present(record):
		case isStored(k, record, expired), earlier.after(k, record, expired):
			repeats = append(repeats, i)
		default:
			earlier.add(k, record)
		}
	}
	return Repeats(repeats)
}

// lookUp compares the keys of a batch with each other, and with the stored records after a time.
func (t *Table) lookUp(ctx context.Context, s Stored, r Rule, k Key, rows []byte, after int64) error {
	stored := uses{}
	missing, err := stored.find(ctx, s, k, rows, after)
	if err != nil {
		return err
	}
	isStored := func(k Key, record []byte, expired int64) bool {
		// Only a hash remains of a record that is gone. Fewer than one in 10^12 new keys has one of a full table.
		remembered := missing > 0 && t.lastUse(k, record) > expired
		return remembered || stored.after(k, record, expired)
	}
	if err := r.findRepeats(k, rows, isStored); err != nil {
		return err
	}
	if missing == t.missing {
		return nil
	}
	gone, err := s.GoneUntil(ctx, after)
	if err == nil {
		t.missing, t.gone = missing, gone
	}
	return err
}
