package client

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/server"
	"example.com/ledger/server/httpapi"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// TestUpgrade: a client reaches the streams through the port of the HTTP API, also below a
// path, and over TLS; another web server, and a wrong token, are errors.
func TestUpgrade(t *testing.T) {
	root := newRoot(t, stream.Os, "fills")
	r, err := server.OpenRegistry(root, server.RegistryOptions{})
	if err != nil {
		t.Fatal(err)
	}
	access := server.TokenAccess("secret")
	w := server.New(r, server.Options{Access: access})
	api := httpapi.New(r, httpapi.Options{Access: access, Wire: w.ServeConn})
	mux := http.NewServeMux()
	mux.Handle("/ledger/", http.StripPrefix("/ledger", api))
	plain, secured := httptest.NewServer(mux), httptest.NewTLSServer(mux)
	t.Cleanup(func() {
		plain.Close()
		secured.Close()
		if err := errors.Join(w.Shutdown(t.Context()), r.Close()); err != nil && t.Context().Err() == nil {
			t.Error(err)
		}
	})
	ctx := t.Context()
	trusted := secured.Client().Transport.(*http.Transport).TLSClientConfig
	for _, c := range []struct {
		url string
		o   Options
	}{{plain.URL, Options{Token: "secret"}}, {secured.URL, Options{Token: "secret", TLS: trusted}}} {
		cl, err := Dial(ctx, c.url+"/ledger/", c.o)
		if err != nil {
			t.Fatal(c.url, err)
		}
		names, err := cl.Store().List(ctx)
		if err != nil || len(names) != 1 {
			t.Errorf("%s: %v, %v", c.url, names, err)
		}
		s := open(t, cl, names[0])
		if _, err := s.Append(ctx, make([]byte, s.Schema().Width())); err != nil {
			t.Error(err)
		}
		if err := cl.Close(); err != nil {
			t.Error(err)
		}
	}
	if _, err := Dial(ctx, plain.URL+"/ledger", Options{Token: "wrong"}); !errors.Is(err, wire.ErrUnauthorized) {
		t.Errorf("a wrong token: %v", err)
	}
	if _, err := Dial(ctx, plain.URL, Options{}); !errors.Is(err, wire.ErrProtocol) || !strings.Contains(err.Error(), "404") {
		t.Errorf("another web server: %v", err)
	}
	for _, address := range []string{"ftp://127.0.0.1:1", "http://", "http://%zz"} {
		if _, err := Dial(context.Background(), address, Options{}); !errors.Is(err, stream.ErrOption) {
			t.Errorf("%s: %v", address, err)
		}
	}
	res, err := http.Get(plain.URL + "/ledger" + protocol.UpgradePath)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusUpgradeRequired || res.Header.Get("Upgrade") != protocol.ALPN {
		t.Errorf("without an upgrade: %s", res.Status)
	}
}
