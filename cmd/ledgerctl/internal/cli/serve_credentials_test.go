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
		start := func() string { return (&service{f: flags, log: slog.New(slog.DiscardHandler)}).sessionSecret() }
		if first, second := start(), start(); first == "" || first != second {
			t.Errorf("with --%s, the secrets are %q and %q", name, first, second)
		}
	}
}
