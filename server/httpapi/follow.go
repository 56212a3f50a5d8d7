package httpapi

import (
	"context"
	"errors"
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

// followIdle is how long such an answer stays silent. Proxies commonly time out after a minute.
const followIdle = 25 * time.Second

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
