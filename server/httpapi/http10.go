package httpapi

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	"example.com/ledger/internal/base/descriptors"
)

// HTTP/1.0, which nginx speaks to its upstreams by default, has neither chunks nor trailers: a body
// without a length ends when the connection closes, whether it is complete or not. So a response is held
// back until it is complete, and then sent with its length. One that follows a stream, finds no room, or
// takes long is sent as it comes, and is cut by resetting the connection.

// spoolMax is the size of all temporary files for such responses together.
const spoolMax = 1 << 30

// spoolTime is how long a large response is held back. nginx gives up after a minute of silence.
const spoolTime = 20 * time.Second

// A spool holds the start of a response whose end is in the call's buffer.
type spool struct {
	file  *os.File // nil while the buffer has everything
	size  int64
	until time.Time // when a large response is streamed instead
}

var errNoRoom = &statusError{http.StatusHTTPVersionNotSupported, "http_version", errors.New(
	"the response is too large for HTTP/1.0 over a Unix socket: use HTTP/1.1 (nginx: proxy_http_version 1.1)")}

type connKey struct{}

// ConnContext is for http.Server.ConnContext. With it, an HTTP/1.0 response that has no length is also
// seen to be cut when the process dies or a write times out.
func ConnContext(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(ctx, connKey{}, c)
}

// hold keeps the response so far, and reports whether it did. If not, the response is streamed from now on.
func (c *call) hold() (bool, error) {
	local, _ := c.r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	isChunked := c.r.ProtoAtLeast(1, 1)                             // a query holds its result back, too
	unix := !isChunked && local != nil && local.Network() == "unix" // it has no reset
	switch {
	case c.live:
	case !c.full(), (unix || time.Now().Before(c.held.until)) && c.spill():
		return true, nil
	case unix:
		return false, errNoRoom
	}
	if !isChunked {
		c.resetOnClose(true)
	}
	return false, c.sendSpool()
}

// spill moves the buffer to the temporary file, and reports whether there was room.
func (c *call) spill() bool {
	s, n := c.held, int64(c.buf.Len())
	if s.file == nil {
		f, err := descriptors.CreateTemp("", "ledger-response-")
		if err != nil {
			return false
		}
		s.file = f
		_ = os.Remove(f.Name()) // now, so that a crash leaves nothing; dropSpool tries again
	}
	if c.h.spooled.Add(n) <= c.h.spoolMax {
		if _, err := s.file.WriteAt(c.buf.Bytes(), s.size); err == nil {
			s.size += n
			c.buf.Reset()
			return true
		}
	}
	c.h.spooled.Add(-n)
	return false
}

// complete sends a response that was held back, with its length.
func (c *call) complete() error {
	if c.held == nil {
		return c.send()
	}
	c.w.Header().Set("Content-Length", strconv.FormatInt(c.held.size+int64(c.buf.Len()), 10))
	if err := c.sendSpool(); err != nil {
		return err
	}
	return c.send()
}

// sendSpool sends the temporary file, and ends the holding back. Trailers become headers.
func (c *call) sendSpool() error {
	s, header := c.held, c.w.Header()
	c.held = nil
	defer c.h.dropSpool(s)
	header.Del("Trailer")
	for name, values := range header {
		if plain, ok := strings.CutPrefix(name, http.TrailerPrefix); ok {
			header[plain] = values
			delete(header, name)
		}
	}
	if s.size == 0 {
		return nil
	}
	rest := c.buf.String()
	c.buf.Reset()
	for at := int64(0); at < s.size; at += chunkBytes {
		if _, err := c.buf.ReadFrom(io.NewSectionReader(s.file, at, min(chunkBytes, s.size-at))); err != nil {
			return err
		}
		if err := c.send(); err != nil {
			return err
		}
	}
	c.buf.WriteString(rest)
	return nil
}

func (h *Handler) dropSpool(s *spool) {
	if s != nil && s.file != nil {
		_ = s.file.Close() // its content is not needed any more
		_ = os.Remove(s.file.Name())
		h.spooled.Add(-s.size)
	}
}

// resetOnClose sets whether closing the connection, for whatever reason, resets it.
func (c *call) resetOnClose(reset bool) {
	conn, _ := c.r.Context().Value(connKey{}).(net.Conn)
	if tcp, ok := withoutTLS(conn).(*net.TCPConn); ok {
		seconds := -1
		if c.resets = reset; reset {
			seconds = 0
		}
		_ = tcp.SetLinger(seconds) // fails only if the connection has ended
	}
}

func withoutTLS(conn net.Conn) net.Conn {
	if secure, ok := conn.(*tls.Conn); ok {
		return secure.NetConn()
	}
	return conn
}

// cut ends a response that has begun, so that no client takes it for complete. It does not return.
func (c *call) cut() {
	if !c.r.ProtoAtLeast(1, 1) {
		_ = c.rc.SetWriteDeadline(time.Now().Add(writeTimeout))
		if conn, _, err := c.rc.Hijack(); err == nil {
			reset(conn)
		}
	}
	panic(http.ErrAbortHandler)
}

// resetDelay is the time for a TLS peer to read the invalid record, which a reset would discard.
const resetDelay = 5 * time.Second

func reset(conn net.Conn) {
	raw := withoutTLS(conn)
	if raw != conn { // nginx takes a reset below TLS for a normal end, but not an invalid record
		_ = raw.SetDeadline(time.Now().Add(resetDelay))
		_, _ = io.WriteString(raw, "the response is incomplete")
		_, _ = io.Copy(io.Discard, raw)
	}
	if tcp, ok := raw.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0)
	}
	_ = raw.Close()
}
