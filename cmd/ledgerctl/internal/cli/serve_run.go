package cli

import (
	"container/list"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"example.com/ledger/internal/base/descriptors"
	"example.com/ledger/internal/base/errno"
	"example.com/ledger/internal/base/memo"
	"example.com/ledger/internal/remote/address"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/server"
	"example.com/ledger/server/httpapi"
	"example.com/ledger/server/web"
	"example.com/ledger/stream"
)

const drainTimeDefault = 10 * time.Second

// A door is one way into the server.
type door struct {
	name     string
	listener net.Listener
	serve    func() error // returns when the door is shut
	shut     func(context.Context) error
	drain    func() // announces the shutdown to probes
}

// serve runs the server until ctx ends, then shuts it down in order.
func (a *app) serve(ctx context.Context, root string, f *serveFlags) error {
	memo.Process.ExpectRepeats()
	s, err := a.newService(root, f)
	if err != nil {
		return err
	}
	if _, err := stream.ReadInfo(root); err == nil {
		s.log.Warn("this directory is itself a stream: serve the one that contains it", "dir", root)
	}
	if f.check {
		names, err := s.registry.Names()
		if err != nil {
			return err
		}
		a.note("ledgerctl: the settings are fine; %s below %s", plural(uint64(len(names)), "stream"), root)
		return s.closeStreams()
	}
	if err := s.shareToken(); err != nil {
		return errors.Join(err, s.closeStreams())
	}
	doors, err := s.open()
	if err != nil {
		return errors.Join(err, s.closeStreams())
	}
	s.log.Info("starting", "version", version())
	reloads := make(chan os.Signal, 1)
	signal.Ignore(syscall.SIGHUP) // which ends other verbs
	signal.Notify(reloads, syscall.SIGHUP)
	defer signal.Stop(reloads)

	err = a.announce(s, doors) // first, so that a client that is refused finds the generated token
	failed := make(chan error, len(doors))
	for _, d := range doors {
		go func() { failed <- d.serve() }()
	}
	notifySystem("READY=1")
	for running := err == nil; running; {
		select {
		case <-reloads:
			s.reload()
		case err = <-failed: // nobody has shut it
			running = false
		case <-s.nodeDone():
			err, running = s.node.Err(), false
		case <-ctx.Done():
			running = false
		}
	}
	notifySystem("STOPPING=1")
	return errors.Join(err, s.close(doors))
}

// close shuts the doors, each when what it had taken is answered, and the streams.
func (s *service) close(doors []door) error {
	s.log.Info("shutting down")
	defer s.forgetTokens()
	for _, d := range doors {
		d.drain()
	}
	time.Sleep(s.f.drainDelay.v) // until those who send clients here have noticed
	timeout := drainTimeDefault
	if s.f.drainTime.set() {
		timeout = s.f.drainTime.v
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	s.handOver(ctx)
	ended := make(chan error, len(doors))
	for _, d := range doors {
		go func() { ended <- d.shut(ctx) }()
	}
	for range doors {
		if err := <-ended; err != nil {
			s.log.Warn("requests did not finish in time", "err", err)
		}
	}
	return s.closeStreams()
}

// open listens on the addresses.
func (s *service) open() (doors []door, err error) {
	defer func() {
		if err != nil {
			for _, d := range doors {
				_ = d.listener.Close()
			}
		}
	}()
	w := server.New(s.registry, server.Options{Access: s.access, TLS: s.tlsFor(protocol.ALPN), Logger: s.log})
	s.wire = w
	if !off(s.f.wire) {
		l, err := listen(s.f.wire)
		if err != nil {
			return doors, err
		}
		doors = append(doors, door{"wire", l, func() error { return w.Serve(l) }, w.Shutdown, func() {}})
	}
	if !off(s.f.http) {
		l, err := listen(s.f.http)
		if err != nil {
			return doors, err
		}
		doors = append(doors, s.httpDoor(l, w))
	}
	return doors, nil
}

// httpHeadMax lets a URL carry a condition or a table of 1 MiB in which every byte is escaped.
const httpHeadMax = 3<<20 + 64<<10

// httpDoor serves the web view and the HTTP API, and clients of w that reach only this.
func (s *service) httpDoor(l net.Listener, w *server.Server) door {
	s.loadSessionSecret()
	o := httpapi.Options{Access: s.access, Hosts: s.f.hosts, Logger: s.log, Wire: w.ServeConn,
		Certificates: s.certificates, SessionSecret: func() string { return *s.sessionSecret.Load() },
		EndedSessionsDir: s.endedSessionsDir()}
	own := s.httpURL(l)
	if own != nil {
		o.Hosts = append(o.Hosts, own.Hostname())
	}
	if s.node != nil {
		if o.LeaderURL = s.node.LeaderURL; own != nil {
			s.node.SetURL(own.String())
		}
	}
	api := httpapi.New(s.registry, o)
	connections := &httpConnections{bound: descriptors.HTTP, open: make(map[net.Conn]*list.Element)}
	h := &http.Server{
		Handler: web.New(api, web.Options{Hosts: o.Hosts}), TLSConfig: s.tlsFor("h2", "http/1.1"),
		ReadHeaderTimeout: 5 * time.Second, IdleTimeout: 2 * time.Minute, ConnContext: httpapi.ConnContext,
		ErrorLog: slog.NewLogLogger(s.log.Handler(), slog.LevelWarn), ConnState: connections.track,
		MaxHeaderBytes: httpHeadMax,
	}
	serve := func() error {
		if s.tls != nil {
			return h.ServeTLS(l, "", "")
		}
		return h.Serve(l)
	}
	shut := func(ctx context.Context) error {
		api.Close() // its live tails would never end
		return errors.Join(h.Shutdown(ctx), w.Shutdown(ctx))
	}
	return door{"http", l, serve, shut, api.Drain}
}

// listen listens on HOST:PORT or unix:PATH. A socket that nobody answers any more is
// replaced.
func listen(address string) (net.Listener, error) {
	path, unix := strings.CutPrefix(address, "unix:")
	if !unix {
		return net.Listen("tcp", address)
	}
	l, err := net.Listen("unix", path)
	if errno.Is(err, syscall.EADDRINUSE) {
		if info, serr := os.Lstat(path); serr == nil && info.Mode()&os.ModeSocket == 0 {
			return nil, fmt.Errorf("%s exists and is not a socket", path)
		}
		if c, derr := net.Dial("unix", path); derr == nil {
			_ = c.Close()
			return nil, err
		}
		if rerr := os.Remove(path); rerr != nil {
			return nil, rerr
		}
		l, err = net.Listen("unix", path)
	}
	return l, err
}

// announce prints where the server is, and how to ask it something.
func (a *app) announce(s *service, doors []door) error {
	if s.f.private {
		return a.announcePrivately(s, doors[0])
	}
	for _, d := range doors {
		listening := reachable(d.listener.Addr())
		if d.listener.Addr().Network() == "unix" {
			a.note("ledgerctl: %s is at unix:%s", d.name, listening)
			continue
		}
		_, port, err := net.SplitHostPort(listening)
		if err != nil {
			return err
		}
		header, fragment := "", ""
		if s.token != "" {
			path, err := address.TokenPath(port)
			if err == nil {
				err = server.SaveToken(path, s.token)
			}
			if err != nil {
				return err
			}
			if s.node == nil { // a cluster's token outlives the node, and clients look for it by their addresses
				s.tokenFiles = append(s.tokenFiles, path)
			}
			header, fragment = fmt.Sprintf(` -H "Authorization: Bearer $(cat '%s')"`, path), "#token="+s.token
		}
		if d.name == "wire" {
			a.note("ledgerctl: streams are at ledger://%s/NAME", listening)
			continue
		}
		scheme := "http"
		if s.tls != nil {
			scheme = "https"
		}
		if a.errTerminal { // a log must not have the token
			a.note("ledgerctl: web view at %s://%s/%s", scheme, listening, fragment)
		}
		a.note("ledgerctl: try curl%s %s://%s/api/v1/streams", header, scheme, listening)
	}
	return nil
}

// reachable writes an address by which clients reach what listens on it: by the machine's name where
// it listens on all of its addresses.
func reachable(a net.Addr) string {
	at, ok := a.(*net.TCPAddr)
	if !ok || !at.IP.IsUnspecified() {
		return a.String()
	}
	host, err := os.Hostname()
	if err != nil {
		return a.String()
	}
	return net.JoinHostPort(host, strconv.Itoa(at.Port))
}

// forgetTokens removes the files with the token that ends with this server, unless another one has
// replaced them.
func (s *service) forgetTokens() {
	for _, path := range s.tokenFiles {
		if token, err := server.ReadToken(path); err == nil && token == s.token {
			_ = os.Remove(path) // a client would be refused, and told why
		}
	}
}

// notifySystem tells systemd, if it started the process, how far it is.
func notifySystem(state string) {
	path := os.Getenv("NOTIFY_SOCKET")
	if path == "" {
		return
	}
	if c, err := net.Dial("unixgram", path); err == nil {
		_, _ = c.Write([]byte(state))
		_ = c.Close()
	}
}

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
