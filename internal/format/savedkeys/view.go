package savedkeys

import (
	"cmp"
	"iter"
	"slices"

	"example.com/ledger/internal/base/timemath"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/schema"
)

// A View says what the saved keys tell of the records that a snapshot of a stream lacks.
type View struct {
	Place  Place
	Drops  []metafile.Drop // as in drops.json
	End    uint64          // of the snapshot
	Unit   schema.Unit
	Source GapSource
}

// A GapSource knows more about a snapshot's gaps than drops.json does, because it can read records and ask the bucket.
type GapSource interface {
	// Gone yields the ranges of deleted or lost records with seq >= from, without tiered and compacted ranges.
	Gone(from uint64) iter.Seq[metafile.Drop]
	// Latest returns the latest ts of the records in a gap, or an estimate.
	Latest(gap metafile.Drop) int64
}

// isRetained reports whether the gap is due to retention, and no attempt to save the gap's unique keys has failed.
func (v View) isRetained(gap metafile.Drop) bool {
	lostKeys := func(d metafile.Drop) bool { return d.KeysLost && d.From < gap.To && gap.From < d.To }
	return metafile.KindOf(gap.Reason).ByRetention() && !slices.ContainsFunc(v.Drops, lostKeys)
}

// CountAllUnsaved records in r the ranges in which a duplicate could go unnoticed: those that retention deleted, or
// moved to the bucket, without saving their unique keys.
func (v View) CountAllUnsaved(r *Rule) {
	for _, d := range v.Drops {
		switch {
		case r.Counted.Covers(d.From, d.To):
		case d.Tiered() && d.MaxTime != 0:
			r.CountUnsaved(d.From, d.To, d.MaxTime)
		case d.Tiered() || v.isRetained(d):
			r.CountUnsaved(d.From, d.To, v.Source.Latest(d))
		}
	}
}

// Missing returns the latest ts of the deleted or lost records with seq >= from whose unique keys were not saved.
func (v View) Missing(fields string, from uint64) (Gaps, error) {
	f, err := v.Place.Read()
	if err != nil {
		return Gaps{}, err
	}
	r := f.Declare(Window{Fields: fields})
	gaps, retained := f.Inherited, int64(Never)
	for gap := range v.Source.Gone(from) {
		if latest := v.Source.Latest(gap); v.isRetained(gap) {
			retained = max(retained, latest)
			r.CountUnsaved(gap.From, gap.To, latest)
		} else {
			gaps.Gone = max(gaps.Gone, latest)
		}
	}
	// r.Gaps also counts records that are still in the bucket, so cap it at the latest ts of the deleted records.
	gaps = gaps.Add(Gaps{Gone: min(r.Gaps.Gone, retained), Unsaved: min(r.Gaps.Unsaved, retained)})
	if f.Damaged {
		gaps.Gone = max(gaps.Gone, gaps.Unsaved)
	}
	return gaps, nil
}

// AfterBucket tells a duplicate check where to start reading, so that it can avoid the bucket. The check needs the
// unique keys of all records with ts > after. It may skip any records with seq < from: they are too old, or their keys
// are saved locally. The second result is the highest ts among the skipped records whose keys are not saved.
func (v View) AfterBucket(fields string, after int64) (from uint64, before int64) {
	f, err := v.Place.Read()
	if err != nil { // assume that no keys are saved; the bucket still has the records
		f = New("")
	}
	r := f.Declare(Window{Fields: fields})
	before = Never
	end, latest, undated := uint64(0), before, before
	for _, d := range v.Drops {
		if d.From != end {
			break
		}
		end = d.To
		unsaved := cmp.Or(d.MaxTime, timemath.Floor(d.At, v.Unit.PerSecond()))
		if d.Reason == metafile.ReasonBefore {
			unsaved = Never
		} else if r.Counted.Covers(d.From, d.To) && !d.KeysLost {
			unsaved = min(unsaved, r.Gaps.Latest())
		}
		if d.MaxTime == 0 { // assume that a drop without MaxTime is no newer than the next drop, as Drops.Add does
			undated = max(undated, unsaved)
			continue
		}
		latest, undated = max(latest, unsaved, min(undated, d.MaxTime)), Never
		if latest > after {
			break
		}
		if d.Tiered() || d.Reason == metafile.ReasonExpired {
			from, before = end, latest
		}
	}
	return from, before
}

// FirstWithoutKeys finds the first place where a duplicate could go unnoticed. It returns the start of the first
// dropped range whose unique keys could not be saved, and which may have records with ts > after.
func (v View) FirstWithoutKeys(after int64, distance uint64) (_ uint64, found bool) {
	for _, d := range v.Drops {
		inWindow := d.MaxTime == 0 || d.MaxTime > after
		// Ignore a deleted range that starts within distance records of the end: a producer's own key table covers it.
		counts := d.Tiered() || d.From+distance <= v.End
		if d.KeysLost && inWindow && counts {
			return d.From, true
		}
	}
	return 0, false
}
