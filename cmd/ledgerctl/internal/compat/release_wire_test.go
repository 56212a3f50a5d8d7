//go:build compat && unix

package compat

import (
	"bufio"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/ports"
)

// crossed compares each pair of client and server with the release talking to itself, and
// returns the release's facts.
func crossed(t *testing.T, observe func(t *testing.T, client, server string) facts) (want facts) {
	want = observe(t, *oldPath, *oldPath)
	t.Run("old client and new server", func(t *testing.T) {
		t.Parallel()
		want.requireIn(t, observe(t, *oldPath, *newPath))
	})
	t.Run("new client and old server", func(t *testing.T) {
		t.Parallel()
		want.requireIn(t, observe(t, *newPath, *oldPath))
	})
	return want
}

// follow starts a live tail of a stream with next records. The returned function appends one
// record and requires the tail to deliver it.
func (p program) follow(location string, next int) func() {
	cmd := p.command("tail --follow --lines 1 --raw-values --columns " + columns + " " + location)
	out, err := cmd.StdoutPipe()
	check(p.t, err)
	check(p.t, cmd.Start())
	p.t.Cleanup(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
	got := bufio.NewScanner(out)
	expect := func(lines []string) {
		for _, want := range lines {
			if !got.Scan() || got.Text() != want {
				p.t.Fatalf("tail printed %q, want %q", got.Text(), want)
			}
		}
	}
	expect(strings.Fields(records(next-1, next)))
	return func() {
		p.appendRecords(location, next, next+1)
		expect(strings.Fields(records(next, next+1))[1:])
		next++
	}
}

func TestReleaseServer(t *testing.T) {
	t.Parallel()
	crossed(t, func(t *testing.T, client, server string) facts {
		p, host, f := newProgram(t, client), newProgram(t, server), facts{}
		host.createStreams("data", "")
		s := host.serve("data --wire " + ports.Reserve(t))
		url := "ledger://" + s.wire
		p.fillStreams(url, f)
		p.pipe(records(0, 1), "append --raw-values --at 5 "+url+"/fills", 1)
		p.expectRecords(url+"/fills", 0, stored)
		p.expectRecords("http://"+s.http+"/fills", 0, stored)
		f.addListings(p, url, reads)
		f.addListings(p, url, streamReads)

		appendOne := p.follow(url+"/fills", stored)
		appendOne()
		s.stop()
		host.serve("data --wire " + s.wire)
		appendOne() // the tail reconnects
		return f
	})
}

// A handle stays valid when the server is replaced by the other version.
func TestReleaseServerUpgrade(t *testing.T) {
	t.Parallel()
	for _, client := range []string{*oldPath, *newPath} {
		p, host := newProgram(t, client), newProgram(t, *oldPath)
		host.createStreams("data", "")
		s := host.serve("data --wire " + ports.Reserve(t))
		url := "ledger://" + s.wire + "/fills"
		p.appendRecords(url, 0, stored)
		appendOne := p.follow(url, stored)
		s.stop()
		host.path = *newPath
		host.serve("data --wire " + s.wire)
		appendOne()
	}
}

func TestReleaseCluster(t *testing.T) {
	t.Parallel()
	want := crossed(t, func(t *testing.T, client, server string) facts {
		return observeCluster(newProgram(t, client), server, server, server)
	})
	t.Run("mixed nodes", func(t *testing.T) {
		t.Parallel()
		want.requireIn(t, observeCluster(newProgram(t, *newPath), *oldPath, *newPath, *oldPath))
	})
}

// startCluster starts one node of each program and returns the cluster's URL. Node 1, the
// leader, comes last in it, so that clients are redirected.
func startCluster(t *testing.T, paths []string, flags string) (nodes []server, url string) {
	var first string
	var secret []byte
	for _, path := range paths {
		host, address := newProgram(t, path), ports.Reserve(t)
		secretFile := filepath.Join(host.dir, "data", ".cluster", "secret")
		if first == "" {
			first = address
			host.run("cluster create data --node " + address)
			var err error
			secret, err = os.ReadFile(secretFile)
			check(t, err)
		} else {
			// Each program has a home of its own, so a join finds no copy there.
			check(t, errors.Join(os.MkdirAll(filepath.Dir(secretFile), 0o700), os.WriteFile(secretFile, secret, 0o600)))
			host.run("cluster join data --node " + address + " --member " + first)
		}
		s := host.serve("data --election-timeout 2s --wire " + ports.Reserve(t) + flags)
		nodes, url = append(nodes, s), ","+s.wire+url
	}
	return nodes, "ledger://" + url[1:]
}

func (p program) awaitVoters(url string, nodes int) {
	poll.Until(p.t, "all followers vote", func() bool {
		return strings.Count(p.run("cluster status "+url), ",voter,up,") == nodes-1
	})
}

func observeCluster(p program, paths ...string) facts {
	t, f := p.t, facts{}
	nodes, url := startCluster(t, paths, "")
	p.awaitVoters(url, len(nodes))
	p.createStreams(url, "")
	p.fillStreams(url, f)
	for _, s := range nodes {
		p.expectRecords("--max-staleness 0 ledger://"+s.wire+"/fills", 0, stored)
	}
	leader := "ledger://" + nodes[0].wire
	f.addListings(p, leader, reads)
	f.addListings(p, leader, []listing{{line: "cluster status ROOT"}})
	f.addJSON(t, "GET /api/v1/cluster", nodes[0].request(t, "GET /api/v1/cluster", "", http.StatusOK), shape)
	f.addMetrics(t, nodes[0])

	appendOne := p.follow(url+"/fills", stored)
	p.run("cluster lead " + url + " 2")
	appendOne()
	nodes[2].stop()
	appendOne() // the tail moves to another node
	p.run("seal " + url + "/fills")
	p.run("alter " + url + "/fills --capacity 512 --max-bytes 1GiB")
	p.run("rm --yes " + url + "/names")
	p.pipe("", "dump --max-staleness 0 "+url+"/names", 1)
	p.expectRecords("--max-staleness 0 "+url+"/fills", 0, stored+2)
	return f
}
