package main

import (
	"context"
	"os"

	"example.com/ledger/cluster"
	"example.com/ledger/evidence"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// cluster URL FIELD... expects the key "venue.key", runs a cluster of one node, and is killed. It has two equal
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
	kill("node/late", 1)
}

// fill creates a signed stream with a compressed bucket. Batch 1 is from 1970 and has expired, batch 2 is only in
// the bucket, and batch 3 is also on the disk. The field sym has strings, desk is only declared to hold them, and
// taker_acct holds numbers.
func fill(ctx context.Context, n *cluster.Node, name string, s *schema.Schema) {
	_, err := n.Lead(ctx)
	check(err)
	check(n.Create(ctx, name, cluster.StreamOptions{Schema: s, Capacity: 250}))
	check(n.EnableEvidence(ctx, name, evidence.Start{}))
	_, err = n.Pin(name, [16]byte{}).Intern(ctx, "desk", nil)
	check(err)
	_, err = n.Learn(ctx, name, "sym", "SYM1", "SYM2", "SYM3", "SYM4")
	check(err)
	check(n.SetTier(ctx, name, tier.Settings{URL: os.Args[1], Compress: true}.String()))
	for i := 1; i <= 3; i++ {
		rows := batch(i)
		for at := 0; i == 1 && at < len(rows); at += s.Width() {
			schema.PutTime(rows[at:], int64(at))
		}
		o := cluster.AppendOptions{Producer: stream.ProducerID{7}, Number: uint64(i)}
		_, _, err = n.AppendWith(ctx, name, rows, o)
		check(err)
	}
	check(n.Seal(ctx, name))
	log, err := n.Evidence(ctx, name)
	check(err)
	_, err = log.Checkpoint(ctx)
	check(err)
	_, err = n.UploadTier(ctx, name)
	check(err)
	_, err = n.Retain(ctx, name, retention.Policy{BeforeSeq: 500}, false)
	check(err)
	_, err = n.ExpireTier(ctx, name, 20000)
	check(err)
	c, err := log.Checkpoint(ctx)
	check(err)
	check(os.WriteFile(name+".checkpoint", []byte(c.String()), 0o600))
}
