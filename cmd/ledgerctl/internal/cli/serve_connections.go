package cli

import (
	"container/list"
	"crypto/tls"
	"net"
	"net/http"
	"sync"
)

// httpConnections bounds the connections of an http.Server. At the bound a new connection replaces the one that has
// waited longest for a request, so idle clients cannot keep out probes. If all are busy, the new one is closed.
type httpConnections struct {
	bound func() int

	mu      sync.Mutex
	open    map[net.Conn]*list.Element // with its place in waiting, or nil during a request
	waiting list.List                  // of net.Conn, longest first
}

// track is the server's ConnState.
func (h *httpConnections) track(c net.Conn, state http.ConnState) {
	h.mu.Lock()
	defer h.mu.Unlock()
	known := h.forget(c)
	switch {
	case state == http.StateNew, state == http.StateIdle && known:
		h.open[c] = h.waiting.PushBack(c)
	case state == http.StateActive && known:
		h.open[c] = nil
	}
	if state == http.StateNew && len(h.open) > h.bound() {
		h.closeLongestWaiting()
	}
}

func (h *httpConnections) forget(c net.Conn) (known bool) {
	place, known := h.open[c]
	if place != nil {
		h.waiting.Remove(place)
	}
	delete(h.open, c)
	return known
}

func (h *httpConnections) closeLongestWaiting() {
	c := h.waiting.Front().Value.(net.Conn)
	h.forget(c)
	if secured, ok := c.(*tls.Conn); ok {
		c = secured.NetConn() // closing the TLS connection could wait for the client
	}
	_ = c.Close() // its goroutine in the server reports what matters
}
