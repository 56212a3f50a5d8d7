//go:build unix

package compat

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"example.com/ledger/cluster"
	"example.com/ledger/dictionary"
	"example.com/ledger/internal/testkit/longtest"
)

func TestFrozenClusterSets(t *testing.T) {
	longtest.Slow(t)
	for commit, level := range map[string]uint32{"15ac80d": 4, "d54550d": 8} {
		t.Run(commit, func(t *testing.T) { checkClusterSets(t, unpack(t, commit+"-sets"), level) })
	}
}

func checkClusterSets(t *testing.T, p program, level uint32) {
	// This set is newer than the checkpoint, so the Raft log alone must restore it.
	check(t, os.RemoveAll(filepath.Join(p.dir, "node", "late")))
	n, err := cluster.Open(filepath.Join(p.dir, "node"), cluster.Options{Listen: "127.0.0.1:0"})
	check(t, err)
	_, err = n.Lead(t.Context())
	check(t, err)
	check(t, n.Barrier(t.Context()))
	if got := n.Status().Level; got != level {
		t.Errorf("level %d, want %d", got, level)
	}
	for _, name := range []string{"fills", "late"} {
		l, err := n.Layout(t.Context(), name)
		if err != nil || l.Partitions != 3 || l.Key != "sym" || !slices.Equal(l.Before, []int{2}) {
			t.Errorf("%s: layout %+v, %v; want 2 partitions by sym, grown to 3", name, l, err)
		}
		d, err := n.Dictionary(t.Context(), name)
		check(t, err)
		want := dictionary.Entry{Text: "SYM1", PxScale: 2, QtyScale: 1, Tick: "0.01"}
		if got := d.Entry("sym", 1); got != want {
			t.Errorf("%s: entry %+v, want %+v", name, got, want)
		}
		check(t, n.Grow(t.Context(), name, 4, ""))
	}
	check(t, n.Close())
	p.expectRecords("node/fills", 0, stored)
	p.expectRecords("node/late", 0, stored)
	p.run("verify node/fills node/late")
}
