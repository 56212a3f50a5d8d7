package cluster

import (
	"context"
	"testing"
	"time"

	"example.com/ledger/internal/tierapi"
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

func TestTierFloorHasOneMoverAtATime(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 1, nil, func(o *Options) {
		withTier(o)
		o.tierEvery = time.Hour // the test takes the leader's turns
	})
	const century = 100 * 365
	all := stream.Range{From: 0, To: 192}
	s := b.dirBucket()
	b.tieredOrders(s)
	b.ok(b.upload())
	setDays := func(days int) {
		b.keepDays(s, days)
		b.ok(b.leader().Barrier(b.ctx))
		_, err := b.job(b.leader()).upload(b.ctx)
		b.ok(err)
	}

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
