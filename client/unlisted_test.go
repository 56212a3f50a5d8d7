package client

import (
	"bytes"
	"context"
	"net"
	"testing"

	"example.com/ledger/server"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// referTo follows a referral to a leader on another machine, for which leader makes the connections.
func referTo(t *testing.T, leader func(listed string) (net.Conn, error)) (*link, error) {
	const named = "leader.invalid:7481"
	h := newHost(t, newRoot(t, stream.Os), server.Options{Access: server.TokenAccess("secret")})
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		if address == named {
			return leader(h.address)
		}
		return new(net.Dialer).DialContext(ctx, network, h.address)
	}
	c, err := Dial(t.Context(), h.address+","+h.address, Options{Token: "secret", Dial: dial, DeadTimeout: patience})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	c.leave(c.latest.Load(), &wire.LeaderError{Service: named})
	return c.connect(t.Context())
}

func TestUnlistedLeaderWithTLSGetsNoToken(t *testing.T) {
	sent := make(chan []byte, 2)
	_, err := referTo(t, func(string) (net.Conn, error) {
		near, far := net.Pipe()
		go func() { // a TLS server closes the connection after the first bytes
			b := make([]byte, 1024)
			n, _ := far.Read(b)
			sent <- b[:n]
			_ = far.Close()
		}()
		return near, nil
	})
	if hello := <-sent; err == nil || len(sent) > 0 || bytes.Contains(hello, []byte("secret")) {
		t.Errorf("sent %q and %d more, and got %v", hello, len(sent), err)
	}
}

func TestUnlistedLeaderWithoutTLSIsFollowed(t *testing.T) {
	l, err := referTo(t, func(listed string) (net.Conn, error) {
		return new(net.Dialer).DialContext(t.Context(), "tcp", listed)
	})
	if err != nil {
		t.Fatal(err)
	}
	defer l.fail(ErrClosed)
	if !l.at.unlisted {
		t.Errorf("connected to %s", l.at.address)
	}
}
