package main

import (
	"context"
	"os"
	"slices"

	"example.com/ledger/cluster"
	"example.com/ledger/dictionary"
	"example.com/ledger/partition"
	"example.com/ledger/schema"
)

// sets ROOT FIELD... runs a cluster of one node and is killed. It has two equal partition
// sets: "fills" is in a checkpoint, and "late" follows the checkpoint in the Raft log.
func main() {
	ctx, root := context.Background(), os.Args[1]
	var fields []schema.Field
	for _, arg := range os.Args[2:] {
		f, err := schema.ParseField(arg)
		check(err)
		fields = append(fields, f)
	}
	s, err := schema.New(schema.Nanosecond, fields...)
	check(err)
	routed := map[int][]byte{}
	for i, record := range slices.Collect(slices.Chunk(slices.Concat(batch(1), batch(2), batch(3)), s.Width())) {
		p := partition.Of(uint64(1+i%4), 3)
		routed[p] = append(routed[p], record...)
	}
	fill := func(open func(string, cluster.Options) (*cluster.Node, error), name string) *cluster.Node {
		n, err := open(root, cluster.Options{Listen: "127.0.0.1:25001"})
		check(err)
		_, err = n.Lead(ctx)
		check(err)
		check(n.CreatePartitions(ctx, name, cluster.StreamOptions{Schema: s, Capacity: 256}, 2, "sym"))
		_, err = n.Pin(name, [16]byte{}).Intern(ctx, "sym", []dictionary.Entry{
			{Text: "SYM1", PxScale: 2, QtyScale: 1, Tick: "0.01"}, {Text: "SYM2"}, {Text: "SYM3"}, {Text: "SYM4"}})
		check(err)
		check(n.Grow(ctx, name, 3))
		for p, records := range routed {
			_, _, err := n.Append(ctx, partition.Name(name, p), records)
			check(err)
		}
		return n
	}
	check(fill(cluster.Create, "fills").Close())
	fill(cluster.Open, "late")
	kill(root+"/late/*", 1)
}
