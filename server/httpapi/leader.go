package httpapi

import (
	"errors"
	"strings"

	"example.com/ledger/wire"
)

// A leaderHint is wire.ErrNotLeader with the URL of the leader's HTTP API.
type leaderHint struct {
	error
	url string
}

// Unwrap returns the cause.
func (e *leaderHint) Unwrap() error { return e.error }

// locateLeader adds to a follower's refusal where to send the request instead. The status stays 421:
// clients drop the Authorization header when they follow a redirect to another host.
func (c *call) locateLeader(err error) error {
	if !errors.Is(err, wire.ErrNotLeader) {
		return err
	}
	url := ""
	if c.h.o.LeaderURL != nil {
		url = strings.TrimSuffix(c.h.o.LeaderURL(c.r.Context()), "/")
	}
	if url == "" {
		c.w.Header().Set("Retry-After", "1")
		return err
	}
	c.w.Header().Set("Ledger-Leader", url)
	c.w.Header().Set("Location", url+c.r.URL.RequestURI())
	return &leaderHint{err, url}
}
