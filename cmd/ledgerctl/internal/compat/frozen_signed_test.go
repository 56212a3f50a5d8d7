//go:build unix

package compat

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/cluster"
	"example.com/ledger/evidence"
	"example.com/ledger/internal/testkit/longtest"
)

const frozenSigned = "f8d918c-signed"

func TestFrozenEvidence(t *testing.T) {
	longtest.SlowSequential(t)
	alsoOfRelease(t, frozenSigned, checkEvidence)
}

func checkEvidence(t *testing.T, p program) {
	if record := p.run("evidence check record.proof --pubkey venue.pub"); !strings.Contains(record, "102.37,3,3,SYM2") {
		t.Errorf("the proof shows %s", record)
	}
	p.run("tier restore file://$PWD/bucket restored --stream tiered")
	p.run("verify restored --against tiered.checkpoint --pubkey venue.pub")
	p.run("verify restored --pubkey old.pub")
	proof, err := os.ReadFile(filepath.Join(p.dir, "record.proof"))
	check(t, err)
	p.expect("evidence prove restored 101 --against tiered.checkpoint", string(proof))

	p.run("tier set tiered file://$PWD/bucket --evidence-key venue.key --anchor anchor") // the stored URL is absolute
	p.appendRecords("tiered --evidence-key venue.key --anchor anchor", stored, extended)
	p.run("verify tiered --against tiered.checkpoint --pubkey venue.pub")
	p.write("since.proof", p.run("evidence prove tiered --since tiered.checkpoint"))
	p.run("evidence check since.proof --pubkey venue.pub")
}

func TestFrozenEvidenceOfANode(t *testing.T) { alsoOfRelease(t, frozenSigned, checkEvidenceOfANode) }

func checkEvidenceOfANode(t *testing.T, p program) {
	text, err := os.ReadFile(filepath.Join(p.dir, "venue.key"))
	check(t, err)
	key, err := evidence.ParseKey(text)
	check(t, err)
	n, err := cluster.Open(filepath.Join(p.dir, "node"),
		cluster.Options{Listen: "127.0.0.1:0", Evidence: evidence.Options{Keys: []evidence.Key{key}}})
	check(t, err)
	_, err = n.Lead(t.Context())
	check(t, err)
	_, _, err = n.Append(t.Context(), "fills", encode(t, stored, extended))
	check(t, err)
	log, err := n.Evidence(t.Context(), "fills")
	check(t, err)
	c, err := log.Checkpoint(t.Context())
	if check(t, err); c.Size != extended || c.Generation != 1 {
		t.Errorf("the new checkpoint is %v", c)
	}
	check(t, n.Close())
	p.run("verify node/fills --against node.checkpoint --pubkey venue.pub")
}
