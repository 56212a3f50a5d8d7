package main

import (
	"context"
	"os"

	"example.com/ledger/cluster"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/tables"
)

// changes precede batches 2 and 3. The first one fits in the padding.
var changes = []schema.Change{
	{Add: []schema.NewField{{Field: schema.Field{Name: "cost", Kind: schema.U8}, Default: 7}}},
	{Widen: []schema.Field{{Name: "qty", Kind: schema.I64}}, Rename: []schema.Rename{{From: "cost", To: "fee"}}},
}

// altered node|bucket writes a stream with three schema versions, one for each batch.
func main() {
	if os.Args[1] == "node" {
		alteredNode(context.Background())
	} else {
		alteredBucket(context.Background())
	}
}

// alteredNode expects the stream "fills" in the directory "node". It is killed when the checkpoint has
// all versions, and the log has batch 3 in version 2.
func alteredNode(ctx context.Context) {
	n, err := cluster.Create("node", cluster.Options{Listen: "127.0.0.1:25001"})
	check(err)
	_, err = n.Lead(ctx)
	check(err)
	for i := 1; i <= 3; i++ {
		rows, o := batch(i), cluster.AppendOptions{Producer: stream.ProducerID{1}, Number: uint64(i)}
		if i > 1 {
			check(n.AlterSchema(ctx, "fills", changes[i-2]))
		}
		if i == 3 {
			h, err := n.Versions(ctx, "fills")
			check(err)
			m, err := h.Mapping(h.Version(1).Schema, h.Version(2).Schema)
			check(err)
			rows, err = m.Append(nil, rows)
			check(err)
			o.Schema = m.To()
		}
		_, _, err = n.AppendWith(ctx, "fills", rows, o)
		check(err)
	}
	kill("node/fills", 2)
}

// alteredBucket expects the stream "tiered" with a bucket. Batch 1 is also in a Parquet file of
// version 2. Batch 3 is in the tail.
func alteredBucket(ctx context.Context) {
	s, err := stream.Open("tiered", stream.OpenOptions{})
	check(err)
	t, _, err := tier.OpenStream("tiered", tier.Options{})
	check(err)
	for i := 1; i <= 3; i++ {
		_, _, err = s.AppendOnce(stream.ProducerID{1}, uint64(i), batch(i))
		check(err)
		if i < 3 {
			_, err = s.Alter(stream.Change{Schema: &changes[i-1]})
			check(err)
		}
		_, err = t.Upload(ctx)
		check(err)
		if i == 1 {
			a, err := tables.Open("tiered", tier.Options{})
			check(err)
			_, err = a.Update(ctx, tables.Options{Remainder: true})
			check(err)
		}
	}
	_, err = t.ShipTail(ctx)
	check(err)
	check(s.Close())
}
