//go:build unix

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/ports"
	"example.com/ledger/internal/testkit/storetest"
)

// A site runs the commands of docs/cluster.md. Its machines are directories, with ports on loopback.
type site struct {
	t        *testing.T
	dir      string
	machines []*machine          // machines[0] is the first one, 10.0.0.1
	blocks   map[string][]string // the page's shell blocks by heading, adapted to this site
	unused   map[string]bool     // blocks
	preamble string              // the variables that the page has set so far
}

type machine struct {
	site             *site
	dir              string
	node, wire, http string
	server           *exec.Cmd
}

func newSite(t *testing.T) *site {
	if _, err := exec.LookPath("openssl"); err != nil {
		t.Skip("openssl is not on the PATH")
	}
	s3 := storetest.Server(t)
	s := &site{t: t, dir: t.TempDir(), blocks: map[string][]string{}, unused: map[string]bool{}}
	for i := range 5 {
		m := &machine{site: s, dir: filepath.Join(s.dir, fmt.Sprint("m", i+1)),
			node: ports.Reserve(t), wire: ports.Reserve(t), http: ports.Reserve(t)}
		s.check(os.Mkdir(m.dir, 0o750))
		s.machines = append(s.machines, m)
		t.Cleanup(m.kill)
	}
	m := s.machines
	m[0].run("mkdir ../auditor ../backup")
	local := strings.NewReplacer("\\\n", "",
		"$IP:7482", "$NODE", "$IP:7481", "$WIRE", "$IP:7480", "$HTTP",
		"10.0.0.1:7482", m[0].node, "10.0.0.4:7482", m[3].node,
		"ledger://10.0.0.1,10.0.0.2,10.0.0.3", "ledger://"+m[0].wire+","+m[1].wire+","+m[2].wire,
		"IP:10.0.0.", "IP:127.0.0.", "/mnt/auditor", s.dir+"/auditor", "/backup/", s.dir+"/backup/",
		"s3://archive/", "s3://ledger/", "--region eu-central-1", "--region us-east-1 --path-style --endpoint "+s3.Endpoint,
		"tier adopt", "tier adopt --yes")
	heading := ""
	parts := regexp.MustCompile("(?ms)^#+ ([^\n]*)$|^```sh\n(.*?)^```")
	for _, part := range parts.FindAllStringSubmatch(readPage(t, "docs/cluster.md"), -1) {
		if part[1] != "" {
			heading = part[1]
			continue
		}
		block := local.Replace(part[2])
		if strings.Contains(block, "10.0.0.") {
			t.Fatalf("this block has an address that is not on loopback:\n%s", block)
		}
		s.blocks[heading], s.unused[block] = append(s.blocks[heading], block), true
	}
	return s
}

func (s *site) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// block returns a shell block of the page. The variables that it sets apply to all later commands.
func (s *site) block(heading string, index int) string {
	s.t.Helper()
	if index >= len(s.blocks[heading]) {
		s.t.Fatalf("the section %q has no block %d", heading, index)
	}
	block := s.blocks[heading][index]
	if s.unused[block] {
		s.preamble += strings.Join(regexp.MustCompile(`(?m)^(export |[A-Z]+=).*\n`).FindAllString(block, -1), "")
	}
	delete(s.unused, block)
	return block
}

// line returns the first command of a block that contains text.
func (s *site) line(block, text string) string {
	s.t.Helper()
	for line := range strings.Lines(block) {
		if strings.Contains(line, text) {
			return line
		}
	}
	s.t.Fatalf("no %q in\n%s", text, block)
	return ""
}

func (m *machine) command(ctx context.Context, script string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "sh", "-ec", m.site.preamble+script)
	cmd.Dir, cmd.WaitDelay = m.dir, time.Second
	cmd.Env = append(os.Environ(), "SAN=IP:127.0.0.1", "NODE="+m.node, "WIRE="+m.wire, "HTTP="+m.http)
	return cmd
}

// try returns the output and the exit code of a script.
func (m *machine) try(script string) (string, int) {
	ctx, cancel := context.WithTimeout(m.site.t.Context(), processTimeout)
	defer cancel()
	out, err := m.command(ctx, script).CombinedOutput()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return string(out), exit.ExitCode()
	}
	m.site.check(err)
	return string(out), 0
}

// exits runs a script that must end with that code, and print each of the texts.
func (m *machine) exits(code int, script string, texts ...string) string {
	m.site.t.Helper()
	out, got := m.try(script)
	ok := got == code
	for _, text := range texts {
		ok = ok && strings.Contains(out, text)
	}
	if !ok {
		log, _ := os.ReadFile(filepath.Join(m.dir, "log"))
		m.site.t.Fatalf("%s\nexits with %d, want %d and %q:\n%s\nthe server's log:\n%s", script, got, code, texts, out, log)
	}
	return out
}

func (m *machine) run(script string, texts ...string) string {
	m.site.t.Helper()
	return m.exits(0, script, texts...)
}

// await repeats a script until it succeeds.
func (m *machine) await(script string) {
	m.site.t.Helper()
	poll.UntilNil(m.site.t, script, func() error {
		if out, code := m.try(script); code != 0 {
			return fmt.Errorf("exit code %d: %s", code, out)
		}
		return nil
	})
}

func (m *machine) serve(line string) {
	m.server = m.command(m.site.t.Context(), "exec 2>>log\nexec "+line)
	m.site.check(m.server.Start())
}

func (m *machine) kill() {
	if m.server != nil {
		_ = m.server.Process.Kill() // it may have ended
		_ = m.server.Wait()
		m.server = nil
	}
}

// lose destroys the data of all machines.
func (s *site) lose() {
	for _, m := range s.machines {
		m.kill()
		s.check(os.RemoveAll(filepath.Join(m.dir, "data")))
	}
}
