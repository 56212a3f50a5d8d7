//go:build unix

package compat

import (
	"path/filepath"
	"testing"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/ports"
	"example.com/ledger/stream"
)

// frozenCluster has a killed node at level 10 with two equal streams: fills is in its checkpoint, and late only in its
// Raft log. Both are signed and have a compressed bucket. The records below 250 have expired, and those below 500 are
// only in the bucket. The field desk is declared to hold strings, and has none yet.
const frozenCluster = "c68f28e3-cluster"

var frozenClusterStreams = []string{"fills", "late"}

func TestFrozenLevel10(t *testing.T) {
	longtest.Slow(t)
	p := unpack(t, frozenCluster)
	p.remove("node/late") // the Raft log alone must restore it
	n, err := cluster.Open(filepath.Join(p.dir, "node"), cluster.Options{Listen: "127.0.0.1:0"})
	check(t, err)
	t.Cleanup(func() { _ = n.Close() }) // for a test that has failed
	_, err = n.Lead(t.Context())
	check(t, err)
	for _, name := range frozenClusterStreams {
		first, end, err := n.AppendWith(t.Context(), name, encode(t, 500, stored),
			cluster.AppendOptions{Producer: stream.ProducerID{7}, Number: 3})
		if err != nil || first != 500 || end != stored {
			t.Errorf("%s: retry of batch 3: [%d, %d), %v; want [500, 700)", name, first, end, err)
		}
	}
	if got := n.Status().Level; got != 10 {
		t.Errorf("level %d, want 10", got)
	}
	check(t, n.Close())
	for _, name := range frozenClusterStreams {
		p.expectRecords("--from 500 node/"+name, 500, stored)
		p.expectDeclaredDesk("--from 500 node/" + name)
	}
}

// expectDeclaredDesk compares two fields that have no strings with a string. Only the declared field allows that.
func (p program) expectDeclaredDesk(location string) {
	p.t.Helper()
	p.expect(`dump --columns seq --where desk=="D1" `+location, "seq\n")
	p.expectFailure(`dump --where taker_acct=="D1" `+location, "taker_acct")
}

func TestFrozenLevel10Continues(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, frozenCluster)
	s := p.serve("node --node " + ports.Reserve(t) + signWithVenue)
	url := "ledger://" + s.wire
	// A node announces its level after it starts.
	poll.UntilNil(t, "cluster upgrade", func() error { return p.command("cluster upgrade " + url).Run() })
	for _, name := range frozenClusterStreams {
		location := url + "/" + name
		p.run("tier set node/" + name + " file://$PWD/bucket --compress") // the stored URL is an absolute path
		p.expectDeclaredDesk(location)
		p.appendRecords(location+" --defaults", stored, extended)
		p.expectRecords(location, 250, extended)
		p.pipe("ts,sym,desk\n1700001000s,SYM4,D1\n", "append --defaults --learn desk "+location, 0)
		p.expect(`dump --columns seq,sym,desk --raw-values --where desk=="D1" `+location, "seq,sym,desk\n1000,4,1\n")
		p.run("seal " + location)
		p.run("evidence checkpoint " + location)
		p.run("tier upload node/" + name)
	}
	s.stop()
	p.run("tier restore file://$PWD/bucket restored")
	for _, name := range frozenClusterStreams {
		p.expectRecords("--from 250 --to 1000 restored/"+name, 250, extended)
		p.expectReport("restored/"+name, name, 0, `"verified": "751"`)
	}
}
