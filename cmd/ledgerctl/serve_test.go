//go:build unix

package main

import (
	"bufio"
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
)

// A served is a server of ledgerctl that runs, and the clients' environment.
type served struct {
	t       *testing.T
	cmd     *exec.Cmd
	env     []string
	system  net.PacketConn // in place of systemd
	curl    string         // the command that it proposes
	url     string         // of a stream, without its name
	log     strings.Builder
	drained chan struct{}
}

func startServe(t *testing.T, root string, flags ...string) *served {
	t.Helper()
	return startServeIn(t, t.TempDir(), root, flags...)
}

// startServeIn is startServe with a given directory for tokens.
func startServeIn(t *testing.T, tokens, root string, flags ...string) *served {
	t.Helper()
	notify, err := os.MkdirTemp("", "n") // short: a socket's path has at most 100 bytes or so
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(notify) })
	socket, err := net.ListenPacket("unixgram", filepath.Join(notify, "s"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = socket.Close() })
	s := &served{t: t, system: socket, env: append(os.Environ(), "NO_COLOR=1", "XDG_RUNTIME_DIR="+
		tokens), drained: make(chan struct{})}
	s.cmd = ledgerctl(t, append([]string{"serve", root, "--wire", "127.0.0.1:0", "--http",
		"127.0.0.1:0"}, flags...)...)
	s.cmd.Env = append(s.env, "NOTIFY_SOCKET="+socket.LocalAddr().String())
	errs, err := s.cmd.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := s.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	where := make(chan string, 1)
	curl := make(chan string, 1)
	go func() {
		defer close(s.drained)
		defer close(where)
		defer close(curl)
		for lines := bufio.NewScanner(errs); lines.Scan(); {
			s.log.WriteString(lines.Text() + "\n")
			if m := regexp.MustCompile(`(ledger://\S+/)NAME`).FindStringSubmatch(lines.Text()); m != nil {
				where <- m[1]
			}
			if _, command, ok := strings.Cut(lines.Text(), "ledgerctl: try "); ok {
				curl <- command
			}
		}
	}()
	s.url, s.curl = <-where, <-curl
	if s.url == "" {
		t.Fatalf("serve ended: %v: %s", s.cmd.Wait(), &s.log)
	}
	return s
}

// run runs a verb as a client and returns its output.
func (s *served) run(in string, args ...string) string {
	s.t.Helper()
	cmd := ledgerctl(s.t, args...)
	cmd.Env, cmd.Stdin = s.env, strings.NewReader(in)
	out, err := cmd.CombinedOutput()
	if err != nil {
		s.t.Fatalf("%q: %v: %s", args, err, out)
	}
	return string(out)
}

// stop ends the server by a signal, which must be an orderly end.
func (s *served) stop() {
	s.t.Helper()
	if err := s.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		s.t.Fatal(err)
	}
	<-s.drained
	for _, want := range []string{"READY=1", "STOPPING=1"} {
		b := make([]byte, 99)
		if n, _, err := s.system.ReadFrom(b); err != nil || string(b[:n]) != want {
			s.t.Errorf("systemd was told %q, %v; want %s", b[:n], err, want)
		}
	}
	if err := s.cmd.Wait(); err != nil {
		s.t.Fatalf("serve ended with %v: %s", err, &s.log)
	}
}

// TestServe: verbs work on a stream of a server as on its directory.
func TestServe(t *testing.T) {
	longtest.Slow(t)
	root := t.TempDir()
	dir := filepath.Join(root, "trades")
	run(t, "create", dir, "--field", "sym:u32", "--field", "px:i64:2", "-q")
	in := ledgerctl(t, "append", dir, "-q", "--learn", "sym")
	in.Stdin = strings.NewReader("ts,sym,px\n1,BTC-USD,1.25\n2,ETH-USD,2\n")
	if out, err := in.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	run(t, "consumers", dir, "--name", "risk", "--position", "1", "--hold", "9", "-q")
	s := startServe(t, root)
	web := regexp.MustCompile(`http://[^/]+/`).FindString(s.curl)
	slow, err := net.Dial("tcp", strings.Trim(web, "htp:/"))
	if err != nil {
		t.Fatal(err)
	}
	defer slow.Close()
	if _, err := slow.Write([]byte("GET / HTTP/1.1\r\nHost: l")); err != nil { // and no more
		t.Fatal(err)
	}
	if got := s.run("ts,sym,px\n3,ETH-USD,3.5\n", "append", s.url+"trades"); got != "first_seq,count\n2,1\n" {
		t.Errorf("append printed %q", got)
	}
	if got := s.run("ts,sym,px\n4,BTC-USD,4.5\n", "append", web+"trades"); got != "first_seq,count\n3,1\n" {
		t.Errorf("append over HTTP printed %q", got)
	}
	verbs := [][]string{{"dump"}, {"dump", "--where", `sym == "ETH-USD"`, "--limit", "1"},
		{"tail", "-n", "2"}, {"tail", "-n", "1", "--where", "px < 3.00"}, {"get", "1"}, {"stat"}, {"consumers", "--format", "jsonl"},
		{"export", "-o", "-", "--format", "csv", "--where", "px > 1.50"}, {"export", "-o", "-", "--format", "arrows"},
		{"export", "-o", "-", "--format", "arrow", "--columns", "sym,px", "--from", "1"}}
	type answer struct{ verb, server string }
	served := map[answer]string{}
	for _, server := range []string{s.url, web} {
		for _, v := range verbs {
			args := append([]string{v[0], server + "trades"}, v[1:]...)
			served[answer{strings.Join(v, " "), server}] = s.run("", args...)
		}
		listed := s.run("", "ls", strings.TrimSuffix(server, "/"))
		if !strings.Contains(listed, "\n"+server+"trades,4,") || strings.Count(listed, "\n") != 2 {
			t.Errorf("ls printed %s", listed)
		}
	}
	if curl, err := exec.LookPath("curl"); err == nil && strings.HasPrefix(s.curl, "curl ") {
		out, err := exec.CommandContext(t.Context(), "sh", "-c", curl+" -sS --max-time 60 "+
			s.curl[5:]).CombinedOutput()
		if err != nil || !strings.Contains(string(out), `"trades"`) {
			t.Errorf("%s: %v: %s", s.curl, err, out)
		}
	} else if err == nil {
		t.Errorf("serve proposes %q", s.curl)
	}
	_ = slow.SetReadDeadline(time.Now().Add(time.Minute))
	if _, err := io.Copy(io.Discard, slow); errors.Is(err, os.ErrDeadlineExceeded) {
		t.Error("a client whose request never ends is still connected")
	}
	s.stop()
	for _, v := range verbs {
		want := run(t, append([]string{v[0], dir}, v[1:]...)...)
		for _, server := range []string{s.url, web} {
			got := served[answer{strings.Join(v, " "), server}]
			if v[0] == "stat" { // the server's writer knows more of its segments and syncs
				got, _, _ = strings.Cut(got, "\n")
				want, _, _ = strings.Cut(want, "\n")
			}
			if strings.ReplaceAll(got, server+"trades", dir) != want {
				t.Errorf("%q of %s printed\n%q, want\n%q", v, server, got, want)
			}
		}
	}
}

// TestServeTLS: the certificate that docs/serving.md makes secures the server, and clients on this
// machine find out that it wants TLS.
func TestServeTLS(t *testing.T) {
	page, err := os.ReadFile(filepath.Join("..", "..", "docs", "serving.md"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := exec.LookPath("openssl"); err != nil {
		t.Skip("there is no openssl")
	}
	root, dir := t.TempDir(), t.TempDir()
	run(t, "create", filepath.Join(root, "a"), "--field", "n:u32", "-q")
	cmd := exec.CommandContext(t.Context(), "sh", "-c", regexp.MustCompile(`(?s)openssl req .*?-out cert.pem`).FindString(string(page)))
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	cert := filepath.Join(dir, "cert.pem")
	s := startServe(t, root, "--cert", cert, "--key", filepath.Join(dir, "key.pem"))
	tail := ledgerctl(t, "stat", s.url+"a")
	tail.Env = s.env
	if out, err := tail.CombinedOutput(); err == nil || !strings.Contains(string(out), "set LEDGER_CA") {
		t.Errorf("without the authority: %v, %s", err, out)
	}
	s.env = append(s.env, "LEDGER_CA="+filepath.Join(dir, "ca.pem"))
	if got := s.run("ts,n\n1,2\n", "append", s.url+"a"); got != "first_seq,count\n0,1\n" {
		t.Errorf("append printed %q", got)
	}
	tokens := regexp.MustCompile(`cat '(.+)'`).FindStringSubmatch(s.curl)
	s.stop()
	if _, err := os.Stat(tokens[1]); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the token of a server that has ended: %v", err)
	}
}
