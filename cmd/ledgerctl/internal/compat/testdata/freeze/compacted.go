package main

import (
	"context"

	"example.com/ledger/cluster"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// change precedes batch 3. It renames and widens a field of the tombstone filter.
var change = schema.Change{
	Add:    []schema.NewField{{Field: schema.Field{Name: "fee", Kind: schema.U8}, Default: 7}},
	Widen:  []schema.Field{{Name: "qty", Kind: schema.I64}},
	Rename: []schema.Rename{{From: "qty", To: "size"}},
}

// compacted expects the compacted streams "state" and "node/state". It compacts them after each batch, and
// once more to purge the tombstones. The node is killed.
func main() {
	ctx := context.Background()
	s, err := stream.Open("state", stream.OpenOptions{})
	check(err)
	n, err := cluster.Create("node", cluster.Options{Listen: "127.0.0.1:27020"})
	check(err)
	_, err = n.Lead(ctx)
	check(err)
	for i := 1; i <= 4; i++ {
		if i == 3 {
			_, err = s.Alter(stream.Change{Schema: &change})
			check(err)
			check(n.AlterSchema(ctx, "state", change))
		}
		if i <= 3 {
			_, _, err = s.Append(batch(i))
			check(err)
			_, _, err = n.Append(ctx, "state", batch(i))
			check(err)
		}
		_, err = s.Compact(ctx)
		check(err)
		_, err = n.Compact(ctx, "state")
		check(err)
	}
	check(s.Close())
	kill("node/state", 1)
}
