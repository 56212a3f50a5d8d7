//go:build unix

package compat

import (
	"bufio"
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"example.com/ledger/cmd/ledgerctl/internal/cli"
	"example.com/ledger/stream"
)

func TestMain(m *testing.M) {
	testscript.Main(m, map[string]func(){"ledgerctl": func() { os.Exit(cli.Main()) }})
}

const token = "5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a"

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// A program is one build of ledgerctl with its own working directory.
type program struct {
	t         *testing.T
	path, dir string
	env       []string // further variables
}

func newProgram(t *testing.T, path string) program {
	p := program{t: t, path: path, dir: t.TempDir()}
	p.write("token", token)
	return p
}

func (p program) write(name, content string) {
	check(p.t, os.WriteFile(filepath.Join(p.dir, name), []byte(content), 0o600))
}

func (p program) read(name string) string {
	b, err := os.ReadFile(filepath.Join(p.dir, name))
	check(p.t, err)
	return string(b)
}

// command splits line at spaces, then replaces $PWD with the working directory.
func (p program) command(line string) *exec.Cmd {
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
	p.t.Cleanup(cancel)
	args := strings.Fields(line)
	for i := range args {
		args[i] = strings.ReplaceAll(args[i], "$PWD", p.dir)
	}
	cmd := exec.CommandContext(ctx, p.path, args...)
	cmd.Dir = p.dir
	cmd.Env = append(cmd.Environ(), "NO_COLOR=1", "LEDGER_TOKEN_FILE=token",
		"XDG_RUNTIME_DIR="+p.dir, "XDG_CACHE_HOME="+p.dir, "GORACE=atexit_sleep_ms=0")
	cmd.Env = append(cmd.Env, p.env...)
	return cmd
}

// run returns the standard output of a command that must succeed.
func (p program) run(line string) string {
	p.t.Helper()
	return p.pipe("", line, 0)
}

// pipe returns the standard output of a command that must exit with code.
func (p program) pipe(input, line string, code int) string {
	p.t.Helper()
	var stderr strings.Builder
	cmd := p.command(line)
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), &stderr
	out, err := cmd.Output()
	if cmd.ProcessState.ExitCode() != code {
		p.t.Fatalf("%s %s: %v, want exit code %d\n%s%.1000s", filepath.Base(p.path), line, err, code, &stderr, out)
	}
	return string(out)
}

// A server is a running ledgerctl serve.
type server struct {
	wire, http string // HOST:PORT
	stop       func()
}

var listening = regexp.MustCompile(`(ledger|http)://(127\.0\.0\.1:\d+)`)

// serve returns once the server has printed both of its addresses.
func (p program) serve(args string) server {
	p.t.Helper()
	cmd := p.command("serve --token-file token --wire 127.0.0.1:0 --http 127.0.0.1:0 " + args)
	stderr, err := cmd.StderrPipe()
	check(p.t, err)
	check(p.t, cmd.Start())
	var log strings.Builder
	addresses := map[string]string{}
	for lines := bufio.NewScanner(io.TeeReader(stderr, &log)); len(addresses) < 2; {
		if !lines.Scan() {
			p.t.Fatalf("serve %s: %v\n%s", args, cmd.Wait(), &log)
		}
		if m := listening.FindStringSubmatch(lines.Text()); m != nil {
			addresses[m[1]] = m[2]
		}
	}
	exited := make(chan error, 1)
	go func() {
		_, _ = io.Copy(&log, stderr) // only for the failure message
		exited <- cmd.Wait()
	}()
	return server{addresses["ledger"], addresses["http"], p.stopper(cmd, exited, &log)}
}

// stopper returns a function that shuts the server down. If the test ends first, the server
// is killed, because the last nodes of a cluster would wait for a quorum.
func (p program) stopper(cmd *exec.Cmd, exited chan error, log *strings.Builder) func() {
	wait := sync.OnceValue(func() error { return <-exited })
	p.t.Cleanup(func() {
		_ = cmd.Process.Kill() // fails if it has exited
		if err := wait(); p.t.Failed() {
			p.t.Logf("%v: %v\n%.2000s", cmd, err, log)
		}
	})
	return func() {
		check(p.t, cmd.Process.Signal(syscall.SIGTERM))
		check(p.t, wait())
	}
}

func (p program) snapshot(dir string) *stream.Snapshot {
	r, err := stream.OpenReader(filepath.Join(p.dir, dir))
	check(p.t, err)
	p.t.Cleanup(func() { check(p.t, r.Close()) })
	snap, err := r.Snapshot()
	check(p.t, err)
	p.t.Cleanup(func() { check(p.t, snap.Close()) })
	return snap
}
