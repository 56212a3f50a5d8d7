package cluster

import (
	"path/filepath"
	"testing"

	"example.com/ledger/segment"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

func TestTierHealStaysBehindTheLog(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 1, nil, withTier)
	away := b.learner()
	b.tieredOrders(b.dirBucket())
	b.awaitStats(b.nodes[away], "it is uploaded", func(s stream.TierStats) bool { return s.EndSeq == 192 })
	b.stop(away)
	b.append("orders", 3, records(200, 100))
	_, err := tierAPI.UploadTier(b.ctx, b.leader(), "orders")
	b.ok(err)

	dir := filepath.Join(b.dirs[away], "orders")
	rot(t, filepath.Join(dir, segment.Name(64)))
	stopped, _, err := tier.OpenStream(dir, tier.Options{})
	b.ok(err)
	r, err := stopped.Heal(b.ctx, false)
	b.ok(err)
	b.equal(r.Healed, []stream.Range{{From: 64, To: 128}})
}
