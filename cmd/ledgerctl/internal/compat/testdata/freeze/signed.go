package main

import (
	"context"
	"os"

	"example.com/ledger/cluster"
	"example.com/ledger/evidence"
	"example.com/ledger/retention"
)

// signed expects the stream "node/fills" and the key "venue.key". It signs after each batch, applies
// retention, saves the last checkpoint and is killed.
func main() {
	ctx := context.Background()
	text, err := os.ReadFile("venue.key")
	check(err)
	key, err := evidence.ParseKey(text)
	check(err)
	n, err := cluster.Create("node", cluster.Options{Listen: "127.0.0.1:27021",
		Evidence: evidence.Options{Keys: []evidence.Key{key}, Principal: "venue"}})
	check(err)
	_, err = n.Lead(ctx)
	check(err)
	check(n.EnableEvidence(ctx, "fills", evidence.Start{}))
	log, err := n.Evidence(ctx, "fills")
	check(err)
	for i := 1; i <= 3; i++ {
		_, _, err = n.Append(ctx, "fills", batch(i))
		check(err)
		_, err = log.Checkpoint(ctx)
		check(err)
	}
	_, err = n.Retain(ctx, "fills", retention.Policy{BeforeSeq: 256}, false)
	check(err)
	c, err := log.Checkpoint(ctx)
	check(err)
	check(os.WriteFile("node.checkpoint", []byte(c.String()), 0o600))
	kill("node/fills", 1)
}
