package client

import (
	"context"
	"math"
	"sync"
	"time"

	"example.com/ledger/internal/base/wait"
	"example.com/ledger/wire"
)

const (
	watchEvery = 500 * time.Millisecond
	// A node with a quorum confirms its state every second. One whose staleness exceeds cutOffAfter is
	// left for a node whose staleness is at most inTouchWithin.
	cutOffAfter   = 2 * time.Second
	inTouchWithin = 1500 * time.Millisecond
)

// A watcher moves a client's tails off a node that is cut off or far behind. The node itself cannot
// tell whether the others have a quorum without it or are down, so the client asks them.
type watcher struct {
	mu    sync.Mutex
	tails int
	stop  context.CancelFunc
}

// watchNode keeps the client's watcher running until done is called.
func (c *Client) watchNode() (done func()) {
	if len(c.endpoints) == 1 || c.o.Cluster == "" {
		return func() {}
	}
	w := &c.watcher
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.tails == 0 {
		ctx, stop := context.WithCancel(c.ctx)
		w.stop = stop
		go func() {
			for wait.Sleep(ctx, watchEvery) == nil {
				c.leaveIfCutOff(ctx)
			}
		}()
	}
	w.tails++
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		if w.tails--; w.tails == 0 {
			w.stop()
		}
	}
}

// leaveIfCutOff breaks the link if its node is stale and another is not. It asks the others on separate
// connections, so that reads from a lone survivor are not disturbed.
func (c *Client) leaveIfCutOff(ctx context.Context) {
	c.mu.Lock()
	l := c.link
	c.mu.Unlock()
	if age, err := l.staleness(ctx); err != nil || age <= cutOffAfter {
		return // a link that does not respond breaks by itself
	}
	for i, at := range c.endpoints {
		if at.address == l.at.address || !c.inTouch(ctx, at) {
			continue
		}
		c.mu.Lock()
		if c.link == l {
			c.next, c.hint = i, nil
		}
		c.mu.Unlock()
		c.log.Warn("leaving a node that is behind the cluster", "address", l.at.address)
		l.fail(wire.ErrStale)
		return
	}
}

// inTouch reports whether the node at an address has recently reached a quorum.
func (c *Client) inTouch(ctx context.Context, at endpoint) bool {
	other, err := c.connectTo(ctx, at)
	if err != nil {
		return false
	}
	defer other.fail(context.Canceled)
	age, err := other.staleness(ctx)
	return err == nil && age <= inTouchWithin
}

// staleness asks the link's node how old its streams may be.
func (l *link) staleness(ctx context.Context) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, nodeTimeout)
	defer cancel()
	now, err := l.identity(ctx)
	if err != nil || now == nil || now.Staleness < 0 {
		return math.MaxInt64, err
	}
	return time.Duration(now.Staleness) * time.Millisecond, nil
}
