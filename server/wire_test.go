package server

import (
	"bufio"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"io"
	"math/big"
	"net"
	"net/url"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/remote/wirecall"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/wiretest"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// serve runs a server of the root's streams until the test ends.
func serve(t *testing.T, root string, o Options) (s *Server, address string) {
	t.Helper()
	l := listenLocal(t)
	return serveOn(t, l, root, o), l.Addr().String()
}

func serveOn(t *testing.T, l net.Listener, root string, o Options) *Server {
	t.Helper()
	orDefault(&o.Limits.HandshakeTimeout, patience) // a busy machine is no slow client
	orDefault(&o.Limits.DeadTimeout, patience)
	r := newRegistry(t, root, RegistryOptions{})
	s := New(r, o)
	served := make(chan error, 1)
	go func() { served <- s.Serve(l) }()
	t.Cleanup(func() {
		_ = l.Close()
		now, cancel := context.WithCancel(context.Background())
		cancel()
		_ = s.Shutdown(now) // in no order
		<-served
	})
	return s
}

// A raw is a client that says what the test wants it to.
type raw struct {
	t *testing.T
	net.Conn
	in   *bufio.Reader
	last uint64
}

func dialRaw(t *testing.T, address string) *raw {
	t.Helper()
	c, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	_ = c.SetDeadline(time.Now().Add(patience))
	return &raw{t: t, Conn: c, in: bufio.NewReader(c)}
}

func (r *raw) send(request uint64, m protocol.Message) {
	r.t.Helper()
	if _, err := r.Write(protocol.Append(nil, request, m)); err != nil {
		r.t.Fatal(err)
	}
}

// ask sends the next request.
func (r *raw) ask(m protocol.Message) uint64 {
	r.t.Helper()
	r.last++
	r.send(r.last, m)
	return r.last
}

// next returns the next frame that isn't a ping or a grant.
func (r *raw) next() (protocol.Header, []byte, error) {
	for {
		var b [protocol.HeaderSize]byte
		if _, err := io.ReadFull(r.in, b[:]); err != nil {
			return protocol.Header{}, nil, err
		}
		h, err := protocol.DecodeHeader(b[:], protocol.BodyMax)
		if err != nil {
			return h, nil, err
		}
		body := make([]byte, h.Length)
		if _, err := io.ReadFull(r.in, body); err != nil {
			return h, nil, err
		}
		if h.Type != protocol.TypePing && h.Type != protocol.TypeGrant {
			return h, body, nil
		}
	}
}

// want reads the next frame into m, or returns the error that came in its place.
func (r *raw) want(request uint64, m protocol.Message) error {
	r.t.Helper()
	h, body, err := r.next()
	if err != nil {
		r.t.Fatalf("waiting for %v: %v", m.Type(), err)
	}
	if h.Request != request {
		r.t.Fatalf("%v for request %d, want %d", h.Type, h.Request, request)
	}
	if h.Type == protocol.TypeError {
		e := &protocol.Error{}
		if err := protocol.Decode(h, body, e); err != nil {
			r.t.Fatal(err)
		}
		return e
	}
	if err := protocol.Decode(h, body, m); err != nil {
		r.t.Fatal(err)
	}
	return nil
}

func (r *raw) hello(token string) error {
	r.t.Helper()
	r.send(0, &protocol.Hello{Least: 1, Greatest: 9, Token: token})
	return r.want(0, &protocol.Welcome{})
}

func (r *raw) open(m *protocol.Open) protocol.Opened {
	r.t.Helper()
	var opened protocol.Opened
	if err := r.want(r.ask(m), &opened); err != nil {
		r.t.Fatal(err)
	}
	return opened
}

// failureOfCall skips the items of a call's response, and returns the error that ends it.
func (r *raw) failureOfCall(request uint64) error {
	r.t.Helper()
	for {
		var m protocol.Result
		if err := r.want(request, &m); err != nil {
			return err
		}
		if !m.Last {
			continue
		}
		for len(m.Data) > 0 && failureOf(&m) == nil {
			_, size, err := wirecall.Cut(m.Data)
			if check(r.t, err); size == 0 {
				r.t.Fatal("the last Result ends within an item")
			}
			m.Data = m.Data[size:]
		}
		return failureOf(&m)
	}
}

// closed waits until the server has ended the connection.
func (r *raw) closed(why string) {
	r.t.Helper()
	for {
		if _, _, err := r.next(); err != nil {
			var timeout net.Error
			if errors.As(err, &timeout) && timeout.Timeout() {
				r.t.Fatalf("%s: the connection is still open", why)
			}
			return
		}
	}
}

// TestChain: after a failure nothing more of the chain is appended, and answers come in
// order.
func TestChain(t *testing.T) {
	_, address := serve(t, newRoot(t, "a"), Options{Access: TokenAccess("secret")})
	c := dialRaw(t, address)
	if err := c.hello("secret"); err != nil {
		t.Fatal(err)
	}
	o := c.open(&protocol.Open{Name: "a"})
	row := make([]byte, o.Width)
	for _, m := range []protocol.AppendRecords{
		{Want: protocol.AnySeq, Chain: 1}, {Want: 99, Chain: 1}, {Want: protocol.AnySeq, Chain: 1},
		{Want: 4, Chain: 1}, {Want: 4, Chain: 2},
	} {
		m.Handle, m.Count, m.Rows = o.Handle, 1, row
		c.ask(&m)
	}
	first := c.last - 4
	for i, want := range []error{nil, stream.ErrSeqMismatch, wire.ErrAborted, wire.ErrAborted, nil} {
		var a protocol.Appended
		if err := c.want(first+uint64(i), &a); !errors.Is(err, want) {
			t.Errorf("append %d: %v, want %v", i, err, want)
		}
	}
}

// TestProducerInstances: one program at a time uses a producer's id, and one that was
// taken over can't append.
func TestProducerInstances(t *testing.T) {
	_, address := serve(t, newRoot(t, "a"), Options{Access: TokenAccess("secret")})
	dial := func() *raw {
		c := dialRaw(t, address)
		if err := c.hello("secret"); err != nil {
			t.Fatal(err)
		}
		return c
	}
	producer := stream.ProducerID{1}
	older, newer := dial(), dial()
	o := older.open(&protocol.Open{Name: "a", Producer: producer, Instance: [16]byte{1}})
	batch := func(number uint64, chain uint32) *protocol.AppendRecords {
		return &protocol.AppendRecords{Handle: 1, Number: number, Want: protocol.AnySeq, Count: 1,
			Chain: chain, Rows: make([]byte, o.Width)}
	}
	var a protocol.Appended
	if err := older.want(older.ask(batch(1, 1)), &a); err != nil || a.Repeated {
		t.Fatalf("first append: %+v, %v", a, err)
	}
	again := a
	if err := older.want(older.ask(batch(1, 1)), &again); err != nil || !again.Repeated ||
		again.First != a.First {
		t.Fatalf("sent again: %+v, %v; want number %d, repeated", again, err, a.First)
	}
	if err := newer.want(newer.ask(&protocol.Open{Name: "a", Producer: producer,
		Instance: [16]byte{2}}), &protocol.Opened{}); !errors.Is(err, wire.ErrProducerBusy) {
		t.Fatalf("another instance: %v, want ErrProducerBusy", err)
	}
	newer.open(&protocol.Open{Name: "a", Producer: producer, Instance: [16]byte{2}, Takeover: true})
	if err := newer.want(newer.ask(batch(2, 1)), &a); err != nil {
		t.Fatal(err)
	}
	if err := newer.want(newer.ask(batch(4, 1)), &a); !errors.Is(err, stream.ErrProducerGap) {
		t.Fatalf("4 after 2: %v, want ErrProducerGap", err)
	}
	if err := older.want(older.ask(batch(3, 1)), &a); !errors.Is(err, wire.ErrFenced) {
		t.Fatalf("the older one: %v, want ErrFenced", err)
	}
}

// TestRoles: what a principal may not do is refused, on each kind of request.
func TestRoles(t *testing.T) {
	path := filepath.Join(t.TempDir(), "access")
	writeAccess(t, path, "reader "+tokenKey("r")+" read a\nwriter "+tokenKey("w")+" append a\n")
	access, err := OpenAccess(path)
	if err != nil {
		t.Fatal(err)
	}
	_, address := serve(t, newRoot(t, "a", "b"), Options{Access: access})
	if err := dialRaw(t, address).hello("x"); !errors.Is(err, wire.ErrUnauthorized) {
		t.Fatalf("an unknown token: %v, want ErrUnauthorized", err)
	}
	if err := dialRaw(t, address).hello(""); !errors.Is(err, wire.ErrUnauthorized) {
		t.Fatalf("no token: %v, want ErrUnauthorized", err)
	}
	reader, writer := dialRaw(t, address), dialRaw(t, address)
	if err := errors.Join(reader.hello("r"), writer.hello("w")); err != nil {
		t.Fatal(err)
	}
	if err := reader.want(reader.ask(&protocol.Open{Name: "b"}), &protocol.Opened{}); !errors.Is(err, wire.ErrAccess) {
		t.Errorf("another stream: %v, want ErrAccess", err)
	}
	if o := reader.open(&protocol.Open{Name: "a"}); !o.ReadOnly {
		t.Error("a reader is not told that it may only read")
	}
	width := int(writer.open(&protocol.Open{Name: "a"}).Width)
	appends := &protocol.AppendRecords{Handle: 1, Want: protocol.AnySeq, Count: 1, Rows: make([]byte, width)}
	for _, c := range []struct {
		who     *raw
		request protocol.Message
		answer  protocol.Message
		allowed bool
	}{
		{reader, appends, &protocol.Appended{}, false},
		{writer, appends, &protocol.Appended{}, true},
		{writer, &protocol.Span{Handle: 1, To: 1}, &protocol.Span{}, false},
		{reader, &protocol.Span{Handle: 1, To: 1}, &protocol.Span{}, true},
		{reader, &protocol.Commit{Handle: 1, Action: protocol.ActionCommit, Value: 1, Name: "reader.x"},
			&protocol.End{}, true},
		{reader, &protocol.Commit{Handle: 1, Action: protocol.ActionHold, Value: 1, Name: "reader.x"},
			&protocol.End{}, false},
		{reader, &protocol.Commit{Handle: 1, Action: protocol.ActionCommit, Value: 1, Name: "x"}, &protocol.End{}, false},
	} {
		err := c.who.want(c.who.ask(c.request), c.answer)
		if c.allowed && err != nil || !c.allowed && !errors.Is(err, wire.ErrAccess) {
			t.Errorf("%v: %v, allowed is %v", c.request.Type(), err, c.allowed)
		}
	}
	writeAccess(t, path, "writer "+tokenKey("w")+" append a\n")
	if err := access.Reload(); err != nil {
		t.Fatal(err)
	}
	reader.closed("its credential was removed")
	if err := writer.want(writer.ask(appends), &protocol.Appended{}); err != nil {
		t.Errorf("the other one: %v", err)
	}
}

// TestProtocolViolations: what breaks the protocol ends the connection, and the client
// is told why where it may be one.
func TestProtocolViolations(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	s, address := serve(t, newRoot(t, "a"), Options{Access: TokenAccess("secret")})
	large := dialRaw(t, address)
	large.send(0, &protocol.Hello{Least: 2, Greatest: 2, Token: string(make([]byte, 5000))})
	large.closed("5 kB before there is a credential")

	checksum := protocol.Append(nil, 1, &protocol.AppendRecords{Handle: 1, Count: 1, Rows: []byte{1}})
	checksum[protocol.HeaderSize] ^= 1
	for name, frame := range map[string][]byte{
		"an oversized frame":      {0, 0, 0, 1, byte(protocol.TypeAppend), 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0},
		"a server's frame":        protocol.Append(nil, 1, &protocol.Appended{}),
		"a wrong checksum":        checksum,
		"a request's number of 0": protocol.Append(nil, 0, &protocol.Stats{}),
	} {
		c := dialRaw(t, address)
		if err := c.hello("secret"); err != nil {
			t.Fatal(err)
		}
		if _, err := c.Write(frame); err != nil {
			t.Fatal(err)
		}
		if err := c.want(0, &protocol.Welcome{}); !errors.Is(err, wire.ErrProtocol) &&
			!errors.Is(err, wire.ErrChecksum) {
			t.Errorf("%s: %v", name, err)
		}
		c.closed(name)
	}
	poll.Until(t, "all connections have ended", func() bool { return s.Connections() == 0 })
}

// dialSimulated starts a server on the clock of testing/synctest, and connects to it.
func dialSimulated(t *testing.T, limits Limits) (*Server, *raw) {
	t.Helper()
	l := wiretest.NewPipes()
	s := serveOn(t, l, newRoot(t), Options{Access: NoAuth(), Limits: limits})
	c, err := l.Dial(t.Context(), "", "")
	check(t, err)
	t.Cleanup(func() { _ = c.Close() })
	check(t, c.SetDeadline(time.Now().Add(5*time.Second)))
	return s, &raw{t: t, Conn: c, in: bufio.NewReader(c)}
}

// TestSlowHandshake: a client without a credential has little time, whatever it sends.
func TestSlowHandshake(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limits := Limits{HandshakeTimeout: 50 * time.Millisecond}
		_, silent := dialSimulated(t, limits)
		silent.closed("a silent client")
		_, slow := dialSimulated(t, limits)
		if _, err := slow.Write([]byte{9}); err != nil {
			t.Fatal(err)
		}
		slow.closed("a header that never ends")
	})
}

// TestSlowFrame: who has a credential can't hold memory by a frame that never ends, though he
// sends a byte now and then.
func TestSlowFrame(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, c := dialSimulated(t, Limits{DeadTimeout: 100 * time.Millisecond})
		if err := c.hello(""); err != nil {
			t.Fatal(err)
		}
		frame := protocol.Append(nil, 1, &protocol.Stats{JSON: make([]byte, 1000)})
		if _, err := c.Write(frame[:protocol.HeaderSize]); err != nil {
			t.Fatal(err)
		}
		var sending sync.WaitGroup
		defer sending.Wait()
		sending.Go(func() {
			for err := error(nil); err == nil; time.Sleep(10 * time.Millisecond) { // 10 s for all of it
				_, err = c.Write([]byte{0})
			}
		})
		c.closed("a frame that never ends")
	})
}

// TestHalfOpen: a client that has gone without a word is noticed.
func TestHalfOpen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, c := dialSimulated(t, Limits{PingInterval: 10 * time.Millisecond, DeadTimeout: 2 * time.Second})
		if err := c.hello(""); err != nil {
			t.Fatal(err)
		}
		_, err := io.Copy(io.Discard, c.in) // the pings go unanswered
		check(t, err)
		poll.Until(t, "the connection has ended", func() bool { return s.Connections() == 0 })
	})
}

// TestManyConnections: idle connections up to the limits, and no more.
func TestManyConnections(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	const most = 200
	s, address := serve(t, newRoot(t, "a"), Options{Access: NoAuth(), Limits: Limits{Connections: most,
		ConnectionsPrincipal: most - 10}})
	for range most - 10 {
		if err := dialRaw(t, address).hello(""); err != nil {
			t.Fatal(err)
		}
	}
	if err := dialRaw(t, address).hello(""); !errors.Is(err, wire.ErrOverloaded) {
		t.Fatalf("one more of the principal: %v, want ErrOverloaded", err)
	}
	poll.Until(t, "it is gone", func() bool { return s.Connections() == most-10 })
	for range 10 {
		dialRaw(t, address) // without a credential yet
	}
	poll.Until(t, "the server is full", func() bool { return s.Connections() == most })
	dialRaw(t, address).closed("one too many")
}

// TestSlowReader: who doesn't read gets no more than his credit, and others go on.
func TestSlowReader(t *testing.T) {
	root := newRoot(t, "a")
	_, address := serve(t, root, Options{Access: TokenAccess("secret")})
	slow, c := dialRaw(t, address), dialRaw(t, address)
	if err := errors.Join(slow.hello("secret"), c.hello("secret")); err != nil {
		t.Fatal(err)
	}
	o := c.open(&protocol.Open{Name: "a"})
	count := int(o.BatchMax)
	const batches = 8
	for range batches {
		if err := c.want(c.ask(&protocol.AppendRecords{Handle: 1, Want: protocol.AnySeq,
			Count: uint32(count), Rows: make([]byte, count*int(o.Width))}), &protocol.Appended{}); err != nil {
			t.Fatal(err)
		}
	}
	read := slow.ask(&protocol.Call{JSON: []byte(`{"op":"scan","name":"a"}`)})
	stats := slow.ask(&protocol.Stats{}) // answered while the read waits for credit
	got := 0
	for answered := false; !answered || got < protocol.CreditDefault; {
		h, body, err := slow.next()
		if err != nil {
			t.Fatal(err)
		}
		switch h.Request {
		case read:
			if h.Type != protocol.TypeResult {
				t.Fatalf("the read ended with %v after %d bytes", h.Type, got)
			}
			got += protocol.HeaderSize + len(body)
		case stats:
			answered = true
		}
	}
	if most := 2*protocol.CreditDefault + resultBytes; got > most {
		t.Errorf("%d bytes without a grant, want at most %d", got, most)
	}
	slow.send(read, &protocol.Grant{Bytes: 1 << 30})
	for result := new(protocol.Result); !result.Last; {
		check(t, slow.want(read, result))
	}
}

func TestStatsOfAHandleIsRefused(t *testing.T) {
	c := startSite(t, newRoot(t, "a"), false).raw("ops")
	handle := c.open(&protocol.Open{Name: "a"}).Handle
	wantError(t, "Stats", c.want(c.ask(&protocol.Stats{Handle: handle}), &protocol.End{}), stream.ErrVersion)
	check(t, c.want(c.ask(&protocol.Stats{}), &protocol.Stats{}))
}

func TestVersion1IsRefused(t *testing.T) {
	c := dialRaw(t, startSite(t, newRoot(t), false).address)
	c.send(0, &protocol.Hello{Least: 1, Greatest: 1, Token: "ops"})
	wantError(t, "hello", c.want(0, &protocol.Welcome{}), wire.ErrProtocol)
}

// certificate makes a certificate that ca has signed; its own if ca is nil.
func certificate(t *testing.T, ca *tls.Certificate, uri string) tls.Certificate {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "test"},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(24 * time.Hour),
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, BasicConstraintsValid: true,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	if uri != "" {
		u, err := url.Parse(uri)
		if err != nil {
			t.Fatal(err)
		}
		template.URIs = []*url.URL{u}
	}
	parent, signer := template, any(key)
	if ca == nil {
		template.IsCA, template.KeyUsage = true, x509.KeyUsageCertSign
	} else {
		parent, signer = ca.Leaf, ca.PrivateKey
	}
	der, err := x509.CreateCertificate(rand.Reader, template, parent, key.Public(), signer)
	if err != nil {
		t.Fatal(err)
	}
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf}
}

// TestCertificates: with mutual TLS a client is who its certificate says.
func TestCertificates(t *testing.T) {
	path := filepath.Join(t.TempDir(), "access")
	writeAccess(t, path, "gateway cert read *\n")
	access, err := OpenAccess(path)
	if err != nil {
		t.Fatal(err)
	}
	ca := certificate(t, nil, "")
	pool := x509.NewCertPool()
	pool.AddCert(ca.Leaf)
	_, address := serve(t, newRoot(t, "a"), Options{Access: access, TLS: &tls.Config{
		Certificates: []tls.Certificate{certificate(t, &ca, "")}, ClientCAs: pool,
		ClientAuth: tls.VerifyClientCertIfGiven,
	}})
	hello := func(own ...tls.Certificate) error {
		c := dialRaw(t, address)
		secured := tls.Client(c.Conn, &tls.Config{RootCAs: pool, ServerName: "127.0.0.1",
			Certificates: own, NextProtos: []string{"ledger/1"}})
		c.Conn, c.in = secured, bufio.NewReader(secured)
		c.send(0, &protocol.Hello{Least: 2, Greatest: 2})
		h, body, err := c.next()
		if err == nil && h.Type == protocol.TypeError {
			e := &protocol.Error{}
			if err = protocol.Decode(h, body, e); err == nil {
				err = e
			}
		}
		return err
	}
	if err := hello(certificate(t, &ca, "ledger:gateway")); err != nil {
		t.Errorf("a known certificate: %v", err)
	}
	if err := hello(); !errors.Is(err, wire.ErrUnauthorized) {
		t.Errorf("no certificate: %v, want ErrUnauthorized", err)
	}
	if err := hello(certificate(t, &ca, "ledger:other")); !errors.Is(err, wire.ErrUnauthorized) {
		t.Errorf("a certificate of nobody: %v, want ErrUnauthorized", err)
	}
	if err := hello(certificate(t, nil, "ledger:gateway")); err == nil {
		t.Error("a certificate that somebody made himself was accepted")
	}
	plain := dialRaw(t, address)
	plain.send(0, &protocol.Hello{Least: 2, Greatest: 2})
	if _, _, err := plain.next(); err == nil {
		t.Error("a client without TLS was answered")
	}
}
