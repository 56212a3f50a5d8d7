package client

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// An endpoint is how a server is reached.
type endpoint struct {
	network, address string
	tls              *tls.Config
	web              *url.URL // of the HTTP server that speaks the protocol after an upgrade; or nil
}

// isExposed reports whether a token would cross the network in plain text.
func (e endpoint) isExposed() bool {
	if e.tls != nil || e.network == "unix" {
		return false
	}
	host, _, err := net.SplitHostPort(e.address)
	ip := net.ParseIP(host)
	isLocal := host == "" || host == "localhost" || ip.IsLoopback() || ip.IsUnspecified()
	return err != nil || !isLocal
}

// locate finds out from an address how the server is reached, and from a list how those of a
// cluster are.
func (c *Client) locate(addresses string) error {
	for address := range strings.SplitSeq(addresses, ",") {
		e, err := c.endpoint(strings.TrimSpace(address))
		if err != nil {
			return err
		}
		c.endpoints = append(c.endpoints, e)
	}
	return nil
}

// secureByDefault turns TLS on for all addresses if one is on another machine, and reports whether it did.
func (c *Client) secureByDefault() (bool, error) {
	if c.o.Plaintext || !slices.ContainsFunc(c.endpoints, endpoint.isExposed) {
		return false, nil
	}
	c.o.TLS = &tls.Config{}
	for i, e := range c.endpoints {
		if e.web != nil && e.web.Scheme == "http" {
			return false, fmt.Errorf("%w: %s would send the token in plain text: use https://, or set Options.Plaintext",
				stream.ErrOption, c.address)
		}
		c.endpoints[i].secure(c.o.TLS)
	}
	return true, nil
}

func (c *Client) endpoint(address string) (e endpoint, err error) {
	secure := c.o.TLS
	e = endpoint{network: "tcp", address: address}
	if path, ok := strings.CutPrefix(address, "unix:"); ok {
		e.network, e.address = "unix", path
	}
	if scheme, _, ok := strings.Cut(address, "://"); ok {
		u, err := url.Parse(address)
		if err != nil || scheme != "http" && scheme != "https" || u.Host == "" {
			return e, fmt.Errorf("%w: %q is not a server address", stream.ErrOption, address)
		}
		if scheme == "https" && secure == nil {
			secure = &tls.Config{}
		}
		if scheme == "http" && secure != nil {
			return e, fmt.Errorf("%w: TLS for %s", stream.ErrOption, address)
		}
		port := u.Port()
		if port == "" {
			port = map[string]string{"http": "80", "https": "443"}[scheme]
		}
		e.web, e.address = u, net.JoinHostPort(u.Hostname(), port)
	}
	e.secure(secure)
	return e, nil
}

// secure makes the endpoint use a configuration of TLS, unless that is nil.
func (e *endpoint) secure(config *tls.Config) {
	if config == nil {
		return
	}
	name := protocol.ALPN
	if e.web != nil {
		name = "http/1.1"
	}
	e.tls = config.Clone()
	e.tls.MinVersion = tls.VersionTLS13
	e.tls.NextProtos = []string{name}
	if host, _, err := net.SplitHostPort(e.address); err == nil && e.tls.ServerName == "" {
		e.tls.ServerName = host
	}
}

// problemMax is how much is read of an HTTP server's reason to refuse, in bytes.
const problemMax = 4 << 10

// upgrade asks a server of HTTP to speak the wire protocol from here on.
func (l *link) upgrade() error {
	web := l.at.web
	if web == nil {
		return nil
	}
	r, err := http.NewRequestWithContext(l.ctx, http.MethodGet, web.JoinPath(protocol.UpgradePath).String(), nil)
	if err != nil {
		return fmt.Errorf("ledger: %w", err)
	}
	r.Header.Set("Connection", "Upgrade")
	r.Header.Set("Upgrade", protocol.ALPN)
	if err := r.Write(l.c); err != nil {
		return fmt.Errorf("ledger: %w", err)
	}
	res, err := http.ReadResponse(l.in.Raw(), r)
	if err != nil {
		return fmt.Errorf("ledger: %w", err)
	}
	defer res.Body.Close()
	if res.StatusCode == http.StatusSwitchingProtocols && strings.EqualFold(res.Header.Get("Upgrade"), protocol.ALPN) {
		return nil
	}
	text, err := io.ReadAll(io.LimitReader(res.Body, problemMax))
	return errors.Join(fmt.Errorf("%w: %s does not speak the wire protocol: %s: %.200s",
		wire.ErrProtocol, web.Host, res.Status, text), err)
}
