package server

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"example.com/ledger/internal/base/descriptors"
	"example.com/ledger/internal/base/descriptors/sockets"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/wire"
)

// Options configure a Server. The zero value admits nobody.
type Options struct {
	// Access is who may connect, and do what. nil admits nobody, and NoAuth lets everybody read.
	Access *Access
	// TLS, if not nil, is what connections are secured with. A verified client
	// certificate whose one URI name is ledger:NAME is a credential.
	TLS    *tls.Config
	Limits Limits
	Logger *slog.Logger // nil discards
}

// Limits bound what connections take. 0 means the default.
type Limits struct {
	Connections          int           // 10,000, or about half the limit of open files if that is less
	ConnectionsPrincipal int           // of one principal: 256
	ConnectionsNew       int           // that have not shown a credential yet: 1,024
	Pending              int           // unanswered requests of a connection: 1,024
	FrameBytes           int64         // of frames that are being received and sent, for all connections: 256 MiB
	HandshakeTimeout     time.Duration // until a credential is there: 5 s
	PingInterval         time.Duration // a ping after so long without sending: 5 s
	DeadTimeout          time.Duration // without a byte from the peer, or one that it takes: 15 s
}

func orDefault[T int | int64 | time.Duration](v *T, to T) {
	if *v == 0 {
		*v = to
	}
}

func (l Limits) withDefaults() Limits {
	orDefault(&l.Connections, min(10_000, descriptors.Wire()))
	orDefault(&l.ConnectionsPrincipal, 256)
	orDefault(&l.ConnectionsNew, 1024)
	orDefault(&l.Pending, 1024)
	orDefault(&l.FrameBytes, 256<<20)
	l.FrameBytes = max(l.FrameBytes, 2*protocol.BodyMax) // one frame must fit
	orDefault(&l.HandshakeTimeout, 5*time.Second)
	orDefault(&l.PingInterval, 5*time.Second)
	orDefault(&l.DeadTimeout, 15*time.Second)
	return l
}

// A Server speaks the protocol of docs/spec/wire.md for the streams of a Registry. Its
// methods may be called from any number of goroutines.
type Server struct {
	registry *Registry
	o        Options
	log      *slog.Logger
	id       [16]byte
	cluster  string              // ID of the node's cluster, if the server is a node
	frames   *semaphore.Weighted // bytes of Limits.FrameBytes

	clientCAs atomic.Pointer[x509.CertPool] // see RestrictClientCAs

	mu         sync.Mutex
	listeners  map[net.Listener]bool
	conns      map[*conn]bool
	refused    time.Time      // when a refused connection was last logged
	fresh      int            // connections without a credential yet
	principals map[string]int // connections by principal's name
	draining   bool
	all        sync.WaitGroup // connections
	watch      sync.Once      // the goroutine of watchLead
}

// New returns a server of the registry's streams. Close the registry after the
// server has ended.
func New(r *Registry, o Options) *Server {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	o.Limits = o.Limits.withDefaults()
	if o.TLS != nil {
		o.TLS = o.TLS.Clone()
		o.TLS.MinVersion = tls.VersionTLS13
		o.TLS.NextProtos = []string{protocol.ALPN}
		o.TLS.SessionTicketsDisabled = true
	}
	s := &Server{
		registry: r, o: o, log: o.Logger, frames: semaphore.NewWeighted(o.Limits.FrameBytes),
		listeners: make(map[net.Listener]bool), conns: make(map[*conn]bool), principals: make(map[string]int),
	}
	_, _ = rand.Read(s.id[:]) // never fails
	if c := r.Cluster(); c != nil {
		s.cluster = c.ID
	}
	return s
}

// acceptDelayMax is how long the server waits at most where no connection can be
// accepted, because files have run out, say.
const acceptDelayMax = time.Second

// Serve accepts connections until the listener fails or Shutdown is called, which
// makes it return wire.ErrShutdown. It closes the listener.
func (s *Server) Serve(l net.Listener) error {
	defer l.Close()
	s.mu.Lock()
	if s.draining {
		s.mu.Unlock()
		return wire.ErrShutdown
	}
	s.listeners[l] = true
	s.mu.Unlock()
	delay := time.Duration(0)
	for {
		c, err := sockets.Open(l.Accept)
		switch {
		case err == nil:
			delay = 0
			if s.o.TLS != nil {
				c = tls.Server(c, s.o.TLS) // the handshake comes later
			}
			s.ServeConn(c)
		case s.isDraining():
			return wire.ErrShutdown
		case errors.Is(err, net.ErrClosed):
			return err
		default: // no files, or a peer that has gone: others go on
			delay = min(max(2*delay, 5*time.Millisecond), acceptDelayMax)
			s.log.Warn("connection not accepted", "err", err, "retry", delay)
			time.Sleep(delay)
		}
	}
}

func (s *Server) isDraining() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.draining
}

// ServeConn serves one connection, which another server has accepted and secured, in the
// background until it ends. Where there are too many it closes it.
func (s *Server) ServeConn(c net.Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.draining || len(s.conns) >= s.o.Limits.Connections || s.fresh >= s.o.Limits.ConnectionsNew {
		_ = c.Close()
		s.noteRefusal()
		return
	}
	n := newConn(s, c)
	s.conns[n] = true
	if s.registry.o.Node != nil {
		s.watch.Do(func() { go s.watchLead() })
	}
	s.fresh++
	s.all.Go(n.serve)
}

// noteRefusal counts a connection that was closed for a limit, and logs that at most once a minute. Under mu.
func (s *Server) noteRefusal() {
	if s.draining {
		return
	}
	s.registry.traffic.noteRefusedConnection(wire.ErrOverloaded)
	if time.Since(s.refused) < time.Minute {
		return
	}
	s.refused = time.Now()
	s.log.Warn("too many connections; new ones are closed", "open", len(s.conns), "limit", s.o.Limits.Connections,
		"without_credential", s.fresh)
}

// admit counts a connection as the principal's. It reports false where that has
// too many.
func (s *Server) admit(p *Principal) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.fresh--
	s.principals[p.Name()]++
	return s.principals[p.Name()] <= s.o.Limits.ConnectionsPrincipal
}

// forget takes a connection that has ended out of the counts.
func (s *Server) forget(c *conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.conns, c)
	if c.who == nil {
		s.fresh--
		return
	}
	if s.principals[c.who.Name()]--; s.principals[c.who.Name()] == 0 {
		delete(s.principals, c.who.Name())
	}
}

// Connections returns how many connections there are.
func (s *Server) Connections() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.conns)
}

// Shutdown ends the server in order: it accepts nothing more, tells the clients to
// go elsewhere, answers the requests that it has taken, and closes the connections.
// When ctx ends first, they are closed as they are, and the error is the context's.
func (s *Server) Shutdown(ctx context.Context) error {
	s.mu.Lock()
	for l := range s.listeners {
		_ = l.Close()
	}
	for c := range s.conns {
		if !s.draining {
			go c.drain()
		}
	}
	s.draining = true
	s.mu.Unlock()
	done := make(chan struct{})
	go func() {
		s.all.Wait()
		close(done)
	}()
	select {
	case <-done:
		return nil
	case <-ctx.Done():
	}
	s.mu.Lock()
	for c := range s.conns {
		c.end(wire.ErrShutdown)
	}
	s.mu.Unlock()
	<-done
	return ctx.Err()
}
