//go:build unix

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// TestImportRemote: an import into a server's stream that is killed goes on where it ended, and a file
// is not appended twice. Its texts get the server's numbers.
func TestImportRemote(t *testing.T) {
	longtest.Slow(t)
	root := t.TempDir()
	run(t, "create", filepath.Join(root, "trades"), "--field", "sym:u16", "--field", "px:i64:2", "-q")
	s := startServe(t, root)
	to := s.url + "trades"
	const rows = 100_000
	var want strings.Builder
	want.WriteString("sym,px\nOLD,1\nS3,1\n")
	s.run("ts,sym,px\n0,OLD,1\n0,S3,1\n", "append", to, "--learn", "sym", "-q")
	in := strings.Builder{}
	in.WriteString("time,s,p\n")
	for i := range rows {
		fmt.Fprintf(&in, "%d,S%d,%d\n", i+1, i%7, i)
		fmt.Fprintf(&want, "S%d,%d\n", i%7, i)
	}
	path := filepath.Join(t.TempDir(), "a.csv")
	if err := os.WriteFile(path, []byte(in.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	args := []string{"import", to, path, "--preset", "csv", "--time-column", "time", "--time-format", "ns",
		"--map", "sym=s:text", "--map", "px=p"}
	first := ledgerctl(t, args...)
	first.Env = s.env
	if err := first.Start(); err != nil {
		t.Fatal(err)
	}
	for s.run("", "tail", to, "-n", "1", "--columns", "px") == "px\n1\n" && t.Context().Err() == nil {
	}
	_ = first.Process.Kill()
	_ = first.Wait() // it may have ended
	s.run("", args...)
	if out := s.run("", args...); !strings.Contains(out, "is in the stream already: 100000 records") {
		t.Errorf("the second import printed %s", out)
	}
	got := s.run("", "dump", to, "--columns", "sym,px")
	if got != want.String() {
		t.Errorf("the stream has %d bytes of records, want %d: %.200s", len(got), want.Len(), got)
	}
	other := append(args[:len(args)-1:len(args)-1], "px=time")
	cmd := ledgerctl(t, other...)
	cmd.Env = s.env
	if out, err := cmd.CombinedOutput(); err == nil || !strings.Contains(string(out), "in another way") {
		t.Errorf("the file in another way: %v, %s", err, out)
	}
	s.stop()
}
