package cluster

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/schematest"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

var ordersCount = flag.Int("orders.count", 400_000, "orders whose space retention must free; the goal is 10000000")

// A dictionary would refuse new IDs after about 300,000 orders, and never free them. Inline IDs leave nothing behind:
// neither bound below depends on the number of orders.
func TestRetentionFreesOrderIDs(t *testing.T) {
	longtest.Slow(t) // fewer orders would stay below the bounds in any case
	const batch, kept, diskMax, heapGrowthMax = 1000, 10_000, 12 << 20, 16 << 20
	count := *ordersCount / batch * batch
	b := newBenchWith(t, 3, nil, func(o *Options) { o.CheckpointBytes = 1 << 20 })
	ctx, cancel := context.WithTimeout(t.Context(), poll.Patience+time.Duration(count)*time.Millisecond)
	defer cancel()
	b.ctx = ctx
	s := schematest.Parse("qty:i64 client_order_id:char24 id:uuid")
	b.createOrders(StreamOptions{Schema: s, Capacity: 1 << 13, Layout: segment.Columns})
	b.keep("orders", retention.Policy{KeepRecords: uint64(count) * 3 / 4})

	var earlyHeap int64
	members := s.Members()
	for first := 0; first < count; first += batch {
		rows := make([]byte, batch*s.Width())
		for i := range batch {
			putOrder(t, rows[i*s.Width():], members, first+i, func(int) bool { return true })
		}
		b.appendOrders(rows, AppendOptions{Producer: stream.ProducerID{1}, Number: uint64(first/batch + 1)})
		if first == 50*batch {
			earlyHeap = liveHeap()
		}
	}
	for i, n := range b.nodes {
		b.expectOrders(n, true, count/4, count/2, count-1)
		b.expectOrders(n, false, count)
		t.Logf("node %d has %d KiB of files before the policy is tightened", i, b.diskUse(i)>>10)
	}
	t.Logf("the heap has %d KiB early, and %d KiB after %d orders", earlyHeap>>10, liveHeap()>>10, count)

	b.keep("orders", retention.Policy{KeepRecords: kept})
	for i, n := range b.nodes {
		b.await("retention frees the disk", func() bool { return b.diskUse(i) < diskMax })
		b.await("the older half is dropped", func() bool {
			_, st, err := n.open(b.ctx, "orders")
			b.ok(err)
			stats, err := st.Stats()
			return err == nil && int(stats.FirstSeq) > count/2
		})
		b.expectOrders(n, true, count-kept, count-1)
		b.expectOrders(n, false, 0, count/2)
		t.Logf("node %d has %d KiB of files afterwards", i, b.diskUse(i)>>10)
	}
	poll.UntilNil(t, "the indexers have freed their buffers", func() error {
		if growth := liveHeap() - earlyHeap; growth > heapGrowthMax {
			return fmt.Errorf("the heap grew by %d KiB", growth>>10)
		}
		return nil
	})
	for i, dir := range b.dirs {
		b.stop(i)
		b.verified(filepath.Join(dir, "orders"))
	}
}

// expectOrders looks up orders, whose numbers are also their sequence numbers, by both IDs.
func (b *bench) expectOrders(n *Node, present bool, numbers ...int) {
	b.t.Helper()
	b.ok(n.Barrier(b.ctx))
	snap, err := n.Snapshot(b.ctx, "orders")
	b.ok(err)
	for _, number := range numbers {
		var want []string
		if present {
			want = append(want, fmt.Sprint(number, number))
		}
		b.equal(findOrders(b.t, snap, fmt.Sprintf("id == %q", orderID(schema.UUID, number)), "qty"), want)
		where := fmt.Sprintf("client_order_id == %q", orderID(schema.Char24, number))
		b.equal(findOrders(b.t, snap, where, "qty"), want)
	}
	b.ok(snap.Close())
}

// diskUse returns the size of all of a node's files, including its log and journals. None may be a dictionary.
func (b *bench) diskUse(node int) (size int64) {
	b.ok(filepath.Walk(b.dirs[node], func(path string, info fs.FileInfo, err error) error {
		switch {
		case errors.Is(err, fs.ErrNotExist): // the node has just removed it
			return nil
		case err != nil:
			return err
		case strings.HasPrefix(info.Name(), "dictionary"):
			return fmt.Errorf("%s is a dictionary", path)
		}
		size += info.Size()
		return nil
	}))
	return size
}

func liveHeap() int64 {
	runtime.GC()
	runtime.GC() // the second collection empties the pools
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}
