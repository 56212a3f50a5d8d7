package cluster

import (
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/engine/migrate"
	"example.com/ledger/internal/host/dirbackup"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
)

func TestBackupRefusesDestinationUnchanged(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newOrdersBench(t, 2, func(o *Options) { o.CheckpointBytes = 1 << 30 })
	dest := t.TempDir()
	_, err := backUp(b.ctx, b.dirs[1], dest)
	b.ok(err)
	b.append("orders", 2, records(70, 5))
	_, err = backUp(b.ctx, b.dirs[0], dest)
	b.ok(err)

	_, err = BackupWith(b.ctx, b.dirs[1], dest, BackupOptions{Stale: true}) // its checkpoint is older
	b.is(err, stream.ErrExists)
	b.ok(checkFinished(disk.OS(), dest))

	_, err = backUp(b.ctx, b.dirs[0], b.dirs[1])
	b.is(err, stream.ErrExists)
	b.ok(checkFinished(disk.OS(), b.dirs[1]))

	other, err := lockDest(disk.OS(), dest)
	b.ok(err)
	_, err = backUp(b.ctx, b.dirs[0], dest)
	b.is(err, stream.ErrLocked)
	b.stop(1)
	_, err = backUp(b.ctx, b.dirs[1], dest)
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
	_, err = backUp(b.ctx, b.dirs[0], dest)
	b.ok(err)
	b.ok(checkFinished(disk.OS(), dest))
}

func TestBackupBelongsToOneCluster(t *testing.T) {
	t.Parallel()
	b, drill := newOrdersBench(t, 1, func(*Options) {}), newBench(t, 0)
	dest := t.TempDir()
	_, err := backUp(b.ctx, b.dirs[0], dest)
	b.ok(err)
	b.ok(dirbackup.Restore(b.ctx, dest, filepath.Join(drill.root, "node0")))
	drill.join()
	_, err = backUp(b.ctx, drill.dirs[0], dest)
	b.is(err, backup.ErrNotOwner)
	_, err = backUp(b.ctx, b.dirs[0], dest)
	b.ok(err)

	for _, adopt := range []bool{true, false} {
		_, err = BackupWith(b.ctx, drill.dirs[0], dest, BackupOptions{Adopt: adopt})
		b.ok(err)
	}
	_, err = backUp(b.ctx, b.dirs[0], dest)
	b.is(err, backup.ErrNotOwner)
}

func TestWaitingBackupHasTheNewStream(t *testing.T) {
	t.Parallel()
	b := newOrdersBench(t, 1, func(*Options) {})
	dest := t.TempDir()
	endRestore, err := backup.BeginWriting(b.ctx, dest, nil)
	b.ok(err)
	b.ok(os.Mkdir(filepath.Join(dest, replayDir), 0o700))
	var r BackupReport
	done := make(chan error)
	go func() {
		var err error
		r, err = backUp(b.ctx, b.dirs[0], dest)
		done <- err
	}()
	poll.Until(t, "the backup has its checkpoint", func() bool { // it then removes that folder
		_, err := os.Stat(filepath.Join(dest, replayDir))
		return err != nil
	})
	b.ok(b.leader().Create(b.ctx, "late", smallOrders))
	endRestore()
	b.ok(<-done)
	_, copied := r.Streams["late"]
	b.equal(copied, true)
}

func TestNodesStreamIsNotCopiedAlone(t *testing.T) {
	t.Parallel()
	b := newOrdersBench(t, 1, func(*Options) {})
	b.ok(b.leader().CreatePartitions(b.ctx, "fills", smallOrders, 2, "n"))
	orders, fills, dest := filepath.Join(b.dirs[0], "orders"), filepath.Join(b.dirs[0], "fills"), t.TempDir()
	_, err := stream.Backup(b.ctx, orders, filepath.Join(dest, "a"))
	b.is(err, stream.ErrOption)
	_, err = partition.BackupWith(b.ctx, fills, filepath.Join(dest, "b"), stream.BackupOptions{})
	b.is(err, stream.ErrOption)
	_, err = migrate.Run(b.ctx, orders, filepath.Join(dest, "c"), migrate.Options{})
	b.is(err, stream.ErrOption)
	_, err = partition.Migrate(b.ctx, fills, filepath.Join(dest, "d"), migrate.Options{})
	b.is(err, stream.ErrOption)
}
