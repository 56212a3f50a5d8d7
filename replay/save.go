package replay

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/stream"
)

// The current state is that of the snapshot that was written last. So a run that begins with any other state writes a
// snapshot as soon as its start has succeeded, even without a new input.
//
// Three snapshots are kept: the newest, the one before it, and the newest of the previous version. Nothing is written,
// removed or released before the state has made all stored outputs again, so a program that fails to do so leaves
// everything that its predecessor needs.

// A keeper is the part of a runner that knows the snapshots.
type keeper struct {
	shelf   shelf // where they are written; nil if nowhere
	dirLock io.Closer
	found   []*entry // at the start, in the order of writing

	newest          *entry     // of this version, on the shelf; may be nil
	previousVersion *entry     // may be nil
	fallback        stream.Seq // where a run would begin without the next snapshot
	unsaved         bool       // the state with which this run began is not the current one on the shelf
	upgrading       bool       // the inputs of previousVersion are still to be held
	rollbackEnds    time.Time  // of that hold, if there is one

	reached    stream.Seq                  // by the current state at the start
	endAtStart stream.Seq                  // of the input
	undoHold   func(context.Context) error // nil unless the start has changed the hold
}

func (r *runner[In, Out]) openShelves(ctx context.Context, fsys disk.FS) (err error) {
	r.found = nil
	if r.Dir != "" {
		dir := dirShelf{fsys, filepath.Clean(r.Dir)}
		if r.dirLock == nil && r.Snapshots == nil && !r.verifying {
			lock, err := dir.lock()
			if err != nil {
				return err
			}
			r.dirLock = lock
		}
		r.shelf = dir
		if r.found, err = dir.list(ctx, false); err != nil {
			return err
		}
		r.found = standing(r.found)
	}
	if r.Snapshots == nil {
		return nil
	}
	records, err := openOutput(ctx, r.Snapshots, r.Logger, !r.verifying)
	if err != nil {
		return err
	}
	r.shelf = &streamShelf{output: records, turn: r.turn}
	listed, err := r.shelf.list(ctx, false)
	inDir, inStream := r.found, standing(listed)
	r.found = slices.Concat(inDir, inStream)
	if len(inDir) > 0 && len(inStream) > 0 && inDir[len(inDir)-1].next > inStream[len(inStream)-1].next {
		r.found = slices.Concat(inStream, inDir) // the program has since run with Dir alone
	}
	r.found = standing(r.found)
	return err
}

func (k *keeper) unlockDir() {
	if k.dirLock != nil {
		_ = k.dirLock.Close() // the lock is released even after an error
	}
}

// beginKeeping decides which snapshots stay, and holds the inputs that this run needs. restored may be nil.
func (r *runner[In, Out]) beginKeeping(ctx context.Context, restored *entry) error {
	r.fallback = r.next.Seq
	if restored != nil && restored.version() == r.Version && r.isOnShelf(restored) {
		r.newest = restored
	}
	if n := len(r.found); n > 0 {
		r.unsaved = r.unsaved || r.newest != r.found[n-1]
	} else {
		// The first snapshot in a stream tells backups and buckets which streams follow from which.
		r.unsaved = r.Start != nil || r.Snapshots != nil
	}
	oldest := r.next.Seq
	for _, e := range r.found {
		if e.useless || e.abandoned {
			continue
		}
		oldest, r.reached = min(oldest, e.next), e.next
		if e.version() < r.Version {
			r.previousVersion = e
		}
	}
	if r.previousVersion != nil {
		r.upgrading = slices.Index(r.found, r.newest) < slices.Index(r.found, r.previousVersion)
	}
	if slices.ContainsFunc(r.found, func(e *entry) bool { return e.version() != r.Version }) {
		if err := r.findRollback(ctx); err != nil {
			return err
		}
	}
	return r.holdAtStart(ctx, oldest)
}

// isOnShelf tells a snapshot in a Dir that is only read from the others.
func (r *runner[In, Out]) isOnShelf(e *entry) bool {
	_, inStream := e.shelf.(*streamShelf)
	return inStream == (r.Snapshots != nil)
}

// proven reports whether the state has come as far as the program before it.
func (r *runner[In, Out]) proven() bool {
	if r.next.Seq < min(r.reached, r.end) {
		return false
	}
	return r.output == nil || r.output.next >= r.output.end
}

// saveIfDue writes a snapshot after Options.Every inputs, and when the start succeeds with a state that is not the
// current one.
func (r *runner[In, Out]) saveIfDue(ctx context.Context) error {
	if int(r.next.Seq-r.saved) >= r.Every {
		return r.save(ctx)
	}
	appended := r.output != nil && r.output.appended
	if r.started.Load() || !r.proven() {
		return nil
	}
	if r.next.Seq < r.endAtStart && !appended { // an input that was waiting may still show the state to be wrong
		return nil
	}
	if r.unsaved {
		return r.save(ctx)
	}
	r.started.Store(true)
	return nil
}

// save writes a snapshot if the state is new and proven, and then releases the inputs before the previous one.
func (r *runner[In, Out]) save(ctx context.Context) (err error) {
	r.saved = r.next.Seq
	if r.verifying || !r.proven() {
		return nil
	}
	r.started.Store(true)
	if r.shelf == nil || r.next.Seq == r.fallback && !r.unsaved {
		return nil
	}
	if err := r.turn.confirm(ctx); err != nil {
		return err
	}
	if err := r.holdForRollback(ctx); err != nil {
		return err
	}
	s := snapshot{version: r.Version, input: r.next}
	if r.output != nil {
		s.output, err = r.output.durable(ctx)
	}
	if err == nil {
		s.state, err = r.state.MarshalBinary()
	}
	keep := []*entry{r.newest, r.previousVersion}
	keep = slices.DeleteFunc(keep, func(e *entry) bool { return e == nil || e.discarded || !r.isOnShelf(e) })
	if err == nil {
		r.newest, err = r.shelf.write(ctx, s, keep)
	}
	if err != nil {
		return fmt.Errorf("replay: write the snapshot before input %d: %w", r.next.Seq, err)
	}
	previous := r.fallback
	r.fallback, r.unsaved = r.next.Seq, false
	return r.hold(ctx, "", previous)
}
