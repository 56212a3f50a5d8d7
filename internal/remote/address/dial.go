package address

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"os"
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

func (s Servers) dial(ctx context.Context, o client.Options) (*client.Client, error) {
	s.tls = s.tls && !o.Plaintext
	if o.TLS == nil && o.Credentials == nil {
		o.Credentials = s.credentials(o.Token)
	}
	return client.Dial(ctx, strings.Join(s.Nodes, ","), o)
}

// credentials returns a function that reads the files of the environment. It prefers the given token, then
// LEDGER_TOKEN_FILE, then the client certificate, then the tokens of local servers.
func (s Servers) credentials(token string) func() (client.Credentials, error) {
	readTLS := func() (client.Credentials, error) { return client.Credentials{Tokens: []string{token}}, nil }
	var files TLSFiles
	if s.tls {
		files = environmentTLS()
		readTLS = files.Credentials(token)
	}
	readTokens := s.localTokens
	switch file := os.Getenv("LEDGER_TOKEN_FILE"); {
	case token != "":
		return readTLS
	case file != "":
		readTokens = follow(file, func(file string) ([]string, error) {
			token, err := secret.ReadToken(file)
			return []string{token}, err
		})
	case files.Cert != "":
		return readTLS
	}
	var tokens []string
	return func() (client.Credentials, error) {
		c, err := readTLS()
		if err != nil {
			return c, err
		}
		found, err := readTokens()
		if err == nil && len(found) > 0 { // a local server can outlive its file
			tokens = found
		}
		c.Tokens = tokens
		return c, err
	}
}

// localTokens returns the tokens of local servers. They differ if a stopped node belonged to an earlier cluster.
func (s Servers) localTokens() ([]string, error) {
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
	return tokens, nil
}

// TokenPath returns the file in which a local server leaves its token for clients of the same user.
func TokenPath(port string) (string, error) { return secret.LocalPath(port) }

func environmentTLS() TLSFiles {
	files := TLSFiles{CA: os.Getenv("LEDGER_CA"), Cert: os.Getenv("LEDGER_CLIENT_CERT")}
	if files.Cert != "" {
		files.Key = os.Getenv("LEDGER_CLIENT_KEY")
	}
	return files
}
