package server

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

type laneOrder struct {
	TS      time.Time
	ID      string `ledger:"id,char8"`
	Number  uint64
	Account string `ledger:"account,dict"`
}

func laneOrders(id string, number uint64) []laneOrder {
	return []laneOrder{{time.Now(), id, number, "desk"}}
}

// occupy takes all slots of a lane until the test ends.
func occupy(t *testing.T, j *jobs) {
	for i := range j.limit {
		_, release, err := j.acquire(bounded(t), string(rune('A'+i)), false)
		check(t, err)
		t.Cleanup(release)
	}
}

// The analyst has the producer's token and connection, and no scan of his ever gets a second slot.
func TestLookupsPassWaitingScans(t *testing.T) {
	atEachSite(t, func(t *testing.T, s *site) {
		ctx, db, registry := bounded(t), s.dial("ops").Store(), s.server.registry
		orders, err := store.Ensure[laneOrder](ctx, db, "orders", store.Config{})
		check(t, err)
		history := make([]laneOrder, 2*lookupRecords) // so that a lookup takes one of the connection's pages
		for i := range history {
			history[i] = laneOrders("", 0)[0]
		}
		_, err = orders.Append(ctx, history)
		check(t, err)

		occupy(t, registry.scans)
		s.server.mu.Lock()
		for c := range s.server.conns {
			for range pagesMax {
				c.pages <- struct{}{}
			}
		}
		s.server.mu.Unlock()
		conditions := []string{"", `account in ["desk"]`, "number == 1", `id in ["A"] || number in [1]`}
		analysis, stop := context.WithCancel(ctx)
		var analysts sync.WaitGroup
		defer analysts.Wait()
		defer stop()
		for _, where := range conditions {
			analysts.Go(func() {
				for _, _ = range orders.Scan(analysis, store.ScanRequest{Where: where}) {
					break
				}
			})
		}
		poll.Until(t, "the scans wait", func() bool { return registry.Activity().ScansWaiting == len(conditions) })

		number := uint64(0)
		for _, o := range []store.ProducerOptions{
			{Unique: "id", Window: time.Hour}, {Unique: "id"}, {Unique: "account,id"},
			{Unique: "number", Window: time.Hour}, {Unique: "number"},
		} {
			number++
			produceAndRestart(t, db, o, laneOrders(`"]'`+string(rune('A'+number)), number))
		}
		if got := registry.Activity().ScansWaiting; got != len(conditions) {
			t.Errorf("%d scans wait, want %d", got, len(conditions))
		}
	})
}

// produceAndRestart stores an order, and repeats it before and after a restart.
func produceAndRestart(t *testing.T, db *store.Store, o store.ProducerOptions, order []laneOrder) {
	ctx := bounded(t)
	for run := range 2 {
		orders, err := store.Ensure[laneOrder](ctx, db, "orders", store.Config{})
		check(t, err)
		p, err := orders.OpenProducer(ctx, "gateway", o)
		check(t, err)
		if run == 0 {
			_, err = p.Append(ctx, order)
			check(t, err)
		}
		_, err = p.Append(ctx, order)
		wantError(t, "a repeat", err, store.ErrDuplicate)
		last, err := p.Last(ctx)
		check(t, err)
		found, err := orders.Find(ctx, "id", order[0].ID)
		check(t, err)
		if len(last) != 1 || last[0].ID != order[0].ID || len(found) != 1 {
			t.Errorf("%+v: the last record is %v, and Find gives %v", o, last, found)
		}
		check(t, p.Close())
	}
}

// A condition on a field for IDs can select a whole stream, as one on a symbol of fixed width does.
func TestLargeScanLeavesTheLane(t *testing.T) {
	atEachSite(t, func(t *testing.T, s *site) {
		ctx, db, registry := bounded(t), s.dial("ops").Store(), s.server.registry
		orders, err := store.Ensure[laneOrder](ctx, db, "orders", store.Config{})
		check(t, err)
		history := slices.Repeat(laneOrders("ACME", 0), lookupRecords)
		const batches = 25 // several pages
		for range batches {
			_, err = orders.Append(ctx, history)
			check(t, err)
		}
		_, err = orders.Append(ctx, laneOrders("A-1", 7))
		check(t, err)

		occupy(t, registry.scans)
		analysis, stop := context.WithCancel(ctx)
		var analysts sync.WaitGroup
		defer analysts.Wait()
		defer stop()
		for n := 1; n <= pagesMax; n++ {
			analysts.Go(func() {
				for _, err := range orders.Scan(analysis, store.ScanRequest{Where: `id == "ACME"`}) {
					if err != nil {
						return
					}
				}
			})
			poll.Until(t, "the scan waits among the others", func() bool { return registry.Activity().ScansWaiting == n })
		}
		for field, id := range map[string]string{"id": "A-1", "number": "7"} {
			found, err := orders.Find(ctx, field, id)
			check(t, err)
			if len(found) != 1 {
				t.Errorf("Find by %s gives %v", field, found)
			}
		}
	})
}

func TestFormsOfLookups(t *testing.T) {
	s, err := schema.New(schema.Nanosecond, schema.Field{Name: "id", Kind: schema.UUID},
		schema.Field{Name: "n", Kind: schema.U64})
	check(t, err)
	type scan = store.ScanRequest
	since, from := new(int64), new(stream.Seq)
	for _, c := range []struct {
		r    scan
		want bool
	}{
		{scan{Where: `id in ['a\',"]'",x'5d']`}, true},
		{scan{Where: ` id in  ['a'] `}, true},
		{scan{Where: `id=="a"`}, true},
		{scan{Where: "n in [1,-2.5]", Since: since}, true},
		{scan{Where: "n > 1", From: from, To: new(stream.Seq(lookupRecords))}, true},
		{scan{Last: new(uint64(1))}, true},
		{scan{Reverse: true, Since: since, Limit: 1 << 20}, true},
		{scan{Where: "n != 0", Limit: 1}, true},
		{scan{Where: "n != 0"}, false},
		{scan{}, false},
		{scan{Limit: lookupRecords + 1}, false},
		{scan{From: from, To: new(stream.Seq(lookupRecords + 1))}, false},
		{scan{Where: "n > 1", Limit: 1}, false},
		{scan{Where: "n in [1]"}, true},
		{scan{Where: "n == 1"}, false},
		{scan{Reverse: true, Since: since, Limit: 1 << 30}, false},
		{scan{Where: `id == "a"`, Last: new(uint64(lookupRecords + 1))}, false},
		{scan{Where: "n in ['a']", Since: since}, false},
		{scan{Where: `id == "a" || n == 1`}, false},
		{scan{Where: `id == "a"`, Follow: true}, false},
		{scan{Where: `id == "a"`, Amendments: store.AmendmentsApply}, false},
	} {
		if got := isLookup(c.r, s, true); got != c.want {
			t.Errorf("%+v: got %v", c.r, got)
		}
	}
}

func TestLookupsAreBounded(t *testing.T) {
	s := startSite(t, newRoot(t, "a"), false)
	s.grant("analyst read *")
	registry := s.server.registry
	occupy(t, registry.lookups)
	ctx, stop := context.WithCancel(bounded(t))
	var waiting sync.WaitGroup
	defer waiting.Wait()
	defer stop()
	first := func(db *store.Store) error {
		a, err := db.Open(ctx, "a", store.OpenOptions{})
		if err == nil {
			_, err = a.Get(ctx, 0)
		}
		return err
	}
	ops, _ := s.access.Token("ops")
	for range lookupsWaiting {
		waiting.Go(func() { _ = first(registry.Store(ops)) }) // it is canceled
	}
	poll.Until(t, "the lookups wait", func() bool { return registry.Activity().LookupsWaiting == lookupsWaiting })
	wantError(t, "one more lookup", first(registry.Store(ops)), ErrScanQueue)
	check(t, first(s.dial("analyst").Store())) // who cannot append has no place in the lane
}
