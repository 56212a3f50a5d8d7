package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"time"

	"github.com/quickfixgo/quickfix"
	"github.com/quickfixgo/quickfix/config"
	"golang.org/x/net/proxy"
)

// A dialer connects to a venue with the engine's settings for proxies and TLS.
type dialer struct {
	plain  proxy.ContextDialer
	secure *tls.Config // nil without TLS
}

func newDialer(s *quickfix.SessionSettings) (*dialer, error) {
	secure, err := clientTLS(s)
	if err != nil || !s.HasSetting(config.ProxyType) {
		return &dialer{&net.Dialer{}, secure}, err
	}
	port, err := s.IntSetting(config.ProxyPort)
	if err != nil || valueOf(s, config.ProxyType) != "socks" || !s.HasSetting(config.ProxyHost) {
		return nil, errors.New("a proxy needs ProxyType=socks, ProxyHost and ProxyPort")
	}
	auth := &proxy.Auth{User: valueOf(s, config.ProxyUser), Password: valueOf(s, config.ProxyPassword)}
	socks, err := proxy.SOCKS5("tcp", fmt.Sprint(valueOf(s, config.ProxyHost), ":", port), auth, &net.Dialer{})
	if err != nil {
		return nil, err
	}
	return &dialer{socks.(proxy.ContextDialer), secure}, nil
}

// isOn returns false for a setting that is missing.
func isOn(s *quickfix.SessionSettings, name string) (bool, error) {
	if !s.HasSetting(name) {
		return false, nil
	}
	return s.BoolSetting(name)
}

func clientTLS(s *quickfix.SessionSettings) (*tls.Config, error) {
	useSSL, err := isOn(s, config.SocketUseSSL)
	hasPair := s.HasSetting(config.SocketCertificateFile) || s.HasSetting(config.SocketPrivateKeyFile)
	if err != nil || !useSSL && !hasPair {
		return nil, err
	}
	c := &tls.Config{ServerName: valueOf(s, config.SocketServerName), MinVersion: tls.VersionTLS12,
		CurvePreferences: []tls.CurveID{tls.CurveP256}} // as the engine offers
	if c.InsecureSkipVerify, err = isOn(s, config.SocketInsecureSkipVerify); err != nil {
		return nil, err
	}
	switch valueOf(s, config.SocketMinimumTLSVersion) {
	case "SSL30", "TLS10":
		c.MinVersion = tls.VersionTLS10
	case "TLS11":
		c.MinVersion = tls.VersionTLS11
	}
	if hasPair {
		certificate, key := valueOf(s, config.SocketCertificateFile), valueOf(s, config.SocketPrivateKeyFile)
		pair, err := tls.LoadX509KeyPair(certificate, key)
		if err != nil {
			return nil, fmt.Errorf("SocketCertificateFile and SocketPrivateKeyFile: %w", err)
		}
		c.Certificates = []tls.Certificate{pair}
	}
	if !s.HasSetting(config.SocketCAFile) {
		return c, nil
	}
	authorities, err := os.ReadFile(valueOf(s, config.SocketCAFile))
	if err != nil {
		return nil, fmt.Errorf("SocketCAFile: %w", err)
	}
	c.RootCAs = x509.NewCertPool()
	if !c.RootCAs.AppendCertsFromPEM(authorities) {
		return nil, errors.New("SocketCAFile has no certificate")
	}
	return c, nil
}

// dial has one timeout for the connection, a proxy's handshake and that of TLS.
func (d *dialer) dial(address string, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	conn, err := d.plain.DialContext(ctx, "tcp", address)
	if err != nil || d.secure == nil {
		return conn, err
	}
	c := d.secure.Clone()
	if c.ServerName == "" && !c.InsecureSkipVerify {
		c.ServerName, _, _ = net.SplitHostPort(address) // it has been dialled
	}
	secure := tls.Client(conn, c)
	if err := secure.HandshakeContext(ctx); err != nil {
		_ = conn.Close()
		return nil, fmt.Errorf("TLS handshake: %w", err)
	}
	return secure, nil
}
