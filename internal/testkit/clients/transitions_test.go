//go:build unix

package clients

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/retention"
	"example.com/ledger/store"
)

// transitions runs each cell of the table in docs/spec/wire.md, with each error that its row names.
func transitions(s *suite) {
	_, section, _ := strings.Cut(string(must(os.ReadFile(root+"/docs/spec/wire.md"))), "### A producer's states")
	section, _, _ = strings.Cut(section, "\n#")
	rows := regexp.MustCompile(`(?m)^\| ([A-Z].*) \| (.*) \| (.*) \|$`).FindAllStringSubmatch(section, -1)
	if len(rows) < 9 {
		s.Fatalf("the table has %d rows", len(rows))
	}
	st := s.server()
	t := &transitionTest{site: st, a: s.client(st.location)}
	t.stream = t.a.orders()
	for _, row := range rows {
		for _, event := range eventsOf(row[1]) {
			for state, next := range row[2:] {
				if next == "does not occur" || (next == "refused" && !s.supports("unique")) {
					continue
				}
				s.Logf("%s (%+v), in doubt %v: %s", row[1], event.reply, state == 1, next)
				t.run(event, state == 1, next)
			}
		}
	}
}

func eventsOf(text string) (events []faults) {
	for _, code := range regexp.MustCompile(`(?:Error|,|or) (\d+)`).FindAllStringSubmatch(text, -1) {
		events = append(events, faults{reply: &protocol.Error{Code: protocol.Code(must(strconv.Atoi(code[1]))),
			Unknown: strings.Contains(text, "Fate 1"), Retry: strings.Contains(text, "retryable")}})
	}
	if events == nil {
		return []faults{{loseResponses: text != "Appended"}}
	}
	return events
}

type transitionTest struct {
	*site
	a      *adapter
	stream string
	runs   int
	want   []record
}

// run brings the first batch of a new producer into a state, and lets an event happen.
func (t *transitionTest) run(event faults, inDoubt bool, next string) {
	t.runs++
	a, first, second := t.a, order(2*t.runs, ""), order(2*t.runs+1, "")
	arguments := []string{t.stream, fmt.Sprintf("%032x", t.runs)}
	if next == "refused" {
		arguments = append(arguments, "unique=id", "window=1")
	}
	producer := a.open("producer", arguments...)
	if inDoubt {
		t.proxy.set(faults{loseResponses: true, loseAppends: next != "stored"})
		a.send(producer, first)
		t.proxy.awaitLoss()
		t.proxy.cut(event)
	} else {
		t.proxy.set(event)
		a.send(producer, first)
	}
	a.write("flush", producer)
	if event.loseResponses {
		t.proxy.awaitLoss()
		t.proxy.cut(faults{})
	}
	r := a.response()
	switch fate := map[string]string{"refused": "refused", "failed": "refused", "unknown": "unknown"}[next]; {
	case fate == "":
		a.expect(r, "ok")
		t.want = append(t.want, first)
	case r.status != "error" || r.words[1] != fate:
		t.Fatalf("got %v, want the fate %s", r, fate)
	}
	switch next {
	case "unknown":
		a.expect(a.deliver(producer, second), "error")
	case "failed":
	default:
		a.expect(a.deliver(producer, second), "ok")
		t.want = append(t.want, second)
	}
	a.ask("close", producer) // it may repeat the failure
	t.holds(t.want...)
}

// The clients that have unique keys are also those that send in the background.
func sendDuringOutage(s *suite) {
	st := s.server()
	a := s.client(st.location)
	producer := a.producer(a.orders(), 0)
	a.expect(a.deliver(producer, order(0, "ACME"), order(1, "BOLT")), "ok")
	for i, sym := range []string{"ACME", "BOLT"} {
		st.proxy.cut(faults{refuse: true})
		st.stored("orders", orderSchema) // which gives the client time to notice
		a.send(producer, order(2+i, sym))
		st.proxy.set(faults{})
		a.ok("flush", producer)
	}
	st.holds(order(0, "ACME"), order(1, "BOLT"), order(2, "ACME"), order(3, "BOLT"))
}

func uniqueInQueue(s *suite) {
	st := s.server()
	a := s.client(st.location)
	options := []string{"unique=sym,id", "window=50", "takeover=1"}
	a.expect(a.deliver(a.producer(a.orders(), 0, options...), order(100, "ACME")), "ok")
	st.withStream("orders", func(ctx context.Context, queue *store.Stream) error {
		must(queue.Seal(ctx))
		_, err := queue.Retain(ctx, retention.Policy{BeforeSeq: 1}, false)
		return err
	})
	st.restart(func() {})
	producer := a.producer(a.orders(), 1, options...)
	a.expect(a.deliver(producer, order(101, "ACME"), keyed(149, 100, "ACME")), "error duplicate refused 1")
	a.expect(a.deliver(producer, order(101, "ACME"), keyed(149, 100, "BOLT"), keyed(150, 100, "ACME")), "ok")
}
