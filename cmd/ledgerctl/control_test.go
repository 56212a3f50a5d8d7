//go:build linux || darwin || freebsd

package main

import (
	"bytes"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/stream"
)

// outcome is all that a command says, with its exit code. Names of the two streams, times
// of sealing and sizes of what is in memory differ.
func outcome(t *testing.T, args ...string) string {
	t.Helper()
	var out, errs bytes.Buffer
	cmd := ledgerctl(t, args...)
	cmd.Stdout, cmd.Stderr = &out, &errs
	_ = cmd.Run() // the exit code is a part of it
	text := fmt.Sprintf("%d\n%s--\n%s", cmd.ProcessState.ExitCode(), out.String(), errs.String())
	text = regexp.MustCompile(`\b(live|closed)\b`).ReplaceAllString(text, "S")
	return regexp.MustCompile(`20\d\d-\d\d-\d\dT[\d:.]+Z`).ReplaceAllString(text, "NOW")
}

// TestLiveMaintenance: verbs that change a stream say and do the same whether it is closed
// or being written.
func TestLiveMaintenance(t *testing.T) {
	longtest.Slow(t)
	root := t.TempDir()
	live, closed := filepath.Join(root, "live"), filepath.Join(root, "closed")
	const records = "ts,n\n1ns,1\n2ns,2\n3ns,3\n4ns,4\n5ns,5\n6ns,6\n7ns,7\n"
	for _, dir := range []string{live, closed} {
		run(t, "create", dir, "--field", "n:u32", "--capacity", "2", "-q")
	}
	writer := ledgerctl(t, "append", live, "--batch", "1", "--acks")
	in, err := writer.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	acks, err := writer.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := writer.Start(); err != nil {
		t.Fatal(err)
	}
	if _, err := io.WriteString(in, records); err != nil {
		t.Fatal(err)
	}
	for heard := ""; !strings.Contains(heard, "6,1\n"); { // the last batch is acknowledged
		b := make([]byte, 100)
		n, err := acks.Read(b)
		if err != nil {
			t.Fatal(err)
		}
		heard += string(b[:n])
	}
	once := ledgerctl(t, "append", closed, "-q", "--batch", "1")
	once.Stdin = strings.NewReader(records)
	if err := once.Run(); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{
		{"retain", "DIR", "--before-seq", "2", "--dry-run"},
		{"retain", "DIR", "--before-seq", "2", "--yes"},
		{"retain", "DIR", "--before-seq", "2", "--yes"},
		{"seal", "DIR"},
		{"seal", "DIR"},
		{"alter", "DIR", "--max-bytes", "1GiB", "--capacity", "5"},
		{"alter", "DIR", "--durability", "sealed", "--sync-every", "1h"},
		{"alter", "DIR", "--capacity", "-5"},
		{"alter", "DIR", "--durability", "commit", "--sync-every", "1h"},
		{"alter", "DIR", "--keep-all"},
		{"consumers", "DIR", "--name", "risk", "--position", "3", "--hold", "2"},
		{"consumers", "DIR"},
		{"retain", "DIR", "--before-seq", "6", "--yes"},
		{"consumers", "DIR", "--name", "risk", "--remove", "--yes"},
		{"backup", "DIR", "COPY"},
		{"dump", "DIR"},
	} {
		with := func(dir string) string {
			a := strings.Split(strings.NewReplacer("DIR", dir, "COPY",
				filepath.Join(root, "copies", filepath.Base(dir))).Replace(strings.Join(args, "\n")), "\n")
			return outcome(t, a...)
		}
		got, want := with(live), with(closed)
		if got != want {
			t.Errorf("%q, live:\n%s\nclosed:\n%s", args, got, want)
		}
	}
	// What only a writer can do is refused, with who has the stream.
	text := outcome(t, "append", live)
	if !regexp.MustCompile(fmt.Sprintf(`^1\n--\n.*locked by another writer(: process %d \(|: )`,
		writer.Process.Pid)).MatchString(text) {
		t.Errorf("a second writer: %s", text)
	}
	if _, err := io.WriteString(in, "8ns,8\n"); err != nil {
		t.Fatal(err)
	}
	if err := in.Close(); err != nil {
		t.Fatal(err)
	}
	if rest, err := io.ReadAll(acks); err != nil || !strings.Contains(string(rest), "7,1\n") {
		t.Errorf("the writer went on with %q, %v", rest, err)
	}
	if err := writer.Wait(); err != nil {
		t.Error(err)
	}
	run(t, "verify", live, closed, "-q")
}

// TestNoRequestsTaken: of a writer that takes no requests one hears which process it is,
// and what to do.
func TestNoRequestsTaken(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "s")
	run(t, "create", dir, "--field", "n:u32", "-q")
	s, err := stream.Open(dir, stream.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for _, args := range [][]string{{"seal", dir}, {"retain", dir, "--before-seq", "1", "-y"},
		{"alter", dir, "--capacity", "5"}} {
		text := outcome(t, args...)
		if !strings.HasPrefix(text, "1\n--\n") || !strings.Contains(text, "does not accept control requests") ||
			!strings.Contains(text, "control.Serve") {
			t.Errorf("%q says %s", args, text)
		}
	}
}
