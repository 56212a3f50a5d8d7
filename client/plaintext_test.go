package client

import (
	"bytes"
	"context"
	"errors"
	"net"
	"testing"

	"example.com/ledger/server"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// The dialer connects to a pipe, so no name is resolved.
func TestTokenStaysOnThisMachineWithoutTLS(t *testing.T) {
	const token = "token-of-gateway"
	for _, c := range []struct {
		address           string
		plaintext, inText bool
	}{
		{"ledger.invalid:7481", false, false},
		{"192.0.2.1:7481", false, false},
		{"127.0.0.1:7481,ledger.invalid:7481", false, false},
		{"ledger.invalid", false, false},
		{"ledger.invalid:7481", true, true},
		{"localhost:7481", false, true},
		{"[::1]:7481", false, true},
		{"unix:/ledger.sock", false, true},
	} {
		sent := make(chan []byte, 4)
		dial := func(context.Context, string, string) (net.Conn, error) {
			near, far := net.Pipe()
			go func() {
				b := make([]byte, 4096)
				n, _ := far.Read(b)
				sent <- b[:n]
				_ = far.Close()
			}()
			return near, nil
		}
		o := Options{Token: token, Dial: dial, Plaintext: c.plaintext}
		if _, err := Dial(t.Context(), c.address, o); err == nil {
			t.Fatalf("%+v: a pipe is taken for a server", c)
		}
		first := <-sent
		for len(sent) > 0 {
			first = append(first, <-sent...)
		}
		if bytes.Contains(first, []byte(token)) != c.inText {
			t.Errorf("%+v: sent %q", c, first)
		}
	}
}

func TestPlainHTTPToAnotherMachineIsRefused(t *testing.T) {
	dial := func(context.Context, string, string) (net.Conn, error) { return nil, net.ErrClosed }
	_, err := Dial(t.Context(), "http://ledger.invalid", Options{Token: "secret", Dial: dial})
	if !errors.Is(err, stream.ErrOption) {
		t.Errorf("got %v", err)
	}
}

// The listed addresses may be local tunnels that add TLS. The dialer takes every address to the one server.
func TestUnlistedLeaderOnAnotherMachineNeedsTLS(t *testing.T) {
	const named = "leader.invalid:7481"
	h := newHost(t, newRoot(t, stream.Os), server.Options{})
	dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, h.address)
	}
	for _, plaintext := range []bool{false, true} {
		o := Options{Token: "secret", Dial: dial, DeadTimeout: patience, Plaintext: plaintext}
		c := must(Dial(t.Context(), h.address+","+h.address, o))
		c.standalone = "" // as in a cluster
		c.leave(c.latest.Load(), &wire.LeaderError{Service: named})
		l := must(c.connect(t.Context()))
		if followed := l.at.address == named; followed != plaintext {
			t.Errorf("Plaintext is %v: connected to %s", plaintext, l.at.address)
		}
		l.fail(ErrClosed)
		_ = c.Close()
	}
}
