//go:build unix

package clients

import (
	"context"
	"fmt"
	"slices"
	"time"

	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// These scenarios are about storing each batch once, and about what a client says when it cannot.

func lostResponses(s *suite) {
	st := s.server()
	a := s.client(st.location)
	handle := a.orders()
	producer := a.producer(handle, 0)
	for i, f := range []faults{{loseResponses: true}, {loseAppends: true}} {
		first := 100 * i
		st.proxy.set(f)
		a.write(batch("append", handle, orders(first, first+3)...)...)
		st.proxy.awaitLoss()
		st.proxy.cut(faults{})
		a.expect(a.response(), fmt.Sprint("ok ", first))

		a.send(producer, orders(first+3, first+10)...)
		a.ok("flush", producer)
		st.proxy.set(f)
		a.send(producer, orders(first+10, first+90)...)
		st.proxy.awaitLoss()
		st.proxy.cut(faults{})
		a.send(producer, orders(first+90, first+100)...)
		a.ok("flush", producer)
		st.holds(orders(0, first+100)...)
	}
}

// After a reconnect, some of the waiting batches are stored and some are not, with another writer's record between.
func receipts(s *suite) {
	st := s.server()
	a := s.client(st.location)
	producer := a.producer(a.orders(), 0)
	st.proxy.set(faults{loseResponses: true})
	for n := 0; n < 20; n += 2 {
		a.ok(batch("send", producer, orders(n, n+2)...)...)
	}
	st.proxy.awaitLoss()
	st.proxy.set(faults{loseResponses: true, loseAppends: true})
	for n := 20; n < 40; n += 2 {
		a.ok(batch("send", producer, orders(n, n+2)...)...)
	}
	st.add(order(99, ""))
	st.proxy.cut(faults{})
	a.ok("flush", producer)
	stored := st.stored("orders", orderSchema)
	if len(stored) != 41 {
		s.Fatalf("%d records are stored, want 41", len(stored))
	}
	for i := range 20 {
		seq := slices.IndexFunc(stored, func(r record) bool { return r[1] == fmt.Sprint(2*i) })
		a.expect(a.ask("receipt", producer, fmt.Sprint(i)), fmt.Sprint("ok ", seq))
	}
}

// A program resumes by skipping as many batches as its name has stored.
func killedClient(s *suite) {
	st := s.server()
	a := s.client(st.location)
	producer := a.producer(a.orders(), 0)
	a.send(producer, orders(0, 10)...)
	a.ok("flush", producer)
	st.proxy.set(faults{loseResponses: true})
	a.send(producer, orders(10, 30)...)
	st.proxy.awaitLoss()
	a.kill()
	st.proxy.cut(faults{})

	b := s.client(st.location)
	producer = b.newHandle()
	var newest int
	must(fmt.Sscan(b.ok("producer", producer, b.orders(), gateway, "takeover=1")[0], &newest))
	st.holds(orders(0, newest)...)
	b.send(producer, orders(newest, 50)...)
	b.ok("close", producer) // which flushes
	st.holds(orders(0, 50)...)
}

func takeover(s *suite) {
	st := s.server()
	a, b := s.client(st.location), s.client(st.direct())
	first := a.producer(a.orders(), 0, "takeover=1")
	a.expect(a.deliver(first, order(0, "")), "ok")
	handle := b.orders()
	b.expect(b.ask("producer", b.newHandle(), handle, gateway), "error busy")

	// The first producer learns of its successor only when it reconnects.
	st.proxy.cut(faults{refuse: true})
	second := b.producer(handle, 1, "takeover=1")
	st.proxy.set(faults{})
	a.expect(a.deliver(first, order(91, "")), "error fenced")
	a.expect(a.deliver(first, order(92, "")), "error fenced")
	b.expect(b.deliver(second, order(1, "")), "ok")

	// This takeover finds its predecessor connected.
	third := a.producer(a.orders(), 2, "takeover=1")
	b.expect(b.deliver(second, order(93, "")), "error fenced refused")
	a.expect(a.deliver(third, order(2, "")), "ok")
	st.holds(order(0, ""), order(1, ""), order(2, ""))
}

// A producer takes its name over once. If it comes back to find the name in use, it yields.
func singleTakeover(s *suite) {
	st := s.server()
	a, b := s.client(st.location), s.client(st.direct())
	first := a.producer(a.orders(), 0, "takeover=1")
	st.proxy.cut(faults{refuse: true})
	handle, second := b.orders(), b.newHandle()
	s.until("a free name", func() bool { return b.ask("producer", second, handle, gateway).status == "ok" })
	st.proxy.set(faults{})
	a.expect(a.deliver(first, order(91, "")), "error busy")
	b.expect(b.deliver(second, order(0, "")), "ok")
	st.holds(order(0, ""))
}

// A refused retry says nothing about the attempt before it.
func fencedInDoubt(s *suite) {
	st := s.server()
	a, b := s.client(st.location), s.client(st.direct())
	producer := a.producer(a.orders(), 0)
	st.proxy.set(faults{loseResponses: true})
	a.send(producer, order(0, ""))
	st.proxy.awaitLoss()
	st.proxy.cut(faults{refuse: true})
	b.producer(b.orders(), 1, "takeover=1")
	st.proxy.set(faults{})
	a.expect(a.ask("flush", producer), "error fenced unknown")
	st.holds(order(0, ""))
}

// A client gives up when its server stays away, and does not call the stored batch refused.
func outage(s *suite) {
	const timeout = 3 * time.Second
	st := s.server()
	a := s.start()
	// The timeout also applies to these two steps, which a loaded machine can delay.
	s.until("the client connects", func() bool {
		return a.ask("connect", st.location, adminToken, milliseconds(timeout), "").status == "ok"
	})
	handle := a.newHandle()
	s.until("it opens the stream", func() bool { return a.ask("ensure", handle, "orders", orderSchema).status == "ok" })
	st.proxy.set(faults{loseResponses: true})
	a.write(batch("append", handle, order(0, ""))...)
	st.proxy.awaitLoss()
	st.proxy.cut(faults{refuse: true})
	a.expect(a.response(), "error other unknown")
	st.holds(order(0, ""))
}

// A named producer cannot continue once its stream has lost acknowledged batches. Its successor sees what is left.
func lostBatches(s *suite) {
	s.eachSetback(func(st *site, save setback) {
		a := s.client(st.location)
		producer := a.producer(a.orders(), 0)
		a.expect(a.deliver(producer, order(0, "")), "ok")
		goBack := save(st)
		a.expect(a.deliver(producer, order(1, "")), "ok")
		goBack()
		a.expect(a.deliver(producer, order(2, "")), "error")
		st.holds(order(0, ""))
		a.producer(a.orders(), 1, "takeover=1")
	})
}

// A handle follows a set that has grown without its knowledge.
func growingSet(s *suite) {
	st := s.server()
	st.create("set", orderSchema, store.Config{Partitions: 2, Key: "sym", Durability: stream.Os})
	a := s.client(st.location)
	handle := a.open("ensure", "set", orderSchema)
	var all []record
	for n := range 60 {
		all = append(all, order(n, fmt.Sprint("S", n%30)))
	}
	a.append(handle, all[:30]...)
	follower := a.open("scan", handle, "follow=1")
	followed := a.take(follower, 30)
	st.withStream("set", func(ctx context.Context, set *store.Stream) error { return set.Grow(ctx, 3) })
	for _, r := range all[30:] {
		a.append(handle, r)
	}
	followed = append(followed, a.take(follower, 30)...)
	if len(st.stored("set@2", orderSchema)) == 0 {
		s.Fatal("the new partition has no records")
	}
	for _, rows := range [][]record{followed, a.take(a.open("scan", handle), 60)} {
		s.same(unordered(rows, 1), unordered(all, 0))
	}
}

// unordered sorts records, without their first columns.
func unordered(rows []record, skipped int) (sorted []record) {
	for _, r := range rows {
		sorted = append(sorted, r[skipped:])
	}
	slices.SortFunc(sorted, slices.Compare)
	return sorted
}

// keyed returns an order with another's ID.
func keyed(n, id int, sym string) record {
	r := order(n, sym)
	r[2] = fmt.Sprint("A-", id)
	return r
}

func uniqueKeys(s *suite) {
	st := s.server()
	st.add(order(0, "ACME"))
	a := s.client(st.location)
	producer := a.producer(a.orders(), 0, "unique=sym,id")
	a.expect(a.deliver(producer, order(1, "ACME"), keyed(2, 0, "ACME")), "error duplicate refused 1")
	a.expect(a.deliver(producer, order(1, "ACME"), keyed(2, 1, "ACME")), "error duplicate refused 1")
	a.send(producer, order(1, "ACME"), keyed(2, 0, "BOLT"))
	a.expect(a.deliver(producer, keyed(3, 1, "ACME")), "error duplicate refused 0")

	// Only the server knows another writer's key. The batches behind the refused one move up.
	for _, n := range []int{3, 6} {
		st.add(order(n, "ACME"))
		first := a.ask(batch("send", producer, order(n+1, "ACME"), keyed(n+1, n, "ACME"))...)
		a.send(producer, orders(n+1, n+3)...)
		if first.status == "ok" {
			first = a.ask("flush", producer)
		}
		a.expect(first, "error duplicate refused 1")
		a.ok("flush", producer)
		st.proxy.cut(faults{})
	}

	// A retry does not repeat its own keys.
	st.proxy.set(faults{loseResponses: true})
	a.send(producer, order(9, "ACME"))
	st.proxy.awaitLoss()
	st.proxy.cut(faults{})
	a.ok("close", producer)
	st.holds(order(0, "ACME"), order(1, "ACME"), keyed(2, 0, "BOLT"), order(3, "ACME"), order(4, "S0"),
		order(5, "S0"), order(6, "ACME"), order(7, "S0"), order(8, "S0"), order(9, "ACME"))
	a.producer(a.orders(), 7, "takeover=1")
}

func uniqueWindow(s *suite) {
	st := s.server()
	want := []record{order(100, ""), order(1000, "")}
	st.add(want...)
	a := s.client(st.location)
	producer := a.producer(a.orders(), 0, "unique=id", "window=50")
	for _, c := range []struct {
		ts, id  int
		repeats bool
	}{
		{1049, 1000, true}, {1050, 1000, false}, {1099, 1000, true}, {149, 100, true}, {1060, 100, false},
		{900, 100, true},
	} {
		r := keyed(c.ts, c.id, "")
		if c.repeats {
			a.expect(a.deliver(producer, r), "error duplicate refused 0")
			continue
		}
		a.expect(a.deliver(producer, r), "ok")
		want = append(want, r)
	}
	st.holds(want...)
}
