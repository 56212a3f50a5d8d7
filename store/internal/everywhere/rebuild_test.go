package everywhere

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"example.com/ledger/retention"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
)

func rebuilt(t *testing.T, ticks store.Typed[tick]) (numbers []uint32, _ error) {
	err := ticks.Rebuild(t.Context(), func(v tick) { numbers = append(numbers, v.N) })
	return numbers, err
}

func appendTicks(t *testing.T, ticks store.Typed[tick], n uint32) (numbers []uint32) {
	var batch []tick
	for i := range n {
		batch = append(batch, tick{TS: tradingDay.UnixNano() + int64(i), Key: i % 5, N: i})
		numbers = append(numbers, i)
	}
	must(ticks.Append(t.Context(), batch))
	return numbers
}

func TestRebuildAppliesAllRecordsOrFails(t *testing.T) {
	withWarnings(t, func(t *testing.T, db *store.Store, warned func(...string)) {
		for i, c := range []store.Config{{}, {FirstSeq: 900}, {Partitions: 2, Key: "key"}} {
			c.Capacity = 16
			ticks := must(store.Ensure[tick](t.Context(), db, fmt.Sprint("s", i), c))
			if got := must(rebuilt(t, ticks)); got != nil {
				t.Errorf("%+v: the empty stream gives %v", c, got)
			}
			want := appendTicks(t, ticks, 30)
			if got := must(rebuilt(t, ticks)); !slices.Equal(got, want) {
				t.Errorf("%+v: got %v, want %v", c, got, want)
			}
			if c.Partitions > 0 {
				parts := slices.Concat(must(rebuilt(t, must(ticks.Partition(0)))), must(rebuilt(t, must(ticks.Partition(1)))))
				if slices.Sort(parts); !slices.Equal(parts, want) {
					t.Errorf("the partitions give %v, want %v", parts, want)
				}
			}
			must(ticks.Stream().Seal(t.Context()))
			must(ticks.Stream().Retain(t.Context(), retention.Policy{BeforeSeq: 2000}, false))
			wantError(t, failure(rebuilt(t, ticks)), stream.ErrDropped)
		}
		warned()
	})
}

func TestRebuildOfACompactedStream(t *testing.T) {
	withWarnings(t, func(t *testing.T, db *store.Store, warned func(...string)) {
		c := store.Config{Capacity: 16, FirstSeq: 7, Compaction: stream.Compaction{Key: "key", Tombstone: "key == 2"}}
		c.Compaction.TombstoneLifetime = time.Nanosecond
		ticks := must(store.Ensure[tick](t.Context(), db, "s", c))
		appendTicks(t, ticks, 30)
		must(ticks.Stream().Seal(t.Context()))
		must(ticks.Stream().Compact(t.Context()))
		must(ticks.Stream().Compact(t.Context())) // removes the tombstone
		appendTicks(t, ticks, 2)
		state, applied := map[uint32]uint32{}, 0
		check(t, ticks.Rebuild(t.Context(), func(v tick) {
			state[v.Key] = v.N
			applied++
		}))
		kept := 0 // a client's numbered batch makes the first segment shorter, so the count depends on the location
		for batch, err := range ticks.Scan(t.Context(), store.ScanRequest{}) {
			kept += len(must(batch, err))
		}
		if applied != kept || kept > 22 {
			t.Errorf("%d records are applied, and compaction has kept %d of 32", applied, kept)
		}
		if want := map[uint32]uint32{0: 0, 1: 1, 2: 27, 3: 28, 4: 29}; !maps.Equal(state, want) {
			t.Errorf("the records give %v, want %v", state, want)
		}
		warned()
	})
}

func TestRebuildExcludesAnotherInstance(t *testing.T) {
	for _, kind := range []string{"stream", "set", "partition"} {
		dir, c := t.TempDir(), store.Config{Capacity: 16}
		if kind != "stream" {
			c.Partitions, c.Key = 1, "key"
		}
		start := func() (*store.Store, store.Typed[tick], error) {
			db := must(local.Open(dir, local.Options{}))
			t.Cleanup(func() { _ = db.Close() })
			ticks := must(store.Ensure[tick](t.Context(), db, "s", c))
			if kind == "partition" {
				ticks = must(ticks.Partition(0))
			}
			return db, ticks, failure(rebuilt(t, ticks))
		}
		db, first, err := start()
		check(t, err)
		_, second, err := start()
		if !errors.Is(err, stream.ErrLocked) {
			t.Errorf("%s: the second instance starts with %v, want ErrLocked", kind, err)
		}
		want := appendTicks(t, first, 3)
		check(t, db.Close())
		if got := must(rebuilt(t, second)); !slices.Equal(got, want) {
			t.Errorf("%s: the second instance gets %v, want %v", kind, got, want)
		}
	}
}

// A page with known trades takes two appends, whichever process knows their keys.
func TestDuplicateErrorListsAllRepeats(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		for _, known := range []string{"own", "other", "saved"} {
			orders := s.orders(s.db, known, store.Config{})
			east := s.gateway(known, "east", hourly)
			first := east
			if known != "own" {
				first = s.gateway(known, "west", hourly)
			}
			must(first.Append(s.ctx, rawOrders(1000, 1, 2, 3, 4, 6, 9)))
			if known == "saved" {
				s.dropAll(orders.Stream())
				east = s.gateway(known, "north", hourly)
			}
			page := rawOrders(1000, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9)
			e, _ := errors.AsType[*store.DuplicateError](failure(east.Append(s.ctx, page)))
			if e == nil || !slices.Equal(e.Records(), []int{1, 2, 3, 4, 6, 9}) {
				s.Fatalf("%s: the error is %#v", known, e)
			}
			must(east.Append(s.ctx, rawOrders(1000, 0, 5, 7, 8)))
			e, _ = errors.AsType[*store.DuplicateError](failure(east.Append(s.ctx, rawOrders(1000, 20, 20, 5, 21, 20))))
			if e == nil || !slices.Equal(e.Records(), []int{1, 2, 4}) {
				s.Fatalf("%s: with repeats in the batch, the error is %#v", known, e)
			}
			wantText(s.T, failure(orders.OpenProducer(s.ctx, "", hourly)), stream.ErrOption, "needs a name")
		}
	}, "directory", "server", "cluster")
}
