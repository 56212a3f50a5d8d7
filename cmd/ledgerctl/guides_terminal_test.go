//go:build unix

package main

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"
)

// A terminal follows one page in an empty directory. Each command gets a shell of its own, so that a failure names its
// line. The terminal carries over what a reader's session would: files, variables and a running server.
type terminal struct {
	t         *testing.T
	page      string
	dir       string
	env       []string
	variables string   // the assignments so far, as a script
	ports     []string // pairs of a port on the page and the server's real one
	stop      func()   // ends the server
}

var (
	assignment = regexp.MustCompile(`^(export \w+=.*|\w+=(\S*|"[^"]*"))\n$`)
	endless    = regexp.MustCompile(`--follow|curl .* -N `)
	optional   = regexp.MustCompile(`^(?:\(umask 077; )?(curl|duckdb|openssl|python3|ledger-sql) `)
)

func newTerminal(t *testing.T, page, bin string) *terminal {
	clone, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	env := append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"), "XDG_RUNTIME_DIR="+t.TempDir(), "CLONE="+clone,
		"PYTHONPATH="+clone+"/python/src", "PYTHONDONTWRITEBYTECODE=1", "PYTHON="+cmp.Or(os.Getenv("PYTHON"), "python3"),
		"GOPROXY=off", "GOWORK=off", "GOFLAGS="+os.Getenv("GOFLAGS")+" -buildvcs=false -ldflags=-s", "no_proxy=*")
	term := &terminal{t: t, page: page, dir: t.TempDir(), env: env, stop: func() {}}
	term.variables = `python3() { command "$PYTHON" "$@"; }` + "\n" +
		`alias ledger-sql='python3 -c "import sys, ledger_client._command as c; sys.exit(c.main())"'` + "\n"
	t.Cleanup(func() { term.stop() })
	return term
}

// do takes a step, and returns its output.
func (term *terminal) do(s step) string {
	term.requireProgram(s)
	switch {
	case s.file != "":
		term.save(s.file, []byte(term.withPorts(s.content)))
	case strings.Contains(s.command, "s3://"):
		term.t.Fatalf("%s:%d would reach outside this machine", term.page, s.line)
	case assignment.MatchString(s.command):
		term.variables += s.command
	case strings.HasPrefix(s.command, "ledgerctl serve ") && !strings.Contains(s.command, "--check"):
		term.serve(s)
	case endless.MatchString(s.command):
		return term.firstLine(s)
	default:
		return term.run(s)
	}
	return ""
}

func (term *terminal) save(name string, content []byte) {
	path := filepath.Join(term.dir, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, content, 0o600)); err != nil {
		term.t.Fatal(err)
	}
}

func (term *terminal) withPorts(text string) string {
	return strings.NewReplacer(term.ports...).Replace(text)
}

// shell prepares a script in a process group of its own, so that a timeout also ends what it has started.
func (term *terminal) shell(script string) *exec.Cmd {
	ctx, cancel := context.WithTimeout(context.Background(), 5*processTimeout) // go may have to compile
	term.t.Cleanup(cancel)
	cmd := exec.CommandContext(ctx, "sh", "-ec", term.withPorts(term.variables+script))
	cmd.Dir = term.dir
	cmd.Env = term.env
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = 10 * time.Second
	return cmd
}

// requireProgram skips the rest of the page at a command that needs more than Go, if this machine lacks it.
func (term *terminal) requireProgram(s step) {
	program := optional.FindStringSubmatch(s.command)
	if program == nil {
		return
	}
	probe := "command -v " + program[1]
	if program[1] == "python3" || program[1] == "ledger-sql" {
		probe = "python3 -c 'import sys, duckdb, pandas, pyarrow; assert sys.version_info >= (3, 15)'"
	}
	if term.shell(probe).Run() != nil {
		term.t.Skipf("from line %d on, because this fails: %s", s.line, probe)
	}
}

// run runs a command to its end. It may fail only if the page shows its message.
func (term *terminal) run(s step) string {
	cmd := term.shell(s.command)
	printed, err := cmd.CombinedOutput()
	if err != nil && cmd.Process != nil {
		_ = cmd.Cancel() // ends the jobs that it has left in the background, if any
	}
	output := string(printed)
	switch {
	case s.shown && !matches(output, term.withPorts(s.output)):
		term.t.Errorf("%s:%d: %sprints (%v)\n%s\nand the page says\n%s",
			term.page, s.line, s.command, err, output, s.output)
	case err != nil && !strings.Contains(s.output, "ledgerctl: "):
		term.t.Fatalf("%s:%d: %s%v\n%s", term.page, s.line, s.command, err, output)
	}
	return output
}

// start starts a command that does not end by itself.
func (term *terminal) start(command string) (output *bufio.Reader, stop func()) {
	cmd := term.shell("exec " + command)
	pipe, err := cmd.StdoutPipe()
	if err != nil {
		term.t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		term.t.Fatal(err)
	}
	return bufio.NewReader(pipe), func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait() // reports the signal
	}
}

func (term *terminal) firstLine(s step) string {
	output, stop := term.start(s.command)
	defer stop()
	line, err := output.ReadString('\n')
	if err != nil {
		term.t.Errorf("%s:%d: %sprints nothing: %v", term.page, s.line, s.command, err)
	}
	return line
}

// serve replaces the running server. Whatever addresses the page gives, the new one takes free ports on loopback.
func (term *terminal) serve(s step) {
	term.stop()
	command, _, _ := strings.Cut(s.command, " #")
	output, stop := term.start(strings.TrimSpace(command) + " --wire 127.0.0.1:0 --http 127.0.0.1:0 2>&1")
	term.stop = stop
	wireURL := regexp.MustCompile(`ledger://[\w.]+:(\d+)/`)
	httpURL := regexp.MustCompile(`https?://[\w.]+:(\d+)/`)
	var log string
	for !wireURL.MatchString(log) || !httpURL.MatchString(log) {
		line, err := output.ReadString('\n')
		log += line
		if err != nil {
			term.t.Fatalf("%s:%d: %sended:\n%s", term.page, s.line, s.command, log)
		}
	}
	go func() { _, _ = io.Copy(io.Discard, output) }()
	wire := wireURL.FindStringSubmatch(log)[1]
	http := httpURL.FindStringSubmatch(log)[1]
	term.ports = []string{":7481", ":" + wire, ":7480", ":" + http, "/7480.token", "/" + http + ".token"}
}

func goBuild(t *testing.T, output, source string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", "build", "-buildvcs=false", "-ldflags=-s -w", "-o", output, source)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
}
