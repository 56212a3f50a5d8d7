package cluster

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"

	"example.com/ledger/internal/remote/tierapi"
	"example.com/ledger/retention"
)

// overtaken runs a function, if one is waiting, before a bucket confirms segments.
type overtaken struct {
	Archiver
	before chan func()
}

type overtakenBucket struct {
	tierapi.Bucket
	before chan func()
}

func (a overtaken) Open(dir, cluster string, pace func(context.Context, int)) tierapi.Bucket {
	return overtakenBucket{a.Archiver.Open(dir, cluster, pace), a.before}
}

func (b overtakenBucket) Confirm(ctx context.Context, t tierapi.Target,
	chosen []retention.Dropped) ([]retention.Dropped, error) {
	select {
	case f := <-b.before:
		f()
	default:
	}
	return b.Bucket.Confirm(ctx, t, chosen)
}

func TestRetentionThatIsOvertakenDropsTheRest(t *testing.T) {
	t.Parallel()
	before := make(chan func(), 1)
	b := newBenchWith(t, 1, nil, func(o *Options) {
		withTier(o)
		o.Tier = overtaken{o.Tier, before}
	})
	b.tieredOrders(b.dirBucket())
	b.ok(b.upload())
	before <- func() {
		_, err := b.leader().Retain(b.ctx, "orders", retention.Policy{BeforeSeq: 64}, false, "")
		b.ok(err)
		b.awaitDropped("orders", 0)
	}
	dropped, err := b.leader().Retain(b.ctx, "orders", keepOne, false, "")
	b.ok(err)
	b.equal(len(dropped), 2)
	b.equal(dropped[0].First, uint64(64))
}

func TestPolicyThatIsReplacedDuringItsRunDropsNothing(t *testing.T) {
	t.Parallel()
	before := make(chan func(), 1)
	b := newBenchWith(t, 1, nil, func(o *Options) {
		withIdleTier(o)
		o.Tier = overtaken{o.Tier, before}
	})
	b.tieredOrders(b.dirBucket())
	b.ok(b.upload())
	b.keep("orders", keepOne)
	b.ok(b.leader().Barrier(b.ctx))
	before <- func() { b.keep("orders", retention.Policy{}) }
	j := b.job(b.leader())
	b.ok(j.e.applyPolicy(b.ctx, j.l))
	b.ok(b.leader().Barrier(b.ctx))
	b.equal(len(before), 0)
	b.equal(b.hasFile(0, "orders", 0), true)
}

func TestConcurrentRetentionsReportEachSegmentOnce(t *testing.T) {
	t.Parallel()
	b, _ := uploadedOrders(t)
	n := b.leader()
	b.ok(tierAPI.SetTier(b.ctx, n, "orders", ""))
	b.ok(n.Barrier(b.ctx))
	const runs = 8
	dropped, failures := make([][]retention.Dropped, runs), make([]error, runs)
	var running sync.WaitGroup
	for i := range runs {
		running.Go(func() { dropped[i], failures[i] = n.Retain(b.ctx, "orders", keepOne, false, "") })
	}
	running.Wait()
	b.ok(errors.Join(failures...))
	b.equal(len(slices.Concat(dropped...)), 3)
}
