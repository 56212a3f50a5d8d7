package cli

import (
	"log/slog"
	"path/filepath"
	"testing"

	"example.com/ledger/server"
)

func TestSessionSecretOutlastsARestart(t *testing.T) {
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
	tokenFile := filepath.Join(t.TempDir(), "token")
	if err := server.SaveToken(tokenFile, server.NewToken()); err != nil {
		t.Fatal(err)
	}
	for name, flags := range map[string]*serveFlags{"token-file": {tokenFile: tokenFile}, "access": {access: "access"}} {
		start := func() string {
			s := &service{f: flags, log: slog.New(slog.DiscardHandler)}
			s.loadSessionSecret()
			return *s.sessionSecret.Load()
		}
		if first, second := start(), start(); first == "" || first != second {
			t.Errorf("with --%s, the secrets are %q and %q", name, first, second)
		}
	}
}

func TestSessionSecretFollowsTheToken(t *testing.T) {
	f := &serveFlags{tokenFile: filepath.Join(t.TempDir(), "token"), signing: new(signingFlags)}
	if err := server.SaveToken(f.tokenFile, server.NewToken()); err != nil {
		t.Fatal(err)
	}
	access, err := server.OpenTokenAccess(f.tokenFile)
	if err != nil {
		t.Fatal(err)
	}
	s := &service{f: f, access: access, log: slog.New(slog.DiscardHandler)}
	s.loadSessionSecret()
	successor := server.NewToken()
	if err := server.SaveToken(f.tokenFile, successor); err != nil {
		t.Fatal(err)
	}
	s.reload()
	if *s.sessionSecret.Load() != successor {
		t.Error("the sessions of the new token are encrypted with the replaced one")
	}
}
