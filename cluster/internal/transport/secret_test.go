package transport

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
)

// listenWith starts node 1 of a cluster that answers every request.
func listenWith(t *testing.T, secret string) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	serve := func(_ context.Context, _ Identity, _ []byte, w io.Writer) error {
		_, err := w.Write([]byte("records"))
		return err
	}
	node := Start(Identity{Cluster: "c", Node: 1},
		Config{Listener: l, Secret: secret, Serve: serve, Removed: func(uint64) bool { return false }})
	t.Cleanup(func() { _ = node.Close() })
	return l.Addr().String()
}

func TestSecret(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		acceptor, caller, found string
		want                    error
	}{
		{"", "", "", nil},
		{"right", "right", "", nil},
		{"right", "", "right", nil},
		{"right", "", "", ErrSecret},
		{"right", "wrong", "", ErrSecret},
		{"right", "", "wrong", ErrSecret},
		{"", "right", "", ErrSecret},
	} {
		var got strings.Builder
		config := Config{Secret: c.caller, FindSecret: func(string, uint64) string { return c.found }}
		err := Ask(t.Context(), config, listenWith(t, c.acceptor), nil, &got)
		if !errors.Is(err, c.want) || (got.Len() > 0) != (c.want == nil) {
			t.Errorf("%+v: got %q, %v", c, got.String(), err)
		}
	}
}

// A release without secrets sends no nonce. A caller with another secret sends a wrong proof.
func TestAcceptorChecksTheProof(t *testing.T) {
	t.Parallel()
	address := listenWith(t, "right")
	for _, nonce := range []string{"", "n"} {
		c, err := net.Dial("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		var a answer
		r := bufio.NewReader(c)
		err = errors.Join(writeJSON(c, hello{Version: version, Kind: kindRequest, Nonce: nonce}), readJSON(r, &a))
		if a.Challenge != nil {
			err = errors.Join(err, writeFrame(c, a.Challenge.Proof), readJSON(r, &a))
		}
		if err := errors.Join(err, c.Close()); err != nil || a.Refused != refusedSecret {
			t.Errorf("with the nonce %q: got %+v, %v", nonce, a, err)
		}
	}
}
