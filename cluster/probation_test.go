package cluster

import (
	"testing"
	"time"

	"example.com/ledger/cluster/internal/core"
)

// TestStartWaitsForNoStoppedNode starts two of three nodes. Their election timeout is so long that only the refused
// connection can end their wait for the third.
func TestStartWaitsForNoStoppedNode(t *testing.T) {
	t.Parallel()
	b := newBench(t, 3)
	for i := range 3 {
		b.stop(i)
	}
	b.o.ElectionTimeout = time.Minute
	b.start(0)
	b.start(1)
	term := max(b.nodes[0].Status().Term, b.nodes[1].Status().Term)
	turn := 0
	b.await("one node wins the other's pre-vote", func() bool {
		turn++
		n := b.nodes[turn%2]
		n.running().step(core.Input{Campaign: true}, true)
		return n.Status().Term > term
	})

	b.start(2)
	b.await("the third node counts again", func() bool { return !b.nodes[0].isDown(3) })
}
