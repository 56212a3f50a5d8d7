//go:build unix

package clients

import (
	"context"
	"fmt"
	"strings"

	"example.com/ledger/store"
)

// In these scenarios a stream goes back, and bob's dictionary code then goes to carol.

func codesOfWriters(s *suite) {
	s.eachSetback(func(st *site, save setback) {
		a := s.client(st.location)
		handle := a.orders()
		producer := a.producer(handle, 0)
		a.expect(a.deliver(producer, order(0, "alice")), "ok")
		goBack := save(st)
		a.append(handle, order(1, "bob"))
		goBack()
		st.add(order(2, "carol"))
		a.append(handle, order(3, "bob"), order(4, "alice"))
		a.expect(a.deliver(producer, order(5, "bob"), order(6, "carol")), "ok")
		st.holds(order(0, "alice"), order(2, "carol"), order(3, "bob"), order(4, "alice"), order(5, "bob"),
			order(6, "carol"))
	})
}

// A batch that was encoded before the stream went back is either given up, or stored with its strings.
func codesInDoubt(s *suite) {
	st := s.server()
	a := s.client(st.location)
	producer := a.producer(a.orders(), 0)
	a.expect(a.deliver(producer, order(0, "alice")), "ok")
	goBack := restore(st)
	st.proxy.set(faults{loseAppends: true})
	a.send(producer, order(1, "bob"))
	st.proxy.awaitLoss()
	st.proxy.cut(faults{refuse: true})
	goBack()
	st.add(order(2, "carol"))
	st.proxy.set(faults{})
	if a.ask("flush", producer).status == "ok" {
		st.holds(order(0, "alice"), order(2, "carol"), order(1, "bob"))
	} else {
		st.holds(order(0, "alice"), order(2, "carol"))
	}
}

// A stream that has lost all batches of a producer does not know it, but has not just forgotten it.
func producerAfterLoss(s *suite) {
	st := s.server()
	st.add(order(0, "alice"))
	a := s.client(st.location)
	producer := a.producer(a.orders(), 0)
	goBack := restore(st)
	a.expect(a.deliver(producer, order(1, "alice")), "ok")
	goBack()
	if r := a.deliver(producer, order(2, "alice")); !strings.Contains(r.String(), "has lost acknowledged batches") {
		s.Fatalf("the producer got %v", r)
	}
	st.holds(order(0, "alice"))
}

func (st *site) addStrings(n int) {
	var texts []string
	for i := range n {
		texts = append(texts, fmt.Sprint("unused", i))
	}
	st.withStream("orders", func(ctx context.Context, stored *store.Stream) error {
		_, err := stored.Intern(ctx, "sym", texts...)
		return err
	})
}

func codesOfReaders(s *suite) {
	s.eachSetback(func(st *site, save setback) {
		a := s.client(st.location)
		handle := a.orders()
		st.add(order(0, "alice"))
		st.addStrings(3000) // so that a client fetches bob's entry by itself
		goBack := save(st)
		st.add(order(1, "bob"))
		all, bobs := a.open("scan", handle, "follow=1"), a.open("scan", handle, "follow=1", `where=sym == "bob"`)
		a.reads(all, 0, order(0, "alice"), order(1, "bob"))
		a.reads(bobs, 1, order(1, "bob"))
		goBack()
		st.add(order(2, "carol"), order(3, "bob"))

		a.expect(a.ask("next", all), "error rewound * 1")
		a.reads(all, 1, order(2, "carol"), order(3, "bob"))
		a.expect(a.ask("next", bobs), "error rewound * 1")
		a.reads(bobs, 2, order(3, "bob"))
		a.scans(handle, order(0, "alice"), order(2, "carol"), order(3, "bob"))
	})
}
