package client

import (
	"context"
	"math"
	"strings"
	"sync"
	"time"

	"example.com/ledger/internal/follow"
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
	tails int
	stop  context.CancelFunc
}

// watchers has an entry for each client with a running tail.
var watchers = struct {
	sync.Mutex
	of map[*Client]*watcher
}{of: map[*Client]*watcher{}}

// watchNode keeps the client's watcher running until done is called.
func (c *Client) watchNode() (done func()) {
	if len(c.endpoints) == 1 || c.o.Cluster == "" {
		return func() {}
	}
	watchers.Lock()
	defer watchers.Unlock()
	w := watchers.of[c]
	if w == nil {
		ctx, stop := context.WithCancel(c.ctx)
		w = &watcher{stop: stop}
		watchers.of[c] = w
		go func() {
			for follow.Sleep(ctx, watchEvery) == nil {
				c.leaveIfCutOff(ctx)
			}
		}()
	}
	w.tails++
	return func() {
		watchers.Lock()
		defer watchers.Unlock()
		if w.tails--; w.tails == 0 {
			w.stop()
			delete(watchers.of, c)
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
	for i, address := range strings.Split(c.address, ",") {
		if c.endpoints[i].address == l.at.address || !c.inTouch(ctx, address) {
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
func (c *Client) inTouch(ctx context.Context, address string) bool {
	o := c.o
	o.Logger = nil
	other, err := Dial(ctx, address, o)
	if err != nil {
		return false
	}
	defer func() { _ = other.Close() }() // never fails
	age, err := other.link.staleness(ctx)
	return err == nil && age <= inTouchWithin
}

// staleness asks the link's node how old its streams may be.
func (l *link) staleness(ctx context.Context) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, nodeTimeout)
	defer cancel()
	var m wire.Stats
	if err := l.call(ctx, &wire.Stats{JSON: []byte(wire.IdentityOnly)}, &m); err != nil {
		return 0, err
	}
	f, err := figuresOf(m)
	if err != nil || f.Cluster == nil || f.Cluster.Staleness < 0 {
		return math.MaxInt64, err
	}
	return time.Duration(f.Cluster.Staleness) * time.Millisecond, nil
}
