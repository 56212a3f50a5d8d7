package server

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

func writeAccess(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestAccess(t *testing.T) {
	path := filepath.Join(t.TempDir(), "access")
	writeAccess(t, path, "# desk\n"+
		"gateway "+tokenKey("g1")+" append,read orders* fills\n"+
		"gateway "+tokenKey("g2")+" read trades\n\n"+
		"ops\tcert  admin  *\n")
	a, err := OpenAccess(path)
	if err != nil {
		t.Fatal(err)
	}
	if _, ok := a.Token("g3"); ok {
		t.Error("an unknown token was accepted")
	}
	if _, ok := a.Certificate("gateway"); ok {
		t.Error("a principal without a certificate was accepted by one")
	}
	g1, _ := a.Token("g1")
	g2, _ := a.Token("g2")
	ops, _ := a.Certificate("ops")
	if g1 == nil || g2 == nil || ops == nil {
		t.Fatal("a credential was refused")
	}
	for _, c := range []struct {
		p      *Principal
		role   Role
		stream string
		want   bool
	}{
		{g1, RoleAppend, "orders-eu", true}, {g1, RoleRead, "fills", true}, {g1, RoleAppend, "trades", false},
		{g2, RoleRead, "trades", true}, {g2, RoleAdmin, "orders-eu", false}, {g1, RoleRead, "other", false},
		{ops, RoleAdmin, "other", true}, {ops, RoleAppend, "fills", true},
		{Anonymous(), RoleRead, "fills", true}, {Anonymous(), RoleAppend, "fills", false},
	} {
		if got := c.p.may(c.role, c.stream); got != c.want {
			t.Errorf("%s role %d on %s: %v, want %v", c.p.Name(), c.role, c.stream, got, c.want)
		}
	}

	writeAccess(t, path, "gateway "+tokenKey("g2")+" read orders\n")
	if err := a.Reload(); err != nil {
		t.Fatal(err)
	}
	select {
	case <-g1.Revoked():
	default:
		t.Error("the removed credential is not revoked")
	}
	select {
	case <-g2.Revoked():
		t.Error("the kept credential is revoked")
	default:
	}
	if !g2.may(RoleRead, "orders") || g2.may(RoleRead, "trades") {
		t.Error("the kept principal has its old rules")
	}
	writeAccess(t, path, "gateway\n")
	if err := a.Reload(); err == nil {
		t.Error("an invalid file was accepted")
	}
	if _, ok := a.Token("g2"); !ok {
		t.Error("an invalid file took a credential away")
	}
}

func TestAccessRefuses(t *testing.T) {
	path := filepath.Join(t.TempDir(), "access")
	for text, want := range map[string]string{
		"a cert read":        "want PRINCIPAL",
		"a token read *":     "64 hex digits",
		"a sha256:12 read *": "64 hex digits",
		"a cert write *":     "unknown role",
		"a cert read [":      "syntax error",
		"a " + tokenKey("x") + " read *\nb " + tokenKey("x") + " read *": "line 2: the credential already belongs to a",
	} {
		writeAccess(t, path, text)
		if _, err := OpenAccess(path); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
	if runtime.GOOS == "windows" {
		return
	}
	writeAccess(t, path, "")
	if err := os.Chmod(path, 0o640); err != nil {
		t.Fatal(err)
	}
	if _, err := OpenAccess(path); err == nil || !strings.Contains(err.Error(), "want 0600") {
		t.Errorf("a file that others can read: %v", err)
	}
}

func TestToken(t *testing.T) {
	path := filepath.Join(t.TempDir(), "ledger", "7480.token")
	first, second := NewToken(), NewToken()
	if err := errors.Join(SaveToken(path, first), SaveToken(path, second)); err != nil || second == first {
		t.Fatalf("tokens %q and %q: %v", first, second, err)
	}
	got, err := ReadToken(path)
	if err != nil || got != second {
		t.Fatalf("ReadToken: %q, %v; want %q", got, err, second)
	}
	a := TokenAccess(got)
	if p, ok := a.Token(second); !ok || !p.may(RoleAdmin, "any") {
		t.Error("the token's holder may not do everything")
	}
	if _, ok := a.Token(first); ok {
		t.Error("the replaced token is accepted")
	}
}
