package client

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/server"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// The client gets a new token before the server, which then reloads it.
func TestRenewedToken(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	file := filepath.Join(t.TempDir(), "token")
	check(server.SaveToken(file, "secret"))
	access, err := server.OpenTokenAccess(file)
	check(err)
	h := newHost(t, newRoot(t, stream.Os), server.Options{Access: access})
	leaked := h.dial(Options{})
	read := func() (Credentials, error) {
		token, err := server.ReadToken(file)
		return Credentials{Tokens: []string{token}}, err
	}
	c, err := Dial(t.Context(), h.address+","+h.address, Options{Credentials: read, DeadTimeout: patience})
	check(err)
	defer c.Close()

	check(server.SaveToken(file, "renewed"))
	c.latest.Load().fail(errLost)
	listed := make(chan error, 1)
	go func() {
		_, err := c.Store().List(t.Context())
		listed <- err
	}()
	poll.Until(t, "the new token is refused", func() bool { return c.outage.reasons() != "" })
	check(access.Reload())
	check(<-listed)
	if _, err := leaked.Store().List(t.Context()); !errors.Is(err, wire.ErrUnauthorized) {
		t.Errorf("with the old token: %v", err)
	}
}

func TestOutageIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var notes []string
		c := &Client{ctx: t.Context(), dialing: make(chan struct{}, 1), log: slog.New(slog.DiscardHandler)}
		c.outage.failures = make(map[string]dialFailure)
		c.endpoints = []endpoint{{address: "a"}, {address: "b"}}
		c.o.OnNote = func(text string) { notes = append(notes, text) }
		c.o.Dial = func(context.Context, string, string) (net.Conn, error) { return nil, errors.New("moved") }
		const reasons = "cannot connect to a: moved; cannot connect to b: moved"
		for want, timeout := range []time.Duration{2 * time.Second, 20 * time.Second, 20 * time.Second} {
			ctx, cancel := context.WithTimeout(t.Context(), timeout)
			_, err := c.askCluster(ctx, &protocol.Stats{})
			cancel()
			if !errors.Is(err, context.DeadlineExceeded) || !os.IsTimeout(err) || !strings.Contains(err.Error(), reasons) {
				t.Errorf("the error is %v", err)
			}
			if strings.Count(strings.Join(notes, "\n"), reasons) != want {
				t.Errorf("got %q, want %d notes", notes, want)
			}
		}
	})
}
