package importer

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"

	"example.com/ledger/importer/internal/hashtable"
	"example.com/ledger/importer/internal/source"
	"example.com/ledger/schema"
)

// ErrConflict means that --dedupe met a known key with other values.
var ErrConflict = errors.New("a conflict")

// A deduper has the hashes of the records that --dedupe compares rows with: those kept by this run, and
// those of the destination on the days that were needed so far.
type deduper struct {
	days    map[int64]bool
	keyed   hashtable.Table[struct{}]
	keyless hashtable.Table[tally]
}

// A tally counts equal records.
type tally struct {
	count uint32 // stored or kept
	used  uint32 // rows of the input
	input uint32 // the index of that input
}

// admit takes a record into the report, and reports whether it is to be appended.
func (im *importer) admit(ctx context.Context, r *inputReader, rec []byte) (keep bool, err error) {
	if im.judge != nil {
		return im.judge.admit(ctx, r, rec)
	}
	in := r.in
	if err := im.lookup.cover(ctx, rec); err != nil {
		return false, err
	}
	there, err := im.known.has(rec)
	if err != nil {
		return false, err
	}
	there = there && !im.hasNewKey(rec)
	keyed := im.stats.keys.identify(rec)
	if im.o.Dedupe && !keyed {
		if there, err = im.repeats(ctx, in, rec); there || err != nil {
			in.there++
			return false, err
		}
	}
	// Without Rejects, the plan decides, because the file may be one that needs no append.
	if im.o.Dedupe && !there && im.o.Rejects != nil {
		if err := im.mayBeRemoved(schema.Time(rec)); err != nil {
			return false, r.Refuse(&source.RowError{Err: err})
		}
	}
	again, err := im.stats.duplicate(rec, keyed)
	if err != nil {
		return false, err
	}
	leave := im.o.Dedupe && keyed && (there || again)
	if leave {
		if same, err := im.sameValues(ctx, rec); err != nil {
			return false, err
		} else if !same {
			return false, r.Refuse(&source.RowError{Err: fmt.Errorf("%w: the stream or an earlier row has this key (%s) "+
				"with other values", ErrConflict, strings.Join(im.o.Preset.Key, ", "))})
		}
	}
	if there {
		in.there++
	} else if again {
		im.report.Duplicates++
	}
	if leave {
		return false, nil
	}
	if im.o.Dedupe && keyed {
		hash := im.hashValues(rec)
		if ids := im.stats.keys.tuples; ids != nil {
			*ids.values = hash
		} else {
			im.deduper.keyed.Put(hash)
		}
	}
	im.count(in, rec)
	return true, nil
}

// count takes a record that is to be appended into the report.
func (im *importer) count(in *input, rec []byte) {
	im.stats.add(rec)
	if im.stats.r.Records%growthInterval == 0 {
		im.watchGrowth()
	}
	im.cover(&in.extent, rec)
}

// sameValues reports whether a record that equals rec is stored or was kept. Call it after stats.duplicate.
func (im *importer) sameValues(ctx context.Context, rec []byte) (bool, error) {
	h, t := im.hashValues(rec), &im.deduper.keyed
	if ids := im.stats.keys.tuples; ids != nil && *ids.values == h || t.Find(h) != nil {
		return true, nil
	}
	err := im.loadDay(ctx, rec)
	return t.Find(h) != nil, err
}

// repeats decides about a row without a key. Of the equal rows of an input, it leaves out as many as the
// stream and earlier inputs have.
func (im *importer) repeats(ctx context.Context, in *input, rec []byte) (bool, error) {
	t := &im.deduper.keyless
	err := im.loadDay(ctx, rec)
	e, _ := t.Put(im.hashValues(rec))
	if e.input != uint32(in.index) {
		e.input, e.used = uint32(in.index), 0
	}
	e.used++
	there := e.used <= e.count
	e.count = max(e.count, e.used)
	return there, err
}

// loadDay gives the deduper the hashes of the stored records of rec's day, unless it has done so before.
func (im *importer) loadDay(ctx context.Context, rec []byte) error {
	length, ts := 86400*im.schema.Unit().PerSecond(), schema.Time(rec)
	into := (ts%length + length) % length
	day := span{max(ts, math.MinInt64+into) - into, min(ts, math.MaxInt64-(length-1-into)) + (length - 1 - into), true}
	if im.appendTime {
		day = span{math.MinInt64, math.MaxInt64, true}
	}
	if im.deduper.days[day.lo] {
		return nil
	}
	im.deduper.days[day.lo] = true
	for record, err := range im.stored(ctx, extent{span: day, mixed: true}) {
		if err != nil {
			return fmt.Errorf("--dedupe reads the stream: %w", err)
		}
		if im.stats.keys.identify(record) {
			im.deduper.keyed.Put(im.hashValues(record))
		} else {
			e, _ := im.deduper.keyless.Put(im.hashValues(record))
			e.count++
		}
	}
	return nil
}
