package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"os"

	"example.com/ledger/cluster"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// orders returns records from up to end of the fields id:uuid client_order_id:char24 qty:i32.
func orders(from, end int) (b []byte) {
	for i := from; i < end; i++ {
		rec := make([]byte, 64)
		schema.PutTime(rec, int64(1700000000+i)*1e9)
		binary.BigEndian.PutUint64(rec[16:], 0x123e4567e89b12d3)
		binary.BigEndian.PutUint64(rec[24:], uint64(i))
		copy(rec[32:], fmt.Sprintf("DESK-20261012-%06d", i))
		rec[56] = byte(1 + i%9)
		b = append(b, rec...)
	}
	return b
}

// ids DIR appends to a stream. ids ROOT NAME appends on a cluster of one node, and is killed.
func main() {
	if len(os.Args) == 2 {
		s, err := stream.Open(os.Args[1], stream.OpenOptions{})
		check(err)
		for n := 1; n < len(batchEnds); n++ {
			_, _, err = s.Append(orders(batchEnds[n-1], batchEnds[n]))
			check(err)
		}
		check(s.Close())
		return
	}
	ctx, root, name := context.Background(), os.Args[1], os.Args[2]
	node, err := cluster.Create(root, cluster.Options{Listen: "127.0.0.1:0"})
	check(err)
	_, err = node.Lead(ctx)
	check(err)
	for n := 1; n < len(batchEnds); n++ {
		_, _, err = node.Append(ctx, name, orders(batchEnds[n-1], batchEnds[n]))
		check(err)
	}
	kill(root+"/"+name, 2)
}
