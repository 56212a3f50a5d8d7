package backup

// This file has what stands in the way of a backup: another job, or a copy that it must not change.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/wait"
)

// ErrRefused matches the errors about a backup that name their own remedy.
var ErrRefused = errors.New("the backup is refused")

// Refuse returns an error with that text, which matches ErrRefused and the kinds.
func Refuse(text string, kinds ...error) error {
	return disk.Sentinel(text, errors.Join(ErrRefused, errors.Join(kinds...)))
}

// Lock locks the copy of one stream or set for a backup.
func Lock(fsys disk.FS, dir string) (io.Closer, error) {
	lock, err := disk.LockStream(fsys, dir)
	if errors.Is(err, disk.ErrLocked) && !Opened(fsys, dir) {
		return nil, Refuse("another backup to "+dir+" is running, or a restore or prune of it; try again when that "+
			"has ended", err)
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
	return await(ctx, backup, []string{filepath.Join(backup, Turn)}, disk.OS().Lock, note)
}

// BeginReading is BeginWriting for a restore. Restores do not wait for each other, so a drill delays no real restore.
// The backup may also be the copy of one stream or set.
func BeginReading(ctx context.Context, backup string, note func(string)) (end func(), _ error) {
	fsys := disk.OS()
	store, copies := backup, []string{backup}
	if IsStream(backup) {
		store = storeOf(fsys, backup)
	} else {
		copies = subdirectories(backup)
	}
	locks := []string{filepath.Join(store, Turn)}
	if has(fsys, locks[0]) {
		return await(ctx, backup, locks, disk.LockShared, note)
	}
	for _, dir := range copies { // backups of single streams have only their own locks
		for _, part := range append(subdirectories(dir), dir) {
			if IsCopy(fsys, part) {
				locks = append(locks, part)
			}
		}
	}
	return await(ctx, backup, locks, disk.LockShared, note)
}

// BeginPruning is BeginWriting for Prune, of the copy in dir. It creates nothing, because the disk may be full.
func BeginPruning(ctx context.Context, dir string, note func(string)) (end func(), _ error) {
	turn := filepath.Join(storeOf(disk.OS(), dir), Turn)
	return await(ctx, dir, []string{turn, dir}, disk.OS().Lock, note)
}

func subdirectories(dir string) (paths []string) {
	entries, _ := disk.OS().ReadDir(dir) // the restore reports the error
	for _, e := range entries {
		if e.Dir || e.Link {
			paths = append(paths, filepath.Join(dir, e.Name))
		}
	}
	return paths
}

// await locks the directories of a backup in order. It passes over one that cannot be locked, because it does not
// exist or lies on some read-only medium.
func await(ctx context.Context, backup string, dirs []string, tryLock func(dir string) (io.Closer, error),
	note func(string)) (end func(), _ error) {
	var held []io.Closer
	end = func() {
		for _, lock := range held {
			_ = lock.Close() // nothing was written through it
		}
	}
	told := false
	for len(dirs) > 0 {
		lock, err := tryLock(dirs[0])
		if err == nil {
			held = append(held, lock)
		}
		if !errors.Is(err, disk.ErrLocked) {
			dirs = dirs[1:]
			continue
		}
		if !told {
			note(fmt.Sprintf("another backup or restore is running in %s: waiting until it has ended", backup))
			told = true
		}
		if wait.Sleep(ctx, turnPoll) != nil {
			end()
			return nil, ctx.Err()
		}
	}
	return end, nil
}

// NodeStream returns the refusal to copy the stream of a cluster's node. Its producers are in the cluster's state, so
// after a restore of the copy, each would store its batches again.
func NodeStream(dir string, kind error) error {
	return Refuse(dir+" belongs to a cluster, and a copy of it would lack the producers: use ledgerctl cluster backup",
		kind)
}
