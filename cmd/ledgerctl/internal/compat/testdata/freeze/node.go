package main

import (
	"context"
	"os"

	"example.com/ledger/cluster"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// node ROOT LAYOUT FIELD... runs a cluster of one node and is killed. The first batch of
// stream "fills" is in a checkpoint. Its other batches, and all of stream "late", follow
// the checkpoint in the Raft log.
func main() {
	ctx, root := context.Background(), os.Args[1]
	layout, err := segment.ParseLayout(os.Args[2])
	check(err)
	var fields []schema.Field
	for _, arg := range os.Args[3:] {
		f, err := schema.ParseField(arg)
		check(err)
		fields = append(fields, f)
	}
	unit, err := schema.ParseUnit("ns")
	check(err)
	s, err := schema.New(unit, fields...)
	check(err)
	settings := cluster.StreamOptions{Schema: s, Capacity: 256, Layout: layout}

	var n *cluster.Node
	start := func(open func(string, cluster.Options) (*cluster.Node, error)) {
		n, err = open(root, cluster.Options{Listen: "127.0.0.1:23001"})
		check(err)
		_, err = n.Lead(ctx)
		check(err)
	}
	add := func(name string, numbers ...int) {
		for _, i := range numbers {
			_, _, err := n.AppendWith(ctx, name, batch(i),
				cluster.AppendOptions{Producer: stream.ProducerID{7}, Number: uint64(i)})
			check(err)
		}
	}
	start(cluster.Create)
	check(n.Create(ctx, "fills", settings))
	add("fills", 1)
	check(n.Close())

	start(cluster.Open)
	add("fills", 2, 3)
	check(n.Create(ctx, "late", settings))
	// Level 1 has no dictionaries.
	if l, ok := any(n).(interface {
		Learn(context.Context, string, string, ...string) ([]uint64, error)
	}); ok {
		_, err := l.Learn(ctx, "late", "sym", "SYM1", "SYM2", "SYM3", "SYM4")
		check(err)
	}
	add("late", 1, 2, 3)
	kill(root+"/late", 2)
}
