package server

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"example.com/ledger/internal/remote/framing"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/wire"
)

// A conn is one connection. One goroutine at a time reads its requests. Appends that wait for a disk go to
// their handle's goroutine, unless one comes alone: see appendAlone. Every other request that may take
// time has a goroutine of its own.
type conn struct {
	server *Server
	c      net.Conn
	in     *framing.Reader
	relay  *framing.Relay // the right to use in
	out    *framing.Writer
	log    *slog.Logger
	who    *Principal // nil until there is a credential

	certificate atomic.Pointer[clientCertificate] // nil if the credential is a token

	ctx    context.Context // ends with the connection
	cancel context.CancelCauseFunc
	work   sync.WaitGroup // goroutines of requests and handles

	appends atomic.Bool   // the client has sent one
	ended   chan struct{} // closed when no request is left

	records chan struct{} // taken by the one Span that looks for times
	queries atomic.Int32  // that are running and do not follow
	names   atomic.Int32  // of consumers, locked by handles that do not count toward handlesMax
	tags    dictionaryTags
	epochs  sync.Map      // by *codesEpoch, its number when the client first got codes
	told    sync.Map      // has a toldField for each field whose codes the client has got
	settled sync.Map      // by *family that the client has read since it opened it, whether strictly: see settle
	pages   chan struct{} // taken by scans that hold a large page

	lookupPages chan struct{} // the same for a producer's lookups

	freed   atomic.Int64 // bytes of appends that are with the engine, not granted again yet
	granted atomic.Int64 // bytes granted in all
	taken   int64        // bytes of appends received in all; of the goroutine that reads

	// Of the goroutine that reads.
	previous *opened      // the handle of the newest request, if that is an append
	pace     framing.Pace // of appends that wait for a disk or a quorum

	mu       sync.Mutex
	handles  map[uint32]*opened
	issued   uint32              // the newest handle
	reads    map[uint64]*reading // by request
	pending  int                 // unanswered requests
	last     uint64              // the newest request
	ready    bool                // the client was welcomed
	draining bool
}

func newConn(s *Server, c net.Conn) *conn {
	n := &conn{
		server: s, c: c, in: framing.NewReader(c, 16<<10), log: s.log.With("peer", c.RemoteAddr().String()),
		records: make(chan struct{}, 1), reads: make(map[uint64]*reading), handles: make(map[uint32]*opened),
		pages: make(chan struct{}, pagesMax), lookupPages: make(chan struct{}, pagesMax), ended: make(chan struct{}),
	}
	n.ctx, n.cancel = context.WithCancelCause(context.Background())
	n.out = framing.NewWriter(c, s.o.Limits.DeadTimeout, n.end)
	n.relay = framing.NewRelay(func() { n.work.Go(n.attend) })
	return n
}

// end ends the connection at once. The first cause is the one that is logged.
func (c *conn) end(cause error) {
	c.cancel(cause)
	c.out.End()
	_ = c.c.Close()
}

// serve runs the connection to its end.
func (c *conn) serve() {
	defer c.server.forget(c)
	defer close(c.ended)
	err := c.welcome()
	if err == nil {
		c.who.outputs.Store(c.out, nil)
		defer c.who.outputs.Delete(c.out)
		unhook := c.who.afterRevoked(func() { c.end(fmt.Errorf("%w: revoked", wire.ErrUnauthorized)) })
		c.work.Go(func() { c.out.Run(c.ctx, c.server.o.Limits.PingInterval) })
		c.attend()
		<-c.ctx.Done() // another goroutine may be reading by now
		unhook()
	}
	c.end(err)
	c.work.Wait()
	for _, o := range c.handles {
		o.close()
	}
	if cause := context.Cause(c.ctx); errors.Is(cause, io.EOF) || errors.Is(cause, wire.ErrShutdown) {
		c.log.Debug("connection ended")
	} else {
		c.log.Info("connection ended", "err", cause)
	}
}

// welcome waits for the client's credential. Until it is there, the client gets
// 4 KiB of memory and one timeout for everything.
func (c *conn) welcome() error {
	limits := c.server.o.Limits
	_ = c.c.SetDeadline(time.Now().Add(limits.HandshakeTimeout))
	if secured, ok := c.c.(*tls.Conn); ok {
		if err := secured.HandshakeContext(c.ctx); err != nil {
			return fmt.Errorf("TLS: %w", err)
		}
	}
	h, body, err := c.in.Frame(protocol.HelloBodyMax)
	if err != nil {
		return err
	}
	var hello protocol.Hello
	if err := protocol.Decode(h, body, &hello); err != nil {
		return err // no answer: the peer may speak another protocol
	}
	who, err := c.authenticate(&hello)
	if err != nil {
		c.refuse(err)
		return err
	}
	c.log = c.log.With("principal", who.Name())
	admitted := c.server.admit(who)
	c.who = who
	if !admitted {
		err := fmt.Errorf("%w: %d connections of %s", wire.ErrOverloaded,
			limits.ConnectionsPrincipal, who.Name())
		c.refuse(err)
		return err
	}
	_ = c.c.SetDeadline(time.Time{})
	c.in.Watch(limits.DeadTimeout)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.draining {
		return wire.ErrShutdown
	}
	c.ready = true
	welcome := protocol.NewWelcome(uint32(limits.Pending))
	welcome.ReadOnly, welcome.Server = c.server.registry.ReadOnly(), c.server.id
	c.out.Put(0, welcome)
	c.granted.Store(appendsBytes - protocol.CreditDefault)
	c.out.Put(0, &protocol.Grant{Bytes: appendsBytes - protocol.CreditDefault})
	c.out.Kick()
	return nil
}

// refuse tells the client why the connection ends. What it is still sending is read
// for a moment: the system would reset the connection otherwise, and take the answer
// with it.
func (c *conn) refuse(err error) {
	if protocol.CodeOf(err) != protocol.CodeOther && c.ctx.Err() == nil { // otherwise the connection has broken
		c.server.registry.traffic.noteRefusedConnection(err)
	}
	c.out.Put(0, protocol.NewError(err))
	c.out.Finish()
	c.closeWrite()
	_ = c.c.SetReadDeadline(time.Now().Add(refuseTime))
	_, _ = io.CopyN(io.Discard, c.c, 2*protocol.BodyMax)
}

// refuseTime is how long a client that is refused may take to close the connection.
const refuseTime = time.Second

// closeWrite lets the client read to the end of what was sent.
func (c *conn) closeWrite() {
	if w, ok := c.c.(interface{ CloseWrite() error }); ok {
		_ = w.CloseWrite()
	}
}

func (c *conn) authenticate(hello *protocol.Hello) (*Principal, error) {
	if hello.Least > protocol.Version || hello.Greatest < protocol.Version {
		return nil, fmt.Errorf("%w: the client has the versions %d to %d, and the server has %d: upgrade the older one",
			wire.ErrProtocol, hello.Least, hello.Greatest, protocol.Version)
	}
	access := c.server.o.Access
	if access == nil {
		return nil, fmt.Errorf("%w: the server admits nobody, because its Options.Access is nil; server.NoAuth "+
			"admits all", wire.ErrUnauthorized)
	}
	if p, ok := access.Everybody(); ok {
		return p, nil
	}
	if hello.Token != "" {
		if p, ok := access.Token(hello.Token); ok {
			return p, nil
		}
		return nil, wire.ErrUnauthorized
	}
	if t, ok := c.c.(*tls.Conn); ok {
		state := t.ConnectionState()
		if len(state.VerifiedChains) > 0 && len(state.PeerCertificates[0].URIs) == 1 {
			name, ours := strings.CutPrefix(state.PeerCertificates[0].URIs[0].String(), "ledger:")
			if p, known := access.Certificate(name); ours && known {
				c.certificate.Store(&clientCertificate{chain: state.PeerCertificates, shown: time.Now()})
				return p, c.checkAuthority()
			}
		}
	}
	return nil, wire.ErrUnauthorized
}

// errRelieved means that another goroutine has taken over reading.
var errRelieved = errors.New("relieved")

// attend reads until the connection ends or another goroutine takes over.
func (c *conn) attend() {
	if err := c.read(); !errors.Is(err, errRelieved) {
		c.end(err)
	}
}

// read takes requests until the connection ends. It sends answers itself when it has
// nothing more to read: there are at most as many small ones as requests may be
// unanswered, which the system takes from a client that isn't reading, too.
func (c *conn) read() error {
	for {
		if !c.in.Has(protocol.HeaderSize) {
			c.out.Flush()
		}
		h, err := c.in.Header(protocol.BodyMax)
		if err != nil {
			if errors.Is(err, wire.ErrProtocol) {
				c.refuse(err)
			}
			return err
		}
		body, err := c.readBody(h)
		if err == nil && isAppend(h) {
			err = c.append(h, body)
		} else if err == nil {
			err = c.request(h, body)
		}
		if errors.Is(err, errRelieved) {
			return err
		}
		if err != nil {
			c.refuse(err) // the last thing that the client hears
			return err
		}
		c.out.Await()
	}
}

// unpooledMax is the largest body that gets memory of its own, appends apart. A small request must not hold
// a large pooled buffer or part of the budget while it runs.
const unpooledMax = 128

// readBody reads the body that follows a header. The caller owns the buffer.
func (c *conn) readBody(h protocol.Header) (body *buffer, err error) {
	size := int(h.Length)
	if !isAppend(h) && size <= unpooledMax {
		body = &buffer{bytes: make([]byte, size)}
	} else if body, err = acquireBuffer(c.ctx, c.server.frames, size); err != nil {
		return nil, err
	}
	if !c.in.Has(size) {
		c.out.Flush()
	}
	if err := c.in.Body(body.bytes); err != nil {
		body.release()
		return nil, err
	}
	return body, nil
}

// begin counts a request. Its number must be above all before it.
func (c *conn) begin(h protocol.Header) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if h.Request <= c.last {
		return fmt.Errorf("%w: request %d after %d", wire.ErrProtocol, h.Request, c.last)
	}
	c.last = h.Request
	if c.pending == c.server.o.Limits.Pending {
		return fmt.Errorf("%w: more than %d requests at once", wire.ErrProtocol, c.pending)
	}
	c.pending++
	c.server.registry.traffic.requests.Add(1)
	return nil
}

// answer ends a request. The answer waits until the outbox is flushed or kicked.
func (c *conn) answer(request uint64, m protocol.Message) {
	c.out.Put(request, m)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.pending--
	if c.draining && c.pending == 0 {
		go c.leave()
	}
}

// isDraining reports whether requests are refused because the server is ending.
func (c *conn) isDraining() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.draining
}

// drain tells the client to go elsewhere, and ends the connection once what it
// had asked for is answered. Reads are ended: the client goes on elsewhere.
func (c *conn) drain() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.draining = true
	if !c.ready {
		c.end(wire.ErrShutdown)
		return
	}
	c.out.Put(0, protocol.Bare(protocol.TypeGoAway))
	c.out.Kick()
	for _, r := range c.reads {
		if r.records {
			r.cancel(wire.ErrShutdown)
		}
	}
	if c.pending == 0 {
		go c.leave()
	}
}

// leave sends what is left to be sent. The client closes the connection then.
func (c *conn) leave() {
	c.out.Finish()
	c.closeWrite()
}
