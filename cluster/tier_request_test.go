package cluster

import (
	"context"
	"io"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"example.com/ledger/internal/remote/tierapi"
)

// A silentLeader never answers a call.
type silentLeader struct{ tierNode }

func (silentLeader) call(ctx context.Context, _ uint64, _ question, _ io.Writer) error {
	<-ctx.Done()
	return ctx.Err()
}

func TestTierRequestWaitsUntilAnotherNodeLeads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		follower := &tiering{node: silentLeader{}, roles: new(roles), ctx: t.Context()}
		follower.roles.start(t.Context(), nil, nil)
		asked := Leadership{Term: 2, Node: 1}
		follower.roles.set(role{Leadership: asked})
		ended := make(chan error, 1)
		go func() { ended <- follower.callLeader(asked, question{Op: opTier}, io.Discard) }()

		for _, step := range []struct {
			now   Leadership
			waits bool
		}{
			{Leadership{Term: 2}, true},
			{Leadership{Term: 3}, true},
			{Leadership{Term: 3, Node: 1}, true},
			{Leadership{Term: 4, Node: 2}, false},
		} {
			follower.roles.set(role{Leadership: step.now})
			synctest.Wait()
			if waits := len(ended) == 0; waits != step.waits {
				t.Fatalf("at %+v, the call waits: %v, want %v", step.now, waits, step.waits)
			}
		}
	})
}

// A slowRepairs holds the first repair of all its buckets until that is interrupted.
type slowRepairs struct {
	Archiver
	begun atomic.Int32
}

func (a *slowRepairs) Open(dir, cluster string, pace func(context.Context, int)) tierapi.Bucket {
	return slowRepairBucket{a.Archiver.Open(dir, cluster, pace), &a.begun}
}

type slowRepairBucket struct {
	tierapi.Bucket
	begun *atomic.Int32
}

func (b slowRepairBucket) Repair(ctx context.Context, _ tierapi.Cut) (TierReport, error) {
	if b.begun.Add(1) == 1 {
		<-ctx.Done()
	}
	return TierReport{}, ctx.Err()
}

func TestTierRequestSaysThatItWasRepeated(t *testing.T) {
	t.Parallel()
	var repairs slowRepairs
	b := newBenchWith(t, 1, nil, func(o *Options) {
		withTier(o)
		repairs.Archiver = o.Tier
		o.Tier = &repairs
	})
	dir := filepath.Join(b.dirs[b.learner()], "orders")
	b.tieredOrders(b.dirBucket())

	var r TierReport
	ended := make(chan error, 1)
	go func() {
		var err error
		r, err = RequestTier(b.ctx, dir, TierRequest{Action: RepairTier})
		ended <- err
	}()
	b.await("the leader repairs", func() bool { return repairs.begun.Load() > 0 })
	b.stop(0)
	b.start(0)
	b.ok(<-ended)
	b.equal(r.Repeated, true)

	r, err := RequestTier(b.ctx, dir, TierRequest{Action: RepairTier})
	b.ok(err)
	b.equal(r.Repeated, false)
}
