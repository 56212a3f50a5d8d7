package cluster

import (
	"context"
	"testing"
	"time"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/remote/tierapi"
	"example.com/ledger/stream"
)

// replaceBucket gives one job another way to its bucket. It still takes turns with the node's other jobs.
func replaceBucket(j *tierJob, with tierapi.Bucket) {
	j.bucket = &tiered{Bucket: with, floorTurn: j.bucket.floorTurn}
}

// A contestedBucket calls rival when a floor has moved in the log, and not yet in the bucket.
type contestedBucket struct {
	tierapi.Bucket
	rival func()
}

func (b contestedBucket) Expire(ctx context.Context, t tierapi.Target, days int, floor uint64) (TierReport, error) {
	b.rival()
	return b.Bucket.Expire(ctx, t, days, floor)
}

func (b contestedBucket) Reinstate(ctx context.Context, t tierapi.Target, floor uint64) (stream.Range, error) {
	b.rival()
	return b.Bucket.Reinstate(ctx, t, floor)
}

// contestedJob returns a job that the leader's daily expiry tries to overtake. That gives up if it has to wait.
func (b *bench) contestedJob(keepDays int) *tierJob {
	j := b.job(b.leader())
	daily := leaderTurn{j: b.job(b.leader()), keepDays: keepDays}
	replaceBucket(j, contestedBucket{j.bucket.Bucket, func() {
		ctx, cancel := context.WithTimeout(b.ctx, 200*time.Millisecond)
		defer cancel()
		_ = daily.expire(ctx)
	}})
	return j
}

const century = 100 * 365

// withIdleTier leaves the leader's turns to the test.
func withIdleTier(o *Options) {
	withTier(o)
	o.tierEvery = time.Hour
}

// uploadedOrders returns an idle node with the records [0, 192) in its bucket. setDays changes the setting in the log
// and in the bucket, and brings nothing back.
func uploadedOrders(t *testing.T) (b *bench, setDays func(int)) {
	b = newBenchWith(t, 1, nil, withIdleTier)
	s := b.dirBucket()
	b.tieredOrders(s)
	b.ok(b.upload())
	return b, func(days int) {
		b.keepDays(s, days)
		b.ok(b.leader().Barrier(b.ctx))
		_, err := b.job(b.leader()).upload(b.ctx)
		b.ok(err)
	}
}

func TestTierFloorHasOneMoverAtATime(t *testing.T) {
	t.Parallel()
	b, setDays := uploadedOrders(t)
	all := stream.Range{From: 0, To: 192}
	for _, raised := range []int{0, century} {
		setDays(1)
		lapsed, err := b.contestedJob(1).expire(b.ctx, bySettings)
		b.ok(err)
		b.equal(lapsed.Expired, all)

		setDays(raised)
		back, err := b.contestedJob(raised).reinstate(b.ctx)
		b.ok(err)
		b.equal(back, all)
	}

	erased, err := b.contestedJob(century).expire(b.ctx, 1)
	b.ok(err)
	b.equal([]any{erased.Segments, erased.Expired, erased.Erased}, []any{3, all, uint64(0)})
	b.ok(b.upload())
	b.awaitBucket(192)
}

// An unreachableBucket leaves an expiry unfinished, as the loss of the leader does.
type unreachableBucket struct{ tierapi.Bucket }

func (unreachableBucket) Expire(context.Context, tierapi.Target, int, uint64) (TierReport, error) {
	return TierReport{}, tierapi.ErrUnavailable
}

func TestTierErasureLeavesAnUnfinishedExpiry(t *testing.T) {
	t.Parallel()
	b, setDays := uploadedOrders(t)
	n := b.leader()
	setDays(1)
	lost := b.job(n)
	replaceBucket(lost, unreachableBucket{lost.bucket.Bucket})
	_, err := lost.expire(b.ctx, bySettings)
	b.is(err, tierapi.ErrUnavailable)

	erased, err := tierAPI.ExpireTier(b.ctx, n, "orders", century)
	b.ok(err)
	b.equal(erased.Segments, 0)
	finished, err := b.job(n).expire(b.ctx, bySettings)
	b.ok(err)
	b.equal(finished.Segments, 3)
	setDays(0)
	b.ok(b.upload())
	b.awaitBucket(0)
}

func TestTierFloorOfReplacedSettingsIsVoid(t *testing.T) {
	t.Parallel()
	b, setDays := uploadedOrders(t)
	n := b.leader()
	setDays(1)
	_, err := b.job(n).expire(b.ctx, bySettings)
	b.ok(err)
	b.ok(n.Barrier(b.ctx))
	late := b.job(n)
	setDays(century)
	b.ok(b.upload())
	for _, days := range []int{century, bySettings} {
		r, err := late.expire(b.ctx, days)
		if err != nil {
			b.is(err, state.ErrTierChanged)
		}
		b.equal(r.Segments, 0)
	}
	b.awaitBucket(0)
}
