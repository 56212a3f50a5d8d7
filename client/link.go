package client

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"example.com/ledger/internal/base/descriptors/sockets"
	"example.com/ledger/internal/remote/framing"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/wire"
)

// A link is one connection to the server. It breaks once and for all.
type link struct {
	client  *Client
	at      endpoint
	c       net.Conn
	in      *framing.Reader
	out     *framing.Writer
	welcome protocol.Welcome
	node    protocol.Cluster // what the server said of itself when the link was made
	epoch   uint64           // how many links the client had before: see package codeguard

	relay  *framing.Relay // the right to use in
	resume chan struct{}  // passes that right to the link's own reader; never full

	watchdog watchdog

	abandoned atomic.Int32 // see abandonHandle

	ctx    context.Context // ends when the link breaks
	cancel context.CancelCauseFunc

	mu      sync.Mutex
	last    uint64 // the newest request
	waiting map[uint64]receiver
	pace    framing.Pace
	credit  int64 // bytes of appends that may be sent
	leaving bool  // the server takes nothing more
	handles map[*wireStream]uint32
	writers map[*wireStream]bool // streams whose appends go over this link

	pipelined uint32 // unanswered frames of all pipelines
	starved   bool   // one of them waits for that number to fall
}

// A receiver gets the answers to a request. It must not wait for anything: the link
// reads nothing else meanwhile. done reports whether it was the last one. The receiver owns
// the body: the link allocates one per frame and never reuses it.
type receiver interface {
	receive(l *link, h protocol.Header, body []byte) (done bool, err error)
	lost(l *link) // the link broke before the last answer
}

// nodeTimeout bounds connecting to a node of a cluster: others may answer while it is dead.
const nodeTimeout = 2 * time.Second

// connect makes a connection to the next endpoint and introduces the client.
func (c *Client) connect(ctx context.Context) (*link, error) {
	c.mu.Lock()
	at := c.endpoints[c.next]
	if c.hint != nil {
		at, c.hint = *c.hint, nil
	} else {
		c.next = (c.next + 1) % len(c.endpoints) // for when this link breaks
	}
	c.mu.Unlock()
	l, err := c.connectTo(ctx, at)
	if ctx.Err() != nil { // the attempt says nothing about the server
		return l, err
	}
	due := c.outage.record(at.address, err)
	if due {
		c.warn(c.outage.reasons() + "; still trying")
	}
	return l, err
}

func (c *Client) newLink(ctx context.Context, at endpoint, token string) (*link, error) {
	timeout := c.o.DeadTimeout
	if len(c.endpoints) > 1 {
		timeout = min(timeout, nodeTimeout)
	}
	ctx, stop := context.WithTimeout(ctx, timeout)
	defer stop()
	conn, err := sockets.Open(func() (net.Conn, error) { return c.o.Dial(ctx, at.network, at.address) })
	if err != nil {
		return nil, fmt.Errorf("ledger: %w", err)
	}
	if at.tls != nil {
		conn = tls.Client(conn, at.tls)
	}
	l := &link{
		client: c, at: at, c: conn, in: framing.NewReader(conn, 64<<10), waiting: make(map[uint64]receiver),
		credit: protocol.CreditDefault, handles: make(map[*wireStream]uint32), writers: make(map[*wireStream]bool),
	}
	l.ctx, l.cancel = context.WithCancelCause(context.Background())
	l.out = framing.NewWriter(conn, c.o.DeadTimeout, l.fail)
	l.out.Keep = keptGroupBytes
	l.resume = make(chan struct{}, 1)
	l.relay = framing.NewRelay(func() { l.resume <- struct{}{} })
	unhook := context.AfterFunc(ctx, func() { _ = conn.Close() })
	err = l.introduce(token)
	if !unhook() {
		err = errors.Join(ctx.Err(), err)
	}
	if err != nil {
		l.fail(err)
		return nil, err
	}
	if !c.spawn(func() { l.out.Run(l.ctx, c.o.PingInterval) }) || !c.spawn(l.read) {
		l.fail(ErrClosed)
		return nil, ErrClosed
	}
	if err := c.checkCluster(ctx, l); err != nil {
		l.fail(err)
		return nil, err
	}
	return l, nil
}

func (l *link) introduce(token string) error {
	l.in.Watch(l.client.o.DeadTimeout)
	if err := l.upgrade(); err != nil {
		return err
	}
	l.out.Put(0, &protocol.Hello{Least: protocol.Version, Greatest: protocol.Version, Token: token})
	l.out.Flush()
	h, body, err := l.in.Frame(protocol.BodyMax)
	if err != nil {
		return l.explainGreeting(err)
	}
	if h.Type == protocol.TypeError {
		return refusal(h, body)
	}
	if err := protocol.Decode(h, body, &l.welcome); err != nil {
		return err
	}
	if !l.welcome.HasAllFeatures() {
		return fmt.Errorf("%w: %s lacks features that this client needs: upgrade the server", wire.ErrProtocol,
			l.at.address)
	}
	return nil
}

// explainGreeting adds the likely cause to an error in place of the server's first frame.
func (l *link) explainGreeting(err error) error {
	switch {
	case errors.Is(err, wire.ErrProtocol) || strings.Contains(err.Error(), "tls: no application protocol"):
		return fmt.Errorf("ledger: %s does not speak the wire protocol; check the port, and use an http:// or "+
			"https:// URL for the HTTP port: %w", l.at.address, err)
	case strings.Contains(err.Error(), "tls: ") && strings.Contains(err.Error(), "certificate"):
		return fmt.Errorf("ledger: %s: %w", l.at.address, err)
	case errors.Is(err, io.EOF) && l.at.tls == nil:
		return fmt.Errorf("ledger: the server closed the connection without a response; it may require TLS, "+
			"have too many connections, or not be the wire port: %w", err)
	}
	return fmt.Errorf("ledger: no greeting from %s; check that it is the wire port, not the HTTP port: %w",
		l.at.address, err)
}

// refusal returns the error that a frame has.
func refusal(h protocol.Header, body []byte) error {
	var e protocol.Error
	if err := protocol.Decode(h, body, &e); err != nil {
		return err
	}
	return &e
}

// fail breaks the link. What waits for an answer learns of it.
func (l *link) fail(cause error) {
	l.cancel(cause)
	l.out.End()
	_ = l.c.Close()
	l.mu.Lock()
	waiting, writers := l.waiting, l.writers
	l.waiting, l.writers = nil, nil
	l.mu.Unlock()
	for _, r := range waiting {
		r.lost(l)
	}
	for s := range writers {
		s.lost(l)
	}
}

// register makes r the receiver of a new request, which is l.last. mu must be held.
func (l *link) register(r receiver) {
	steady := l.pace.Steady()
	l.pace.Note(len(l.waiting) == 0)
	if steady && !l.pace.Steady() {
		l.relay.Relieve()
	}
	l.last++
	l.waiting[l.last] = r
}

func (l *link) broken() bool { return l.ctx.Err() != nil }

// ask sends a request. Its answers go to r. The frame goes out with the next Flush or
// Kick.
func (l *link) ask(m protocol.Message, r receiver) (uint64, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.waiting == nil {
		return 0, errLost
	}
	l.register(r)
	if call, ok := m.(*protocol.Call); ok && len(call.Rows) > 0 {
		l.expect(l.last)
	}
	l.out.Put(l.last, m) // under mu: requests rise on the wire
	return l.last, nil
}

func (l *link) take(h protocol.Header, body []byte) error {
	switch h.Type {
	case protocol.TypePing:
		l.out.Put(0, protocol.Bare(protocol.TypePong))
		l.out.Kick()
		return nil
	case protocol.TypePong:
		return nil
	case protocol.TypeGoAway:
		l.mu.Lock()
		l.leaving = true // the server closes when it has answered everything
		l.mu.Unlock()
		return nil
	case protocol.TypeGrant:
		var g protocol.Grant
		if err := protocol.Decode(h, body, &g); err != nil {
			return err
		}
		l.mu.Lock()
		l.credit += int64(g.Bytes)
		l.mu.Unlock()
		l.resumeWriters()
		return nil
	case protocol.TypeError:
		if h.Request == 0 {
			return refusal(h, body)
		}
	}
	if h.Type >= protocol.OptionalTypes {
		return nil
	}
	l.mu.Lock()
	r := l.waiting[h.Request]
	l.mu.Unlock()
	if r == nil {
		return fmt.Errorf("%w: %v for request %d, which is not pending", wire.ErrProtocol, h.Type, h.Request)
	}
	done, err := r.receive(l, h, body)
	if done {
		l.forget(h.Request, r)
	}
	return err
}

// forget ends a request that has had its last answer.
func (l *link) forget(request uint64, r receiver) {
	l.watchdog.answered(request)
	l.mu.Lock()
	delete(l.waiting, request)
	resume := false
	if a, ok := r.(answers); ok && a.pipelined {
		l.pipelined--
		resume, l.starved = l.starved, false
	}
	l.mu.Unlock()
	if resume {
		l.resumeWriters()
	}
}

// A reply is the one answer to a request.
// The caller decodes it: after a cancellation the link must not write to the caller's message.
type reply chan answer // has room for an answer and a broken link

func (r reply) receive(_ *link, h protocol.Header, body []byte) (bool, error) {
	r <- answer{h: h, body: body}
	return true, nil
}

func (r reply) lost(*link) { r <- answer{err: errLost} }

// call sends a request with one answer and waits for that. When ctx ends first the
// request is cancelled.
func (l *link) call(ctx context.Context, m, answer protocol.Message) error {
	r := make(reply, 2)
	id, err := l.ask(m, r)
	if err != nil {
		return err
	}
	l.out.Flush()
	l.readResponse(ctx, id)
	select {
	case a := <-r:
		if a.err != nil {
			return a.err
		}
		if a.h.Type == protocol.TypeError {
			return refusal(a.h, a.body)
		}
		if err = protocol.Decode(a.h, a.body, answer); err != nil {
			l.fail(err)
		}
		return err
	case <-ctx.Done():
		l.out.Put(id, protocol.Bare(protocol.TypeCancel))
		l.out.Flush()
		if m.Type() == protocol.TypeOpen {
			go l.releaseUnclaimed(r)
		}
		return ctx.Err()
	}
}
