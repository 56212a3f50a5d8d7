package main

import (
	"context"
	"crypto/tls"
	"errors"
	"log"
	"net"
	"time"

	"github.com/quickfixgo/quickfix"
)

// A listener gives each connection a time for TLS and its first message.
type listener struct {
	net.Listener
	timeout time.Duration
}

// listen is a quickfix.NewListenerCallback.
func (r *receiver) listen(address string, secure *tls.Config) (net.Listener, error) {
	plain, err := new(net.ListenConfig).Listen(context.Background(), "tcp", address)
	if err != nil {
		return nil, err
	}
	l := listener{Listener: plain}
	if secure != nil {
		l.Listener = tls.NewListener(plain, secure)
	}
	for _, s := range r.sessions {
		l.timeout = max(l.timeout, s.options.logonTimeout)
	}
	return l, nil
}

func (l listener) Accept() (net.Conn, error) {
	conn, err := accept(l.Listener)
	if err != nil {
		return nil, err
	}
	return &link{Conn: conn, handshake: time.AfterFunc(l.timeout, func() {
		log.Printf("%v has sent no Logon within %v", conn.RemoteAddr(), l.timeout)
		_ = conn.Close()
	})}, nil
}

// accept outlasts a shortage of file descriptors, after which the engine would stop listening without a word.
func accept(l net.Listener) (net.Conn, error) {
	for {
		conn, err := l.Accept()
		if err == nil || errors.Is(err, net.ErrClosed) {
			return conn, err
		}
		log.Print(err)
		time.Sleep(time.Second)
	}
}

// Validate implements quickfix.ConnectionValidator. The engine refuses an unknown session afterwards.
func (r *receiver) Validate(conn net.Conn, id quickfix.SessionID) error {
	if proxied, ok := conn.(interface{ Raw() net.Conn }); ok { // UseTCPProxy
		conn = proxied.Raw()
	}
	l := conn.(*link)
	l.handshake.Stop()
	for known, s := range r.sessions {
		known.Qualifier = ""
		if known == id {
			l.session = s
		}
	}
	return nil
}
