package cluster

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
)

func TestJoinSaysWhyItWaits(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	down := errors.New("nobody listens")
	o := Options{Listen: "127.0.0.1:0", Advertise: "127.0.0.1:2"}
	o.dial = func(context.Context, string) (net.Conn, error) { return nil, down }
	var said error
	j := JoinOptions{Members: []string{"127.0.0.1:1"}, OnWait: func(_ string, reason error) {
		said = reason
		cancel()
	}}
	_, err := Join(ctx, t.TempDir(), j, o)
	if !errors.Is(err, down) || !errors.Is(said, down) || !strings.Contains(said.Error(), j.Members[0]) {
		t.Errorf("it said %v, and failed with %v", said, err)
	}
	for _, useless := range []string{o.Advertise, "127.0.0.1"} {
		if _, err := Join(ctx, t.TempDir(), JoinOptions{Members: []string{useless}}, o); !errors.Is(err, ErrOption) {
			t.Errorf("the member %s: %v", useless, err)
		}
	}
}
