package main

import (
	"context"
	"errors"
	"log"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/base/raftfiles"
	"example.com/ledger/server"
)

func TestMain(m *testing.M) {
	raftfiles.UseSmall()
	m.Run()
}

const want = `risk: 100 shares
risk: 20 shares
risk: 300 shares
AAPL: 400 shares at 190.750000
MSFT: 20 shares at 410.500000
`

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// serve starts a server, which is the only node of a cluster if replicated is set.
func serve(t *testing.T, replicated bool) string {
	root, o := t.TempDir(), server.RegistryOptions{}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if check(t, err); replicated {
		o.Node, err = cluster.Create(root, cluster.Options{Listen: "127.0.0.1:0"})
		check(t, err)
		t.Cleanup(func() { check(t, o.Node.Close()) })
		check(t, o.Node.Barrier(t.Context()))
	}
	registry, err := server.OpenRegistry(root, o)
	check(t, err)
	s := server.New(registry, server.Options{Access: server.TokenAccess("secret")})
	go func() { _ = s.Serve(l) }() // a failure shows in the requests
	t.Cleanup(func() { check(t, errors.Join(s.Shutdown(context.Background()), registry.Close())) })
	return "ledger://" + l.Addr().String()
}

func TestSameOutputEverywhere(t *testing.T) {
	token := filepath.Join(t.TempDir(), "token")
	check(t, server.SaveToken(token, "secret"))
	t.Setenv("LEDGER_TOKEN_FILE", token)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for _, location := range []string{filepath.Join(t.TempDir(), "new"), serve(t, false), serve(t, true)} {
		var out strings.Builder
		if err := run(ctx, location, log.New(&out, "", 0)); err != nil || out.String() != want {
			t.Errorf("%s: %v\n%s", location, err, out.String())
		}
	}
}
