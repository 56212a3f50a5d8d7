package cluster

import (
	"context"
	"sync"
	"time"

	"example.com/ledger/cluster/internal/replica"
)

// opURL asks a node for the URL of its HTTP API. The URL is not in the log, because older releases would
// drop it from their checkpoints. They refuse this request, which only leaves the URL unknown.
const opURL = "url"

const (
	urlTimeout = 500 * time.Millisecond
	urlRetry   = time.Second // before a leader without a known URL is asked again
)

// urls are this node's URL, and that of the leader who was last asked.
type urls struct {
	mu     sync.Mutex
	own    string
	leader string
	of     Leadership
	asked  time.Time
}

// SetURL sets where clients reach this node by HTTP, at most 512 bytes. See LeaderURL.
func (n *Node) SetURL(url string) {
	n.urls.mu.Lock()
	defer n.urls.mu.Unlock()
	n.urls.own = url
}

func (n *Node) ownURL() string {
	n.urls.mu.Lock()
	defer n.urls.mu.Unlock()
	return n.urls.own
}

// LeaderURL returns what the leader has passed to SetURL. It returns "" if no other node is known to be
// the leader, or the leader has no URL or does not respond. It asks once per term.
func (n *Node) LeaderURL(ctx context.Context) string {
	now, u := n.Leader(), &n.urls
	if now.Node == 0 || now.Here {
		return ""
	}
	u.mu.Lock()
	url, known := u.leader, u.of == now && (u.leader != "" || time.Since(u.asked) < urlRetry)
	u.mu.Unlock()
	if known {
		return url
	}
	limited, cancel := context.WithTimeout(ctx, urlTimeout)
	defer cancel()
	response := replica.Buffer{Limit: nameMax}
	if url = ""; n.call(limited, now.Node, question{Op: opURL}, &response) == nil {
		url = response.String()
	}
	if ctx.Err() == nil {
		u.mu.Lock()
		defer u.mu.Unlock()
		u.leader, u.of, u.asked = url, now, time.Now()
	}
	return url
}
