package cli

import (
	"maps"
	"strings"
	"testing"
)

func TestSettingsFileForms(t *testing.T) {
	w := newWorkspace(t)
	w.write("config", []byte("\ufeff# production\rread-only = true # for now\r\naccess = a#1\r"))
	if got, err := readSettings("config"); !maps.Equal(got, map[string]string{"read-only": "true", "access": "a#1"}) {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestNodeFlagsWithoutNodeWarn(t *testing.T) {
	for _, flag := range []string{"--advertise=127.0.0.1:1", "--election-timeout=1s", "--node-ca=ca.pem"} {
		code, _, errs := command(t, "serve", t.TempDir(), "--check", flag)
		if code != exitOK || !strings.Contains(errs, "not a cluster node") {
			t.Errorf("%s: exit code %d, %s", flag, code, errs)
		}
	}
}

func TestEmptyAccessFileWarns(t *testing.T) {
	newWorkspace(t).write("access", []byte("# desk cert read *\n"))
	code, _, errs := command(t, "serve", ".", "--check", "--access", "access")
	if code != exitOK || !strings.Contains(errs, "no credentials") {
		t.Errorf("exit code %d, %s", code, errs)
	}
}
