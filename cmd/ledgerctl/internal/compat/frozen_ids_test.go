//go:build unix

package compat

import (
	"bytes"
	"fmt"
	"path/filepath"
	"testing"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/stream"
)

func (p program) expectOrders(dir string) {
	p.t.Helper()
	p.run("verify " + dir)
	snap := p.snapshot(dir)
	for i := range stored {
		rec, err := snap.Get(nil, stream.Seq(i))
		check(p.t, err)
		for name, want := range map[string]string{
			"id":              fmt.Sprintf("123e4567-e89b-12d3-0000-%012x", i),
			"client_order_id": fmt.Sprintf("DESK-20261012-%06d", i),
		} {
			m, found := snap.Schema().Member(name)
			if !found || !bytes.Equal(m.AppendID(nil, m.Bytes(rec)), []byte(want)) {
				p.t.Fatalf("%s: record %d lacks the %s %s", dir, i, name, want)
			}
		}
	}
}

func TestFrozenIDs(t *testing.T) {
	longtest.Slow(t)
	commits := []string{"38a416f", "4aa0460"}
	for _, commit := range longtest.Short(commits[1:], commits) {
		t.Run(commit, func(t *testing.T) { checkIDs(t, unpack(t, commit+"-ids")) })
	}
}

func checkIDs(t *testing.T, p program) {
	p.expectOrders("tiered")
	p.run("evidence check record.proof --pubkey venue.pub")
	p.run("tier restore file://$PWD/bucket restored --stream tiered")
	p.expectOrders("restored")

	n, err := cluster.Open(filepath.Join(p.dir, "node"), cluster.Options{Listen: "127.0.0.1:0"})
	check(t, err)
	_, err = n.Lead(t.Context())
	check(t, err)
	check(t, n.Close())
	p.expectOrders("node/orders")
}
