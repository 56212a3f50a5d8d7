package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"strings"
	"time"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/wait"
)

// A backup asks a running node for a current checkpoint by creating an empty file with this prefix
// next to the checkpoint. The node removes the file when the checkpoint is on disk. Unlike the
// node's port this needs no certificate, and unlike a socket it leaves the directory copyable.
const requestPrefix = "backup-request."

const requestsEvery = 250 * time.Millisecond

// awaitCheckpoint returns when the checkpoint in root has everything that was acknowledged before the
// call. If the node is not running, it returns the directory's lock instead.
func awaitCheckpoint(ctx context.Context, fsys disk.FS, root string, limit time.Duration) (io.Closer, error) {
	dir := filepath.Join(root, nodeDir)
	if lock, err := fsys.Lock(dir); !errors.Is(err, disk.ErrLocked) {
		return lock, err
	}
	path := filepath.Join(dir, requestPrefix+randomID())
	f, err := fsys.Create(path)
	if err != nil {
		return nil, fmt.Errorf("%w: cannot ask the running node for a checkpoint: %w", ErrStale, err)
	}
	defer func() { _ = fsys.Remove(path) }()
	if err := f.Close(); err != nil {
		return nil, err
	}
	for deadline := time.Now().Add(limit); time.Now().Before(deadline); {
		if wait.Sleep(ctx, requestsEvery/10) != nil {
			return nil, ctx.Err()
		}
		if _, err := fsys.Stat(path); errors.Is(err, fs.ErrNotExist) {
			return nil, nil
		}
		if lock, err := fsys.Lock(dir); !errors.Is(err, disk.ErrLocked) {
			return lock, err
		}
	}
	return nil, fmt.Errorf("%w: the node in %s did not confirm within %v that it has everything acknowledged: "+
		"it has no quorum, or is still catching up", ErrStale, root, limit)
}

// backups is a running node's part in a backup: it writes a current checkpoint on request. Backup does the copying,
// usually in another process, so the only state is the request files.
//
// The goroutine of serveRequests runs it. It has no lock, and takes engine.mu to read the checkpoint's index.
type backups struct {
	node backupNode
	fsys disk.FS
}

// A backupNode is the part of a Node that backups uses.
type backupNode interface {
	current(ctx context.Context) (*engine, error)
	Barrier(ctx context.Context) error
}

// answer answers the requests among the entries of dir with one checkpoint.
func (b *backups) answer(ctx context.Context, dir string, entries []disk.Entry) {
	var requests []string
	for _, e := range entries {
		if strings.HasPrefix(e.Name, requestPrefix) {
			requests = append(requests, filepath.Join(dir, e.Name))
		}
	}
	if len(requests) == 0 || b.checkpointNow(ctx) != nil {
		return
	}
	for _, path := range requests {
		_ = b.fsys.Remove(path) // the backup may have given up
	}
}

// checkpointNow returns when a checkpoint on disk has everything that was acknowledged before.
func (b *backups) checkpointNow(ctx context.Context) error {
	e, err := b.node.current(ctx)
	if err == nil {
		err = b.node.Barrier(wait.ForClient(e.ctx)) // tier commands are next in line
	}
	if err != nil {
		return err
	}
	want := e.seen.index()
	for begun := false; e.ctx.Err() == nil; pause(e.ctx, requestsEvery/50) {
		e.mu.Lock()
		saved := e.core.Checkpoint().Index
		e.mu.Unlock()
		if saved >= want {
			return nil
		}
		if begun {
			continue
		}
		_ = e.look(e.ctx, func(*state.State) error { // it fails only when the engine ends, and with it the loop
			begun = !e.applier.changing
			e.applier.checkpoint(true)
			return nil
		})
	}
	return e.ctx.Err()
}
