package cluster

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// unmount leaves an empty directory in place of dir. mount fails if anything was made in it.
func (b *bench) unmount(dir string) (mount func()) {
	b.ok(errors.Join(os.Rename(dir, dir+".away"), os.Mkdir(dir, 0o750)))
	return func() { b.ok(errors.Join(os.Remove(dir), os.Rename(dir+".away", dir))) }
}

func TestTierWaitsForItsShare(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newBenchWith(t, 3, nil, withTier)
	s := b.dirBucket()
	b.tieredOrders(s)
	b.keep("orders", keepOne)
	b.awaitDropped("orders", 128)
	mount := b.unmount(strings.TrimPrefix(s.URL, "file://"))
	b.append("orders", 3, records(200, 100))
	b.ok(b.leader().Create(b.ctx, "others", smallOrders))
	upload := func(n *Node) error {
		_, err := tierAPI.UploadTier(b.ctx, n, "orders")
		return err
	}
	b.is(b.atLeader(upload), tier.ErrUnavailable)
	for _, name := range []string{"orders", "others"} {
		b.is(b.atLeader(func(n *Node) error { return tierAPI.SetTier(b.ctx, n, name, s.String()) }), tier.ErrUnavailable)
	}
	for i := range b.nodes {
		b.stop(i)
		b.start(i)
	}
	b.is(b.atLeader(upload), tier.ErrUnavailable)
	mount()
	b.awaitDropped("orders", 192)
	b.equal(b.values(b.leader(), "orders"), upTo(300))
}

func TestTierStartsAfreshOnRequest(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 1, nil, withTier)
	s := b.dirBucket()
	b.tieredOrders(s)
	b.awaitStats(b.leader(), "an upload", func(s stream.TierStats) bool { return s.EndSeq == 192 })
	b.unmount(strings.TrimPrefix(s.URL, "file://"))
	_, err := RequestTier(b.ctx, filepath.Join(b.dirs[0], "orders"),
		TierRequest{Action: SetTier, Settings: s.String(), Afresh: true})
	b.ok(err)
	r, err := tierAPI.UploadTier(b.ctx, b.leader(), "orders")
	b.ok(err)
	b.equal(r.End, uint64(192))
}

func TestBackupNoticesAnEmptyDestination(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newOrdersBench(t, 1, func(*Options) {})
	dest := t.TempDir()
	_, err := backUp(b.ctx, b.dirs[0], dest)
	b.ok(err)
	b.unmount(dest)
	for range 2 {
		_, err = backUp(b.ctx, b.dirs[0], dest)
		b.is(err, stream.ErrNotFound)
	}
	_, err = BackupWith(b.ctx, b.dirs[0], dest, BackupOptions{StartOver: true})
	b.ok(err)
	_, err = backUp(b.ctx, b.dirs[0], dest)
	b.ok(err)
}
