//go:build unix

package httpapi

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/server"
)

const nginxConfig = `daemon off; master_process off; pid nginx.pid; error_log error.log;
events {}
http {
	access_log off;
	client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
	server { listen %s; %s }
}`

// startNginx runs nginx with the given locations, and returns its URL.
func startNginx(t *testing.T, locations string) string {
	t.Helper()
	longtest.Slow(t)
	program, _ := exec.LookPath("nginx")
	program, err := exec.LookPath(cmp.Or(program, "/usr/sbin/nginx"))
	if err != nil {
		t.Skip("nginx is not installed")
	}
	l, prefix := newGate(t), t.TempDir()
	must(t, l.Close())
	config := filepath.Join(prefix, "nginx.conf")
	must(t, os.WriteFile(config, fmt.Appendf(nil, nginxConfig, l.Addr(), locations), 0o600))
	cmd := exec.CommandContext(t.Context(), program, "-p", prefix, "-c", config, "-e", "error.log")
	var said strings.Builder
	cmd.Stderr = &said
	must(t, cmd.Start())
	t.Cleanup(func() {
		if _ = cmd.Wait(); t.Failed() {
			log, _ := os.ReadFile(filepath.Join(prefix, "error.log"))
			t.Logf("nginx: %s%s", &said, log)
		}
	})
	poll.Until(t, "nginx listens", func() bool {
		_, err := os.Stat(filepath.Join(prefix, "nginx.pid")) // written after the socket is bound
		return err == nil
	})
	return "http://" + l.Addr().String()
}

// behindNginx serves a's handler again, through a default nginx.
func behindNginx(t *testing.T, a *api, secure bool) (*api, *httptest.Server) {
	t.Helper()
	upstream := httptest.NewUnstartedServer(a.h)
	upstream.Config.ConnContext = ConnContext
	if secure {
		upstream.StartTLS()
	} else {
		upstream.Start()
	}
	t.Cleanup(upstream.Close)
	return &api{t, a.h, startNginx(t, "location / { proxy_pass "+upstream.URL+"; }"), token}, upstream
}

func TestNginxShowsTruncation(t *testing.T) {
	root := newRoot(t, 14*capacity)
	damage(t, filepath.Join(root, "trades"))
	intact := fmt.Sprintf("%s/records?limit=%d&format=", tradesPath, damaged*capacity)
	for name, c := range map[string]struct {
		spool  int64
		wait   time.Duration
		secure bool
	}{
		"spooled": {spoolMax, time.Hour, false}, "streamed": {0, time.Hour, false}, "slow": {spoolMax, 0, false},
		"overflow with TLS": {chunkBytes * 3 / 2, time.Hour, true},
	} {
		t.Run(name, func(t *testing.T) {
			direct := serveRoot(t, root, server.RegistryOptions{ReadOnly: true}, Options{Access: server.NoAuth()})
			direct.h.spoolMax, direct.h.spoolTime = c.spool, c.wait
			a, _ := behindNginx(t, direct, c.secure)
			for _, format := range []string{"json", "csv", "jsonl", "arrow", "jsonl&follow=1"} {
				res := a.do(http.MethodGet, tradesPath+"/records?from=0&limit=0&format="+format, "")
				if body, err := io.ReadAll(res.Body); err == nil && res.StatusCode == http.StatusOK {
					t.Errorf("%s: %d bytes look complete", format, len(body))
				}
			}
			if a.get(intact+"csv") != direct.get(intact+"csv") {
				t.Error("a complete response differs behind nginx")
			}
			if length := a.do(http.MethodGet, intact+"jsonl", "").ContentLength; length >= 0 != (name == "spooled") {
				t.Errorf("a large response has the length %d", length)
			}
			if a.do(http.MethodGet, tradesPath+"/records?limit=1&format=csv", "").Header.Get(headerNext) == "" {
				t.Errorf("%s is lost", headerNext)
			}
			poll.Until(t, "the temporary files are released", func() bool { return a.h.spooled.Load() == 0 })
		})
	}
}

func TestNginxPassesTails(t *testing.T) {
	a, upstream := behindNginx(t, newAPI(t, 1), false)
	events := bufio.NewScanner(a.do(http.MethodGet, tradesPath+"/tail", "").Body)
	awaitLine(t, events, "event: start")
	lines := bufio.NewScanner(a.do(http.MethodGet, tradesPath+"/records?follow=1&format=jsonl", "").Body)
	awaitLine(t, lines, `"seq":"0"`)
	a.do(http.MethodPost, tradesPath+"/records", oneTrade, "Content-Type", typeCSV)
	awaitLine(t, events, `"seq":"1"`)
	awaitLine(t, lines, `"seq":"1"`)

	upstream.CloseClientConnections() // as the end of the process does
	if lines.Scan() || lines.Err() == nil {
		t.Error("the tail of a server that died looks complete")
	}
}

// TestNginxRecipe runs the configuration in the manual.
func TestNginxRecipe(t *testing.T) {
	manual, err := os.ReadFile("../../docs/reference/serving.md")
	must(t, err)
	recipe := regexp.MustCompile("(?s)```nginx\n(.*?)```").FindSubmatch(manual)
	if recipe == nil {
		t.Fatal("the manual has no nginx configuration")
	}
	var s *server.Server
	a := serveRoot(t, newRoot(t, 1), server.RegistryOptions{}, Options{Access: server.NoAuth(),
		Wire: func(c net.Conn) { s.ServeConn(c) }})
	s = server.New(a.h.registry, server.Options{Access: server.NoAuth()})
	t.Cleanup(func() { _ = s.Shutdown(context.WithoutCancel(t.Context())) })
	a.url = startNginx(t, strings.ReplaceAll(string(recipe[1]), "http://127.0.0.1:7480", a.url))
	a.get(tradesPath)
	c, err := client.Dial(t.Context(), a.url, client.Options{})
	must(t, err)
	defer c.Close()
	must(t, hasTrades(c.Store().List(t.Context())))
}
