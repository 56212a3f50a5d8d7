//go:build linux

package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
)

const asProgram = "LEDGER_TEST_AS_DROPCOPY"

// built is where the tests keep the programs that they build.
var built string

// TestMain lets the test binary be the program, so that tests can kill it.
func TestMain(m *testing.M) {
	if os.Getenv(asProgram) != "" {
		main()
		return
	}
	built = must(os.MkdirTemp("", "dropcopy"))
	must(0, os.WriteFile(filepath.Join(built, "token"), []byte(strings.Repeat("5a", 32)), 0o600))
	must(0, os.Setenv("LEDGER_TOKEN_FILE", filepath.Join(built, "token")))
	code := m.Run()
	_ = os.RemoveAll(built)
	os.Exit(code)
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func build(name string, args ...string) func() (string, error) {
	return sync.OnceValues(func() (string, error) {
		program := filepath.Join(built, name)
		args = slices.Replace(args, slices.Index(args, "OUT"), slices.Index(args, "OUT")+1, program)
		cmd := exec.CommandContext(context.Background(), args[0], args[1:]...)
		if longtest.RaceDetector {
			cmd.Env = append(cmd.Environ(), "CGO_ENABLED=0") // as in the rest of CI, which has compiled it so
		}
		if out, err := cmd.CombinedOutput(); err != nil {
			return "", fmt.Errorf("%w: %s", err, out)
		}
		return program, nil
	})
}

var (
	buildVenue     = build("venue", "g++", "-std=c++14", "-w", "-o", "OUT", "testdata/venue.cpp", "-lquickfix", "-lpthread")
	buildLedgerctl = build("ledgerctl", "go", "build", "-C", "../../..", "-ldflags=-s -w",
		"-o", "OUT", "./cmd/ledgerctl")
)

// freePort reserves a port for a test. A socket that is bound but does not listen keeps the kernel from giving the port
// to another, and still lets a program with SO_REUSEADDR listen on it, also after a restart.
func freePort(t *testing.T) int {
	fd := must(syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0))
	t.Cleanup(func() { _ = syscall.Close(fd) })
	must(0, syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1))
	must(0, syscall.Bind(fd, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}))
	return must(syscall.Getsockname(fd)).(*syscall.SockaddrInet4).Port
}

// A process is a running program, with all that it has printed.
type process struct {
	t     *testing.T
	cmd   *exec.Cmd
	stdin io.Writer
	ended chan struct{}

	mu    sync.Mutex
	lines []string
}

func start(t *testing.T, args ...string) *process {
	p := &process{t: t, cmd: exec.CommandContext(t.Context(), args[0], args[1:]...), ended: make(chan struct{})}
	p.cmd.Env = append(os.Environ(), asProgram+"=1")
	p.stdin = must(p.cmd.StdinPipe())
	out := must(p.cmd.StdoutPipe())
	p.cmd.Stderr = p.cmd.Stdout
	must(0, p.cmd.Start())
	go func() {
		for lines := bufio.NewScanner(out); lines.Scan(); {
			p.mu.Lock()
			p.lines = append(p.lines, lines.Text())
			p.mu.Unlock()
		}
		_ = p.cmd.Wait() // exitCode has the result
		close(p.ended)
	}()
	t.Cleanup(func() {
		p.kill()
		if t.Failed() {
			t.Logf("%q:\n%s", args, strings.Join(slices.Compact(p.lines), "\n"))
		}
	})
	return p
}

func (p *process) kill() {
	_ = p.cmd.Process.Kill() // it may have ended
	<-p.ended
}

// count returns how many lines contain text.
func (p *process) count(text string) (n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, line := range p.lines {
		if strings.Contains(line, text) {
			n++
		}
	}
	return n
}

func (p *process) await(text string) {
	p.t.Helper()
	poll.Until(p.t, text, func() bool { return p.count(text) > 0 })
}

func (p *process) exitCode() int {
	p.t.Helper()
	select {
	case <-p.ended:
	case <-time.After(poll.Patience):
		p.t.Fatal("the program does not end")
	}
	return p.cmd.ProcessState.ExitCode()
}

// A rig is a venue and a drop copy with one session between them.
type rig struct {
	*testing.T
	dir, location string
	port          int
	accepts       bool // the drop copy is the acceptor
	version       string

	venue, copy *process
	issued      int // fills that the venue was given
}

func newRig(t *testing.T, accepts bool) *rig {
	longtest.Slow(t) // it needs compilers, but the race detector must see the sessions
	needVenue(t)
	return plainRig(t, accepts)
}

func needVenue(t *testing.T) {
	if _, err := os.Stat("/usr/include/quickfix/Session.h"); err != nil {
		t.Skip("it needs g++ and libquickfix-dev")
	}
}

// plainRig is a rig whose venue needs no compiler.
func plainRig(t *testing.T, accepts bool) *rig {
	t.Parallel()
	dir := t.TempDir()
	return &rig{T: t, dir: dir, location: filepath.Join(dir, "executions"), port: freePort(t), accepts: accepts,
		version: "FIX.4.4"}
}

// settings writes the settings file of one side. Both engines read the same form.
func (r *rig) settings(own, other string, accepts bool, more ...string) string {
	role := fmt.Sprintf("ConnectionType=initiator\nSocketConnectHost=127.0.0.1\nSocketConnectPort=%d", r.port)
	if accepts {
		role = fmt.Sprintf("ConnectionType=acceptor\nSocketAcceptHost=127.0.0.1\nSocketAcceptPort=%d", r.port)
	}
	// The session's day must not end during a test.
	dayBegins := time.Now().UTC().Add(-12 * time.Hour).Truncate(time.Hour)
	text := fmt.Sprintf("[DEFAULT]\n%s\nFileStorePath=%s\nReconnectInterval=1\nHeartBtInt=30\nUseDataDictionary=N\n"+
		"StartTime=%s\nEndTime=%s\nDefaultApplVerID=FIX.5.0\n%s\n[SESSION]\nBeginString=%s\nSenderCompID=%s\nTargetCompID=%s\n",
		role, filepath.Join(r.dir, own), dayBegins.Format(time.TimeOnly), dayBegins.Add(-time.Hour).Format(time.TimeOnly),
		strings.Join(more, "\n"), r.version, own, other)
	path := filepath.Join(r.dir, own+".cfg")
	must(0, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func (r *rig) startVenue(settings ...string) {
	r.venue = start(r.T, must(buildVenue()), r.settings("VENUE", "DESK", !r.accepts, settings...))
}

// startCopy takes flags and lines of settings.
func (r *rig) startCopy(words ...string) {
	args, settings := []string{os.Args[0]}, []string{"FileLogPath=" + filepath.Join(r.dir, "log")}
	for _, word := range words {
		if strings.HasPrefix(word, "--") {
			args = append(args, word)
		} else {
			settings = append(settings, word)
		}
	}
	r.copy = start(r.T, append(args, r.settings("DESK", "VENUE", r.accepts, settings...), r.location)...)
	r.copy.await("started")
}

// fill returns the report of fill n, counted from 1.
func fill(n int) string {
	return fmt.Sprintf("17=E%d|37=O|11=C|55=S%d|54=1|150=F|31=10|32=1|14=%[1]d|60=20261012-14:30:00", n, n%3)
}

func (r *rig) send(report string) { must(fmt.Fprintln(r.venue.stdin, report)) }

// issue gives the venue more fills, and does not wait for it.
func (r *rig) issue(count int) {
	for range count {
		r.issued++
		r.send(fill(r.issued))
	}
}

// stored returns the ExecIDs of the stream, or nil if it cannot be read at the moment.
func (r *rig) stored() (ids []string) {
	parent, name, _ := connect.Split(r.location)
	db, err := connect.Open(r.Context(), parent, connect.Options{})
	if err != nil {
		return nil
	}
	defer func() { _ = db.Close() }()
	s, err := db.Open(r.Context(), name, store.OpenOptions{})
	if err != nil {
		return nil
	}
	field, _ := s.Schema().Member("exec")
	for found, err := range s.Scan(r.Context(), store.ScanRequest{}) {
		if err != nil {
			return nil
		}
		for record := range slices.Chunk(must(found.AppendRows(nil)), s.Schema().Width()) {
			ids = append(ids, string(field.AppendID(nil, field.Bytes(record))))
		}
	}
	return ids
}

func (r *rig) awaitStored(count int) {
	r.Helper()
	poll.Until(r.T, fmt.Sprint(count, " records"), func() bool { return len(r.stored()) >= count })
}

// holdsAll issues one more fill, waits for it, and requires each fill exactly once.
func (r *rig) holdsAll() {
	r.Helper()
	r.issue(1)
	poll.Until(r.T, "the last fill", func() bool { return slices.Contains(r.stored(), fmt.Sprint("E", r.issued)) })
	// That scan may have read other partitions before their last fills arrived.
	var got, want []string
	poll.Until(r.T, "a scan", func() bool {
		got = r.stored()
		return got != nil
	})
	for n := 1; n <= r.issued; n++ {
		want = append(want, fmt.Sprint("E", n))
	}
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		r.Fatalf("%d records for %d fills: %q", len(got), len(want), got)
	}
	if r.venue.count("reject") > 0 {
		r.Error("a message was rejected")
	}
}

func ledgerctl(t *testing.T, args ...string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), must(buildLedgerctl()), args...).Output()
	if failure, ok := errors.AsType[*exec.ExitError](err); ok {
		t.Fatalf("%q: %s", args, failure.Stderr)
	}
	return string(must(out, err))
}

func serve(t *testing.T, dir, address string) *process {
	p := start(t, must(buildLedgerctl()), "serve", dir, "--wire", address, "--http", "127.0.0.1:0",
		"--token-file", filepath.Join(built, "token"))
	p.await("ledger://")
	return p
}
