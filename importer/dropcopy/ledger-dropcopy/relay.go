package main

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"time"

	"github.com/quickfixgo/quickfix"
	"github.com/quickfixgo/quickfix/config"
)

// A relay makes the connections of an initiator. The engine has no timeout for a TLS handshake, and no way to give it a
// connection other than a SOCKS5 proxy. So a relay is one, on loopback, with a password that never leaves the process.
type relay struct {
	session *session
	dialer  *dialer
	secret  string
}

// startRelay returns the settings with which the engine uses a new relay, which lasts as long as the process.
func startRelay(s *session, names []string) (*quickfix.SessionSettings, error) {
	d, err := newDialer(s.settings)
	if err != nil {
		return nil, err
	}
	l, err := new(net.ListenConfig).Listen(context.Background(), "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	r := &relay{s, d, rand.Text()}
	go func() {
		for conn, err := accept(l); err == nil; conn, err = accept(l) {
			go r.serve(conn.(*net.TCPConn))
		}
	}()
	relayed := quickfix.NewSessionSettings()
	for _, name := range names {
		if s.settings.HasSetting(name) && !slices.Contains(listenerSettings, name) {
			relayed.Set(name, valueOf(s.settings, name))
		}
	}
	relayed.Set(config.ProxyType, "socks")
	relayed.Set(config.ProxyHost, "127.0.0.1")
	relayed.Set(config.ProxyPort, fmt.Sprint(l.Addr().(*net.TCPAddr).Port))
	relayed.Set(config.ProxyUser, "engine")
	relayed.Set(config.ProxyPassword, r.secret)
	return relayed, nil
}

// Values of RFC 1928 and RFC 1929.
const (
	socksVersion     = 5
	socksUsePassword = 2
	socksAuthVersion = 1
	socksIPv4        = 1
	socksIPv6        = 4
	socksSucceeded   = 0
	socksUnreachable = 4
)

func (r *relay) serve(engine *net.TCPConn) {
	defer engine.Close()
	s := r.session
	_ = engine.SetDeadline(time.Now().Add(defaultTimeout)) // reading fails too
	address, err := r.readRequest(engine)
	if err != nil {
		return
	}
	_ = engine.SetDeadline(time.Time{})
	reply := func(code byte) { _, _ = engine.Write([]byte{socksVersion, code, 0, socksIPv4, 0, 0, 0, 0, 0, 0}) }
	s.awaitDrain() // a venue takes one connection at a time
	conn, err := r.dialer.dial(address, s.options.socketTimeout)
	if err != nil {
		s.logf("Failed to connect to %s: %v", address, err)
		reply(socksUnreachable)
		return
	}
	l := &link{Conn: conn, session: s}
	defer l.Close()
	reply(socksSucceeded)
	go func() {
		_, _ = io.Copy(engine, l) // the engine reports the end
		_ = engine.CloseWrite()
	}()
	if _, err := io.Copy(l, engine); err != nil {
		_, _ = io.Copy(io.Discard, engine)
	}
}

// readRequest authenticates the engine, and returns the address that it asks for.
func (r *relay) readRequest(conn net.Conn) (address string, err error) {
	read := func(size byte) []byte {
		b := make([]byte, size)
		if err == nil {
			_, err = io.ReadFull(conn, b)
		}
		return b
	}
	counted := func() []byte { return read(read(1)[0]) }
	write := func(b ...byte) {
		if err == nil {
			_, err = conn.Write(b)
		}
	}
	read(1)   // the version
	counted() // the methods
	write(socksVersion, socksUsePassword)
	read(1)   // the version
	counted() // the user
	if subtle.ConstantTimeCompare(counted(), []byte(r.secret)) != 1 {
		return "", errors.New("wrong password")
	}
	write(socksAuthVersion, socksSucceeded)
	var host string
	switch read(4)[3] {
	case socksIPv4:
		host = net.IP(read(net.IPv4len)).String()
	case socksIPv6:
		host = net.IP(read(net.IPv6len)).String()
	default:
		host = string(counted())
	}
	port := binary.BigEndian.Uint16(read(2))
	return net.JoinHostPort(host, fmt.Sprint(port)), err
}
