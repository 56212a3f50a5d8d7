package address

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"example.com/ledger/client"
	"example.com/ledger/internal/remote/secret"
	"example.com/ledger/wire"
)

// Dial connects, and takes the credentials that o lacks from the environment. A local server that
// closes a plain connection without responding is tried again with TLS.
func (s Servers) Dial(ctx context.Context, o client.Options) (*client.Client, error) {
	c, err := s.dial(ctx, o)
	if !errors.Is(err, io.EOF) || s.tls || o.TLS != nil || strings.Contains(s.Nodes[0], "://") {
		return c, err
	}
	s.tls = true
	c, second := s.dial(ctx, o)
	if second == nil || errors.Is(second, wire.ErrUnauthorized) ||
		errors.As(second, new(*tls.CertificateVerificationError)) {
		return c, second
	}
	return nil, err
}

func (s Servers) dial(ctx context.Context, o client.Options) (c *client.Client, err error) {
	discover, tokens := o.Token == "" && o.TLS == nil, []string{o.Token}
	if s.tls && o.TLS == nil {
		o.TLS, err = environmentTLS()
	}
	if err == nil && discover {
		tokens, err = s.tokens(o.TLS != nil && len(o.TLS.Certificates) > 0)
	}
	if err != nil {
		return nil, err
	}
	for _, o.Token = range tokens {
		if c, err = client.Dial(ctx, strings.Join(s.Nodes, ","), o); !errors.Is(err, wire.ErrUnauthorized) {
			break
		}
	}
	return c, err
}

// tokens returns at least one token to try, which may be empty. It prefers LEDGER_TOKEN_FILE, then the client
// certificate, then the tokens of local servers. Those differ if a stopped node belonged to an earlier cluster.
func (s Servers) tokens(hasCertificate bool) ([]string, error) {
	if file := os.Getenv("LEDGER_TOKEN_FILE"); file != "" {
		token, err := secret.ReadToken(file)
		return []string{token}, err
	}
	if hasCertificate {
		return []string{""}, nil
	}
	var tokens []string
	for _, port := range s.ports {
		file, err := TokenPath(port)
		if err != nil {
			return nil, err
		}
		switch token, err := secret.ReadToken(file); {
		case errors.Is(err, os.ErrNotExist):
		case err != nil:
			return nil, err
		case !slices.Contains(tokens, token):
			tokens = append(tokens, token)
		}
	}
	if len(tokens) == 0 {
		return []string{""}, nil
	}
	return tokens, nil
}

// TokenPath returns the file in which a local server leaves its token for clients of the same user.
func TokenPath(port string) (string, error) {
	dir := os.Getenv("XDG_RUNTIME_DIR")
	if dir == "" {
		var err error
		if dir, err = os.UserCacheDir(); err != nil {
			return "", err
		}
	}
	return filepath.Join(dir, "ledger", port+".token"), nil
}

// environmentTLS reads LEDGER_CA, LEDGER_CLIENT_CERT and LEDGER_CLIENT_KEY.
func environmentTLS() (*tls.Config, error) {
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
