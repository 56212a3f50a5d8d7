package stream

import (
	"errors"
	"slices"

	"example.com/ledger/internal/format/savedkeys"
)

// startMerging merges the files of saved keys in a goroutine, so that no drop waits. The caller holds keys.mu.
func (k *keySaver) startMerging() {
	if k.merging {
		return
	}
	k.merging = true
	k.start(func() {
		k.mu.Lock()
		defer k.mu.Unlock()
		err := k.merge()
		outcome := failure(EventRetained, "the saved keys could not be merged; the next drop retries", err)
		k.s.noteOutcome(jobKeys, outcome)
		k.merging = false
	})
}

// await blocks until no merge of key files is running. Close waits for the merge instead of cancelling it, because
// short-lived writers such as commands would otherwise never finish a merge, and the files would pile up.
func (k *keySaver) await() {
	k.mu.Lock()
	merging := k.merging
	k.mu.Unlock()
	if merging {
		k.wait()
	}
}

// merge merges the key files that are due, and removes files that keys.json omits. The caller holds keys.mu.
func (k *keySaver) merge() error {
	place := k.s.gone.keyPlace()
	for {
		f, err := place.Read()
		if err != nil || f.Unreadable || f.IsZero() {
			return err
		}
		if err := place.Sweep(f); err != nil {
			return err
		}
		window, runs := k.dueRuns(f)
		if runs == nil {
			return nil
		}
		if err := k.mergeRuns(window, runs); err != nil {
			return err
		}
	}
}

// dueRuns returns the next key files (runs) to merge, or nil. It skips a merge that would leave little free disk space.
func (k *keySaver) dueRuns(f *savedkeys.File) (savedkeys.Window, []savedkeys.Run) {
	s := k.s
	isCorrupt := func(run savedkeys.Run) bool { return slices.Contains(k.corrupt, run.ID) }
	for _, r := range f.Rules {
		runs := savedkeys.Due(slices.DeleteFunc(r.Runs, isCorrupt), r.Window, k.now)
		if runs == nil {
			continue
		}
		needed := lowDiskBelow(s.Info())
		for _, run := range runs {
			needed += 2 * run.Size()
		}
		if free, err := s.fsys.Free(s.dir); err != nil || free > needed {
			return r.Window, runs
		}
	}
	return savedkeys.Window{}, nil
}

// mergeRuns merges runs into a single run. It releases keys.mu while it writes, so that no drop waits for the merge.
//
// The input files are safe to read without the lock, because they never change and only this goroutine removes them.
// But keys.json can change: a drop can add runs and unlist expired runs, and a producer can declare a longer window,
// which may need keys that the merge has discarded as expired. So mergeRuns reads keys.json again, and uses the merged
// run only if the window is the same and all inputs are still listed.
//
// Replacing keys.json is the commit point. A crash before it leaves the merged run unlisted, and a crash after it
// leaves the inputs unlisted. The next sweep removes all unlisted runs, including a result that was not used.
func (k *keySaver) mergeRuns(w savedkeys.Window, runs []savedkeys.Run) error {
	place, expired, gone := k.s.gone.keyPlace(), w.Expired(k.now), int64(savedkeys.Never)
	k.mu.Unlock()
	merged, err := place.Merge(place, runs, func(key savedkeys.Key) (savedkeys.Key, bool) {
		if key.Time <= expired {
			gone = max(gone, key.Time)
		}
		return key, key.Time > expired
	})
	k.mu.Lock()
	for _, run := range runs {
		if errors.Is(err, ErrCorrupt) && errors.Is(place.Check(run), ErrCorrupt) {
			k.corrupt = append(k.corrupt, run.ID)
		}
	}
	if err != nil {
		return err
	}
	f, err := place.Read()
	if err != nil {
		return err
	}
	r := f.Rule(w.Fields)
	if r == nil || r.Window != w || !f.ListsAll(runs) { // a drop or a longer window has made the result stale
		return nil
	}
	r.Remove(runs...)
	r.Add(merged)
	r.Gaps.Gone = max(r.Gaps.Gone, gone)
	return k.write(f)
}
