package transport

import (
	"bufio"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"time"
)

// ErrTLS means that one end rejects the other's certificate, or that only one end uses TLS.
var ErrTLS = errors.New("TLS failure between nodes")

var (
	errPeerPlain = fmt.Errorf("%w: this node uses TLS and the other node does not", ErrTLS)
	errPeerTLS   = fmt.Errorf("%w: the other node uses TLS and this node does not", ErrTLS)
)

// SetTLS replaces the TLS configuration and reopens all connections, so that none outlives the
// trust that admitted it.
func (t *Transport) SetTLS(config *tls.Config) {
	t.tls.Store(config)
	t.mu.Lock()
	defer t.mu.Unlock()
	for c := range t.conns {
		_ = c.Close()
	}
	for node, p := range t.peers {
		t.replacePeer(node, p.address)
	}
}

// secure wraps an outgoing connection in TLS, if that is configured.
func (t *Transport) secure(c net.Conn, address string) net.Conn {
	config := t.tls.Load().Clone()
	if config == nil {
		return c
	}
	if host, _, err := net.SplitHostPort(address); err == nil && config.ServerName == "" {
		config.ServerName = host
	}
	if len(config.Certificates) == 1 && config.GetClientCertificate == nil {
		// Send it even if the other node trusts other authorities, so that its log names the real fault.
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return &config.Certificates[0], nil
		}
	}
	return tls.Client(c, config)
}

// handshake runs the TLS handshake, if c has one.
func handshake(c net.Conn) error {
	secured, ok := c.(*tls.Conn)
	if !ok {
		return nil
	}
	err := secured.Handshake()
	if _, plain := errors.AsType[tls.RecordHeaderError](err); plain {
		return errPeerPlain
	}
	if _, network := errors.AsType[net.Error](err); err == nil || network || errors.Is(err, net.ErrClosed) ||
		errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, io.ErrClosedPipe) {
		return explainAlert(err)
	}
	return fmt.Errorf("%w: the handshake with the other node failed: %w", ErrTLS, err)
}

// explainAlert marks a TLS alert from the other end as ErrTLS. In TLS 1.3 a client learns that its
// certificate was rejected only when it reads after the handshake.
func explainAlert(err error) error {
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "remote error" {
		return fmt.Errorf("%w: the other node rejects this node's certificate or TLS settings: %w", ErrTLS, err)
	}
	return err
}

// greet runs the accepting side of TLS, and returns the connection to use with its reader.
func (t *Transport) greet(raw net.Conn) (net.Conn, *bufio.Reader, error) {
	c := raw
	if config := t.tls.Load(); config != nil {
		c = tls.Server(raw, config)
	}
	r := bufio.NewReaderSize(c, 256<<10)
	err := handshake(c)
	if c == raw {
		// As the length of a hello, these bytes would exceed helloMax.
		if b, _ := r.Peek(3); len(b) == 3 && b[0] == 0x16 && b[1] == 3 && b[2] != 0 {
			err = errPeerTLS
		}
	}
	if errors.Is(err, errPeerPlain) || errors.Is(err, errPeerTLS) {
		_ = writeJSON(raw, answer{Refused: refusedTLS})
	}
	return c, r, err
}

// linger reads what the other end still sends. Closing with unread data resets the connection,
// which can discard the explanation that was just written.
func linger(c net.Conn) {
	_ = c.SetDeadline(time.Now().Add(time.Second))
	_, _ = io.CopyN(io.Discard, c, helloMax)
}
