//go:build unix

package clients

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"example.com/ledger/internal/testkit/restoring"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func (st *site) position(name string) (seq int) {
	st.withStream("orders", func(ctx context.Context, stored *store.Stream) error {
		p, _, err := must(stored.Consumer(ctx, name)).Position(ctx)
		seq = int(p.Seq)
		return err
	})
	return seq
}

// Records come again unless the consumer has asked for those after them.
func consumer(s *suite) {
	st := s.server()
	st.add(orders(0, 3)...)
	a := s.client(st.location)
	reader := a.open("consume", a.orders(), "risk")
	a.reads(reader, 0, orders(0, 3)...)
	st.proxy.cut(faults{})
	st.add(order(3, ""))
	a.reads(reader, 3, order(3, ""))
	a.kill()
	if at := st.position("risk"); at != 3 {
		s.Fatalf("the position is %d, want 3", at)
	}

	b := s.client(st.location)
	for range 2 {
		reader = b.open("consume", b.orders(), "risk")
		b.reads(reader, 3, order(3, ""))
		b.ok("close", reader)
	}
}

// The stream loses records and keeps the consumer's position, as in a power cut. The writer is back first.
func consumerAfterLoss(s *suite) {
	st := s.server()
	st.add(orders(0, 3)...)
	backup := filepath.Join(st.TempDir(), "orders")
	must(restoring.Copy(st.Context(), st.ordersDir(), backup))
	st.add(orders(3, 6)...)
	st.withStream("orders", func(ctx context.Context, stored *store.Stream) error {
		return must(stored.Consumer(ctx, "risk")).Reset(ctx, 6)
	})
	st.restart(func() {
		st.check(os.CopyFS(filepath.Join(backup, "consumers"), os.DirFS(filepath.Join(st.ordersDir(), "consumers"))))
		st.check(os.RemoveAll(st.ordersDir()))
		st.check(os.Rename(backup, st.ordersDir()))
	})
	st.add(orders(13, 18)...)
	if at := st.position("risk"); at != 3 {
		s.Fatalf("the position is %d, want 3", at)
	}

	a := s.client(st.location)
	reader := a.open("consume", a.orders(), "risk")
	a.expect(a.ask("next", reader), "error rewound * 3")
	a.reads(reader, 3, orders(13, 18)...)
	st.add(order(18, ""))
	a.reads(reader, 8, order(18, ""))
	a.ok("close", reader)
	a.reads(a.open("consume", a.orders(), "risk"), 8, order(18, ""))
}

func standby(s *suite) {
	st := s.server()
	st.add(order(0, ""))
	a, b := s.client(st.location), s.client(st.direct())
	first := a.open("consume", a.orders(), "risk")
	a.reads(first, 0, order(0, ""))
	second := b.open("consume", b.orders(), "risk")
	b.write("next", second)
	for n := 1; n < 4; n++ {
		st.add(order(n, ""))
		a.reads(first, n, order(n, ""))
	}

	// The holder is cut off before it commits record 3, and is a standby when it comes back.
	st.proxy.cut(faults{refuse: true})
	s.same(b.succeeded().rows, numbered(3, []record{order(3, "")}))
	st.proxy.set(faults{})
	a.write("next", first)
	for n := 4; n < 6; n++ {
		st.add(order(n, ""))
		b.reads(second, n, order(n, ""))
	}
	b.kill()
	s.same(a.succeeded().rows, numbered(5, []record{order(5, "")}))
}

// A commit does not undo an operator's reset.
func resetConsumer(s *suite) {
	st := s.server()
	st.add(orders(0, 5)...)
	a := s.client(st.location)
	reader := a.open("consume", a.orders(), "risk")
	a.reads(reader, 0, orders(0, 5)...)
	for _, to := range []int{2, 3} {
		st.withStream("orders", func(ctx context.Context, stored *store.Stream) error {
			return must(stored.Consumer(ctx, "risk")).Reset(ctx, stream.Seq(to))
		})
		a.reads(reader, to, orders(to, 5)...)
		st.proxy.cut(faults{})
	}
}

func consumerOfSet(s *suite) {
	st := s.server()
	st.create("set", orderSchema, store.Config{Partitions: 2, Key: "n", Durability: stream.Os})
	a := s.client(st.location)
	handle := a.open("ensure", "set", orderSchema)
	reader := a.open("consume", handle, "risk")
	takes := func(records ...record) {
		a.append(handle, records...)
		s.same(unordered(a.take(reader, len(records)), 1), unordered(records, 0))
	}
	takes(orders(0, 20)...)
	st.withStream("set", func(ctx context.Context, set *store.Stream) error { return set.Grow(ctx, 3) })
	takes(orders(20, 40)...)
	takes(order(40, ""))
	a.ok("close", reader)
	s.same(unordered(a.take(a.open("consume", handle, "risk"), 1), 1), []record{order(40, "")})
}

// A consumer that has committed nothing may still have records, whose tombstones then expire.
func missedDeletion(s *suite) {
	st := s.server()
	st.create("table", orderSchema,
		store.Config{Compaction: stream.Compaction{Key: "n", Tombstone: "px == 0", TombstoneLifetime: 1, Manual: true}})
	a := s.client(st.location)
	handle := a.open("ensure", "table", orderSchema)
	a.append(handle, orders(0, 2)...)
	reader := a.open("consume", handle, "mirror")
	a.take(reader, 1)
	a.ok("close", reader)

	for n := 2; n < 5; n++ {
		a.append(handle, record{fmt.Sprint(n), fmt.Sprint(n - 2), "", "", "0"}, order(n, "S0"))
		st.withStream("table", func(ctx context.Context, table *store.Stream) error {
			must(table.Seal(ctx))
			_, err := table.Compact(ctx)
			return err
		})
	}
	a.expect(a.firstStep("consume", handle, "mirror"), "error compacted")
	a.expect(a.firstStep("consume", handle, "new"), "ok") // it has nothing to delete
}
