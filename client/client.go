// Package client connects to a ledger server or cluster. Package store/connect calls it for a URL. Call Dial yourself
// to set Options, such as TLS or credentials that change:
//
//	c, err := client.Dial(ctx, "ledger.example.com:7481", client.Options{Token: token})
//	if err != nil {
//		return err
//	}
//	db := c.Store()
//	defer db.Close()
//
// A Client has one connection, which all its streams share, and which it makes again
// when it breaks. What was under way then goes on: batches are numbered, so that one
// that is sent again is appended once, and reads go on where they were. Every call
// has a context, which bounds how long it waits for the server.
package client

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// Options configure a Client. The zero value connects without a credential, and
// without TLS.
type Options struct {
	// Token is the credential, unless a client certificate is.
	Token string
	// TLS, if not nil, secures the connection. Without it, the Client uses TLS with the system's certificate
	// authorities, unless all its addresses are on loopback or a Unix socket.
	TLS *tls.Config
	// Plaintext turns that default off, so the token may go to another machine unencrypted. Set it only if the network
	// or Dial encrypts the connection.
	Plaintext bool
	// Credentials, if not nil, takes the place of Token and TLS. It is called for each new connection, one call at a
	// time. An error fails Dial; after a later one the Client keeps the previous credentials.
	Credentials func() (Credentials, error)
	// Dial, if not nil, makes connections in place of a net.Dialer.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// PingInterval is after how long without sending a ping goes out: 0 means 5 s, and
	// 300 ms for a cluster.
	PingInterval time.Duration
	// DeadTimeout is after how long without a byte the server is given up, and
	// connected to again: 0 means 15 s, and 1 s for a cluster, where another node
	// goes on when a machine is lost.
	DeadTimeout time.Duration
	Logger      *slog.Logger // nil discards
	// Cluster, if not empty, is the ID of the cluster to connect to. Without it the first node
	// that responds decides. The Client never sends requests to any other: see ErrOtherCluster.
	Cluster string
	// OnNote receives warnings, such as that a query downloads its records. If it is nil, they go to Logger, or to slog.
	// Why the Client cannot connect otherwise goes to Logger, or to the default logger.
	OnNote func(string)
}

// Errors of this package alone; those of package stream and package wire come from
// the server as themselves.
var (
	// ErrClosed: the Client or the stream has been closed.
	ErrClosed = stream.ErrClosed
	// ErrFateUnknown: the batch may have been appended or not.
	ErrFateUnknown = wire.ErrFateUnknown

	// errLost: the connection broke before the answer came.
	errLost = errors.New("ledger: the connection to the server was lost")
)

// A Client is a connection to a server. Its methods may be called from any number of
// goroutines.
type Client struct {
	address   string     // as given to Dial
	endpoints []endpoint // of one server, or of a cluster's
	o         Options
	log       *slog.Logger
	ctx       context.Context // ends with Close
	cancel    context.CancelFunc
	work      sync.WaitGroup // goroutines of links and streams

	dialing    chan struct{} // taken by who makes a link
	pinned     bool          // o.Cluster is final; always true once Dial has returned
	standalone string        // the address of the standalone server that Dial has chosen; "" for a cluster
	watcher    watcher
	keyring    keyring
	outage     outage

	mu   sync.Mutex
	link *link
	// latest repeats link for CodesEpoch, which each Send calls.
	latest atomic.Pointer[link]
	next   int       // of endpoints: the one to connect to
	hint   *endpoint // a node that is said to lead, and isn't one of endpoints: it is tried first, once
}

// Dial connects to a server: HOST:PORT, unix:PATH for a Unix socket, or the URL of its
// HTTP API, such as https://HOST:PORT, for where only that can be reached. For a cluster it
// is the addresses of its nodes with commas between them: appends find the one that leads, also
// one that has joined since, as long as one of these is a member. A node is preferred to a standalone server.
// Dial tries each once; later the Client connects again by itself. Errors:
// wire.ErrUnauthorized, ErrOtherCluster, the context's, the network's.
func Dial(ctx context.Context, address string, o Options) (*Client, error) {
	c := &Client{address: address, o: o, log: o.Logger, dialing: make(chan struct{}, 1), pinned: o.Cluster != ""}
	c.outage.failures = make(map[string]dialFailure)
	if err := c.keyring.init(o); err != nil {
		return nil, err
	}
	c.o.TLS = c.keyring.newest.TLS
	if err := c.locate(address); err != nil {
		return nil, err
	}
	secured, err := c.secureByDefault()
	if err != nil {
		return nil, err
	}
	if c.log == nil {
		c.log = slog.New(slog.DiscardHandler)
	}
	ping, dead := 5*time.Second, 15*time.Second
	if len(c.endpoints) > 1 {
		ping, dead = 300*time.Millisecond, time.Second
	}
	if c.o.PingInterval == 0 {
		c.o.PingInterval = ping
	}
	if c.o.DeadTimeout == 0 {
		c.o.DeadTimeout = max(dead, 3*c.o.PingInterval)
	}
	if o.Dial == nil {
		c.o.Dial = new(net.Dialer).DialContext
	}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	l, err := c.connectFirst(ctx)
	if err != nil {
		c.cancel()
		if secured {
			err = fmt.Errorf("%w (another machine is reached with TLS: see Options.TLS and Options.Plaintext)", err)
		}
		return nil, err
	}
	c.link, c.o.Cluster, c.pinned = l, l.node.ID, true
	if l.node.ID == "" {
		c.standalone = l.at.address
	}
	c.latest.Store(l)
	return c, nil
}

// Close closes the connection. Calls under way return ErrClosed, and appends among
// them ErrFateUnknown.
func (c *Client) Close() error {
	c.cancel()
	c.mu.Lock()
	l := c.link
	c.mu.Unlock()
	if l != nil {
		l.fail(ErrClosed)
	}
	c.work.Wait()
	return nil
}

// spawn runs f in a goroutine that Close waits for. It reports false if Close has begun.
func (c *Client) spawn(f func()) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ctx.Err() != nil {
		return false
	}
	c.work.Go(f)
	return true
}

// Delays before the client connects again, and before it sends again what the server
// could not take.
const (
	retryMin = 10 * time.Millisecond
	retryMax = time.Second
)

// pause waits, longer with each try, by a random part so that clients don't come back
// together. The error is the context's.
func pause(ctx context.Context, try int) error {
	delay := min(retryMin<<min(try, 16), retryMax)
	if wait.Sleep(ctx, delay/2+rand.N(delay)) != nil {
		return ctx.Err()
	}
	return nil
}

// live returns the link, which is made again if it broke, as often as it takes. Errors:
// the context's, ErrClosed, wire.ErrUnauthorized, ErrOtherCluster.
func (c *Client) live(ctx context.Context) (*link, error) {
	select {
	case c.dialing <- struct{}{}:
		defer func() { <-c.dialing }()
	case <-ctx.Done():
		return nil, c.explain(ctx.Err())
	}
	for try := 0; ; try++ {
		c.mu.Lock()
		l := c.link
		c.mu.Unlock()
		if c.ctx.Err() != nil {
			return nil, ErrClosed
		}
		if l != nil && !l.broken() {
			return l, nil
		}
		l, err := c.connect(ctx)
		switch {
		case err == nil:
			c.mu.Lock()
			l.epoch = c.link.epoch + 1
			c.link = l
			c.latest.Store(l)
			c.mu.Unlock()
			if c.ctx.Err() != nil { // Close saw the old one
				l.fail(ErrClosed)
			}
			continue
		case ctx.Err() != nil:
			return nil, c.explain(ctx.Err())
		case c.isRefused(err):
			return nil, err
		case errors.Is(err, ErrOtherCluster) && try >= 2*len(c.endpoints): // no member responded, twice
			return nil, err
		}
		c.log.Warn("not connected", "err", err)
		if (try+1)%len(c.endpoints) > 0 {
			continue // another node may answer at once
		}
		if err := pause(ctx, try); err != nil {
			return nil, c.explain(err)
		}
	}
}

// leave breaks a link to a node that told that another one leads, if there is another one to
// go to, and reports whether that is so.
func (c *Client) leave(l *link, err error) bool {
	if !errors.Is(err, wire.ErrNotLeader) || len(c.endpoints) == 1 {
		return false
	}
	var leader *wire.LeaderError
	_ = errors.As(err, &leader) // that is what crosses the wire
	c.mu.Lock()
	i := slices.IndexFunc(c.endpoints, func(e endpoint) bool { return e.address == leader.Service })
	switch {
	case c.link != l:
	case i >= 0:
		c.next = i
	case leader.Service != "" && l.at.web == nil: // the cluster has other members by now
		if e, err := c.endpoint(leader.Service); err == nil && (c.o.Plaintext || !e.isExposed()) {
			c.hint = &e
		}
	}
	c.mu.Unlock()
	l.fail(err)
	return true
}

// tooOld breaks a link to a node that lacks what a read is to have, if another one may have it. said counts
// those that said so: what all say is final.
func (c *Client) tooOld(l *link, err error, said *int) bool {
	if !errors.Is(err, wire.ErrStale) {
		return false
	}
	if *said++; *said >= len(c.endpoints) {
		return false
	}
	l.fail(err)
	return true
}

// call sends a request and returns its answer, over as many connections as it takes:
// the requests that come this way may be carried out twice. ask gets the link, on which
// it may need handles first.
func (c *Client) call(ctx context.Context, answer protocol.Message, ask func(*link) (protocol.Message, error)) error {
	said := 0
	for try := 0; ; try++ {
		l, err := c.live(ctx)
		if err != nil {
			return err
		}
		m, err := ask(l)
		if err == nil {
			err = l.call(ctx, m, answer)
		}
		if !errors.Is(err, errLost) && !errors.Is(err, wire.ErrShutdown) && !errors.Is(err, wire.ErrNoHandle) &&
			!c.leave(l, err) && !c.tooOld(l, err, &said) {
			return err
		}
		if err := pause(ctx, try); err != nil {
			return c.explain(err)
		}
	}
}
