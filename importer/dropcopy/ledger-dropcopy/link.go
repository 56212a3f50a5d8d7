package main

import (
	"bytes"
	"errors"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"example.com/ledger/importer/internal/fix"
)

const (
	writeTimeout = 30 * time.Second
	pendingMax   = 64 << 20 // bytes that the engine has been given, and has made no message of
	restMax      = 1 << 30  // bytes that are read after the engine has ended a connection
)

// A link is the connection to a venue, within TLS. At EndTime the engine closes it, whatever it still holds, and the
// venue will never resend that. So a link knows which bytes the engine has not processed, and reads the rest itself.
type link struct {
	net.Conn
	session     *session      // nil until an acceptor has read the first message
	handshake   *time.Timer   // of an acceptor
	drained     chan struct{} // nil until our Logon is written
	interrupted atomic.Bool
	reading     sync.Mutex

	mu      sync.Mutex
	pending bytes.Buffer
}

func (l *link) Read(b []byte) (int, error) {
	l.reading.Lock()
	defer l.reading.Unlock()
	if l.interrupted.Load() {
		return 0, io.EOF
	}
	n, err := l.Conn.Read(b)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.pending.Write(b[:n])
	switch {
	case l.pending.Len() > pendingMax:
		return 0, errors.New("the connection has too much text without a message")
	case err != nil && l.interrupted.Load():
		return n, io.EOF
	}
	return n, err
}

// consume drops the pending bytes up to the end of a message.
func (l *link) consume(message []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if i := bytes.Index(l.pending.Bytes(), message); i >= 0 {
		l.pending.Next(i + len(message))
	}
}

// Write makes the link that of its session with our Logon, which a stranger or a second connection never gets. After
// an error the engine still reads what has arrived.
func (l *link) Write(b []byte) (int, error) {
	if l.drained == nil && headerOf(b).kind == typeLogon {
		l.drained = make(chan struct{})
		l.session.link.Store(l)
	}
	_ = l.SetWriteDeadline(time.Now().Add(writeTimeout)) // Write fails too
	n, err := l.Conn.Write(b)
	if timeout, ok := errors.AsType[net.Error](err); ok && timeout.Timeout() {
		_ = l.Conn.Close()
	}
	return n, err
}

// interrupt makes the engine see the end of the connection.
func (l *link) interrupt() {
	if !l.interrupted.Swap(true) {
		_ = l.SetReadDeadline(time.Now()) // it fails only if reading has ended
	}
}

// Close is called once, by the goroutine that writes.
func (l *link) Close() error {
	if l.handshake != nil {
		l.handshake.Stop()
	}
	if l.drained == nil {
		return l.Conn.Close()
	}
	defer close(l.drained)
	l.interrupt()
	l.reading.Lock()
	defer l.reading.Unlock()
	l.mu.Lock()
	pending := l.pending
	l.pending = bytes.Buffer{}
	l.mu.Unlock()
	rest := &patientReader{l.Conn, l.session.options.logoutTimeout}
	l.session.drain(l, io.MultiReader(&pending, io.LimitReader(rest, restMax)))
	return l.Conn.Close()
}

// A patientReader waits for a limited time in all. The time that its caller takes does not count.
type patientReader struct {
	conn net.Conn
	left time.Duration
}

func (r *patientReader) Read(b []byte) (int, error) {
	began := time.Now()
	_ = r.conn.SetReadDeadline(began.Add(r.left)) // Read fails too
	n, err := r.conn.Read(b)
	r.left -= time.Since(began)
	return n, err
}

// drain stores the rest of a connection, up to the venue's Logout. It counts none of it, because the engine has not
// checked it. Holding mu makes the next Logon or reset wait.
func (s *session) drain(l *link, rest io.Reader) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.awaitsLogout {
		return
	}
	isLatest := s.link.Load() == l && !s.loggedOn.Load()
	next := max(s.expected(), s.state.BeforeReset)
	for scanner := fix.NewScanner(rest, true); s.awaitsLogout && s.queue.failed.Err() == nil; {
		_, err := scanner.Next()
		if _, damaged := errors.AsType[*fix.Error](err); damaged {
			continue
		}
		if err != nil {
			break
		}
		text := bytes.Clone(scanner.Text())
		h := headerOf(text)
		if len(valueIn(text, "10")) != len("000") { // the connection was cut there
			continue
		}
		s.printReason(h, text)
		if h.number > next && isLatest && s.state.BeforeReset > 0 {
			_ = s.recordMissing(next, h.number-1, reasonReset) // a failure ends the program
			next = h.number
		}
		if h.number > next && isLatest {
			s.hold(h, text)
		} else {
			s.storeUncounted(h, text)
			next = max(next, h.number+1)
		}
		if h.kind == typeLogout && isLatest {
			s.end()
		}
	}
	if !isLatest || s.queue.flush() != nil {
		return
	}
	s.awaitsLogout = false
	if s.state.BeforeReset > 0 {
		s.state.BeforeReset = next
		s.abandonRest()
	}
}
