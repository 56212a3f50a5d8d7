package contents

// This file has what stands in the way of a backup: another job, or a copy that it must not change.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"time"

	"example.com/ledger/internal/disk"
)

var (
	// ErrRefused matches the errors of a backup that name their own remedy.
	ErrRefused = errors.New("the backup is refused")
	// ErrContinued matches the refusal of a source whose history the copy has continued in another directory.
	ErrContinued = errors.New("the copy continues the history of the source")
)

// Refuse returns an error with that text, which matches ErrRefused and the kinds.
func Refuse(text string, kinds ...error) error {
	return disk.Sentinel(text, errors.Join(ErrRefused, errors.Join(kinds...)))
}

// Lock locks the copy of one stream or set for a backup.
func Lock(fsys disk.FS, dir string) (io.Closer, error) {
	lock, err := disk.LockStream(fsys, dir)
	if errors.Is(err, disk.ErrLocked) && !Opened(fsys, dir) {
		return nil, Refuse("another backup to "+dir+" is running; try again when it has ended", err)
	}
	return lock, err
}

// Turn is the folder that the jobs lock which write or read the backup of a directory. The backup's own lock is not
// used, because a server would hold that for ever.
const Turn = ".turn"

const turnPoll = 100 * time.Millisecond

// BeginWriting waits until no other backup or restore uses a backup, and keeps those waiting until end is called. It
// calls note if it has to wait. The backup's directory must exist.
func BeginWriting(ctx context.Context, backup string, note func(string)) (end func(), _ error) {
	if err := makeDir(disk.OS(), filepath.Join(backup, Turn)); err != nil {
		return nil, err
	}
	return awaitTurn(ctx, backup, disk.OS().Lock, note)
}

// BeginReading is BeginWriting for a restore. Restores do not wait for each other, so a drill delays no real restore.
func BeginReading(ctx context.Context, backup string, note func(string)) (end func(), _ error) {
	return awaitTurn(ctx, backup, disk.LockShared, note)
}

// awaitTurn continues without the lock if the backup cannot be locked, as on some read-only media.
func awaitTurn(ctx context.Context, backup string, tryLock func(dir string) (io.Closer, error),
	note func(string)) (end func(), _ error) {
	for told := false; ; told = true {
		lock, err := tryLock(filepath.Join(backup, Turn))
		if err == nil {
			return func() { _ = lock.Close() }, nil // nothing was written through it
		}
		if !errors.Is(err, disk.ErrLocked) {
			return func() {}, nil
		}
		if !told {
			note(fmt.Sprintf("another backup or restore is running in %s: waiting until it has ended", backup))
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(turnPoll):
		}
	}
}
