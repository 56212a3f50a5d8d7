package httpapi

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"strings"
	"testing"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/report"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// A running tail reports the number of each record, and how it ended.
type running struct {
	name  string
	lag   int // records that it needs beyond the one that it reports
	seqs  chan int
	ended chan error
	next  int
}

// expect requires the records below end, each once and in order.
func (r *running) expect(f *fleet, end int) {
	f.t.Helper()
	for ; r.next < end-r.lag; r.next++ {
		select {
		case seq := <-r.seqs:
			if seq != r.next {
				f.t.Fatalf("%s: got record %d, want %d", r.name, seq, r.next)
			}
		case err := <-r.ended:
			f.t.Fatalf("%s ended before record %d: %v", r.name, r.next, err)
		}
	}
}

// Begin implements report.Writer.
func (*running) Begin([]report.Column) error { return nil }

// Event implements report.Writer.
func (*running) Event(report.Event) error { return nil }

// Write implements report.Writer for candles of one second, and so of one record.
func (r *running) Write(row *report.Row) error {
	start, err := time.Parse(time.RFC3339Nano, string(row.Cell(0)))
	r.seqs <- int((start.UnixNano() - begin) / int64(time.Second))
	return err
}

func (r *running) scan(steps iter.Seq2[store.Records, error]) error {
	for step, err := range steps {
		if err != nil {
			return err
		}
		for _, at := range step.At {
			r.seqs <- int(step.Segment.SeqAt(int(at)))
		}
	}
	return nil
}

// tails starts one tail of each kind, each with its own client.
func (f *fleet) tails(first, addresses int, bound *time.Duration) (all []*running) {
	f.t.Helper()
	for _, kind := range []string{"scan", "candles", "consume"} {
		if kind == "consume" && addresses == 1 { // commits need the leader's address
			continue
		}
		c := f.dial(first, addresses)
		s, err := c.Store().Open(f.ctx, "trades", store.OpenOptions{MaxStaleness: bound})
		must(f.t, err)
		r := &running{name: fmt.Sprintf("%s-%d-%t", kind, addresses, bound != nil),
			seqs: make(chan int, 64), ended: make(chan error, 1)}
		if kind == "candles" {
			r.lag = 1
		}
		all = append(all, r)
		go func() { r.ended <- f.follow(kind, r, s) }()
	}
	return all
}

func (f *fleet) follow(kind string, r *running, s *store.Stream) error {
	switch kind {
	case "scan":
		return r.scan(s.Scan(f.ctx, store.ScanRequest{Follow: true}))
	case "consume":
		return r.scan(s.Consume(f.ctx, r.name, store.ConsumeOptions{}))
	}
	request := report.Request{Name: "candles", Args: report.Args{"every": "1s", "follow": "1"}}
	return s.QueryWith(f.ctx, request, r, store.QueryOptions{})
}

func expectAll(f *fleet, tails []*running, end int) {
	f.t.Helper()
	for _, r := range tails {
		r.expect(f, end)
	}
}

func awaitLine(t *testing.T, lines *bufio.Scanner, part string) {
	t.Helper()
	for lines.Scan() {
		if strings.Contains(lines.Text(), part) {
			return
		}
	}
	t.Fatalf("the response ended without %q: %v", part, lines.Err())
}

func TestTailsLeaveCutOffNode(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	f := newFleet(t, 3)
	victim, others, bound := f.nodes[2], f.dial(0, 2), new(time.Second)
	f.put(others, 0)
	f.put(others, 1)
	moving, alone := append(f.tails(2, 3, nil), f.tails(2, 3, bound)...), f.tails(2, 1, bound)
	expectAll(f, append(alone, moving...), 2)
	events := bufio.NewScanner(victim.do(http.MethodGet, tradesPath+"/tail", "").Body)
	bounded := bufio.NewScanner(victim.do(http.MethodGet, tradesPath+"/tail?max_staleness=1s", "").Body)
	lines := victim.do(http.MethodGet, tradesPath+"/records?follow=1&format=jsonl&max_staleness=1s", "")

	victim.peers.setShut(true)
	f.put(others, 2)
	f.put(others, 3)
	together(func() { expectAll(f, moving, 4) },
		func() { victim.awaitStatus(pathReady, http.StatusServiceUnavailable) })
	for _, r := range alone {
		if err := <-r.ended; !errors.Is(err, wire.ErrStale) {
			t.Errorf("%s ended with %v", r.name, err)
		}
	}
	awaitLine(t, bounded, `"code":"stale"`)
	if _, err := io.ReadAll(lines.Body); !errors.Is(err, io.ErrUnexpectedEOF) || lines.StatusCode != http.StatusOK {
		t.Errorf("follow=1 with a bound: %s, %v", lines.Status, err)
	}
	awaitLine(t, events, "event: stale")
	victim.awaitStatus(pathHealth, http.StatusOK)

	victim.peers.setShut(false)
	awaitLine(t, events, `"next":"4"`)
	victim.awaitStatus(pathReady, http.StatusOK)
}

func TestTailsOutliveLostQuorum(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	f := newFleet(t, 3)
	writer := f.dial(0, 3)
	f.put(writer, 0)
	f.put(writer, 1)
	tails := append(f.tails(0, 3, nil), f.tails(0, 3, new(time.Second))...)
	expectAll(f, tails, 2)
	late, err := f.dial(0, 3).Store().Open(f.ctx, "trades", store.OpenOptions{})
	must(t, err)
	must(t, f.nodes[2].node.Barrier(f.ctx))

	for i, n := range f.nodes {
		n.peers.setShut(true)
		n.clients.setShut(i < 2)
	}
	f.nodes[0].awaitStatus(pathLeader, http.StatusServiceUnavailable)
	checks := []func(){func() {
		f.nodes[2].refused(http.StatusServiceUnavailable, "stale", http.MethodGet, tradesPath+"/consumers/c", "")
	}}
	for _, n := range f.nodes {
		checks = append(checks, func() {
			n.awaitStatus(pathReady, http.StatusServiceUnavailable)
			n.awaitStatus(pathLeader, http.StatusServiceUnavailable)
		})
	}
	together(checks...)
	for step, err := range late.Scan(f.ctx, store.ScanRequest{Follow: true}) {
		if err != nil || step.Segment.SeqAt(0) != 0 {
			t.Fatalf("a tail at the lone survivor got %d records, %v", step.Len(), err)
		}
		break
	}
	if list := f.nodes[2].get(pathAPI + "/streams"); !strings.Contains(list, `"trades"`) {
		t.Errorf("the lone survivor lists %s", list)
	}

	for _, n := range f.nodes {
		n.peers.setShut(false)
		n.clients.setShut(false)
	}
	f.put(writer, 2)
	f.put(writer, 3)
	expectAll(f, tails, 4)
}

func TestEmptyNodeDoesNotDenyStreams(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	f := newFleet(t, 1)
	peers := newGate(t)
	peers.setShut(true)
	empty := f.add(peers, true)
	together(func() { askEmptyNode(t, f, empty) },
		func() { empty.awaitStatus(pathReady, http.StatusServiceUnavailable) })

	peers.setShut(false)
	empty.awaitStatus(pathReady, http.StatusOK)
	empty.awaitStatus(pathLeader, http.StatusServiceUnavailable)
	f.nodes[0].awaitStatus(pathLeader, http.StatusOK)
	empty.refused(http.StatusNotFound, "not_found", http.MethodGet, pathAPI+"/streams/none", "")

	const path = tradesPath + "/records?raw=0"
	p := empty.refused(http.StatusMisdirectedRequest, "not_leader", http.MethodPost, path, oneTrade,
		"Content-Type", typeCSV)
	header := empty.do(http.MethodPost, path, oneTrade, "Content-Type", typeCSV).Header
	if p.Leader != "https://node1" || p.LeaderAddress != f.nodes[0].clients.Addr().String() ||
		header.Get("Ledger-Leader") != p.Leader || header.Get("Location") != p.Leader+path {
		t.Errorf("a follower's refusal: %+v, %v", p, header)
	}

	must(t, empty.node.Close())
	empty.awaitStatus(pathReady, http.StatusServiceUnavailable)
}

// askEmptyNode sends its requests at once, because each waits for a quorum.
func askEmptyNode(t *testing.T, f *fleet, empty *fleetNode) {
	t.Helper()
	results, count := make(chan error), 0
	ask := func(want error, request func() error) {
		count++
		go func() {
			if err := request(); !errors.Is(err, want) {
				results <- fmt.Errorf("got %w, want %w", err, want)
				return
			}
			results <- nil
		}()
	}
	for _, path := range []string{"", "/trades", "/trades/records", "/trades/tail", "/trades@0/query?select=count()"} {
		ask(nil, func() error {
			res := empty.do(http.MethodGet, pathAPI+"/streams"+path, "")
			if res.StatusCode != http.StatusServiceUnavailable || res.Header.Get("Retry-After") == "" {
				return fmt.Errorf("%s: %s", path, res.Status)
			}
			return nil
		})
	}
	for addresses, want := range map[int]error{1: wire.ErrStale, 2: nil} {
		for _, request := range []func(*client.Client) error{
			func(c *client.Client) error {
				_, err := c.Store().Open(f.ctx, "trades", store.OpenOptions{})
				return err
			},
			func(c *client.Client) error { return hasTrades(c.Store().List(f.ctx)) },
		} {
			c := f.dial(1, addresses)
			ask(want, func() error { return request(c) })
		}
	}
	for range count {
		if err := <-results; err != nil {
			t.Error(err)
		}
	}
}

func hasTrades(names []string, err error) error {
	if err == nil && len(names) != 1 {
		return stream.ErrNotFound
	}
	return err
}
