//go:build unix

package main

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/ports"
)

// fullPipe returns the writing end of a pipe that has no room, and that nobody reads.
func fullPipe(t *testing.T) *os.File {
	var ends [2]int
	if err := syscall.Pipe(ends[:]); err != nil {
		t.Fatal(err)
	}
	if err := syscall.SetNonblock(ends[1], true); err != nil {
		t.Fatal(err)
	}
	for _, size := range []int{4096, 1} {
		for err := error(nil); err == nil; {
			_, err = syscall.Write(ends[1], make([]byte, size))
		}
	}
	if err := syscall.SetNonblock(ends[1], false); err != nil {
		t.Fatal(err)
	}
	r, w := os.NewFile(uintptr(ends[0]), "r"), os.NewFile(uintptr(ends[1]), "w")
	t.Cleanup(func() { _, _ = r.Close(), w.Close() })
	return w
}

// logToken makes a token the one of the test's clients and servers.
func logToken(t *testing.T) (file string) {
	file = filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(file, []byte("token-of-the-test"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("LEDGER_TOKEN_FILE", file)
	return file
}

// fetchPage returns the status 0 if the server does not respond.
func fetchPage(t *testing.T, url string) (status int, body string) {
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Authorization", "Bearer token-of-the-test")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, err.Error()
	}
	defer func() { _ = response.Body.Close() }()
	text, _ := io.ReadAll(response.Body) // the caller misses what it expects
	return response.StatusCode, string(text)
}

func TestStalledLogStopsNothing(t *testing.T) {
	for _, kind := range []string{"server", "node"} {
		t.Run(kind, func(t *testing.T) {
			root, token, wire, web := t.TempDir(), logToken(t), ports.Reserve(t), ports.Reserve(t)
			if kind == "node" {
				run(t, "cluster", "create", root, "--node", ports.Reserve(t))
			}
			server := ledgerctl(t, "serve", root, "--wire", wire, "--http", web, "--token-file", token,
				"--log-level", "debug")
			server.Stderr = fullPipe(t)
			if err := server.Start(); err != nil {
				t.Fatal(err)
			}
			poll.Until(t, "the server leads", func() bool {
				status, _ := fetchPage(t, "http://"+web+"/leaderz")
				return status == http.StatusOK
			})
			for range 4000 { // their lines exceed the queue
				fetchPage(t, "http://"+web+"/api/"+strings.Repeat("x", 256))
			}
			run(t, "create", "ledger://"+wire+"/s", "--field", "qty:u32")
			appending := ledgerctl(t, "append", "ledger://"+wire+"/s")
			appending.Stdin = strings.NewReader("ts,qty\n1s,7\n")
			if out, err := appending.CombinedOutput(); err != nil {
				t.Errorf("append: %v: %s", err, out)
			}
			_, metrics := fetchPage(t, "http://"+web+"/metrics")
			if !regexp.MustCompile(`\nledger_server_dropped_log_lines_total [1-9]`).MatchString(metrics) {
				t.Errorf("no line counts as dropped: %s", metrics)
			}
			for _, signal := range []os.Signal{syscall.SIGHUP, syscall.SIGTERM} {
				if err := server.Process.Signal(signal); err != nil {
					t.Fatal(err)
				}
			}
			if err := server.Wait(); err != nil {
				t.Errorf("after SIGTERM: %v", err)
			}
		})
	}
}

func TestStalledLogDelaysNoFailure(t *testing.T) {
	server := ledgerctl(t, "serve", filepath.Join(t.TempDir(), "missing"), "--wire", "127.0.0.1:0", "--http", "none")
	server.Stderr = fullPipe(t)
	if err := server.Run(); server.ProcessState.ExitCode() != 1 {
		t.Errorf("got %v, want the exit code 1", err)
	}
}

func TestLogLevels(t *testing.T) {
	paths := []string{"/healthz", "/readyz", "/leaderz", "/metrics", "/api/v1/streams"}
	for level, want := range map[string]string{
		"":      "/leaderz /api/v1/streams", // a read-only server fails that probe
		"debug": strings.Join(paths, " "),
		"warn":  "",
	} {
		web := ports.Reserve(t)
		flags := []string{"--read-only", "--token-file", logToken(t), "--http", web}
		if level != "" {
			flags = append(flags, "--log-level", level)
		}
		s := startServe(t, t.TempDir(), flags...)
		for _, path := range paths {
			fetchPage(t, "http://"+web+path)
		}
		s.stop()
		var logged []string
		for _, path := range paths {
			if strings.Contains(s.log.String(), " path="+path+" ") {
				logged = append(logged, path)
			}
		}
		if got := strings.Join(logged, " "); got != want {
			t.Errorf("level %q logs %q, want %q", level, got, want)
		}
	}
	out, err := ledgerctl(t, "serve", t.TempDir(), "--check", "--log-level", "loud").CombinedOutput()
	if err == nil || !strings.Contains(string(out), "--log-level") {
		t.Errorf("an unknown level: %v: %s", err, out)
	}
}
