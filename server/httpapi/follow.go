package httpapi

import (
	"context"
	"errors"
	"math"
	"net/http"
	"time"
)

// tailsMax is how many live tails the server has at once, in either form.
const tailsMax = 1024

// endless returns a context for an answer that has no end: the request's, which also ends with
// its role and the server. Call done when the answer has ended.
func (c *call) endless() (ctx context.Context, done func(), err error) {
	if c.h.tails.Add(1) > tailsMax {
		c.h.tails.Add(-1)
		return nil, nil, &statusError{http.StatusTooManyRequests, "too_many_tails", errors.New("too many live tails")}
	}
	ctx, cancel := c.who.While(c.r.Context(), c.route.role, c.name)
	closed := context.AfterFunc(c.h.ctx, cancel)
	return ctx, func() {
		closed()
		cancel()
		c.h.tails.Add(-1)
	}, nil
}

// followPeriod is between two parts of an answer that goes on with new records.
const followPeriod = 20 * time.Millisecond

// follow goes on with a scan that has come to the stream's end, until its limit is reached.
// Who ends it otherwise cuts the answer, so that nobody takes it for complete.
func (c *call) follow(s *scan, out sink) error {
	ctx, done, err := c.endless()
	if err != nil {
		return err
	}
	defer done()
	if c.params.Has("last") { // which said where it begins
		s.left = math.MaxUint64
	}
	c.live, c.begun = true, true
	if err := c.rc.Flush(); err != nil { // the client sees that it is connected
		return err
	}
	for s.left > 0 {
		if err := c.stream.Await(ctx, s.next); err != nil {
			return err
		}
		snap, err := c.stream.Snapshot()
		if err != nil {
			return err
		}
		s.end = snap.End()
		if err := snap.Close(); err != nil {
			return err
		}
		for !s.done() {
			if err := c.piece(s, out.write); err != nil {
				return err
			}
			if err := c.send(); err != nil {
				return err
			}
		}
		select {
		case <-time.After(followPeriod):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

// follows reads the parameter follow.
func (c *call) follows(format string) (bool, error) {
	follow, err := c.bool("follow")
	if err != nil || !follow {
		return false, err
	}
	if format != typeLines {
		return false, badRequest("follow=1 is for JSON lines: add format=jsonl")
	}
	if c.params.Has("to") || c.params.Has("next") {
		return false, badRequest("follow=1 has no end: leave out to and next")
	}
	return true, nil
}
