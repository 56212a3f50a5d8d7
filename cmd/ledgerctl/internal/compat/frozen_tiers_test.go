//go:build unix

package compat

import (
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/ports"
)

const frozenTiers = "0578aa0-tiers"

func TestFrozenClusterTier(t *testing.T) {
	longtest.SlowSequential(t)
	alsoOfRelease(t, frozenTiers, checkClusterTier)
}

func checkClusterTier(t *testing.T, p program) {
	p.run("tier restore file://$PWD/bucket restored")
	p.expectRecords("restored/fills", 0, stored)

	// The stored URL is an absolute path. The bucket's owner is still this cluster.
	s := p.serve("node --node " + ports.Reserve(t))
	url := "ledger://" + s.wire + "/fills"
	p.run("tier set node/fills file://$PWD/bucket")
	p.appendRecords(url, stored, extended)
	p.expectRecords(url, 0, extended)
	p.run("seal " + url)
	p.run("tier upload node/fills")
	p.run("tier verify --deep node/fills")
	s.stop()
	p.run("tier restore file://$PWD/bucket again")
	p.expectRecords("again/fills", 0, extended)
}
