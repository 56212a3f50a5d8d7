package cluster

import (
	"context"
	"testing"
	"time"

	"example.com/ledger/stream"
)

// TestProducerBehindAppend: a producer whose last batch was under way when it died learns its
// newest number at another node, and no batch arrives after that.
func TestProducerBehindAppend(t *testing.T) {
	t.Parallel()
	b := newBench(t, 3)
	if err := b.leader().Create(b.ctx, "orders", StreamOptions{Schema: orders, Capacity: 64}); err != nil {
		t.Fatal(err)
	}
	id, newest := stream.ProducerID{1}, uint64(0)
	for i := range 40 {
		dying, die := context.WithTimeout(b.ctx, time.Duration(i%8)*100*time.Microsecond)
		_, _, _ = b.leader().AppendWith(dying, "orders", records(i, 1), AppendOptions{Producer: id, Number: newest + 1})
		die()
		batch, err := b.nodes[i%3].Producer(b.ctx, "orders", id)
		if err != nil {
			t.Fatal(err)
		}
		newest = batch.Newest + 1
		if _, _, err := b.leader().AppendWith(b.ctx, "orders", records(i, 2), AppendOptions{Producer: id, Number: newest}); err != nil {
			t.Fatalf("the batch after the newest, %d: %v", newest, err)
		}
	}
}

// TestPackedAppends: large batches are packed in the log; all nodes have the same records of them,
// also one that reads them from its own log, and a repeated one is known again.
func TestPackedAppends(t *testing.T) {
	t.Parallel()
	b := newBench(t, 3)
	if err := b.leader().Create(b.ctx, "orders", StreamOptions{Schema: orders, Capacity: 1000}); err != nil {
		t.Fatal(err)
	}
	next, number := 0, uint64(0)
	for _, n := range []int{1, 300, 1500, 128, 2000} {
		number++
		for range 2 {
			b.append("orders", number, records(next, n))
		}
		next += n
	}
	for _, x := range b.leader().AppendAll(b.ctx, "orders", []Batch{{Records: records(next, 200)},
		{Records: records(next+200, 3), Count: 3}, {Records: records(next+203, 1200)}}, 0) {
		if x.Err != nil {
			t.Fatal(x.Err)
		}
		next = int(x.End)
	}
	b.stop(1)
	b.start(1)
	b.check("orders", next)
}
