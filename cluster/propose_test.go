package cluster

import (
	"errors"
	"sync"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/stream"
)

// holdWrites has a node behave as during a long write of its log, until the function that is returned
// is called.
func holdWrites(t *testing.T, n *Node) (release func()) {
	e := n.engine
	poll.Until(t, "nobody writes", func() bool {
		e.mu.Lock()
		defer e.mu.Unlock()
		idle := !e.writing
		e.writing = true
		return idle
	})
	return sync.OnceFunc(func() {
		e.mu.Lock()
		e.writing = false
		e.mu.Unlock()
		signal(e.toWrite)
	})
}

// appendAtOnce has some callers append a record each, and returns when all wait, with their errors to come.
func (b *bench) appendAtOnce(n *Node, callers int) chan error {
	errs := make(chan error, callers)
	for i := range callers {
		go func() {
			_, _, err := n.Append(b.ctx, "orders", records(i, 1))
			errs <- err
		}()
	}
	b.await("all callers wait", func() bool {
		n.engine.queue.mu.Lock()
		defer n.engine.queue.mu.Unlock()
		return len(n.engine.queue.requests) == callers
	})
	return errs
}

// TestGather: appends that come during a write share an entry.
func TestGather(t *testing.T) {
	t.Parallel()
	const callers = 32
	b := newBench(t, 1)
	n := b.leader()
	if err := n.Create(b.ctx, "orders", StreamOptions{Schema: orders}); err != nil {
		t.Fatal(err)
	}
	last := func() uint64 {
		n.engine.mu.Lock()
		defer n.engine.mu.Unlock()
		return n.engine.core.Status().Last
	}
	release := holdWrites(t, n)
	defer release()
	before, errs := last(), b.appendAtOnce(n, callers)
	release()
	for range callers {
		if err := <-errs; err != nil {
			t.Fatal(err)
		}
	}
	if took := last() - before; took > callers/4 { // the node has entries of its own, too
		t.Errorf("%d appends took %d entries", callers, took)
	}
}

// TestGatheredDeposed: appends that wait for a write that doesn't end hear that another node leads.
func TestGatheredDeposed(t *testing.T) {
	// Not parallel: a handover has only two election timeouts.
	b := newBench(t, 3)
	n := b.leader()
	if err := n.Create(b.ctx, "orders", StreamOptions{Schema: orders, Capacity: stream.CapacityDefault}); err != nil {
		t.Fatal(err)
	}
	release := holdWrites(t, n)
	defer release()
	errs := b.appendAtOnce(n, 4)
	if err := n.Transfer(b.ctx, 0); err != nil {
		t.Fatal(err)
	}
	for range 4 {
		if err := <-errs; !errors.Is(err, ErrNotLeader) {
			t.Errorf("an append that waited: %v", err)
		}
	}
}

// TestMoot: while entries are on their way nobody is sent a commit index alone, but for a node that may
// have lost them.
func TestMoot(t *testing.T) {
	t.Parallel()
	app := func(index, commit uint64, entries int) *pb.Message {
		return &pb.Message{Type: pb.MsgApp.Enum(), Index: new(index), Commit: new(commit), Entries: make([]*pb.Entry, entries)}
	}
	acked, beat := []*pb.Message{{Type: pb.MsgAppResp.Enum()}}, []*pb.Message{{Type: pb.MsgHeartbeatResp.Enum()}}
	for _, c := range []struct {
		name  string
		m     *pb.Message
		after []*pb.Message
		want  bool
	}{
		{"more is on its way", app(7, 6, 0), acked, true},
		{"that was all", app(7, 7, 0), acked, false},
		{"with entries", app(7, 6, 1), acked, false},
		{"a heartbeat was answered", app(7, 6, 0), beat, false},
		{"a heartbeat", &pb.Message{Type: pb.MsgHeartbeat.Enum(), Index: new(uint64(7))}, nil, false},
	} {
		if got := moot(c.m, c.after); got != c.want {
			t.Errorf("%s: %v", c.name, got)
		}
	}
}
