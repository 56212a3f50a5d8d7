package cluster

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/remote/tierapi"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// shippedOrders is tieredOrders with the active segment in the bucket too.
func (b *bench) shippedOrders() tier.Settings {
	b.t.Helper()
	s := b.dirBucket()
	s.TailSeconds = 5
	b.tieredOrders(s)
	b.awaitStats(b.leader(), "the tail is uploaded", func(s stream.TierStats) bool {
		return s.EndSeq == 192 && s.SafeSeq == 200
	})
	return s
}

func TestTierAdoptionKeepsTheRecoveryPoint(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 1, nil, withTier)
	s := b.shippedOrders()
	b.stop(0)
	b.ok(RecoverAlone(b.dirs[0]))
	b.o.tailUnit *= 1e5 // the worker ships at most once
	b.o.tierEvery *= 1e5
	b.start(0)
	b.awaitStats(b.leader(), "it is fenced", func(s stream.TierStats) bool { return s.Fenced })
	b.ok(tierAPI.AdoptTier(b.ctx, b.leader(), "orders"))
	b.equal(b.restore(s, filepath.Join(t.TempDir(), "orders")).End, stream.Seq(200))
}

// Retention deletes the records of the bucket's tail while the tier is off.
func TestTierResumesAfterAGap(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 1, nil, withTier)
	s := b.shippedOrders()
	b.ok(tierAPI.SetTier(b.ctx, b.leader(), "orders", ""))
	b.append("orders", 3, records(200, 100))
	_, err := b.leader().Retain(b.ctx, "orders", keepOne, false, "")
	b.ok(err)
	b.stop(0)
	b.start(0)
	b.append("orders", 4, records(300, 100))
	b.ok(tierAPI.SetTier(b.ctx, b.leader(), "orders", s.String()))
	r, err := tierAPI.UploadTier(b.ctx, b.leader(), "orders")
	b.ok(err)
	b.equal(r.End, uint64(384))
}

// unmounted makes each node's check find an empty directory, until mounted is set.
type unmounted struct {
	Archiver
	mounted *atomic.Bool
	empty   tier.Settings
}

func (u unmounted) Open(dir, cluster string, pace func(context.Context, int)) tierapi.Bucket {
	return unmountedBucket{u.Archiver.Open(dir, cluster, pace), u}
}

type unmountedBucket struct {
	tierapi.Bucket
	u unmounted
}

func (b unmountedBucket) Check(ctx context.Context, t tierapi.Target) error {
	if !b.u.mounted.Load() {
		t.Settings = b.u.empty.String()
	}
	return b.Bucket.Check(ctx, t)
}

func TestTierKeepsWhatOnlyTheLeaderReaches(t *testing.T) {
	t.Parallel()
	u := unmounted{mounted: new(atomic.Bool), empty: tier.Settings{URL: "file://" + t.TempDir()}}
	b := newBenchWith(t, 3, nil, func(o *Options) {
		withTier(o)
		u.Archiver = o.Tier
		o.Tier = u
	})
	b.tieredOrders(b.dirBucket())
	retain := func(n *Node) error {
		_, err := tierAPI.UploadTier(b.ctx, n, "orders")
		if err == nil {
			_, err = n.Retain(b.ctx, "orders", keepOne, false, "")
		}
		return err
	}
	err := b.atLeader(retain)
	b.equal(err != nil && strings.Contains(err.Error(), "no quorum of nodes finds the records"), true)
	for i := range b.nodes {
		b.equal(b.hasFile(i, "orders", 0), true)
	}

	u.mounted.Store(true)
	for i, n := range b.nodes { // a quorum is enough
		if !n.Leader().Here {
			b.stop(i)
			break
		}
	}
	b.ok(b.atLeader(retain))
	b.awaitDropped("orders", 128)
	n := b.leader()
	b.equal(b.values(n, "orders"), upTo(200))
	stats := n.TierStats("orders")
	b.equal(stats.CacheBytes > 0 && stats.Misses > 0, true)
}

// The first attempt to take the bucket over from the adopted stream fails after it has read the root.
func TestTierTakeOverIsRetried(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 0, nil, withTier)
	dir, s := filepath.Join(b.root, "node0", "orders"), b.dirBucket()
	st, err := stream.Create(dir, stream.Options{Schema: orders, Capacity: 64, Tier: tier.Attend(tier.Options{})})
	b.ok(err)
	_, err = st.Alter(stream.Change{Tier: new(s.String())})
	b.ok(err)
	_, _, err = st.Append(records(0, 70))
	b.ok(errors.Join(err, st.Close()))
	local, _, err := tier.OpenStream(dir, tier.Options{})
	b.ok(err)
	_, err = local.Upload(b.ctx)
	b.ok(err)
	_, err = local.ShipTail(b.ctx)
	b.ok(err)
	pieces, err := filepath.Glob(filepath.Join(s.URL[len("file://"):], "*", "tail", "0*"))
	b.ok(err)
	b.equal(len(pieces), 1)
	whole, err := os.ReadFile(pieces[0])
	b.ok(errors.Join(err, os.Chmod(pieces[0], 0o600), os.WriteFile(pieces[0], whole[1:], 0o600)))

	b.join()
	_, err = tierAPI.UploadTier(b.ctx, b.leader(), "orders")
	b.is(err, stream.ErrCorrupt)
	b.ok(os.WriteFile(pieces[0], whole, 0o600))
	_, err = tierAPI.UploadTier(b.ctx, b.leader(), "orders")
	b.ok(err)
}

func TestTierUploadReplacesACorruptFile(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 3, nil, withTier)
	b.ok(b.leader().Create(b.ctx, "orders", smallOrders))
	b.append("orders", 1, records(0, 100))
	for i, n := range b.nodes {
		b.await("the segment is sealed", func() bool { return b.hasFile(i, "orders", 0) })
		if n == b.leader() {
			rot(t, filepath.Join(b.dirs[i], "orders", segment.Name(0)))
			break
		}
	}
	s := b.dirBucket()
	b.ok(b.atLeader(func(n *Node) error { return tierAPI.SetTier(b.ctx, n, "orders", s.String()) }))
	b.awaitStats(b.leader(), "a good copy is uploaded", func(s stream.TierStats) bool { return s.EndSeq == 64 })
}

// oneDay keeps records for a day, whatever the settings say, so that the leader's own work expires nothing.
type oneDay struct{ tierapi.Bucket }

func (b oneDay) Expirable(ctx context.Context, t tierapi.Target, _ int) (uint64, error) {
	return b.Bucket.Expirable(ctx, t, 1)
}

func (b oneDay) Expire(ctx context.Context, t tierapi.Target, _ int, floor uint64) (tierapi.Report, error) {
	return b.Bucket.Expire(ctx, t, 1, floor)
}

func TestTierExpiresAgainAfterALateUpload(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 1, nil, withTier)
	b.tieredOrders(b.dirBucket())
	n := b.leader()
	_, err := tierAPI.UploadTier(b.ctx, n, "orders")
	b.ok(err)

	// A job of another generation keeps its own progress, here that from before the upload.
	early := b.job(n)
	l := *early.l
	l.tier.Generation, l.tier.Uploaded = 0, 0
	early.l = &l
	turn := leaderTurn{j: early, keepDays: 100 * 365}
	b.ok(turn.expire(b.ctx))

	turn.j = b.job(n)
	replaceBucket(turn.j, oneDay{turn.j.bucket.Bucket})
	b.ok(turn.expire(b.ctx))
	b.await("the second expiry", func() bool { return b.job(n).l.tier.Floor == 192 })
	b.equal(turn.backlog, uint64(0))
}

func TestTierCompressionNeedsItsLevel(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 1, nil, func(o *Options) {
		withTier(o)
		o.level = state.LevelExtended
	})
	s := b.dirBucket()
	b.ok(b.leader().Create(b.ctx, "orders", smallOrders))
	b.ok(tierAPI.SetTier(b.ctx, b.leader(), "orders", s.String()))
	s.Compress = true
	b.is(tierAPI.SetTier(b.ctx, b.leader(), "orders", s.String()), ErrLevel)
}
