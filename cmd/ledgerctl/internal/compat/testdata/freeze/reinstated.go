package main

import (
	"context"
	"os"

	"example.com/ledger/cluster"
	"example.com/ledger/evidence"
	"example.com/ledger/internal/access"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// reinstated URL FIELD... expects the key "venue.key", runs a cluster of one node, and is killed. It has two equal
// streams: "fills" is in a checkpoint, and "late" follows the checkpoint in the Raft log.
func main() {
	ctx := context.Background()
	text, err := os.ReadFile("venue.key")
	check(err)
	key, err := evidence.ParseKey(text)
	check(err)
	var fields []schema.Field
	for _, arg := range os.Args[2:] {
		f, err := schema.ParseField(arg)
		check(err)
		fields = append(fields, f)
	}
	s, err := schema.New(schema.Nanosecond, fields...)
	check(err)
	o := cluster.Options{Listen: "127.0.0.1:25001", Tier: tier.ServeCluster(tier.Options{}),
		Evidence: evidence.Options{Keys: []evidence.Key{key}, Principal: "venue"}}

	n, err := cluster.Create("node", o)
	check(err)
	fill(ctx, n, "fills", s)
	check(n.Close())
	n, err = cluster.Open("node", o)
	check(err)
	fill(ctx, n, "late", s)
	kill("node/late", 0)
}

// fill creates a signed stream with a bucket. Batch 1 is from 1970 and is erased. Batch 2 expires and comes back, and
// is only in the bucket. The records of batch 3 are the producer's batches 3 to 6, in one command.
func fill(ctx context.Context, n *cluster.Node, name string, s *schema.Schema) {
	_, err := n.Lead(ctx)
	check(err)
	check(n.Create(ctx, name, cluster.StreamOptions{Schema: s, Capacity: 250}))
	check(n.EnableEvidence(ctx, name, evidence.Start{}))
	check(n.SetTier(ctx, name, tier.Settings{URL: os.Args[1]}.String()))
	numbered := func(number uint64) cluster.AppendOptions {
		return cluster.AppendOptions{Producer: stream.ProducerID{7}, Number: number}
	}
	old := batch(1)
	for at := 0; at < len(old); at += s.Width() {
		schema.PutTime(old[at:], int64(at))
	}
	for i, rows := range [][]byte{old, batch(2)} {
		_, _, err = n.AppendWith(ctx, name, rows, numbered(uint64(1+i)))
		check(err)
	}
	// A server combines only the batches that happen to wait, so this calls what it would call.
	group := cluster.Batch{Records: batch(3), AppendOptions: numbered(3)}
	result, _ := cluster.Internal(access.Key{}).AppendGroup(ctx, n, name, group, []uint32{1, 2, 97, 100}, 0)
	check(result.Err)

	log, err := n.Evidence(ctx, name)
	check(err)
	c, err := log.Checkpoint(ctx)
	check(err)
	check(os.WriteFile(name+".checkpoint", []byte(c.String()), 0o600))
	takeExpiryBack(ctx, n, name)
}

func takeExpiryBack(ctx context.Context, n *cluster.Node, name string) {
	_, err := n.UploadTier(ctx, name)
	check(err)
	_, err = n.Retain(ctx, name, retention.Policy{BeforeSeq: 500}, false)
	check(err)
	_, err = n.ExpireTier(ctx, name, 20000)
	check(err)
	check(n.SetTier(ctx, name, tier.Settings{URL: os.Args[1], KeepDays: 7}.String()))
	_, err = cluster.RequestTier(ctx, "node/"+name, cluster.TierRequest{Action: cluster.ExpireTier, BySettings: true})
	check(err)
	check(n.SetTier(ctx, name, tier.Settings{URL: os.Args[1]}.String()))
	_, err = n.UploadTier(ctx, name)
	check(err)
}
