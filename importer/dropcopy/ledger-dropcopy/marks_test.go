//go:build linux

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// refusesToStart requires that the drop copy ends at once, with a reason.
func (r *rig) refusesToStart(reason string) {
	r.Helper()
	p := start(r.T, os.Args[0], r.settings("DESK", "VENUE", r.accepts), r.location)
	if code := p.exitCode(); code != 1 || p.count("the stream lacks reports") != 1 || p.count(reason) != 1 {
		r.Errorf("exit code %d, want a refusal with %q", code, reason)
	}
}

func (r *rig) stopCopy() {
	must(0, r.copy.cmd.Process.Signal(syscall.SIGTERM))
	r.copy.exitCode()
}

func TestStreamThatLacksStoredReports(t *testing.T) {
	r := newRig(t, true)
	older, newer := filepath.Join(r.dir, "older"), filepath.Join(r.dir, "newer")
	ledgerctl(t, "create", r.location, "--shape", "execution", "--capacity", "64")
	r.startVenue()
	r.startCopy()
	r.venue.await("logon")
	r.holdsAll()
	r.stopCopy()
	must(0, os.CopyFS(older, os.DirFS(r.location)))
	r.startCopy()
	r.holdsAll()
	r.stopCopy()

	must(0, os.Rename(r.location, newer))
	r.refusesToStart("does not exist")
	ledgerctl(t, "create", r.location, "--shape", "execution", "--capacity", "64")
	r.refusesToStart("has the ID")
	must(0, os.RemoveAll(r.location))
	must(0, os.Rename(older, r.location))
	r.refusesToStart("ends at record 1, and has had 2")

	// The printed remedy completes the stream. Without a mark, only a missing stream is refused.
	ledgerctl(t, "import", r.location, must(filepath.Glob(filepath.Join(r.dir, "log", "FIX*messages*")))[0], "-p", "fix")
	must(0, os.Remove(must(filepath.Glob(filepath.Join(r.dir, "DESK", "*.ledger", markFile)))[0]))
	must(0, os.Rename(r.location, older))
	r.refusesToStart("does not exist")
	must(0, os.Rename(older, r.location))
	r.startCopy()
	r.holdsAll()
}

// A local server has a new token after each start. It is not accepted if it comes back on an empty directory.
func TestServerRestarts(t *testing.T) {
	longtest.SlowSequential(t) // it changes the environment
	t.Setenv("LEDGER_TOKEN_FILE", "")
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
	r := &rig{T: t, dir: t.TempDir(), port: freePort(t), accepts: true, version: "FIX.4.4"}
	needVenue(t)
	address, data := fmt.Sprint("127.0.0.1:", freePort(t)), t.TempDir()
	serveDir := func(dir string) *process {
		p := start(t, must(buildLedgerctl()), "serve", dir, "--wire", address, "--http", "127.0.0.1:0")
		p.await("ledger://")
		return p
	}
	server := serveDir(data)
	r.location = "ledger://" + address + "/executions"
	r.startVenue()
	r.startCopy()
	r.venue.await("logon")
	r.holdsAll()
	server.kill()
	server = serveDir(data)
	r.issue(5)
	r.holdsAll()

	r.stopCopy()
	r.startCopy("--retry=3s")
	r.holdsAll()
	server.kill()
	empty := t.TempDir()
	ledgerctl(t, "create", filepath.Join(empty, "executions"), "--shape", "execution", "--capacity", "64")
	serveDir(empty)
	r.issue(1)
	if code := r.copy.exitCode(); code != 1 || len(r.stored()) > 0 {
		t.Errorf("exit code %d, and %q in another stream", code, r.stored())
	}
}
