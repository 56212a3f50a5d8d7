package stream

import (
	"cmp"
	"errors"
	"slices"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/savedkeys"
)

// isRetained reports whether the gap is due to retention, and no attempt to save the gap's unique keys has failed.
func (snap *Snapshot) isRetained(gap *DroppedError) bool {
	lostKeys := func(d metafile.Drop) bool { return d.KeysLost && d.From < uint64(gap.To) && uint64(gap.From) < d.To }
	return metafile.KindOf(gap.Reason).ByRetention() && !slices.ContainsFunc(snap.v.drops, lostKeys)
}

// countAllUnsaved records in r the ranges in which a duplicate could go unnoticed: those that retention deleted, or
// moved to the bucket, without saving their unique keys.
func (snap *Snapshot) countAllUnsaved(r *savedkeys.Rule) {
	for _, d := range snap.v.drops {
		gap := &DroppedError{From: Seq(d.From), To: Seq(d.To), Reason: d.Reason}
		switch {
		case r.Counted.Covers(d.From, d.To):
		case d.Tiered() && d.MaxTime != 0:
			r.CountUnsaved(d.From, d.To, d.MaxTime)
		case d.Tiered() || snap.isRetained(gap):
			r.CountUnsaved(d.From, d.To, snap.latestIn(gap))
		}
	}
}

// MissingKeys returns the latest ts of the deleted or lost records with seq >= from whose unique keys were not saved.
func (internalAPI) MissingKeys(snap *Snapshot, fields string, from Seq) (savedkeys.Gaps, error) {
	f, err := snap.gone.keyPlace().Read()
	if err != nil {
		return savedkeys.Gaps{}, err
	}
	r := f.Declare(savedkeys.Window{Fields: fields})
	gaps, retained := f.Inherited, int64(savedkeys.Never)
	for gap := range snap.goneFrom(from) {
		if latest := snap.latestIn(gap); snap.isRetained(gap) {
			retained = max(retained, latest)
			r.CountUnsaved(uint64(gap.From), uint64(gap.To), latest)
		} else {
			gaps.Gone = max(gaps.Gone, latest)
		}
	}
	// r.Gaps also counts records that are still in the bucket, so cap it at the latest ts of the deleted records.
	gaps = gaps.Add(savedkeys.Gaps{Gone: min(r.Gaps.Gone, retained), Unsaved: min(r.Gaps.Unsaved, retained)})
	if f.Damaged {
		gaps.Gone = max(gaps.Gone, gaps.Unsaved)
	}
	return gaps, nil
}

// KeysAfterBucket tells a duplicate check where to start reading, so that it can avoid the bucket. The check needs the
// unique keys of all records with ts > after. It may skip any records with seq < from: they are too old, or their keys
// are saved locally. The second result is the highest ts among the skipped records whose keys are not saved.
func (internalAPI) KeysAfterBucket(snap *Snapshot, fields string, after int64) (from Seq, before int64) {
	f, err := snap.gone.keyPlace().Read()
	if err != nil { // assume that no keys are saved; the bucket still has the records
		f = savedkeys.New("")
	}
	r := f.Declare(savedkeys.Window{Fields: fields})
	before = savedkeys.Never
	end, latest, undated := uint64(0), before, before
	for _, d := range snap.v.drops {
		if d.From != end {
			break
		}
		end = d.To
		unsaved := cmp.Or(d.MaxTime, timeIn(d.At, snap.s.Unit()))
		if d.Reason == metafile.ReasonBefore {
			unsaved = savedkeys.Never
		} else if r.Counted.Covers(d.From, d.To) && !d.KeysLost {
			unsaved = min(unsaved, r.Gaps.Latest())
		}
		if d.MaxTime == 0 { // assume that a drop without MaxTime is no newer than the next drop, as Drops.Add does
			undated = max(undated, unsaved)
			continue
		}
		latest, undated = max(latest, unsaved, min(undated, d.MaxTime)), savedkeys.Never
		if latest > after {
			break
		}
		if d.Tiered() || d.Reason == metafile.ReasonExpired {
			from, before = Seq(end), latest
		}
	}
	return from, before
}

// FirstWithoutKeys finds the first place where a duplicate could go unnoticed. It returns the start of the first
// dropped range whose unique keys could not be saved, and which may have records with ts > after.
func (internalAPI) FirstWithoutKeys(snap *Snapshot, after int64, distance uint64) (_ Seq, found bool) {
	for _, d := range snap.v.drops {
		inWindow := d.MaxTime == 0 || d.MaxTime > after
		// Ignore a deleted range that starts within distance records of the end: a producer's own key table covers it.
		counts := d.Tiered() || d.From+distance <= snap.end
		if d.KeysLost && inWindow && counts {
			return Seq(d.From), true
		}
	}
	return 0, false
}

// UseSavedKeys lets the lookup l find the unique keys that were saved from dropped records. It returns the highest ts
// of any keys lost to corruption, and a function that reports whether the saved keys are still unchanged.
func (internalAPI) UseSavedKeys(of interface{ Snapshot() (*Snapshot, error) }, fields string,
	l *savedkeys.Lookup) (lost int64, current func() bool, _ error) {
	current = func() bool { return false }
	if watched, ok := of.(interface{ watchKeys() func() bool }); ok {
		current = watched.watchKeys()
	}
	snap, err := of.Snapshot()
	if err != nil {
		return 0, nil, err
	}
	defer snap.Close()
	place := snap.gone.keyPlace()
	snap.onlyLocal()
	var damage error
	err = place.Visit(func(f *savedkeys.File) error {
		r := f.Declare(savedkeys.Window{Fields: fields})
		lost = savedkeys.Never
		if f.Damaged { // report lost keys here too, for a producer that started before the damage was found
			snap.countAllUnsaved(r)
			lost = r.Gaps.Add(f.Inherited).Latest()
		}
		damage = l.Use(place, r.Runs)
		return damage
	})
	if errors.Is(damage, ErrCorrupt) && errors.Is(err, damage) { // go on: only lookups in the corrupt file fail
		err = nil
	}
	return lost, current, err
}

func (s *Stream) watchKeys() (unchanged func() bool) {
	seen := s.keys.changes.Load()
	return func() bool { return s.keys.changes.Load() == seen }
}

// watchKeys returns a function that reports whether the saved unique keys are unchanged since this call. It checks the
// writer's change counter in the cursors file. Cluster nodes use it, as do readers of another process's partitions.
func (r *Reader) watchKeys() (unchanged func() bool) {
	poll := func() (_ [3]uint64, valid bool) {
		r.mu.Lock()
		defer r.mu.Unlock()
		state, err := r.pollCursors()
		return [3]uint64{state.page, state.cursor.Generation, state.changes}, err == nil
	}
	seen, wasValid := poll()
	return func() bool {
		now, valid := poll()
		return wasValid && valid && now == seen
	}
}
