package cluster

import (
	"fmt"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/testkit/dictionarytest"
	"example.com/ledger/stream"
)

func TestTierTailTakesChangesWithoutRecords(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 1, nil, withTier)
	s := b.dirBucket()
	s.TailSeconds = 5
	b.tieredOrders(s)
	n := b.leader()
	b.awaitStats(n, "the tail is stored", func(s stream.TierStats) bool { return s.SafeSeq == 200 })
	then := func(err error, want string) {
		t.Helper()
		b.ok(err)
		b.await("a restore gets "+want, func() bool {
			dir := filepath.Join(t.TempDir(), "orders")
			b.equal(b.restore(s, dir).End, stream.Seq(200))
			d, err := dictionarytest.Open(dir)
			b.ok(err)
			r, err := stream.OpenReader(dir)
			b.ok(err)
			consumers, err := r.Consumers()
			b.ok(err)
			b.ok(r.Close())
			_, learned := d.Number("n", "AAPL")
			got := fmt.Sprint(learned)
			for _, c := range consumers {
				got += fmt.Sprint(" ", c.Name, " ", c.Position.Seq)
			}
			return got == want
		})
	}
	risk := n.Consumer("orders", "risk")
	then(risk.Commit(b.ctx, 199), "false risk 199")
	then(risk.Reset(b.ctx, 7), "false risk 7")
	_, err := n.learn(b.ctx, "orders", "n", "AAPL")
	then(err, "true risk 7")
	then(risk.Remove(b.ctx), "true")
}

func TestTierRequestNeedsNoLocalStream(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 1, nil, withTier)
	_, err := RequestTier(b.ctx, filepath.Join(b.dirs[0], "absent"), TierRequest{Action: AdoptTier})
	b.is(err, stream.ErrNotFound) // the leader's answer
}
