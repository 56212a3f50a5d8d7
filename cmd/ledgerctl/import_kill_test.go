//go:build unix

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

// TestImportKilled: an import that is killed again and again, wherever it is, ends
// with each row in the stream once, in the file's order, and with texts for all
// symbols.
func TestImportKilled(t *testing.T) {
	longtest.Slow(t)
	const rows = 60000
	dir, path := filepath.Join(t.TempDir(), "s"), filepath.Join(t.TempDir(), "rows.csv")
	var b strings.Builder
	b.WriteString("time,n,name\n")
	for i := range rows {
		fmt.Fprintf(&b, "%d,%d,sym%d\n", int64(1700000000000)+int64(i/10), i%97, i/5000)
	}
	if err := os.WriteFile(path, []byte(b.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	args := []string{"import", dir, path, "--preset", "csv", "--time-column", "time", "--map",
		"sym=name:text", "-q"}
	kills := 0
	for try := 0; kills == 0 && try < 50; try++ { // where a sync costs nothing, an import can end before its kill
		if err := os.RemoveAll(dir); err != nil {
			t.Fatal(err)
		}
		run(t, "create", dir, "--field", "n:u32", "--field", "sym:u32", "--capacity", "512",
			"--durability", "commit", "-q") // a sync for each batch leaves time for a kill
		kills = killUntilDone(t, dir, args)
	}
	out := run(t, append(args, "--format", "jsonl")...)
	if !strings.Contains(out, fmt.Sprintf(`"appended":"0","there":"%d"`, rows)) {
		t.Errorf("after %d kills: %s", kills, out)
	}
	if kills == 0 {
		t.Error("no kill hit")
	}
	rep, err := verify.Stream(t.Context(), dir)
	if err != nil || !rep.OK {
		t.Fatalf("verify: %+v, %v", rep, err)
	}
	s, err := stream.OpenReader(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	snap, err := s.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	defer snap.Close()
	if snap.End() != rows {
		t.Fatalf("%d records after %d kills, want %d", snap.End(), kills, rows)
	}
	for i := range rows {
		rec, err := snap.Get(nil, stream.Seq(i))
		if err != nil {
			t.Fatal(err)
		}
		sch := s.Schema()
		if schema.Time(rec) != (1700000000000+int64(i/10))*1e6 ||
			sch.Uint(rec, 0) != uint64(i%97) || sch.Uint(rec, 1) != uint64(1+i/5000) {
			t.Fatalf("record %d: ts %d n %d sym %d", i, schema.Time(rec), sch.Uint(rec, 0), sch.Uint(rec, 1))
		}
	}
	t.Logf("%d kills", kills)
}

// killUntilDone repeats a command that appends, until it ends before it is killed. It returns the number of kills.
func killUntilDone(t *testing.T, dir string, args []string) int {
	t.Helper()
	kills, last := 0, stream.Seq(0)
	for i := 0; ; i++ {
		cmd := ledgerctl(t, args...)
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		ended := make(chan error, 1)
		go func() { ended <- cmd.Wait() }()
		// The append has gone on a little since the last run: that is when to kill.
		grown := waitGrown(t, dir, last+stream.Seq(1+i*1009%9000), ended)
		if !grown {
			break
		}
		if err := cmd.Process.Signal(syscall.SIGKILL); err != nil {
			break // it has just ended
		}
		if <-ended == nil {
			break
		}
		kills++
		last = end(t, dir)
	}
	return kills
}

// end returns the number after the last record, read alongside a writer or none.
func end(t *testing.T, dir string) stream.Seq {
	t.Helper()
	r, err := stream.OpenReader(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	snap, err := r.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	defer snap.Close()
	return snap.End()
}

// waitGrown waits until the stream has that many records; false if the process has
// ended before.
func waitGrown(t *testing.T, dir string, n stream.Seq, ended <-chan error) bool {
	t.Helper()
	running := true
	poll.Until(t, "the stream has grown", func() bool {
		select {
		case err := <-ended:
			if err != nil {
				t.Fatalf("the import failed: %v", err)
			}
			running = false
			return true
		default:
			return end(t, dir) >= n
		}
	})
	return running
}
