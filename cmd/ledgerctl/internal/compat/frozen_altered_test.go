//go:build unix

package compat

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

const frozenAltered = "8e9e549-altered"

func (p program) expectAltered(location string, end int) {
	p.t.Helper()
	p.expectRecords(location, 0, end)
	p.expect("dump --columns fee "+location, lines("fee", 0, end, func(int) string { return "7" }))
}

func TestFrozenClusterSchemas(t *testing.T) { alsoOfRelease(t, frozenAltered, checkClusterSchemas) }

func checkClusterSchemas(t *testing.T, p program) {
	p.run("verify node/fills")
	// Batch 3 is newer than the checkpoint, so the Raft log alone must restore it.
	journals, err := filepath.Glob(filepath.Join(p.dir, "node", "fills", "journal*"))
	if check(t, err); len(journals) == 0 {
		t.Fatal("no journals")
	}
	for _, path := range append(journals, filepath.Join(p.dir, "node", "fills", "cursors")) {
		check(t, os.Remove(path))
	}
	n, err := cluster.Open(filepath.Join(p.dir, "node"), cluster.Options{Listen: "127.0.0.1:0"})
	check(t, err)
	_, err = n.Lead(t.Context())
	check(t, err)
	o := cluster.AppendOptions{Producer: stream.ProducerID{1}, Number: 1}
	first, end, err := n.AppendWith(t.Context(), "fills", encode(t, 0, 250), o)
	if first != 0 || end != 250 || err != nil {
		t.Errorf("a retry of batch 1: [%d, %d), %v", first, end, err)
	}
	_, _, err = n.Append(t.Context(), "fills", encode(t, stored, extended))
	check(t, err)
	check(t, n.Close())
	p.expectAltered("node/fills", extended)
	p.run("verify node/fills")
}

func TestFrozenBucketSchemas(t *testing.T) {
	longtest.SlowSequential(t)
	alsoOfRelease(t, frozenAltered, checkBucketSchemas)
}

func checkBucketSchemas(t *testing.T, p program) {
	if _, err := os.Stat(filepath.Join(p.dir, "tiered", segment.Name(0))); err == nil {
		t.Fatal("the first version is not only in the bucket")
	}
	p.run("tier restore file://$PWD/bucket restored --stream tiered")
	p.expectAltered("restored", stored)
	p.run("verify restored")

	p.run("tier set tiered file://$PWD/bucket") // the stored URL is an absolute path
	p.expectAltered("tiered", stored)
	p.run("seal tiered")
	p.run("tier upload tiered")
	for _, flag := range []string{"--remainder", "--newest-schema"} {
		p.run("tier tables tiered " + flag)
	}
	files, err := filepath.Glob(filepath.Join(p.dir, "bucket", "*", "parquet*", "*"))
	check(t, err)
	all := strings.Join(files, " ")
	if strings.Count(all, "/parquet-v2/") != 2 || strings.Count(all, "/parquet-v3/") != 1 {
		t.Errorf("want two files of version 2 and one of version 3, got %v", files)
	}
	p.run("tier verify --deep tiered")
}
