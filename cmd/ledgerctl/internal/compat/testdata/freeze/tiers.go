package main

import (
	"context"
	"os"
	"time"

	"example.com/ledger/cluster"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// tiers expects the stream "fills" in the directory "node", and a bucket's URL. It is killed when the
// bucket has all records, and the first segment has left the disk. The checkpoint has the bucket's
// settings and the first upload; the log has the second upload and the drop.
func main() {
	ctx := context.Background()
	o := cluster.Options{Listen: "127.0.0.1:25001", Tier: tier.ServeCluster(tier.Options{})}
	var n *cluster.Node
	open := func(open func(string, cluster.Options) (*cluster.Node, error), batches ...int) {
		var err error
		n, err = open("node", o)
		check(err)
		_, err = n.Lead(ctx)
		check(err)
		check(n.SetTier(ctx, "fills", tier.Settings{URL: os.Args[1], TailSeconds: 5}.String()))
		for _, i := range batches {
			_, _, err = n.AppendWith(ctx, "fills", batch(i),
				cluster.AppendOptions{Producer: stream.ProducerID{1}, Number: uint64(i)})
			check(err)
		}
		_, err = n.UploadTier(ctx, "fills")
		check(err)
	}
	open(cluster.Create, 1, 2)
	check(n.Close())
	open(cluster.Open, 3)
	_, err := n.Retain(ctx, "fills", retention.Policy{BeforeSeq: 256}, false)
	check(err)
	for i := 0; i < 200 && n.TierStats("fills").SafeSeq < 700; i++ {
		time.Sleep(100 * time.Millisecond)
	}
	kill("node/fills", 1)
}
