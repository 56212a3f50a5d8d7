package cluster

import (
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/stream"
)

func TestBackupRefusesDestinationUnchanged(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newOrdersBench(t, 2, func(o *Options) { o.CheckpointBytes = 1 << 30 })
	dest := t.TempDir()
	_, err := Backup(b.ctx, b.dirs[1], dest)
	b.ok(err)
	b.append("orders", 2, records(70, 5))
	_, err = Backup(b.ctx, b.dirs[0], dest)
	b.ok(err)

	_, err = BackupWith(b.ctx, b.dirs[1], dest, BackupOptions{Stale: true}) // its checkpoint is older
	b.is(err, stream.ErrExists)
	b.ok(checkFinished(disk.OS(), dest))

	_, err = Backup(b.ctx, b.dirs[0], b.dirs[1])
	b.is(err, stream.ErrExists)
	b.ok(checkFinished(disk.OS(), b.dirs[1]))

	other, err := lockDest(disk.OS(), dest)
	b.ok(err)
	_, err = Backup(b.ctx, b.dirs[0], dest)
	b.is(err, stream.ErrLocked)
	b.stop(1)
	_, err = Backup(b.ctx, b.dirs[1], dest)
	b.is(err, stream.ErrLocked)
	b.ok(other.Close())
	b.start(1) // the refused backup has released the node's lock
}

func TestBackupInterruptedDuringReplay(t *testing.T) {
	t.Parallel()
	b := newOrdersBench(t, 1, func(*Options) {})
	dest := t.TempDir()
	b.ok(os.MkdirAll(filepath.Join(dest, replayDir, "orders"), 0o750))
	_, err := Create(dest, Options{Listen: "127.0.0.1:0"})
	b.is(err, ErrExists)
	_, err = Backup(b.ctx, b.dirs[0], dest)
	b.ok(err)
	b.ok(checkFinished(disk.OS(), dest))
}
