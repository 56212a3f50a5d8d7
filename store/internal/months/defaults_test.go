package months

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/ledger/report"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// expectWaiting seals a stream, and expects that retention drops nothing, with some text in its error.
func (s *site) expectWaiting(name, text string) {
	s.t.Helper()
	must(s.stream(name).Seal(s.t.Context()))
	dropped, err := s.stream(name).Retain(s.t.Context(), retention.Policy{MaxBytes: 1}, false)
	if err == nil || !strings.Contains(err.Error(), text) || !strings.Contains(err.Error(), "no record is dropped") {
		s.t.Fatalf("retention of %s gives %v and %v, want an error with %q", name, dropped, err, text)
	}
}

func TestFillsWithoutAnAccountKeepTheirPositions(t *testing.T) {
	type own struct {
		Time    time.Time `ledger:"ts"`
		Sym     string    `ledger:"sym,dict"`
		Side    shapes.Side
		Px, Qty int64
	}
	s := newSite(t, true)
	must(store.Ensure[own](t.Context(), s.db, "fills", store.Config{Capacity: capacity}))
	appendTo(s, "fills", []own{{on(12), "ACME", shapes.Buy, 10, 100}})
	s.dropAll("fills")
	appendTo(s, "fills", []own{{on(13), "ACME", shapes.Sell, 12, 30}})
	s.expect(positions(nil), "0,ACME,70,700,60")
}

func TestFeesAreKeptByDefault(t *testing.T) {
	for fees, paid := range map[string]int64{"fee": 5, "+fee": -5, "-fee": -5} {
		whole, pruned := newSite(t, false), newSite(t, true)
		for _, s := range []*site{whole, pruned} {
			must(store.Ensure[fill](t.Context(), s.db, "fills", store.Config{Capacity: capacity}))
			appendTo(s, "fills", []fill{{on(12), "alice", "ACME", shapes.Buy, 10, 100, paid}})
			if s.drops {
				s.dropAll("fills")
			}
			appendTo(s, "fills", []fill{{on(13), "alice", "ACME", shapes.Sell, 12, 30, -1}})
		}
		for _, method := range []string{"fifo", "average"} {
			q := positions(report.Args{"fees": fees, "method": method})
			pruned.expect(q, rowsOf(whole.ask(q))...)
		}
	}
}

func TestFirstDropWaitsForAnAnswer(t *testing.T) {
	type ofUser struct {
		Time    time.Time `ledger:"ts"`
		User    string    `ledger:"user_id,dict"`
		Sym     string    `ledger:"sym,dict"`
		Side    shapes.Side
		Px, Qty int64
	}
	answers := map[string]stream.Change{
		"alice,ACME,100": {Meanings: &schema.Meanings{Roles: map[string]string{"account": "user_id"}}},
		"":               {NoState: true},
	}
	for want, answer := range answers {
		s := newSite(t, true)
		must(store.Ensure[ofUser](t.Context(), s.db, "fills", store.Config{Capacity: capacity}))
		appendTo(s, "fills", []ofUser{{on(12), "alice", "ACME", shapes.Buy, 10, 100}})
		s.expectWaiting("fills", "user_id")
		if answer.Meanings != nil {
			answer.Meanings.Values = s.stream("fills").Versions().Meanings().Clone().Values
		}
		must(s.stream("fills").Alter(t.Context(), answer))
		s.open(s.dir)
		s.dropAll("fills")
		if want != "" {
			s.expect(positions(nil), want)
		}
	}
}

func TestNewcomersHaveNoRowAfterADrop(t *testing.T) {
	s := withFills(t)
	s.dropAll("fills")
	s.expect(positions(report.Args{"account": "zoe"}))
	s.expect(positions(report.Args{"account": "alice", "symbol": "BOLT"}))
}

// A program that opens the stream with package stream cannot carry the state, so its policy must wait.
func TestAPolicyBeginsTheState(t *testing.T) {
	policy := retention.Policy{MaxAge: 100_000 * time.Hour}
	for _, isAtCreation := range []bool{true, false} {
		s, c := newSite(t, true), store.Config{Capacity: capacity}
		if isAtCreation {
			c.Retention = policy
		}
		must(store.Ensure[fill](t.Context(), s.db, "fills", c))
		appendTo(s, "fills", []fill{{on(12), "alice", "ACME", shapes.Buy, 10, 100, 5}})
		if !isAtCreation {
			must(s.stream("fills").Alter(t.Context(), stream.Change{Retention: &policy}))
		}
		must(s.stream("fills").Seal(t.Context()))
		s.open(s.dir)
		plain := must(stream.Open(filepath.Join(s.dir, "fills"), stream.OpenOptions{}))
		if dropped, err := plain.Retain(retention.Policy{MaxBytes: 1}, false); !errors.Is(err, errors.ErrUnsupported) {
			t.Errorf("a writer without the state drops %v: %v", dropped, err)
		}
		s.check(plain.Close())
		s.dropAll("fills")
		s.expect(positions(nil), "alice,ACME,100")
	}
}

func TestRequestsWaitForTheirFills(t *testing.T) {
	s := newSite(t, false)
	new(exchange).create(s, store.Config{Capacity: capacity})
	appendTo(s, "requests", []request{{on(12), shapes.Limit, 1, "alice", "ACME", shapes.Buy, 1000, 100}})
	appendTo(s, "trades", []trade{{on(12), 1, 0, "ACME", 1000, 30, "alice", "bob", 1, 2}})
	s.expectWaiting("requests", "--keep")
	open := question{"requests", "orders", report.Args{"fills": "trades", "open": "true"}}
	want := rowsOf(s.ask(open))

	must(s.stream("requests").LiveWith(t.Context(), store.LiveOptions{Fills: s.stream("trades")}))
	s.dropAll("requests")
	s.dropAll("trades")
	s.expect(open, want...)
	if len(want) != 1 {
		t.Errorf("the open orders are %q", want)
	}
}
