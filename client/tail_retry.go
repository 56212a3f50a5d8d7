package client

import (
	"context"
	"errors"
	"fmt"
	"time"

	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

const (
	// outageNoteEvery limits the warnings of a tail that no node can serve.
	outageNoteEvery = 30 * time.Second
	// reconnectGrace is how long a tail with a smaller bound may be disconnected, as during a restart.
	reconnectGrace = 5 * time.Second
)

// A tailRetry decides which failures a tail outlives. A nil tailRetry outlives none.
type tailRetry struct {
	client *Client
	bound  *time.Duration // MaxStaleness

	failures int // since the last progress
	noted    time.Time
}

// progress records that a node has served the tail.
func (t *tailRetry) progress() {
	if t != nil {
		t.failures = 0
	}
}

// outlives reports whether err only says that the node has no quorum, or is behind. The tail then
// continues at the next address. A bounded tail with a single address does not: its caller must learn
// that the bound is broken.
func (t *tailRetry) outlives(l *link, err error) bool {
	if t == nil || l == nil || t.client.o.Cluster == "" {
		return false
	}
	c := t.client
	leader, redirected := errors.AsType[*wire.LeaderError](err)
	switch {
	case errors.Is(err, wire.ErrStale) && (t.bound == nil || len(c.endpoints) > 1):
	case errors.Is(err, ErrFateUnknown): // of a consumer's commit, which may be repeated
	case redirected && leader.Service == "":
	case errors.Is(err, stream.ErrRange) && errors.As(err, new(unfitError)):
	default:
		return false
	}
	if len(c.endpoints) > 1 {
		l.fail(err)
	}
	if t.failures++; t.failures >= len(c.endpoints) {
		t.warn(err)
	}
	return true
}

func (t *tailRetry) warn(err error) {
	if time.Since(t.noted) < outageNoteEvery {
		return
	}
	t.noted = time.Now()
	t.client.warn(fmt.Sprintf("waiting for a node that has a quorum: %v", err))
}

// live is c.live. A node that cannot be reached breaks a tail's bound, too.
func (t *tailRetry) live(ctx context.Context, c *Client) (*link, error) {
	if t == nil || t.bound == nil || c.o.Cluster == "" {
		return c.live(ctx)
	}
	for {
		limited, cancel := context.WithTimeout(ctx, max(*t.bound, reconnectGrace))
		l, err := c.live(limited)
		late := limited.Err() != nil && ctx.Err() == nil
		if cancel(); err == nil || !late {
			return l, err
		}
		err = fmt.Errorf("%w: no node responds at %s", wire.ErrStale, c.address)
		if len(c.endpoints) == 1 {
			return nil, err
		}
		t.warn(err)
	}
}
