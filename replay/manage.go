package replay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/stream"
)

// A Snapshot describes a stored state.
type Snapshot struct {
	ID      string // for ReadSnapshot and DiscardSnapshot
	Version uint32 // Options.Version of the program that wrote it
	Status  SnapshotStatus
	Input   stream.Seq // the next input to apply
	Output  stream.Seq // the number of the next output; 0 if it is corrupt
	Size    int        // of the state, in bytes; 0 if it is corrupt
}

// A SnapshotStatus tells what a start would do with a snapshot, provided that it fits the streams.
type SnapshotStatus string

// The statuses.
const (
	// SnapshotCurrent is the state of the last successful start, or the newest intact one before it.
	SnapshotCurrent SnapshotStatus = "current"
	// SnapshotGuessed takes the place of SnapshotCurrent if another version has a snapshot at the same input, and the
	// order of the two was not recorded.
	SnapshotGuessed SnapshotStatus = "guessed"
	// SnapshotOlder serves a rollback, or stands in for a newer snapshot that cannot be used.
	SnapshotOlder SnapshotStatus = "older"
	// SnapshotAbandoned is from a version that was rolled back. No start uses it.
	SnapshotAbandoned SnapshotStatus = "abandoned"
	// SnapshotCorrupt cannot be read.
	SnapshotCorrupt SnapshotStatus = "corrupt"
)

// ListSnapshots returns the snapshots that are kept in o.Snapshots or, without that, in o.Dir, in the order of writing.
// It reads each one to check it, and is safe beside the running service. The other options have no effect.
func ListSnapshots(ctx context.Context, o Options) ([]Snapshot, error) {
	_, entries, err := openShelf(ctx, o, false)
	if err != nil {
		return nil, err
	}
	var list []Snapshot
	hasCurrent := false
	for _, e := range slices.Backward(entries) {
		s, err := e.load(ctx)
		status := SnapshotOlder
		switch {
		case errors.Is(err, fs.ErrNotExist): // the service has removed it meanwhile
			continue
		case errors.Is(err, errCorrupt):
			status, e.useless = SnapshotCorrupt, true
		case err != nil:
			return nil, fmt.Errorf("replay: load %s: %w", e.name, err)
		case e.abandoned:
			status = SnapshotAbandoned
		case hasCurrent:
		case rivalOf(e, entries) != nil:
			status, hasCurrent = SnapshotGuessed, true
		default:
			status, hasCurrent = SnapshotCurrent, true
		}
		list = append(list, Snapshot{ID: e.id, Version: e.version(), Status: status, Input: e.next,
			Output: s.output.Seq, Size: len(s.state)})
	}
	slices.Reverse(list)
	return list, nil
}

// ReadSnapshot returns the state and the position of a snapshot of ListSnapshots, as Options.Start takes them. The state
// is in the encoding of the snapshot's version. Errors: stream.ErrNotFound, stream.ErrCorrupt.
func ReadSnapshot(ctx context.Context, o Options, id string) (Start, error) {
	_, entries, err := openShelf(ctx, o, false)
	if err != nil {
		return Start{}, err
	}
	e, err := findEntry(entries, id)
	if err != nil {
		return Start{}, err
	}
	s, err := e.load(ctx)
	if err != nil {
		return Start{}, fmt.Errorf("replay: load %s: %w", e.name, err)
	}
	return Start{State: s.state, Input: s.input.Seq, Output: s.output.Seq}, nil
}

// DiscardSnapshot withdraws a snapshot of ListSnapshots for good, so that no start uses it. It does not change the state
// of a service that is running, whose next snapshot becomes the current one.
//
// Errors: stream.ErrNotFound; stream.ErrOption for the last snapshot that a start could use; stream.ErrLocked while
// a service uses Dir or writes the stream's directory.
func DiscardSnapshot(ctx context.Context, o Options, id string) error {
	if o.Snapshots == nil && o.Dir != "" {
		lock, err := disk.OS().Lock(filepath.Clean(o.Dir))
		if err != nil {
			return fmt.Errorf("replay: snapshots: %w", err)
		}
		defer func() { _ = lock.Close() }() // the lock is released even after an error
	}
	from, entries, err := openShelf(ctx, o, true)
	if err != nil {
		return err
	}
	e, err := findEntry(entries, id)
	if err != nil {
		return err
	}
	if err := checkNotLast(ctx, e, entries); err != nil {
		return err
	}
	if err := from.discard(ctx, e); err != nil {
		return fmt.Errorf("replay: discard %s: %w", e.name, err)
	}
	return nil
}

// checkNotLast fails if e is the only snapshot that a start could use.
func checkNotLast(ctx context.Context, e *entry, entries []*entry) error {
	last := false
	for _, other := range slices.Backward(entries) {
		_, err := other.load(ctx)
		switch {
		case other.abandoned, errors.Is(err, errCorrupt):
		case err != nil:
			return fmt.Errorf("replay: load %s: %w", other.name, err)
		case other != e:
			return nil
		default:
			last = true
		}
	}
	if last {
		return fmt.Errorf("%w: %s is the last usable snapshot; to begin with another state, set Options.Start",
			stream.ErrOption, e.name)
	}
	return nil
}

// openShelf returns the shelf that a run with o would write to, and its snapshots.
func openShelf(ctx context.Context, o Options, writes bool) (from shelf, entries []*entry, err error) {
	switch {
	case o.Snapshots != nil:
		if err := checkSnapshots(o.Snapshots); err != nil {
			return nil, nil, err
		}
		records, err := openOutput(ctx, o.Snapshots, cmp.Or(o.Logger, slog.Default()), writes)
		if err != nil {
			return nil, nil, err
		}
		from = &streamShelf{output: records}
	case o.Dir != "":
		from = dirShelf{disk.OS(), filepath.Clean(o.Dir)}
	default:
		return nil, nil, fmt.Errorf("%w: snapshots need Options.Snapshots or Options.Dir", stream.ErrOption)
	}
	if entries, err = from.list(ctx, false); err != nil {
		return nil, nil, fmt.Errorf("replay: snapshots: %w", err)
	}
	return from, standing(entries), nil
}

func findEntry(entries []*entry, id string) (*entry, error) {
	i := slices.IndexFunc(entries, func(e *entry) bool { return e.id == id })
	if i < 0 {
		return nil, fmt.Errorf("%w: no snapshot has the ID %.80q", stream.ErrNotFound, id)
	}
	return entries[i], nil
}
