package httpapi

import (
	"errors"
	"net/http"
	"net/netip"
	"slices"
)

const (
	pathHealth  = "/healthz"
	pathReady   = "/readyz"
	pathLeader  = "/leaderz"
	pathMetrics = "/metrics"
)

// probeRoutes are for load balancers and orchestrators, which have no token.
func probeRoutes() []route {
	routes := []route{
		{path: pathHealth, summary: "Whether the server is up", serve: (*call).health},
		{path: pathReady, summary: "Whether to send readers here: 200 or 503", serve: (*call).ready},
		{path: pathLeader, summary: "Whether to send writers here: 200 or 503", serve: (*call).leads},
	}
	for i := range routes {
		r := &routes[i]
		r.method, r.open, r.probe, r.produces, r.answer = http.MethodGet, true, true, []string{typeJSON}, "Health"
	}
	return routes
}

// Drain makes /readyz and /leaderz fail, so that load balancers stop sending clients before the server
// shuts down. All other requests are still served.
func (h *Handler) Drain() { h.draining.Store(true) }

func (c *call) ready() error { return c.probe(c.h.registry.Ready(c.r.Context())) }

func (c *call) leads() error { return c.probe(c.h.registry.Leads(c.r.Context())) }

// probe responds with 200, or with 503 and the code of the reason. The caller has no token, so the
// reason's own text, which may name streams, files and nodes, is not sent.
func (c *call) probe(reason error) error {
	if c.h.draining.Load() {
		return &statusError{http.StatusServiceUnavailable, "closing", errClosing}
	}
	if reason == nil {
		return c.health()
	}
	code := toProblem(reason).Code
	detail, known := probeDetails[code]
	if !known {
		detail = "the server has stopped, or cannot use its directory"
	}
	return &statusError{http.StatusServiceUnavailable, code, errors.New(detail)}
}

var probeDetails = map[string]string{
	"stale":      "this node is catching up or has no quorum",
	"diverged":   "this node is replacing records that differ from the cluster's",
	"not_leader": "this node is not the leader",
	"read_only":  "this server is read-only",
}

func isProbe(r *http.Request) bool {
	return slices.Contains([]string{pathHealth, pathReady, pathLeader}, r.URL.Path)
}

// monitors reports whether a request is a probe or a scrape.
func monitors(r *http.Request) bool { return isProbe(r) || r.URL.Path == pathMetrics }

// monitorsByAddress reports whether a request is a probe or a scrape that names the server by an IP
// address, or not at all. DNS rebinding cannot produce one: a browser sends the attacker's host name.
func monitorsByAddress(r *http.Request) bool {
	if !monitors(r) {
		return false
	}
	_, err := netip.ParseAddr(bareHost(r.Host))
	return err == nil || r.Host == ""
}
