package cluster

import (
	"context"
	"runtime"
	"strings"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"example.com/ledger/cluster/internal/core"
)

// A watchedLog tells when it is written to, and that it is closed.
type watchedLog struct {
	core.Log
	t               *testing.T
	writing, closed chan struct{}
	released        <-chan struct{}
}

// Append lasts until it is released or the log is closed.
func (l *watchedLog) Append(*pb.HardState, []*pb.Entry, bool) error {
	select {
	case l.writing <- struct{}{}:
	default:
	}
	select {
	case <-l.closed:
	case <-l.released:
	}
	select {
	case <-l.closed:
		l.t.Error("the log is closed while a caller writes to it")
	default:
	}
	return nil
}

func (l *watchedLog) Close() error {
	close(l.closed)
	return l.Log.Close()
}

// closeWaitsForWriter reports whether an engine's close is blocked, and only a write to a watchedLog is left for it
// to wait for. It looks at all goroutines, so its test cannot be parallel.
func closeWaitsForWriter() bool {
	stacks := make([]byte, 1<<20)
	n := runtime.Stack(stacks, true)
	waits := false
	for stack := range strings.SplitSeq(string(stacks[:n]), "\n\n") {
		switch {
		case strings.Contains(stack, "(*engine).close("):
			waits = strings.Contains(stack, "[sync.WaitGroup.Wait")
		case strings.Contains(stack, "(*watchedLog).Append("), strings.Contains(stack, "(*engine).do("):
		case strings.Contains(stack, "(*engine)."):
			return false
		}
	}
	return waits
}

// TestCloseWhileWriting: an engine's log is closed when whoever writes to it is done, and nobody
// writes afterwards. The node would stop for good: it may only be taking over a checkpoint.
func TestCloseWhileWriting(t *testing.T) {
	b := newBench(t, 1)
	n := b.leader()
	if err := n.Create(b.ctx, "orders", StreamOptions{Schema: orders}); err != nil {
		t.Fatal(err)
	}
	e := n.engine
	held, release := context.WithCancel(t.Context())
	defer release()
	l := &watchedLog{Log: e.log, t: t, writing: make(chan struct{}, 1), closed: make(chan struct{}),
		released: held.Done()}
	b.await("nobody writes", func() bool {
		e.mu.Lock()
		defer e.mu.Unlock()
		if e.writing || len(e.writes) > 0 {
			return false
		}
		e.log = l
		return true
	})
	n.mu.Lock()
	n.engine = nil // as a take-over does
	n.mu.Unlock()
	c, err := e.catalog.find("orders").batch(records(0, 1), AppendOptions{})
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan result)
	go func() { done <- e.do(b.ctx, newRequest(c, 0)) }()
	<-l.writing
	e.mu.Lock()
	_ = e.stepLocked(core.Input{Proposals: []core.Proposal{{Data: newRequest(c, 0).entry}}})
	e.mu.Unlock()
	closed := make(chan error, 1)
	go func() { closed <- e.close(false) }()
	b.await("close waits or has ended", func() bool { return len(closed) > 0 || closeWaitsForWriter() })
	release()
	if err := <-closed; err != nil {
		t.Error(err)
	}
	<-done
	e.step(core.Input{}, false) // somebody who still has the engine
	if err := n.Err(); err != nil {
		t.Errorf("the node stops: %v", err)
	}
}

// TestCloseWhileBeginning: a node that is closed while it begins again closes what it began.
func TestCloseWhileBeginning(t *testing.T) {
	t.Parallel()
	b := newBench(t, 1)
	n := b.leader()
	if err := n.Create(b.ctx, "orders", StreamOptions{Schema: orders}); err != nil {
		t.Fatal(err)
	}
	n.mu.Lock()
	e := n.engine
	n.engine = nil
	n.mu.Unlock()
	if err := e.close(false); err != nil {
		t.Fatal(err)
	}
	e, err := n.newEngine()
	if err != nil {
		t.Fatal(err)
	}
	b.await("the log is applied", func() bool { return e.store.Stream(1) != nil })
	n.done.Go(func() {
		<-n.ctx.Done()
		n.install(e)
	})
	b.stop(0)
	if e.store.Stream(1) != nil {
		t.Error("the node is closed, and its streams are open")
	}
}
