//go:build unix

package main

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/ports"
)

// A venue is three server processes that form a cluster.
type venue struct {
	t     *testing.T
	root  string
	token string
	wires []string
	nodes []*served
}

// newVenue starts a cluster in the directories 0, 1 and 2 below root. The first may have streams.
func newVenue(t *testing.T, root string) *venue {
	v := &venue{t: t, root: root, token: filepath.Join(t.TempDir(), "token"), nodes: make([]*served, 3)}
	if err := os.WriteFile(v.token, []byte(strings.Repeat("5a", 32)), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("LEDGER_TOKEN_FILE", v.token)
	t.Cleanup(func() {
		for i := range v.nodes {
			v.kill(i)
		}
	})
	first := ports.Reserve(t)
	for i := range v.nodes {
		if i == 0 {
			run(t, "cluster", "create", v.dir(i, ""), "--node", first)
		} else {
			run(t, "cluster", "join", v.dir(i, ""), "--node", ports.Reserve(t), "--member", first)
		}
		v.wires = append(v.wires, ports.Reserve(t))
		v.start(i)
	}
	v.awaitVoters()
	return v
}

func (v *venue) dir(node int, name string) string {
	return filepath.Join(v.root, strconv.Itoa(node), name)
}

func (v *venue) url(name string) string { return "ledger://" + strings.Join(v.wires, ",") + "/" + name }

func (v *venue) start(i int) {
	v.nodes[i] = startServe(v.t, v.dir(i, ""), "--token-file", v.token, "--wire", v.wires[i])
}

func (v *venue) kill(i int) {
	s := v.nodes[i]
	if s == nil {
		return
	}
	v.nodes[i] = nil
	_ = s.cmd.Process.Kill()
	<-s.drained
	_ = s.cmd.Wait() // it was killed
	if v.t.Failed() {
		v.t.Logf("node %d: %s", i, &s.log)
	}
}

func (v *venue) ctl(in string, args ...string) string {
	v.t.Helper()
	var stderr strings.Builder
	cmd := ledgerctl(v.t, args...)
	cmd.Stdin, cmd.Stderr = strings.NewReader(in), &stderr
	out, err := cmd.Output()
	if err != nil {
		v.t.Fatalf("%q: %v: %s", args, err, &stderr)
	}
	return string(out)
}

// awaitVoters waits until all nodes vote and are up, and returns the leader.
func (v *venue) awaitVoters() (leader int) {
	poll.Until(v.t, "all nodes vote", func() bool {
		out, _ := ledgerctl(v.t, "cluster", "status", v.url("")).Output() // it fails without a leader
		rows := linesOf(string(out))
		leader = slices.IndexFunc(rows, func(row string) bool { return strings.Contains(row, ",leader,") })
		return leader > 0 && strings.Count(string(out), ",voter,up,") == 2
	})
	return leader - 1
}

func (v *venue) append(name, header string, lines []string) {
	v.ctl(header+"\n"+strings.Join(lines, "\n"), "append", v.url(name), "--learn", "sym")
}

// trade feeds each stream its CSV lines through one client, and kills the leader twice in between.
func (v *venue) trade(input map[string][]string) {
	const steps = 60
	var (
		finish []func() error
		pipes  = map[string]io.Writer{}
	)
	for name := range input {
		var stderr strings.Builder
		cmd := ledgerctl(v.t, "append", v.url(name), "--learn", "sym")
		cmd.Stderr = &stderr
		pipe, err := cmd.StdinPipe()
		if err = errors.Join(err, cmd.Start()); err != nil {
			v.t.Fatal(err)
		}
		pipes[name], finish = pipe, append(finish, func() error {
			if err := errors.Join(pipe.Close(), cmd.Wait()); err != nil {
				return errors.Join(err, errors.New(stderr.String()))
			}
			return nil
		})
	}
	dead := 0
	for step := range steps {
		if step%20 == 10 && step < 40 {
			dead = v.awaitVoters()
		}
		for name, lines := range input {
			part := lines[len(lines)*step/steps : len(lines)*(step+1)/steps]
			_, _ = io.WriteString(pipes[name], strings.Join(part, "\n")+"\n") // finish reports a client's failure
		}
		switch step {
		case 10, 30:
			v.kill(dead)
			say("The leader, node %d, is killed.", dead+1)
		case 20, 40:
			v.start(dead)
		}
		time.Sleep(150 * time.Millisecond) // so that uploads happen during the day
	}
	for _, f := range finish {
		if err := f(); err != nil {
			v.t.Fatal(err)
		}
	}
}

// recoveryPoint returns how many records a restore of a stream or set would have, by tier status.
func (v *venue) recoveryPoint(name string) (records int) {
	rows := linesOf(v.ctl("", "tier", "status", v.dir(0, name)))
	column := slices.Index(strings.Split(rows[0], ","), "recovery_seq")
	for _, row := range rows[1:] {
		records += number(v.t, strings.Split(row, ",")[column])
	}
	return records
}

func (v *venue) totals(url string) []string {
	rows := linesOf(v.ctl("", "query", url, "-s", "sum(qty), notional(px,qty)", "--by", "sym", "--max-staleness", "0"))
	return slices.Sorted(slices.Values(rows[1:]))
}

func (v *venue) orders() []string {
	return linesOf(v.ctl("", "dump", v.url("orders"), "--columns", "ts,px,qty,order,sym", "--max-staleness", "0"))
}
