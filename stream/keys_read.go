package stream

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"example.com/ledger/internal/format/savedkeys"
	"example.com/ledger/internal/metafile"
)

// isRetained reports whether retention caused the gap, and no drop in the gap failed to save its keys.
func (snap *Snapshot) isRetained(gap *DroppedError) bool {
	lostKeys := func(d metafile.Drop) bool { return d.KeysLost && d.From < uint64(gap.To) && uint64(gap.From) < d.To }
	return strings.HasPrefix(gap.Reason, metafile.ReasonRetention) && !slices.ContainsFunc(snap.v.drops, lostKeys)
}

// countAllUnsaved records in r the ranges that retention deleted or moved to the bucket without saving keys for r.
func (snap *Snapshot) countAllUnsaved(r *savedkeys.Rule) {
	for _, d := range snap.v.drops {
		gap := &DroppedError{From: Seq(d.From), To: Seq(d.To), Reason: d.Reason}
		switch {
		case r.Counted.Covers(d.From, d.To):
		case tiered(d) && d.MaxTime != 0:
			r.CountUnsaved(d.From, d.To, d.MaxTime)
		case tiered(d) || snap.isRetained(gap):
			r.CountUnsaved(d.From, d.To, snap.latestIn(gap))
		}
	}
}

// MissingKeys is like GoneUntil, but counts only records whose keys in the given fields were not saved.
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
	// The rule's gaps also cover records that are still in the bucket, so cap them at the latest deleted ts.
	gaps = gaps.Add(savedkeys.Gaps{Gone: min(r.Gaps.Gone, retained), Unsaved: min(r.Gaps.Unsaved, retained)})
	if f.Damaged {
		gaps.Gone = max(gaps.Gone, gaps.Unsaved)
	}
	return gaps, nil
}

// KeysAfterBucket returns the sequence number, or 0, from which a search for keys with ts > after can start without
// reading the bucket. Each earlier record has ts <= after, or has its key in these fields saved. before is the latest
// ts of the earlier records whose keys are not saved.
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
		if d.MaxTime == 0 { // as in Drops.Add, assume that an undated drop is no later than the next drop
			undated = max(undated, unsaved)
			continue
		}
		latest, undated = max(latest, unsaved, min(undated, d.MaxTime)), savedkeys.Never
		if latest > after {
			break
		}
		if tiered(d) || d.Reason == metafile.ReasonExpired {
			from, before = Seq(end), latest
		}
	}
	return from, before
}

// FirstWithoutKeys returns the start of the first drop that failed to save its keys and may have had a ts > after. A
// range that was deleted, not tiered, counts only if it starts at least distance records before the end.
func (internalAPI) FirstWithoutKeys(snap *Snapshot, after int64, distance uint64) (_ Seq, found bool) {
	for _, d := range snap.v.drops {
		inWindow := d.MaxTime == 0 || d.MaxTime > after
		counts := tiered(d) || d.From+distance <= snap.end
		if d.KeysLost && inWindow && counts {
			return Seq(d.From), true
		}
	}
	return 0, false
}

// UseSavedKeys makes l search the saved keys of the given fields. lost is the latest ts of the keys that were lost to
// corruption. current reports whether the saved keys are still unchanged, so that l is complete.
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
		if f.Damaged { // producers may have opened before the damage was found
			snap.countAllUnsaved(r)
			lost = r.Gaps.Add(f.Inherited).Latest()
		}
		damage = l.Use(place, r.Runs)
		return damage
	})
	if errors.Is(damage, ErrCorrupt) && errors.Is(err, damage) { // only lookups in the corrupt run will fail
		err = nil
	}
	return lost, current, err
}

func (s *Stream) watchKeys() (unchanged func() bool) {
	seen := s.keys.changes.Load()
	return func() bool { return s.keys.changes.Load() == seen }
}

// watchKeys returns a function that reports whether the saved keys are unchanged, by the writer's change counter in the
// cursors page. Cluster nodes use it, and so do readers of partitions that another process writes.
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
