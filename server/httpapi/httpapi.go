// Package httpapi serves the streams of a server.Registry over HTTP, below
// /api/v1: records, candles and other results of queries as JSON, CSV or Arrow,
// appends, a live tail as server-sent events, and what a stream is and holds.
//
//	api := httpapi.New(registry, httpapi.Options{Access: access})
//	srv := &http.Server{Handler: api, ConnContext: httpapi.ConnContext}
//	srv.RegisterOnShutdown(api.Close)
//
// docs/http.md describes the API for those who use it; GET /api/v1/openapi.json
// returns it in the form of OpenAPI 3.1, made from the table that requests are
// checked against.
package httpapi

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/report"
	"example.com/ledger/server"
	"example.com/ledger/wire"
)

// Options configure a Handler. The zero value admits nobody, and serves only the probes.
type Options struct {
	// Access knows the bearer tokens of requests. nil admits nobody, and server.NoAuth lets everybody read.
	Access *server.Access
	// Authenticate, if not nil, takes the place of Access, for a program that has a
	// login of its own: it returns who sent the request, or nil.
	Authenticate func(*http.Request) *server.Principal
	// SessionSecret returns what encrypts the tokens of sessions, by which browsers stay signed in. Another Handler with
	// the same secret accepts them, as after a restart, and a new secret ends them. It is called for each request. Guard
	// the secret as a token: with it, a session's token reveals its principal's. Without it, sessions end with the
	// Handler.
	SessionSecret func() string
	// EndedSessionsDir is a directory in which the Handler notes each session that its user has ended. Set it together
	// with SessionSecret, or such a session is valid again after a restart.
	EndedSessionsDir string
	// Hosts are the names (ports are ignored) by which clients may reach the server
	// next to localhost and the loopback addresses. Requests for other hosts are
	// refused, so that no web site can reach the server through a name of its own
	// that resolves to it. "*" allows all. Probes and /metrics also accept any IP address.
	Hosts []string
	// LeaderURL, if not nil, returns the URL of the HTTP API of the cluster's leader, or "" if that
	// is not known. A follower passes it on when it refuses a change.
	LeaderURL func(context.Context) string
	// Wire, if not nil, is given the connections of clients that ask for the wire protocol
	// at protocol.UpgradePath, such as server.Server.ServeConn.
	Wire func(net.Conn)
	// Certificates, if not nil, returns the certificates in force, by their use, such as "server".
	// Each scrape of /metrics calls it, and reports when they expire.
	Certificates func() map[string][]*x509.Certificate
	// Logger gets a line for each request, without its query string. Probes and scrapes that succeed have the
	// level Debug. nil discards.
	Logger *slog.Logger
	// Now is the clock; nil means time.Now.
	Now func() time.Time
}

// A Handler serves the API. Its methods may be called from any number of
// goroutines.
type Handler struct {
	registry *server.Registry
	o        Options
	log      *slog.Logger
	mux      *http.ServeMux
	routes   []route
	sessions *sessions
	verified verifications
	tails    atomic.Int32
	sending  downloads
	draining atomic.Bool
	traffic  traffic

	spooled   atomic.Int64 // bytes in the temporary files of HTTP/1.0 responses
	spoolMax  int64
	spoolTime time.Duration

	followIdle time.Duration

	ctx   context.Context // ends with Close
	close context.CancelFunc
}

// New returns a Handler of the registry's streams. The registry stays the caller's
// to close, after the Handler.
func New(registry *server.Registry, o Options) *Handler {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	h := &Handler{
		registry: registry, o: o, log: o.Logger, mux: http.NewServeMux(), routes: routes(),
		sessions: newSessions(o),
		spoolMax: spoolMax, spoolTime: spoolTime, followIdle: followIdle,
	}
	h.ctx, h.close = context.WithCancel(context.Background())
	for _, rt := range h.routes {
		h.mux.HandleFunc(rt.method+" "+rt.path,
			func(w http.ResponseWriter, r *http.Request) { h.serve(w, r, rt) })
	}
	return h
}

// Close ends the live tails, which would keep a server from shutting down, and
// refuses new ones. Other requests continue, unless they wait for a bucket or an anchor.
func (h *Handler) Close() { h.close() }

// polledPaths are those that an open web view asks for every second or two. They return no records.
var polledPaths = []string{pathAPI + "/streams", pathStream}

// ServeHTTP serves a request.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Referrer-Policy", "no-referrer")
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'")
	began := h.o.Now()
	rec := &recorder{ResponseWriter: w, status: http.StatusOK, keepsFlags: r.Header.Get("Ledger-Wording") == "flags"}
	defer func() {
		if !isProbe(r) { // a follower's 503 is no refusal
			h.traffic.add(rec.refusal)
		}
		level := slog.LevelInfo
		isRoutine := monitors(r) || rec.isPoll
		if isRoutine && rec.status == http.StatusOK {
			level = slog.LevelDebug
		}
		h.log.Log(r.Context(), level, "http", "method", r.Method, "path", shorten(r.URL.Path), "status", rec.status,
			"bytes", rec.bytes, "took", h.o.Now().Sub(began), "principal", rec.principal)
	}()
	if err := CheckHost(r, h.o.Hosts); err != nil && !monitorsByAddress(r) {
		writeProblem(rec, &statusError{http.StatusMisdirectedRequest, "host", err})
		return
	}
	if r.URL.Path == protocol.UpgradePath && h.o.Wire != nil {
		if err := h.upgrade(rec, r); err != nil {
			writeProblem(rec, err)
		}
		return
	}
	if _, pattern := h.mux.Handler(r); pattern == "" {
		h.noRoute(rec, r)
		return
	}
	h.mux.ServeHTTP(rec, r)
}

// noRoute answers a request that no route matches: for another method of a known
// path it is 405.
func (h *Handler) noRoute(w http.ResponseWriter, r *http.Request) {
	var allowed []string
	for _, method := range []string{http.MethodGet, http.MethodPost, http.MethodDelete} {
		probe := r.Clone(r.Context())
		probe.Method = method
		if _, pattern := h.mux.Handler(probe); pattern != "" {
			allowed = append(allowed, method)
		}
	}
	if allowed == nil {
		writeProblem(w,
			&statusError{http.StatusNotFound, "not_found", fmt.Errorf("no such resource: see %s", pathOpenAPI)})
		return
	}
	w.Header().Set("Allow", strings.Join(allowed, ", "))
	writeProblem(
		w,
		&statusError{
			http.StatusMethodNotAllowed,
			"method",
			fmt.Errorf("%.20s is not a method of this resource", r.Method),
		},
	)
}

// stallTime is how long a request may wait for a bucket or an anchor once the Handler is closed.
const stallTime = time.Second

// serve answers a request that a route matches.
func (h *Handler) serve(w http.ResponseWriter, r *http.Request, rt route) {
	ctx, cancel := wait.LimitOnce(wait.ForClient(r.Context()), h.ctx, stallTime, wire.ErrShutdown)
	defer cancel()
	c := &call{h: h, w: w, r: r.WithContext(ctx), rc: http.NewResponseController(w), route: rt,
		name: r.PathValue("stream")}
	if !r.ProtoAtLeast(1, 1) {
		c.held = &spool{until: time.Now().Add(h.spoolTime)}
	}
	defer func() { h.dropSpool(c.held) }()
	err := c.run()
	if err != nil && r.Context().Err() == nil && ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if err == nil && c.resets {
		c.resetOnClose(false)
	}
	switch {
	case err == nil:
	case c.begun:
		// The client has part of an answer: without its end it can't take it for all.
		if r.Context().Err() == nil {
			h.log.Warn("http: answer cut", "path", shorten(r.URL.Path), "err", shorten(err.Error()))
			if rec, ok := w.(*recorder); ok {
				rec.refusal = toProblem(err).Code
			}
		}
		c.cut()
	default:
		w.Header().Del("Content-Length")
		err = report.WithTypedColumn(err, c.params.Get)
		writeProblem(w, h.withoutRoot(c.locateLeader(err)))
	}
}

// bareHost returns a host without its port.
func bareHost(host string) string {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	return strings.ToLower(strings.Trim(strings.TrimSuffix(host, "."), "[]"))
}

// CheckHost returns an error unless the request is for a loopback name or one of
// hosts.
func CheckHost(r *http.Request, hosts []string) error {
	host := bareHost(r.Host)
	if ip := net.ParseIP(host); host == "localhost" || ip != nil && ip.IsLoopback() {
		return nil
	}
	if slices.Contains(hosts, "*") ||
		slices.ContainsFunc(hosts, func(s string) bool { return bareHost(s) == host }) {
		return nil
	}
	return errors.New("this server doesn't answer to that host name")
}

// A recorder remembers what the access log shows of an answer.
type recorder struct {
	http.ResponseWriter
	status    int
	bytes     int64
	principal string
	refusal   string // the code of its problem, if any
	isPoll    bool   // of the web view

	keepsFlags bool // messages name parameters as ledgerctl does, so that the client can tell them from other words
}

// Unwrap is for http.ResponseController.
func (r *recorder) Unwrap() http.ResponseWriter { return r.ResponseWriter }

// WriteHeader remembers the status.
func (r *recorder) WriteHeader(status int) {
	r.status = status
	r.ResponseWriter.WriteHeader(status)
}

// Write counts the bytes.
func (r *recorder) Write(p []byte) (int, error) {
	n, err := r.ResponseWriter.Write(p)
	r.bytes += int64(n)
	return n, err
}

// attributeMax is the longest attribute in the log, in bytes: most come from the
// client.
const attributeMax = 256

func shorten(s string) string {
	if len(s) <= attributeMax {
		return s
	}
	return strings.ToValidUTF8(s[:attributeMax], "")
}
