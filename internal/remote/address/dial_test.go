package address_test

import (
	"context"
	"errors"
	"net"
	"testing"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/internal/remote/address"
	"example.com/ledger/server"
	"example.com/ledger/wire"
)

// atAnyPort starts a server with the token "new". The options reach it at every address.
func atAnyPort(t *testing.T) client.Options {
	t.Helper()
	registry, err := server.OpenRegistry(t.TempDir(), server.RegistryOptions{})
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	o := server.Options{Access: server.TokenAccess("new")}
	o.Limits.HandshakeTimeout = time.Minute
	s, served := server.New(registry, o), make(chan error, 1)
	go func() { served <- s.Serve(l) }()
	t.Cleanup(func() {
		if err := errors.Join(s.Shutdown(context.Background()), registry.Close()); err != nil {
			t.Error(err)
		}
		<-served //nolint:errcheck // only the end of the call matters
	})
	dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, l.Addr().String())
	}
	return client.Options{Dial: dial, DeadTimeout: time.Minute}
}

// TestTokenOfAnyNode: a stopped first node may have left no token, or that of the cluster before a recovery.
func TestTokenOfAnyNode(t *testing.T) {
	for name, c := range map[string]struct {
		tokens map[string]string // by port
		given  string
		want   error
	}{
		"first is stale":   {tokens: map[string]string{"1": "old", "2": "new"}},
		"first is missing": {tokens: map[string]string{"2": "new"}},
		"second is stale":  {tokens: map[string]string{"1": "new", "2": "old"}},
		"all are stale":    {tokens: map[string]string{"1": "old", "2": "older"}, want: wire.ErrUnauthorized},
		"other port":       {tokens: map[string]string{"3": "new"}, want: wire.ErrUnauthorized},
		"one is given":     {tokens: map[string]string{"2": "new"}, given: "old", want: wire.ErrUnauthorized},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
			t.Setenv("LEDGER_TOKEN_FILE", "")
			for port, token := range c.tokens {
				path, err := address.TokenPath(port)
				if err := errors.Join(err, server.SaveToken(path, token)); err != nil {
					t.Fatal(err)
				}
			}
			servers, err := address.Parse("ledger://127.0.0.1:1,127.0.0.1:2")
			if err != nil {
				t.Fatal(err)
			}
			o := atAnyPort(t)
			o.Token = c.given
			connected, err := servers.Dial(t.Context(), o)
			if err == nil {
				err = connected.Close()
			}
			if !errors.Is(err, c.want) {
				t.Errorf("got %v, want %v", err, c.want)
			}
		})
	}
}
