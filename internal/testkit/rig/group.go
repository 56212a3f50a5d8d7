// Package rig runs whole systems as processes on loopback: Ledger, Kafka and Kafka Connect. Tests and benchmarks
// share it, so it reports errors through a Group and not through package testing.
package rig

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"example.com/ledger/internal/testkit/ports"
)

const (
	// lifetime is how long any process may live, so that a run ends whatever happens.
	lifetime = 40 * time.Minute
	// patience allows for JVMs that start on an overloaded machine.
	patience = 5 * time.Minute
)

// A Group is the processes and files of one system. It keeps the first error, after which its methods do nothing.
// Run, Fail and Err may be called from any goroutine.
type Group struct {
	Dir string   // the working directory of the processes
	Env []string // in addition to this process's environment

	processes []*Process
	ctx       context.Context
	kill      context.CancelFunc

	mu  sync.Mutex
	err error
}

// NewGroup returns a group with a new directory in parent. The end of ctx kills its processes.
func NewGroup(ctx context.Context, parent string) *Group {
	g := new(Group)
	g.Dir, g.err = os.MkdirTemp(parent, "")
	g.ctx, g.kill = context.WithTimeout(ctx, lifetime)
	return g
}

// End kills the processes, removes their files, and returns the first error.
func (g *Group) End() error {
	g.kill()
	for _, p := range g.processes {
		p.Kill()
	}
	g.Fail(os.RemoveAll(g.Dir))
	return g.Err()
}

// Fail keeps err if it is the first that is not nil.
func (g *Group) Fail(err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.err == nil {
		g.err = err
	}
}

// Err returns the first error.
func (g *Group) Err() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.err
}

// Command returns a command whose failure is the caller's to judge.
func (g *Group) Command(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(g.ctx, args[0], args[1:]...)
	cmd.Dir, cmd.Env = g.Dir, append(os.Environ(), g.Env...)
	return cmd
}

// Run runs a command to its end with an input, and returns its output.
func (g *Group) Run(input string, args ...string) string {
	if g.Err() != nil {
		return ""
	}
	var problems bytes.Buffer
	cmd := g.Command(args...)
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), &problems
	output, err := cmd.Output()
	if err != nil {
		g.Fail(fmt.Errorf("%s: %w\n%s\n%s", strings.Join(args, " "), err, end(output), end(problems.Bytes())))
	}
	return string(output)
}

// Finish runs a command without input to its end.
func (g *Group) Finish(args ...string) { g.Run("", args...) }

// Write creates a file in the group's directory.
func (g *Group) Write(name, text string) {
	g.Fail(os.WriteFile(filepath.Join(g.Dir, name), []byte(text), 0o600))
}

// Addresses returns free ones on loopback. Their UDP ports are as good as certain to be free too.
func (g *Group) Addresses(n int) []string {
	all := make([]string, n)
	for i := range all {
		address, err := ports.Find()
		g.Fail(err)
		all[i] = address
	}
	return all
}

// Await returns when a condition holds.
func (g *Group) Await(what string, holds func() bool) {
	pause := 20 * time.Millisecond // it grows, because some conditions start a process
	for began := time.Now(); g.Err() == nil && !holds(); pause = min(2*pause, 300*time.Millisecond) {
		if time.Since(began) > patience {
			g.Fail(fmt.Errorf("waited %v for %s:\n%s", patience, what, g.Logs()))
		}
		g.Fail(g.ctx.Err())
		time.Sleep(pause)
	}
}

// Logs returns the end of each process's errors.
func (g *Group) Logs() string {
	var all strings.Builder
	for _, p := range g.processes {
		text, _ := os.ReadFile(p.log) // the failure is reported without it
		fmt.Fprintf(&all, "--- %s\n%s\n", p.name(), end(text))
	}
	return all.String()
}

func end(text []byte) []byte {
	const most = 5000
	return text[max(0, len(text)-most):]
}
