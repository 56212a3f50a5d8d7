package cli

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"path"
	"strings"

	"example.com/ledger/client"
	"example.com/ledger/server"
	"example.com/ledger/wire"
)

const (
	remoteUnixScheme = "ledger+unix://"
	remotePort       = "7481"
)

// remoteHelp describes streams on servers.
const remoteHelp = `DIR may be a stream on a server: ledger://HOST:PORT/NAME, for a Unix socket
ledger+unix:///PATH/NAME, and https://HOST:PORT/NAME where only the HTTP port
can be reached. The token is that of a server of the same user, or in the file
that LEDGER_TOKEN_FILE names. Other machines are reached by TLS. For a cluster
DIR has its nodes: ledger://HOST:PORT,HOST:PORT,HOST:PORT/NAME.`

// isRemote reports whether an argument names a server, or a stream on one.
func isRemote(dir string) bool {
	scheme, _, ok := strings.Cut(dir, "://")
	return ok && (scheme == "ledger" || scheme == "ledger+unix" || scheme == "http" || scheme == "https")
}

// A remoteAddress is where a server is, and which of its streams is meant.
type remoteAddress struct {
	text   string // as it was given
	server string // as client.Dial takes it
	port   string // "" for a Unix socket
	stream string // "" if none is named
	tls    bool   // whether other machines can be on the way
}

// parseRemote takes the address of a stream apart.
func parseRemote(dir string) (at remoteAddress, err error) {
	at, err = parseServer(dir, true)
	if err == nil && at.stream == "" {
		err = usagef("%q is no stream on a server: want ledger://HOST:PORT/NAME", dir)
	}
	return at, err
}

// parseServer takes the address of a server apart, whose last part is a stream or isn't. A
// cluster has several, with commas between them.
func parseServer(text string, stream bool) (at remoteAddress, err error) {
	scheme, rest, _ := strings.Cut(text, "://")
	hosts, _, _ := strings.Cut(rest, "/")
	var servers []string
	for host := range strings.SplitSeq(hosts, ",") {
		one, err := parseOne(scheme+"://"+host+strings.TrimPrefix(rest, hosts), stream)
		if err != nil {
			return at, err
		}
		if servers = append(servers, one.server); len(servers) == 1 {
			at = one
		}
		at.tls = at.tls || one.tls
	}
	at.text, at.server = text, strings.Join(servers, ",")
	return at, nil
}

func parseOne(text string, stream bool) (at remoteAddress, err error) {
	u, err := url.Parse(text)
	if err != nil {
		return at, &usageError{err}
	}
	if u.User != nil || u.RawQuery != "" || u.Fragment != "" || u.Host == "" && u.Scheme != "ledger+unix" {
		return at, usagef("%q: want ledger://HOST:PORT/NAME", text)
	}
	at = remoteAddress{text: text, port: u.Port()}
	below := strings.TrimSuffix(u.Path, "/")
	if stream && below == u.Path {
		at.stream = path.Base("/" + u.Path)
		below = strings.TrimSuffix(path.Dir("/"+strings.TrimPrefix(u.Path, "/")), "/")
		if at.stream == "/" {
			at.stream = ""
		}
	}
	switch {
	case u.Scheme == "ledger+unix":
		at.server = "unix:" + below
		return at, nil
	case u.Scheme != "ledger":
		if at.port == "" {
			at.port = map[string]string{"http": "80", "https": "443"}[u.Scheme]
		}
		at.server = u.Scheme + "://" + net.JoinHostPort(u.Hostname(), at.port) + below
	case below != "":
		return at, usagef("%q names more than a stream: want ledger://HOST:PORT/NAME", text)
	default:
		if at.port == "" {
			at.port = remotePort
		}
		at.server = net.JoinHostPort(u.Hostname(), at.port)
	}
	local, err := isLocal(net.JoinHostPort(u.Hostname(), at.port))
	at.tls = u.Scheme == "https" || u.Scheme == "ledger" && !local
	if err == nil && !local && !at.tls {
		err = usagef("%q would send the token for all to read: want https://", text)
	}
	return at, err
}

// dial connects to the server with the credentials that there are for it. One on this machine
// may want TLS, too, because others reach it: it closes the connection without an answer then.
func (at remoteAddress) dial(ctx context.Context) (*client.Client, error) {
	o, err := at.options(at.tls)
	if err != nil {
		return nil, err
	}
	c, err := client.Dial(ctx, at.server, o)
	if !errors.Is(err, io.EOF) || at.tls || strings.Contains(at.server, "://") {
		return c, err
	}
	if o, terr := at.options(true); terr == nil {
		var wrong *tls.CertificateVerificationError
		if c, terr := client.Dial(ctx, at.server, o); terr == nil || errors.As(terr, &wrong) ||
			errors.Is(terr, wire.ErrUnauthorized) {
			return c, terr
		}
	}
	return nil, err
}

// options are the credentials for the server. A client's certificate goes before the token that a
// server on this machine leaves, but not before one that is named.
func (at remoteAddress) options(secure bool) (o client.Options, err error) {
	if secure {
		if o.TLS, err = remoteTLS(); err != nil {
			return o, err
		}
		if len(o.TLS.Certificates) > 0 && os.Getenv("LEDGER_TOKEN_FILE") == "" {
			return o, nil
		}
	}
	o.Token, err = remoteToken(at.port)
	return o, err
}

// remoteToken finds the token for a server: in the file that the environment names, or
// where a server on this machine leaves it. "" if there is none: a certificate may do.
func remoteToken(port string) (string, error) {
	if file := os.Getenv("LEDGER_TOKEN_FILE"); file != "" {
		return server.ReadToken(file)
	}
	file, err := tokenPath(port)
	if err != nil {
		return "", err
	}
	token, err := server.ReadToken(file)
	if errors.Is(err, os.ErrNotExist) {
		return "", nil
	}
	return token, err
}

// remoteTLS is how other machines are reached: their certificates are checked by the
// system's authorities or those of the file LEDGER_CA, and the client has the one of
// LEDGER_CLIENT_CERT and LEDGER_CLIENT_KEY.
func remoteTLS() (*tls.Config, error) {
	t := &tls.Config{MinVersion: tls.VersionTLS13}
	if file := os.Getenv("LEDGER_CA"); file != "" {
		pem, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		if t.RootCAs = x509.NewCertPool(); !t.RootCAs.AppendCertsFromPEM(pem) {
			return nil, fmt.Errorf("%s has no certificate", file)
		}
	}
	if file := os.Getenv("LEDGER_CLIENT_CERT"); file != "" {
		own, err := tls.LoadX509KeyPair(file, os.Getenv("LEDGER_CLIENT_KEY"))
		if err != nil {
			return nil, err
		}
		t.Certificates = []tls.Certificate{own}
	}
	return t, nil
}
