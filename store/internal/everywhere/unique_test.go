package everywhere

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/ledger/internal/engine/migrate"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/restoring"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

// A rawOrder has any bytes as its ID. Batch tells which batch has stored it.
type rawOrder struct {
	TS      int64
	ID      [8]byte `ledger:"id,char8"`
	Account uint32
	Batch   int64
}

type orderKey struct {
	account uint32
	id      [8]byte
}

func (o rawOrder) key() orderKey { return orderKey{o.Account, o.ID} }

// rawID returns different IDs for different numbers. Some are not text, and some read like the escapes of others.
func rawID(n int) (id [8]byte) {
	copy(id[:], fmt.Sprintf([]string{"A%d", "\xdc%d", `\xdc%d`, "\x00'\"%d"}[n%4], n/4))
	return id
}

func rawOrders(ts int64, ids ...int) (batch []rawOrder) {
	for _, n := range ids {
		batch = append(batch, rawOrder{TS: ts, ID: rawID(n)})
	}
	return batch
}

func (s *producerSite) orders(db *store.Store, name string, c store.Config) store.Typed[rawOrder] {
	c.Capacity = 64
	return must(store.Ensure[rawOrder](s.ctx, db, name, c))
}

// gateway returns a producer with a connection of its own. In a directory, all share one writer.
func (s *producerSite) gateway(name, producer string, o store.ProducerOptions) *store.Producer[rawOrder] {
	db := s.db
	if s.kind != "directory" {
		db = s.connect()
	}
	orders := must(store.BindByName[rawOrder](must(db.Open(s.ctx, name, store.OpenOptions{}))))
	return must(orders.OpenProducer(s.ctx, producer, o))
}

func (s *producerSite) storedOrders(name string) (all []rawOrder) {
	opened := must(s.db.Open(s.ctx, name, store.OpenOptions{MaxStaleness: new(time.Duration)}))
	for orders, err := range must(store.BindByName[rawOrder](opened)).Scan(s.ctx, store.ScanRequest{}) {
		check(s.T, err)
		all = append(all, orders...)
	}
	return all
}

// disturb breaks the connections, restarts the server or changes the leader.
func (s *producerSite) disturb(step int) {
	switch {
	case step%2 == 0:
		s.breakConnections()
	case s.kind == "server":
		s.restart()
	case s.kind == "three nodes":
		for _, n := range s.nodes {
			if n.node.Leader().Here {
				_ = n.node.Transfer(s.ctx, 0) // an election may have come first
				return
			}
		}
	}
}

// A sentBatch is a batch and its outcome.
type sentBatch struct {
	orders  []rawOrder
	pending *store.Pending
	err     error
}

// race sends batches without waiting for them. The keys of all producers come from the same rising range.
func (s *producerSite) race(p *store.Producer[rawOrder], seed int, steps *atomic.Int64, tick func()) []sentBatch {
	random := rand.New(rand.NewPCG(82, uint64(seed)))
	sent := make([]sentBatch, longtest.Short(60, 200))
	for i := range sent {
		step, b := steps.Add(1), &sent[i]
		for range 1 + random.IntN(2) {
			b.orders = append(b.orders, rawOrder{TS: step, ID: rawID(int(step) + random.IntN(6)),
				Account: random.Uint32N(2), Batch: step})
		}
		b.pending, b.err = p.Send(s.ctx, b.orders)
		tick()
	}
	for i := range sent {
		if b := &sent[i]; b.err == nil {
			_, b.err = b.pending.Wait(s.ctx)
		}
	}
	return sent
}

// Whatever the order of the appends, no key is stored twice, exactly the accepted batches are stored, and each refusal
// names a key that is stored or that is twice in its batch.
func TestUniqueWithConcurrentProducers(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		s.orders(s.db, "plain", store.Config{})
		s.raceOn("plain", store.ProducerOptions{Unique: "account,id", Window: time.Hour})
		if s.kind != "three nodes" {
			s.orders(s.db, "whole", store.Config{Durability: map[string]stream.Durability{"server": stream.Os}[s.kind]})
			s.raceOn("whole", store.ProducerOptions{Unique: "account,id"})
		}
	}, "directory", "server", "three nodes")
}

func (s *producerSite) raceOn(name string, o store.ProducerOptions) {
	var steps atomic.Int64
	var sending sync.WaitGroup
	producers, sent := make([]*store.Producer[rawOrder], 3), make([][]sentBatch, 3)
	for i := range producers {
		producers[i] = s.gateway(name, fmt.Sprint("gateway", i), o)
	}
	for i, p := range producers {
		ticks := 0
		sending.Go(func() {
			sent[i] = s.race(p, i, &steps, func() {
				if ticks++; i == 0 && ticks%25 == 0 {
					s.disturb(ticks / 25)
				}
			})
		})
	}
	sending.Wait()
	keys, records := map[orderKey]bool{}, map[int64]int{}
	for _, order := range s.storedOrders(name) {
		if keys[order.key()] {
			s.Errorf("%s has %+v twice", name, order)
		}
		keys[order.key()] = true
		records[order.Batch]++
	}
	for i, p := range producers {
		check(s.T, p.Close())
		accepted := s.checkOutcomes(sent[i], keys, records)
		if newest := s.gateway(name, fmt.Sprint("gateway", i), o).Newest(); newest != accepted {
			s.Errorf("gateway %d: Newest is %d, and %d batches were accepted", i, newest, accepted)
		}
	}
	if len(records) == 0 || len(records) == int(steps.Load()) {
		s.Errorf("%d of %d batches are stored, so the test shows nothing", len(records), steps.Load())
	}
}

func (s *producerSite) checkOutcomes(sent []sentBatch, keys map[orderKey]bool, records map[int64]int) (accepted uint64) {
	for _, b := range sent {
		want := 0
		if b.err == nil {
			want = len(b.orders)
			accepted++
		} else if e, ok := errors.AsType[*store.DuplicateError](b.err); ok {
			order := b.orders[e.Record]
			twice := e.Record == 1 && b.orders[0].key() == order.key()
			named := e.ID == string(bytes.TrimRight(order.ID[:], "\x00")) && e.Scope == fmt.Sprint(order.Account)
			if !named || (!twice && !keys[order.key()]) {
				s.Errorf("%+v was refused with %#v", b.orders, e)
			}
		} else {
			s.Fatal(b.err)
		}
		if got := records[b.orders[0].Batch]; got != want {
			s.Errorf("%+v, %v: %d records are stored", b.orders, b.err, got)
		}
	}
	return accepted
}

// Producers with different windows take turns with a writer that checks nothing. The times sometimes go back.
func TestUniqueProducersAgainstModel(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		orders, random := s.orders(s.db, "s", store.Config{}), rand.New(rand.NewPCG(82, 6))
		windows, producers := []int64{40, 40, 150, 0}, make([]*store.Producer[rawOrder], 4)
		used := map[int]int64{}
		for step := range longtest.Short(120, 400) {
			ts, id := int64(1000+3*step-90*(random.IntN(8)/7)), random.IntN(24)+step/10
			who := random.IntN(len(producers) + 1)
			if step%37 == 36 {
				s.disturb(step / 37)
			}
			if who == len(producers) {
				must(orders.Append(s.ctx, rawOrders(ts, id)))
				used[id] = max(used[id], ts)
				continue
			}
			if producers[who] == nil {
				o := store.ProducerOptions{Unique: "id", Window: time.Duration(windows[who]), Takeover: true}
				producers[who] = must(orders.OpenProducer(s.ctx, fmt.Sprint(who), o))
			}
			_, err := producers[who].Append(s.ctx, rawOrders(ts, id))
			repeated := used[id] != 0 && (windows[who] == 0 || used[id] > ts-windows[who])
			if repeated != errors.Is(err, store.ErrDuplicate) || (err != nil && !repeated) {
				s.Fatalf("step %d: producer %d, key %d at %d, last used at %d: %v", step, who, id, ts, used[id], err)
			}
			if !repeated {
				used[id] = max(used[id], ts)
			}
			if random.IntN(12) == 0 {
				check(s.T, producers[who].Close())
				producers[who] = nil
			}
		}
	}, "directory", "server", "three nodes")
}

// fillAndRetain stores the keys 0 to 199 at the times 1000 to 1199, and deletes at least the first 64.
func (s *producerSite) fillAndRetain(orders store.Typed[rawOrder], p *store.Producer[rawOrder]) (gone int64) {
	for n := 0; n < 200; n += 20 {
		var batch []rawOrder
		for i := n; i < n+20; i++ {
			batch = append(batch, rawOrders(int64(1000+i), i)...)
		}
		must(p.Append(s.ctx, batch))
	}
	must(orders.Stream().Seal(s.ctx))
	dropped := must(orders.Stream().Retain(s.ctx, retention.Policy{KeepRecords: 64}, false))[0]
	return dropped[len(dropped)-1].MaxTime
}

func TestUniqueAfterRetention(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		o := store.ProducerOptions{Unique: "id", Window: 500}
		orders := s.orders(s.db, "s", store.Config{})
		east, west := s.gateway("s", "east", o), s.gateway("s", "west", o)
		gone := s.fillAndRetain(orders, east)
		for i, p := range []*store.Producer[rawOrder]{east, west} {
			wantError(s.T, failure(p.Append(s.ctx, rawOrders(1200, 300, 1))), store.ErrDuplicate)
			must(p.Append(s.ctx, rawOrders(1200, 301+i)))
		}
		must(west.Append(s.ctx, rawOrders(1200, 300))) // the refused batches have not used it up
		must(east.Append(s.ctx, rawOrders(1502, 2)))

		later := s.gateway("s", "later", o)
		wantError(s.T, failure(later.Append(s.ctx, rawOrders(1200, 199))), store.ErrDuplicate)
		wantError(s.T, failure(later.Append(s.ctx, rawOrders(gone+499, int(gone-1000)))), store.ErrDuplicate)
		must(later.Append(s.ctx, rawOrders(gone+500, int(gone-1000))))
		must(later.Append(s.ctx, rawOrders(1200, 400)))
		o.AllowGaps = true
		must(s.gateway("s", "careless", o).Append(s.ctx, rawOrders(1200, 500)))
		o.Window = 0
		must(s.gateway("s", "whole", o).Append(s.ctx, rawOrders(1200, 600)))
	})
}

// Retention has emptied the stream, and has saved the keys. A copy must have them too.
func TestUniqueInCopiesAfterRetention(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		orders := s.orders(s.db, "s", store.Config{})
		must(s.gateway("s", "first", hourly).Append(s.ctx, rawOrders(1000, 1)))
		must(orders.Stream().Seal(s.ctx))
		must(orders.Stream().Retain(s.ctx, retention.Policy{BeforeSeq: 1}, false))
		check(s.T, s.db.Close())
		dir := filepath.Join(s.root, "s")
		must(migrate.Run(s.ctx, dir, filepath.Join(s.root, "migrated"), migrate.Options{}))
		must(restoring.Copy(s.ctx, dir, filepath.Join(s.root, "backup")))
		all := migrate.Rule{ID: "all", Of: func([]byte) int { return 0 }}
		must(migrate.Spread(s.ctx, []string{dir}, []string{filepath.Join(s.root, "spread")}, all, migrate.Options{}))
		coarse := migrate.Options{Schema: must(orders.Stream().Schema().WithUnit(schema.Microsecond))}
		must(migrate.Run(s.ctx, dir, filepath.Join(s.root, "coarse"), coarse))
		s.db = s.connect()
		type coarseOrder struct {
			TS      int64   `ledger:"ts,unit=us"`
			ID      [8]byte `ledger:"id,char8"`
			Account uint32
			Batch   int64
		}
		copied := must(store.BindByName[coarseOrder](must(s.db.Open(s.ctx, "coarse", store.OpenOptions{}))))
		o := store.ProducerOptions{Unique: "id", Window: 5 * time.Microsecond}
		west := must(copied.OpenProducer(s.ctx, "west", o))
		wantError(s.T, failure(west.Append(s.ctx, []coarseOrder{{TS: 5, ID: rawID(1)}})), store.ErrDuplicate)
		must(west.Append(s.ctx, []coarseOrder{{TS: 6, ID: rawID(1)}}))
		for _, name := range []string{"migrated", "backup", "spread"} {
			p := s.gateway(name, "east", store.ProducerOptions{Unique: "id", Window: 500})
			wantError(s.T, failure(p.Append(s.ctx, rawOrders(1499, 1))), store.ErrDuplicate)
			must(p.Append(s.ctx, rawOrders(1499, 2)))
			must(p.Append(s.ctx, rawOrders(1500, 1)))
		}
	}, "directory")
}

// The window of a late record reaches beyond the keys that the producer has read, into records that go while it is open.
func TestUniqueLateRecordAfterRetention(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		orders := s.orders(s.db, "s", store.Config{})
		must(orders.Append(s.ctx, rawOrders(100, 1)))
		must(orders.Stream().Seal(s.ctx))
		must(orders.Append(s.ctx, rawOrders(9000, 2)))
		must(orders.Stream().Seal(s.ctx))
		p := s.gateway("s", "east", store.ProducerOptions{Unique: "id", Window: 50})
		wantError(s.T, failure(p.Append(s.ctx, rawOrders(120, 1))), store.ErrDuplicate)
		must(orders.Stream().Retain(s.ctx, retention.Policy{BeforeSeq: 1}, false))
		wantError(s.T, failure(p.Append(s.ctx, rawOrders(120, 1))), store.ErrKeysGone)
		must(p.Append(s.ctx, rawOrders(150, 1)))
	})
}

// A new server has not seen the other producer's records, but has their keys.
func TestUniqueAfterRetentionAndRestart(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		o := store.ProducerOptions{Unique: "id", Window: 500}
		orders := s.orders(s.db, "s", store.Config{})
		east, west := s.gateway("s", "east", o), s.gateway("s", "west", o)
		s.fillAndRetain(orders, east)
		s.restart()
		must(east.Append(s.ctx, rawOrders(1200, 300)))
		wantError(s.T, failure(east.Append(s.ctx, rawOrders(1200, 1))), store.ErrDuplicate)
		wantError(s.T, failure(west.Append(s.ctx, rawOrders(1200, 1))), store.ErrDuplicate)
		must(west.Append(s.ctx, rawOrders(2000, 1)))
	}, "server")
}

func TestUniqueAfterRepair(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		orders := s.orders(s.db, "s", store.Config{})
		for n := range 40 { // so many that the write-ahead logs no longer have the second segment
			must(orders.Append(s.ctx, rawOrders(int64(1000+n), n)))
			must(orders.Stream().Seal(s.ctx))
		}
		check(s.T, s.db.Close())
		dir := filepath.Join(s.root, "s")
		check(s.T, os.Remove(filepath.Join(dir, "00000000000000000001.seg")))
		must(verify.Repair(s.ctx, dir, verify.RepairOptions{Apply: true}))
		s.db = s.connect()
		p := s.gateway("s", "east", store.ProducerOptions{Unique: "id", Window: 500})
		wantError(s.T, failure(p.Append(s.ctx, rawOrders(1100, 1))), store.ErrKeysGone)
		wantError(s.T, failure(p.Append(s.ctx, rawOrders(1510, 39))), store.ErrDuplicate)
		must(p.Append(s.ctx, rawOrders(1510, 1)))
	}, "directory")
}

// Each partition has two producers. Keys that move to a new partition stay known.
func TestUniqueInGrowingSet(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		o := store.ProducerOptions{Unique: "account,id", Window: time.Hour}
		set := s.orders(s.db, "s", store.Config{Partitions: 2, Key: "account"})
		send := func(gateway string, id int, want error) {
			route, open := must(set.Stream().Router()), map[int]*store.Producer[rawOrder]{}
			for account := range uint32(12) {
				batch := []rawOrder{{TS: 1, ID: rawID(id), Account: account}}
				i := route(must(set.Encode(s.ctx, nil, batch)))
				if open[i] == nil {
					open[i] = must(must(set.Partition(i)).OpenProducer(s.ctx, gateway, o))
					defer func() { check(s.T, open[i].Close()) }()
					rival := must(must(set.Partition(i)).OpenProducer(s.ctx, gateway+" rival", o))
					defer func() { check(s.T, rival.Close()) }()
					open[-1-i] = rival
				}
				wantError(s.T, failure(open[i].Append(s.ctx, batch)), want)
				wantError(s.T, failure(open[-1-i].Append(s.ctx, batch)), store.ErrDuplicate)
			}
		}
		send("first", 1, nil)
		check(s.T, set.Stream().Grow(s.ctx, 4))
		send("second", 1, store.ErrDuplicate)
		send("third", 2, nil)
		s.dropAll(set.Stream())
		send("fourth", 1, store.ErrDuplicate)
		send("fifth", 3, nil)
		if notes := s.notes.Load(); notes != 0 {
			s.Errorf("%d warnings for a key that decides the partition", notes)
		}
		_, err := must(set.Partition(0)).OpenProducer(s.ctx, "by ID", store.ProducerOptions{Unique: "id"})
		wantError(s.T, err, stream.ErrOption) // several partitions may get that key
	})
}

// A key is the same after its field was renamed and widened.
func TestUniqueAcrossSchemaVersions(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		old := s.create(store.Config{})
		east := must(old.OpenProducer(s.ctx, "east", store.ProducerOptions{Unique: "n", Window: time.Hour}))
		change := schema.Change{Rename: []schema.Rename{{From: "n", To: "id"}},
			Widen: []schema.Field{{Name: "n", Kind: schema.U64}}}
		version := must(old.Stream().Alter(s.ctx, stream.Change{Schema: &change})).Schema
		type wide struct {
			TS  int64
			Key uint32
			ID  uint64
		}
		wider := must(store.BindByName[wide](must(s.db.Open(s.ctx, "s", store.OpenOptions{Schema: version}))))
		west := must(wider.OpenProducer(s.ctx, "west", store.ProducerOptions{Unique: "id", Window: time.Hour}))
		must(wider.Append(s.ctx, []wide{{ID: 1 << 40}, {ID: 9}}))
		must(east.Append(s.ctx, []tick{{N: 7}}))
		wantError(s.T, failure(west.Append(s.ctx, []wide{{ID: 7}})), store.ErrDuplicate)
		wantError(s.T, failure(east.Append(s.ctx, []tick{{N: 9}})), store.ErrDuplicate)
	})
}

// A program that waits for no batch learns of a refusal all the same, once.
func TestUniqueRefusalReachesFlush(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		o := store.ProducerOptions{Unique: "account, id", Window: time.Hour}
		orders := must(store.Ensure[clientOrder](s.ctx, s.db, "s", store.Config{}))
		east, west := must(orders.OpenProducer(s.ctx, "east", o)), must(orders.OpenProducer(s.ctx, "west", o))
		must(east.Append(s.ctx, []clientOrder{{ID: "A-1", Account: "alice"}}))
		must(west.Send(s.ctx, []clientOrder{{ID: "A-1", Account: "bob"}, {Account: "bob"}, {Account: "bob"}}))
		must(west.Send(s.ctx, []clientOrder{{ID: "A-2"}, {ID: "A-1", Account: "alice"}}))
		last := must(west.Send(s.ctx, []clientOrder{{ID: "A-3"}}))
		e, ok := errors.AsType[*store.DuplicateError](west.Flush(s.ctx))
		if !ok || e.Record != 1 || e.ID != "A-1" || e.Scope != "alice" {
			s.Errorf("Flush returns %#v", e)
		}
		if first := must(last.Wait(s.ctx))[0].First; first != 4 {
			s.Errorf("the batch after the refused one starts at %d, want 4", first)
		}
		check(s.T, west.Close())
		for _, fields := range []string{"id,account", "id,id", "qty,account,id", "ts", "account,", "other"} {
			_, err := orders.OpenProducer(s.ctx, "north", store.ProducerOptions{Unique: fields})
			wantError(s.T, err, stream.ErrOption)
		}
	}, "server", "cluster")
}
