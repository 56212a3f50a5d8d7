package server

import (
	"context"
	"fmt"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/cluster"
	"example.com/ledger/internal/base/parallel"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/schema"
)

func TestLoneScanBorrowsIdleProcessors(t *testing.T) {
	j := newJobs(15)
	j.idle.processors = 16
	ctx, workers, leave, err := j.admission("a", false)(t.Context())
	if err != nil || workers != 16 {
		t.Fatalf("a lone scan has %d workers: %v", workers, err)
	}
	defer leave()
	_, second, leaveSecond, err := j.admission("b", false)(t.Context())
	if err != nil || second != 5 || j.idle.workers(j.share()) != 5 {
		t.Errorf("two scans have %d and %d workers: %v", j.idle.workers(j.share()), second, err)
	}
	leaveSecond()
	if n := j.idle.workers(8); n != 16 {
		t.Errorf("%d workers after the second scan", n)
	}

	before := parallel.Now()
	j.idle.noteAppend()
	if !j.idle.appends.IsWithin(before, time.Second) {
		t.Error("the append was not noted")
	}
	j.idle.appends.Note(1 << 62) // however slow this test is
	var running, most atomic.Int64
	_ = parallel.Each(ctx, workers, 10_000, func(parallel.Worker, int) error {
		if n := running.Add(1); n > 8 {
			most.Store(n)
		}
		running.Add(-1)
		return nil
	})
	if most.Load() != 0 || j.idle.workers(8) != 8 {
		t.Errorf("%d workers ran beside appends, and %d may", most.Load(), j.idle.workers(8))
	}
	j.idle.appends = parallel.Clock{}
	if n := j.idle.workers(8); n != 16 {
		t.Errorf("%d workers after the appends", n)
	}
}

func TestEveryNodeGivesWayToReplicatedAppends(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	members := startMembers(t, ctx)
	sch, err := schema.New(schema.Nanosecond, schema.Field{Name: "n", Kind: schema.U64})
	if err != nil {
		t.Fatal(err)
	}
	byLeader(t, ctx, members, func(n *cluster.Node) error {
		return n.Create(ctx, "orders", cluster.StreamOptions{Schema: sch, Capacity: 64})
	})
	for i, m := range members {
		if n := m.registry.scans.idle.workers(1); n != runtime.GOMAXPROCS(0) {
			t.Errorf("idle node %d lends %d processors", i, n)
		}
	}
	addresses := members[0].address + "," + members[1].address + "," + members[2].address
	c, err := client.Dial(ctx, addresses, client.Options{Token: testToken})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	s := openStream(t, c, "orders")
	check(t, errorOf(s.Append(ctx, make([]byte, sch.Width()))))
	for _, m := range members {
		appends := &m.registry.scans.idle.appends
		poll.Until(t, "a node notes the append", func() bool { return appends.IsWithin(0, time.Second) })
	}
}

func TestEachProcessorAdmitsAScan(t *testing.T) {
	j := newJobs(63)
	for i := range 63 {
		if j.busy >= j.limit {
			t.Fatalf("only %d scans run", i)
		}
		workers, release, err := j.acquire(t.Context(), fmt.Sprint(i), false)
		if err != nil || workers < 1 || workers*(i+1) > 63 {
			t.Fatalf("%d scans have %d workers each: %v", i+1, workers, err)
		}
		defer release()
	}
}
