package everywhere

import (
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/retention"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

func TestEnsureRefusesAShorterRetention(t *testing.T) {
	const day = 24 * time.Hour
	withWarnings(t, func(t *testing.T, db *store.Store, _ func(...string)) {
		ensure := func(p retention.Policy) error {
			return failure(store.Ensure[countedOrder](t.Context(), db, "s", store.Config{Capacity: 16, Retention: p}))
		}
		check(t, ensure(retention.Policy{MaxAge: 30 * day, MaxBytes: 1 << 30}))
		for _, keepsMore := range []retention.Policy{{MaxAge: 31 * day, MaxBytes: 1 << 30}, {MaxAge: 30 * day},
			{MaxAge: day, MaxBytes: 2 << 30}, {KeepRecords: 5}} {
			if err := ensure(keepsMore); !errors.Is(err, stream.ErrOption) || !strings.Contains(err.Error(), "alter") {
				t.Errorf("%v: %v, want ErrOption with its remedy", keepsMore, err)
			}
		}
		check(t, ensure(retention.Policy{}))
		check(t, ensure(retention.Policy{MaxAge: day, MaxBytes: 1 << 20, KeepRecords: 5}))
	})
}

func TestUniqueRefusesEveryRepeatOrItsStart(t *testing.T) {
	withWarnings(t, func(t *testing.T, db *store.Store, warned func(...string)) {
		ctx := t.Context()
		open := func(name string, c store.Config, o store.ProducerOptions) (*store.Producer[tick], error) {
			c.Capacity, o.Takeover = 16, true
			ticks := must(store.Ensure[tick](ctx, db, name, c))
			if c.Partitions > 0 {
				ticks = must(ticks.Partition(0))
			}
			return ticks.OpenProducer(ctx, "gateway", o)
		}
		for name, c := range map[string]store.Config{
			"queue":     {Retention: retention.Policy{Consumed: true}},
			"compacted": {Compaction: stream.Compaction{Key: "key"}},
			"set":       {Partitions: 2, Key: "key"},
		} {
			wantError(t, failure(open(name, c, store.ProducerOptions{Unique: "n"})), stream.ErrOption)
			check(t, must(open(name, c, store.ProducerOptions{Unique: "n", AllowGaps: true})).Close())
		}
		byItself := store.Config{Compaction: stream.Compaction{Key: "n"}}
		check(t, must(open("by-itself", byItself, store.ProducerOptions{Unique: "n"})).Close())

		first := []tick{{TS: time.Now().UnixNano(), N: 1}}
		check(t, failure(must(open("plain", store.Config{}, store.ProducerOptions{})).Append(ctx, first)))
		gateway := must(open("plain", store.Config{}, store.ProducerOptions{Unique: "n"}))
		wantError(t, failure(gateway.Append(ctx, first)), store.ErrDuplicate)
		s := must(db.Open(ctx, "plain", store.OpenOptions{}))
		must(s.Seal(ctx))
		must(s.Retain(ctx, retention.Policy{BeforeSeq: 1}, false))
		wantError(t, failure(gateway.Append(ctx, first)), store.ErrKeysGone)
		wantError(t, failure(open("plain", store.Config{}, store.ProducerOptions{Unique: "n"})), store.ErrKeysGone)
		late := must(open("plain", store.Config{}, store.ProducerOptions{Unique: "n", Window: time.Hour}))
		wantError(t, failure(late.Append(ctx, first)), store.ErrKeysGone)
		warned()
	})
}

func TestRebuildFencesTheEarlierInstance(t *testing.T) {
	t.Parallel()
	for _, isCluster := range []bool{false, true} {
		url := serveRoot(t, t.TempDir(), isCluster)
		for _, c := range []store.Config{{Capacity: 16}, {Capacity: 16, Partitions: 2, Key: "key"}} {
			c.Retention.MaxAge = 20 * 365 * 24 * time.Hour
			start := func() (store.Typed[tick], int) {
				db := must(connect.Open(t.Context(), url, connect.Options{Client: client.Options{Token: "secret"}}))
				t.Cleanup(func() { _ = db.Close() }) // a fenced instance reports that again
				ticks := must(store.Ensure[tick](t.Context(), db, fmt.Sprint("s", c.Partitions), c))
				return ticks, len(must(rebuilt(t, ticks)))
			}
			add := func(to store.Typed[tick], key uint32) error {
				return failure(to.Append(t.Context(), []tick{{TS: time.Now().UnixNano(), Key: key}}))
			}
			old, _ := start()
			wantError(t, failure(old.Append(t.Context(), []tick{{TS: 1}})), stream.ErrRange) // the server refuses it
			appendTicks(t, old, 10)
			later, applied := start()
			for key := range uint32(5) {
				wantError(t, add(old, key), store.ErrFenced)
				check(t, add(later, key))
			}
			if _, all := start(); applied != 10 || all != 15 {
				t.Errorf("%+v: the instances have applied %d and %d records, want 10 and 15", c, applied, all)
			}
		}
	}
}

func TestScanOfASetSurvivesALockedThread(t *testing.T) {
	withWarnings(t, func(t *testing.T, db *store.Store, _ func(...string)) {
		ticks := must(store.Ensure[tick](t.Context(), db, "s", store.Config{Partitions: 2, Key: "key"}))
		want, seen := len(appendTicks(t, ticks, 20000)), 0
		for batch, err := range ticks.Scan(t.Context(), store.ScanRequest{}) {
			if seen == 0 {
				runtime.LockOSThread()
				defer runtime.UnlockOSThread()
			}
			seen += len(must(batch, err))
		}
		if seen != want {
			t.Errorf("the scan has %d records, want %d", seen, want)
		}
	})
}
