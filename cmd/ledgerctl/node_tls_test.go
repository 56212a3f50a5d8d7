//go:build unix

package main

import (
	"bytes"
	"crypto/tls"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/ports"
)

// TestNodeCertificates runs the manual's recipe, forms a cluster with its files, and renews them.
func TestNodeCertificates(t *testing.T) {
	longtest.Slow(t)
	if _, err := exec.LookPath("openssl"); err != nil {
		t.Skip("openssl is not installed")
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	manual, err := os.ReadFile("../../docs/cluster.md")
	must(err)
	_, section, _ := strings.Cut(string(manual), "\n## Node certificates\n")
	recipe := regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(section, 2)
	dir := t.TempDir()
	in := func(name string) string { return filepath.Join(dir, name) }
	shell := func(script string) {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), "sh", "-ec", script)
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "SAN=IP:127.0.0.1")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", script, err, out)
		}
	}
	shell(recipe[0][1] + recipe[1][1])
	must(os.WriteFile(in("token"), []byte(strings.Repeat("5a", 32)), 0o600))
	t.Setenv("LEDGER_TOKEN_FILE", in("token"))
	certs := []string{"--node-ca", in("nodes.pem"), "--node-cert", in("node.pem"), "--node-key", in("node.key")}
	serve := func(name string) *served {
		return startServe(t, in(name), append(certs, "--token-file", in("token"), "--wire", ports.Reserve(t))...)
	}
	node := ports.Reserve(t)
	run(t, append([]string{"cluster", "create", in("a"), "--node", node}, certs...)...)
	a := serve("a")
	join := []string{"cluster", "join", in("b"), "--member", node, "--node"}
	out, err := ledgerctl(t, append(join, ports.Reserve(t))...).CombinedOutput()
	if err == nil || !bytes.Contains(out, []byte("the other node uses TLS")) {
		t.Errorf("a join without TLS: %v: %s", err, out)
	}
	run(t, append(append(join, ports.Reserve(t)), certs...)...)
	b := serve("b")
	leader, follower := strings.TrimSuffix(a.url, "/"), strings.TrimSuffix(b.url, "/")
	poll.Until(t, "node 2 votes", func() bool {
		out, _ := ledgerctl(t, "cluster", "status", leader+","+strings.TrimPrefix(follower, "ledger://")).Output()
		return regexp.MustCompile(`\n2,(voter|leader),up,0,`).Match(out)
	})

	shell(recipe[1][1])
	renewed, err := tls.LoadX509KeyPair(in("node.pem"), in("node.key"))
	must(err)
	must(a.cmd.Process.Signal(syscall.SIGHUP))
	poll.Until(t, "the new certificate is served", func() bool {
		c, err := tls.Dial("tcp", node, &tls.Config{InsecureSkipVerify: true, Certificates: []tls.Certificate{renewed}})
		if err != nil {
			return false
		}
		defer func() { _ = c.Close() }()
		return c.ConnectionState().PeerCertificates[0].Equal(renewed.Leaf)
	})
	shell("SAN=IP:127.0.0.9\n" + recipe[1][1])
	must(a.cmd.Process.Signal(syscall.SIGHUP))
	for _, change := range [][]string{{follower, "2"}, {leader, "1"}} { // each through the node that follows
		poll.Until(t, "node "+change[1]+" leads", func() bool {
			return ledgerctl(t, "cluster", "lead", change[0], change[1]).Run() == nil
		})
	}
	b.stop()
	a.stop()
	if log := a.log.String(); !strings.Contains(log, "keeps its old certificate") {
		t.Errorf("a certificate for another host was not refused: %s", log)
	}
}
