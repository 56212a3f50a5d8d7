package replay

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"time"

	"example.com/ledger/internal/disk"
	"example.com/ledger/stream"
)

// Three snapshots are kept: the newest, the one before it, and the newest of the previous version. Nothing is written,
// removed or released before the state has made all stored outputs again, so a program that fails to do so leaves
// everything that its predecessor needs.

// A keeper is the part of a runner that knows the snapshots.
type keeper struct {
	shelf   shelf // where they are written; nil if nowhere
	dirLock io.Closer
	found   []*entry // at the start

	newest       *entry     // of this version, on the shelf; may be nil
	otherVersion *entry     // may be nil
	fallback     stream.Seq // where a run would begin without the next snapshot
	unsaved      bool       // the shelf lacks the state with which this run began
	upgrading    bool       // the inputs of otherVersion are still to be held
	rollbackEnds time.Time  // of that hold, if there is one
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
	}
	if r.Snapshots == nil {
		return nil
	}
	records, err := openOutput(ctx, r.Snapshots, r.Logger, !r.verifying)
	if err != nil {
		return err
	}
	r.shelf = &streamShelf{output: records}
	listed, err := r.shelf.list(ctx, false)
	r.found = append(r.found, listed...)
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
	r.unsaved = r.newest == nil && (restored != nil || r.Start != nil)
	oldest := r.next.Seq
	for _, e := range r.found {
		if e.useless {
			continue
		}
		oldest = min(oldest, e.next)
		if e.version() != r.Version && (r.otherVersion == nil || e.next >= r.otherVersion.next) {
			r.otherVersion = e
		}
	}
	if r.otherVersion != nil {
		r.upgrading = r.newest == nil || r.newest.next < r.otherVersion.next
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

// proven reports whether the state has come as far as any program before it, or there is no snapshot to lose.
func (r *runner[In, Out]) proven() bool {
	if !slices.ContainsFunc(r.found, func(e *entry) bool { return !e.useless }) && r.Start == nil {
		return true
	}
	if r.otherVersion != nil && r.next.Seq < min(r.otherVersion.next, r.end) {
		return false
	}
	return r.output == nil || r.output.next >= r.output.end
}

// save writes a snapshot if the state is new and proven, and then releases the inputs before the previous one.
func (r *runner[In, Out]) save(ctx context.Context) (err error) {
	r.saved = r.next.Seq
	if r.shelf == nil || r.verifying || r.next.Seq == r.fallback && !r.unsaved || !r.proven() {
		return nil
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
	keep := []*entry{r.newest, r.otherVersion}
	keep = slices.DeleteFunc(keep, func(e *entry) bool { return e == nil || !r.isOnShelf(e) })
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
