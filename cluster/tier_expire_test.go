package cluster

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/evidence"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// keepDays changes the setting of the stream orders, whose records are from 1970.
func (b *bench) keepDays(s tier.Settings, days int) {
	b.t.Helper()
	s.KeepDays = days
	b.ok(b.atLeader(func(n *Node) error { return tierAPI.SetTier(b.ctx, n, "orders", s.String()) }))
}

// awaitBucket waits until the bucket of the stream orders has the records from first on.
func (b *bench) awaitBucket(first stream.Seq) {
	b.t.Helper()
	b.await("the bucket's floor", func() bool {
		t, _, err := tier.OpenStream(filepath.Join(b.dirs[0], "orders"), tier.Options{})
		b.ok(err)
		status, err := t.Status(b.ctx)
		return err == nil && status.First == first && status.End == 192
	})
}

func (b *bench) upload() error {
	return b.atLeader(func(n *Node) error {
		_, err := tierAPI.UploadTier(b.ctx, n, "orders")
		return err
	})
}

func TestTierExpiryIsTakenBack(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newSignedBench(t, 1, nil, withTier)
	b.add()
	b.signedOrders()
	old, s := b.sign("orders"), b.dirBucket()
	b.keepDays(s, 0)
	b.keep("orders", keepOne)
	b.awaitDropped("orders", 128)
	for range 2 {
		b.keepDays(s, 1)
		b.awaitBucket(192)
		b.keepDays(s, 999_999)
		b.awaitBucket(0)
	}
	b.ok(b.upload())
	b.equal(len(b.audited("orders", evidence.KindReinstate)) >= 2, true)
	restored := filepath.Join(t.TempDir(), "orders")
	b.restore(s, restored)
	b.equal(b.verify(b.dirLog(restored, evidence.Options{})).Verified, uint64(192))
	b.restart(0, b.keys[0]...) // its view of the bucket may be that of an expiry
	b.equal(b.verify(b.log(b.leader(), "orders"), old).Verified, uint64(200))

	b.ok(b.atLeader(func(n *Node) error {
		_, err := tierAPI.ExpireTier(b.ctx, n, "orders", 1)
		return err
	}))
	b.keepDays(s, 0)
	b.ok(b.upload())
	b.awaitBucket(192)
}

func TestTierExpiryLeavesWhatHasJustComeBack(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 1, nil, withTier)
	s := b.dirBucket()
	b.ok(b.leader().Create(b.ctx, "orders", smallOrders))
	rows := records(0, 100)
	schema.PutTime(rows, time.Now().AddDate(0, 0, -10).UnixNano())
	b.append("orders", 1, rows)
	b.keepDays(s, 1)
	b.awaitStats(b.leader(), "the expiry", func(s stream.TierStats) bool { return s.Expired > 0 })
	b.append("orders", 2, records(100, 100)) // older than those that have expired
	b.ok(b.upload())
	b.keepDays(s, 30)
	b.awaitStats(b.leader(), "the records are back", func(s stream.TierStats) bool { return s.Reinstated > 0 })
	b.awaitBucket(0)
}

func TestTierExpiryWaitsForItsLevelToBeTakenBack(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 1, nil, func(o *Options) {
		withTier(o)
		o.level = state.LevelCompressed
	})
	s := b.dirBucket()
	b.tieredOrders(s)
	b.keepDays(s, 1)
	b.awaitBucket(192)
	b.keepDays(s, 0)
	b.is(b.upload(), ErrLevel)
	dropped, err := b.leader().Retain(b.ctx, "orders", keepOne, false, "")
	b.ok(err)
	b.equal(len(dropped), 0)
}

func TestTierOfAMovedNodeIsShortenedAfterAnAdoption(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 1, nil, withTier)
	s := b.dirBucket()
	b.tieredOrders(s)
	b.awaitBucket(0)
	b.stop(0)
	moved := filepath.Join(t.TempDir(), "node")
	b.ok(os.Rename(b.dirs[0], moved))
	b.dirs[0] = moved
	b.start(0)
	b.keepDays(s, 1)
	b.awaitStats(b.leader(), "the expiry is held", func(s stream.TierStats) bool { return s.ExpiryHeld != "" })
	_, err := tierAPI.ExpireTier(b.ctx, b.leader(), "orders", 1)
	b.is(err, tier.ErrFenced)
	b.awaitBucket(0)

	b.ok(tierAPI.AdoptTier(b.ctx, b.leader(), "orders"))
	_, err = RequestTier(b.ctx, filepath.Join(moved, "orders"), TierRequest{Action: ExpireTier, BySettings: true})
	b.ok(err)
	b.awaitBucket(192)
}
