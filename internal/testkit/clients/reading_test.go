//go:build unix

package clients

import (
	"context"
	"encoding/json"
	"fmt"
	"os"

	"example.com/ledger/retention"
	"example.com/ledger/store"
)

// longScan needs several grants, and continues after a broken and after a corrupt frame.
func longScan(s *suite) {
	const records = 50_000 // of 56 bytes
	st := s.server()
	all := orders(0, records)
	for i := range all {
		all[i][3] = fmt.Sprint("S", i%3000) // more strings than a brief dictionary has
	}
	st.add(all...)
	a := s.client(st.location)
	handle := a.orders()
	st.proxy.set(faults{corruptAfter: 200_000})
	reader := a.open("scan", handle, "from=0")
	rows := a.take(reader, 1)
	st.add(order(records, "")) // which the scan must not include when it continues
	st.proxy.cut(faults{cutAfter: 100_000})
	s.same(append(rows, a.take(reader, records-len(rows))...), numbered(0, all))
	a.ends(reader)
}

// A cursor is the same text for all clients.
func cursors(s *suite) {
	st := s.server()
	st.add(orders(0, 5)...)
	a := s.client(st.location)
	handle := a.orders()
	reader := a.open("scan", handle, "from=2")
	a.reads(reader, 2, orders(2, 5)...)
	text := a.ok("cursor", reader)[0]
	var cursor store.Cursor
	s.check(json.Unmarshal([]byte(text), &cursor))
	st.withStream("orders", func(ctx context.Context, stored *store.Stream) error {
		var want store.Cursor
		for step, _ := range stored.Scan(ctx, store.ScanRequest{}) {
			want = step.Cursor
		}
		if len(cursor) != 1 || cursor[0] != want[0] {
			s.Errorf("the cursor is %s, want %+v", text, want)
		}
		return nil
	})

	st.add(orders(5, 8)...)
	a.ends(a.open("scan", handle, "cursor="+text)) // its range has ended
	a.reads(a.open("scan", handle, "follow=1", "cursor="+string(must(json.Marshal(cursor)))), 5, orders(5, 8)...)

	other := a.open("ensure", "other", orderSchema)
	a.expect(a.firstStep("scan", other, "follow=1", "cursor="+text), "error changed")
}

// firstStep starts a reader and reads. A client may report a failure from either call.
func (a *adapter) firstStep(command, stream string, options ...string) response {
	a.Helper()
	reader := a.newHandle()
	r := a.ask(append([]string{command, reader, stream}, options...)...)
	if r.status != "ok" {
		return r
	}
	return a.ask("next", reader)
}

// A saved cursor notices that its records were replaced, even though the stream has grown past it.
func rewinds(s *suite) {
	s.eachSetback(func(st *site, save setback) {
		a := s.client(st.location)
		handle := a.orders()
		st.add(orders(0, 3)...)
		follower := a.open("scan", handle, "follow=1")
		a.reads(follower, 0, orders(0, 3)...)
		kept := a.ok("cursor", follower)[0]
		goBack := save(st)
		st.add(orders(3, 5)...)
		a.reads(follower, 3, orders(3, 5)...)
		lost := a.ok("cursor", follower)[0]
		a.ok("close", follower)
		goBack()
		st.add(orders(13, 20)...)

		follower = a.open("scan", handle, "follow=1", "cursor="+kept)
		a.reads(follower, 3, orders(13, 20)...)
		kept = a.ok("cursor", follower)[0]
		resumed := a.open("scan", handle, "follow=1", "cursor="+lost)
		a.expect(a.ask("next", resumed), "error rewound * 3")
		a.reads(resumed, 3, orders(13, 20)...)

		// The new history is not taken for another rewind.
		st.proxy.cut(faults{})
		st.add(order(20, ""))
		a.reads(resumed, 10, order(20, ""))
		a.reads(a.open("scan", handle, "follow=1", "cursor="+kept), 10, order(20, ""))
	})
}

func retentionGap(s *suite) {
	st := s.server()
	st.add(orders(0, 10)...)
	st.withStream("orders", func(ctx context.Context, stored *store.Stream) error {
		must(stored.Seal(ctx))
		st.add(orders(10, 15)...)
		must(stored.Retain(ctx, retention.Policy{BeforeSeq: 10}, false))
		return must(stored.Consumer(ctx, "late")).Reset(ctx, 4)
	})
	a := s.client(st.location)
	handle := a.orders()
	a.reads(a.open("scan", handle), 10, orders(10, 15)...) // it did not ask for the dropped records
	readers := []string{a.open("scan", handle, "from=4")}
	if s.supports("consumers") {
		readers = append(readers, a.open("consume", handle, "late"))
		a.reads(a.open("consume", handle, "new"), 10, orders(10, 15)...)
	}
	for _, reader := range readers {
		a.expect(a.ask("next", reader), "error gap * 4 10")
		a.reads(reader, 10, orders(10, 15)...)
	}
}

// An ID stays one value, whatever it holds.
func find(s *suite) {
	st := s.server()
	all := orders(0, 6)
	all[1][2], all[2][2], all[4][2] = `a'b"c`, `'] || n in ['1`, "A-3"
	st.add(all...)
	a := s.client(st.location)
	handle := a.orders()
	rows := numbered(0, all)
	for _, c := range []struct {
		field string
		ids   []string
		want  []record
	}{
		{"id", []string{"A-3"}, rows[3:5]},
		{"id", []string{all[2][2], all[1][2], "none"}, rows[1:3]},
		{"id", []string{"A-"}, nil},
	} {
		a.write(append([]string{"find", handle, c.field}, c.ids...)...)
		s.same(a.succeeded().rows, c.want)
	}
	if os.Getenv(serverVariable) == "" { // a server before release 7 refuses it
		unknownString(s, a, handle, rows)
	}
}

func query(s *suite) {
	st := s.server()
	st.add(order(1, "ACME"), order(2, "BOLT"), order(4, "ACME"), order(5, "ACME"))
	a := s.client(st.location)
	handle := a.orders()
	st.proxy.set(faults{cutAfter: 1})
	a.write("query", handle, "query", "select=count(), sum(px)", "by=sym")
	s.same(a.succeeded().rows, []record{{"ACME", "3", "10.75"}, {"BOLT", "1", "2.25"}})
	a.expect(a.ask("query", handle, "query", "select=sum(nothing)"), "error")
}

func netRecords(s *suite) {
	const correct, bust = "256", "512"
	a := s.client(s.server().location)
	handle := a.open("ensure", "trades", tradeSchema)
	a.append(handle,
		record{"1", "1", "ACME", "0", "10.00", "5", "0"},
		record{"2", "2", "ACME", "0", "11.00", "6", "0"},
		record{"3", "3", "ACME", "0", "12.00", "7", "0"},
		record{"4", "1", "ACME", "0", "10.00", "5", bust},
		record{"5", "2", "ACME", "0", "11.50", "6", correct})
	reader := a.open("scan", handle, "net=1")
	var got []record
	for _, r := range a.take(reader, 2) {
		got = append(got, record{r[0], r[5]})
	}
	s.same(got, []record{{"1", "11.50"}, {"2", "12.00"}})
	a.ends(reader)
}

// unknownString reads a stream whose rows all have the symbol S0.
func unknownString(s *suite, a *adapter, handle string, rows []record) {
	a.ends(a.open("scan", handle, "where=sym == 'new'"))
	a.write("find", handle, "sym", "new", "S0")
	s.same(a.succeeded().rows, rows)
	if s.supports("queries") {
		a.write("query", handle, "query", "by=sym", "where=sym == 'new'")
		s.same(a.succeeded().rows, nil)
	}
}
