package stream

import (
	"errors"
	"iter"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/savedkeys"
)

// SavedKeys returns the snapshot's view of the unique keys of dropped records.
//
// Not public: the view gives access to the stream's files.
func (internalAPI) SavedKeys(snap *Snapshot) savedkeys.View { return snap.savedKeys() }

func (snap *Snapshot) savedKeys() savedkeys.View {
	return savedkeys.View{Place: snap.gone.keyPlace(), Drops: snap.v.drops, End: snap.end, Unit: snap.s.Unit(),
		Source: gapSource{snap}}
}

// A gapSource adapts a snapshot to savedkeys.GapSource.
type gapSource struct{ snap *Snapshot }

func (s gapSource) Gone(from uint64) iter.Seq[metafile.Drop] {
	return func(yield func(metafile.Drop) bool) {
		for gap := range s.snap.goneFrom(Seq(from)) {
			if !yield(metafile.Drop{From: uint64(gap.From), To: uint64(gap.To), Reason: gap.Reason}) {
				return
			}
		}
	}
}

func (s gapSource) Latest(gap metafile.Drop) int64 {
	return s.snap.latestIn(&DroppedError{From: Seq(gap.From), To: Seq(gap.To), Reason: gap.Reason})
}

// UseSavedKeys lets the lookup l find the unique keys that were saved from dropped records. It returns the highest ts
// of any keys lost to corruption, and a function that reports whether the saved keys are still unchanged.
//
// Not public: l holds open files of keys, in an internal format.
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
			snap.savedKeys().CountAllUnsaved(r)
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
