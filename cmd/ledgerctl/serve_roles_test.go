//go:build unix

package main

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/ports"
)

func writePrivate(t *testing.T, dir, name, content string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestAppendRoleAlone(t *testing.T) {
	longtest.Slow(t)
	for _, kind := range []string{"standalone", "cluster"} {
		t.Run(kind, func(t *testing.T) { appendWithoutReadRole(t, kind == "cluster") })
	}
}

func appendWithoutReadRole(t *testing.T, replicated bool) {
	t.Helper()
	files, root := t.TempDir(), t.TempDir()
	access := fmt.Sprintf("feed sha256:%x append *\n", sha256.Sum256([]byte("feed-token")))
	t.Setenv("LEDGER_TOKEN_FILE", writePrivate(t, files, "token", "feed-token"))
	old, fresh := writePrivate(t, files, "old.csv", "ts,sym\n1,A\n"), writePrivate(t, files, "new.csv", "ts,sym\n2,B\n")
	load := func(location, file string) []string {
		return append([]string{"import", location, file},
			strings.Fields("--preset csv --time-column ts --time-format ns --map sym=sym:text")...)
	}
	run(t, "create", root+"/plain", "--field", "sym:u8")
	run(t, "create", root+"/set", "--field", "sym:u8", "--partitions", "2", "--key", "sym")
	run(t, load(root+"/plain", old)...)
	run(t, load(root+"/set", old)...)
	if replicated {
		run(t, "cluster", "create", root, "--node", ports.Reserve(t))
	}
	s := startServe(t, root, "--access", writePrivate(t, files, "access", access))
	defer s.stop()
	for _, name := range []string{"plain", "set"} {
		for _, file := range []string{old, fresh, fresh} { // each is appended once
			s.run("", append(load(s.url+name, file), "--durability", "commit")...)
		}
		s.run("ts,sym\n3,C\n4,A\n", "append", s.url+name, "--learn", "sym")
		if got := run(t, "dump", filepath.Join(root, name), "--columns", "sym"); got != "sym\nA\nB\nC\nA\n" {
			t.Errorf("%s has %q", name, got)
		}
		for _, args := range [][]string{{"dump", s.url + name}, {"stat", s.url + name}, {"tail", s.url + name}} {
			if out, err := ledgerctl(t, args...).CombinedOutput(); err == nil ||
				!strings.Contains(string(out), "denied") {
				t.Errorf("%q: %v, %s", args, err, out)
			}
		}
	}
}

func TestNodesShareGeneratedToken(t *testing.T) {
	root, tokens, first := t.TempDir(), t.TempDir(), ports.Reserve(t)
	run(t, "cluster", "create", root+"/a", "--node", first)
	a := startServeIn(t, tokens, root+"/a")
	run(t, "cluster", "join", root+"/b", "--node", ports.Reserve(t), "--member", first, "--learner")
	b := startServeIn(t, tokens, root+"/b")
	defer a.stop()
	all := strings.TrimSuffix(b.url, "/") + "," + strings.TrimPrefix(a.url, "ledger://")
	a.run("", "create", all+"orders", "--field", "id:u64")
	b.stop()
	if got := a.run("ts,id\n1,1\n", "append", all+"orders"); got != "first_seq,count\n0,1\n" {
		t.Errorf("with the first node stopped, append printed %q", got)
	}
}
