package cluster

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
)

// A pausingContext holds up the first caller of Err, as a pause of the process would.
type pausingContext struct {
	context.Context
	pause func()
}

func (c pausingContext) Err() error {
	c.pause()
	return c.Context.Err()
}

// A leader receives nothing while it is paused, so that time must not count against a node. The test has only a lower
// bound on time, which a slow machine cannot break.
func TestSetVotersStillWaitsAfterAPause(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	const timeout = 50 * time.Millisecond
	const allowance = 10 * timeout
	b := newBenchWith(t, 1, nil, func(o *Options) { o.ElectionTimeout = timeout })
	b.standByGhost()
	var resumed time.Time
	ctx := pausingContext{b.ctx, sync.OnceFunc(func() {
		time.Sleep(2 * allowance)
		resumed = time.Now()
	})}
	if err := b.leader().SetVoters(ctx, 1, 2); !errors.Is(err, ErrMember) || resumed.IsZero() {
		t.Fatalf("got %v, want a refusal of the absent node after the pause", err)
	}
	if waited := time.Since(resumed); waited < allowance/2 {
		t.Errorf("the node was refused %v after the pause, want about %v", waited, allowance)
	}
}

// On an overloaded machine the leader's clock is slow, so a node that has stopped counts as up for longer.
func TestJoinAtTheAddressOfAStoppedNodeWithASlowClock(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newBench(t, 1)
	i := b.addNode(JoinOptions{Learner: true})
	e := b.leader().running()
	e.mu.Lock()
	e.clock.every *= 4
	e.mu.Unlock()
	b.await("the learner is up", func() bool { return e.active(b.nodes[i].ID()) })
	b.stop(i)
	successor := identity{Address: b.addr[i], Token: randomID()}
	if _, err := askToJoin(b.ctx, JoinOptions{Members: b.addr[:1]}, successor, b.o); err != nil {
		t.Error(err)
	}
}
