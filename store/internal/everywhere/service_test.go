package everywhere

import (
	"context"
	"fmt"
	"log/slog"
	"math/big"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/replay"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
)

func TestReplayStandbyTakesOver(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	atEachLocation(t, func(t *testing.T, db *store.Store) {
		fees := must(store.Ensure[fee](t.Context(), db, "fees", store.Config{Capacity: 64}))
		balances := must(store.Ensure[balance](t.Context(), db, "balances", store.Config{Capacity: 64}))
		snapshots := must(replay.EnsureSnapshots(t.Context(), db, "saved"))
		var waiting atomic.Bool
		instance := func(reached *atomic.Uint64) (stop func()) {
			ctx, cancel := context.WithCancel(wait.OnStandby(t.Context(), func() { waiting.Store(true) }))
			o := replay.Options{Snapshots: snapshots, Follow: true, Standby: true, Logger: slog.New(slog.DiscardHandler)}
			o.OnStep = func(p replay.Progress) error {
				reached.Store(uint64(p.Input))
				return nil
			}
			ended := make(chan error, 1)
			go func() { ended <- replay.Run(ctx, fees, balances, runningBalance{new(big.Rat)}, o) }()
			return func() {
				cancel()
				wantError(t, <-ended, context.Canceled)
			}
		}
		var first, second atomic.Uint64
		must(fees.Append(t.Context(), []fee{{1, 10}}))
		stop := instance(&first)
		poll.Until(t, "the first instance runs", func() bool { return first.Load() == 1 })
		defer instance(&second)()
		poll.Until(t, "the second waits", waiting.Load)
		if second.Load() != 0 {
			t.Error("both run")
		}
		stop()
		must(fees.Append(t.Context(), []fee{{2, 20}}))
		poll.Until(t, "the second has taken over", func() bool { return second.Load() == 2 })
		if got := fmt.Sprint(scanAll(t, balances)); got != "[{1 10/1} {2 30/1}]" {
			t.Errorf("stored %s", got)
		}
	})
}

type clientOrder struct {
	TS      int64
	ID      string `ledger:"id,char16"`
	Account string `ledger:"account,dict"`
	Qty     int64
}

// A relabeller passes orders on under one account.
type relabeller string

func (r relabeller) Apply(o *clientOrder, out []clientOrder) []clientOrder {
	o.Account = string(r)
	return append(out, *o)
}
func (relabeller) MarshalBinary() ([]byte, error) { return nil, nil }
func (relabeller) UnmarshalBinary([]byte) error   { return nil }

func TestReadersChangeNothing(t *testing.T) {
	t.Parallel()
	type part struct {
		Account string `ledger:"account,dict"`
	}
	atEachLocation(t, func(t *testing.T, db *store.Store) {
		ctx := t.Context()
		in := must(store.Ensure[clientOrder](ctx, db, "in", store.Config{Capacity: 64}))
		out := must(store.Ensure[clientOrder](ctx, db, "out", store.Config{Capacity: 64}))
		must(in.Append(ctx, []clientOrder{{1, "A", "alice", 5}}))
		check(t, replay.Run(ctx, in, out, relabeller("house"), replay.Options{}))
		check(t, replay.Verify(ctx, in, out, func() relabeller { return "house" }, replay.Options{}))
		wantError(t, replay.Verify(ctx, in, out, func() relabeller { return "new" }, replay.Options{}), replay.ErrDiverged)

		reader := must(store.BindPartial[part](out.Stream()))
		wantError(t, failure(reader.Append(ctx, []part{{"bob"}})), stream.ErrSchemaMismatch)
		wantError(t, failure(store.BindPartial[fee](out.Stream())), stream.ErrSchemaMismatch)
		names := must(out.Stream().Dictionary(ctx)).Len("account")
		if got := scanAll(t, reader); !slices.Equal(got, []part{{"house"}}) || names != 1 {
			t.Errorf("read %v, and the dictionary has %d names", got, names)
		}
	})
}

// The times sometimes go back, producers restart, and runs of new keys fill their tables.
func TestUniqueKeysAgainstModel(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	atEachLocation(t, func(t *testing.T, db *store.Store) {
		for i, o := range []store.ProducerOptions{{Unique: "id"}, {Unique: "id", Window: 40}, {Unique: "qty", Window: 40}} {
			ctx, random := t.Context(), rand.New(rand.NewPCG(73, uint64(i)))
			orders := must(store.Ensure[clientOrder](ctx, db, fmt.Sprint("s", i), store.Config{Capacity: 4096}))
			o.Takeover = true
			p := must(orders.OpenProducer(ctx, "gateway", o))
			used, stored := map[int64]int64{}, 0
			for step := range longtest.Short[int64](30, 90) {
				if step%28 == 27 {
					check(t, p.Close())
					p = must(orders.OpenProducer(ctx, "gateway", o))
				}
				ts := 100 + 5*step - 60*int64(random.IntN(8)/7)
				keys := []int64{1 + random.Int64N(30), 1 + random.Int64N(30)}
				repeated := keys[0] == keys[1] || slices.ContainsFunc(keys, func(key int64) bool {
					return used[key] != 0 && (o.Window == 0 || used[key] > ts-int64(o.Window))
				})
				for n := int64(0); step%12 == 0 && i == 1 && n < 4096; n++ {
					keys = append(keys, (step+1)*10000+n)
				}
				batch := []clientOrder{{TS: ts}, {TS: ts}} // without keys
				for _, key := range keys {
					batch = append(batch, clientOrder{TS: ts, ID: fmt.Sprint(`"\`, key), Qty: key})
				}
				_, err := p.Send(ctx, batch)
				if repeated {
					wantError(t, err, store.ErrDuplicate)
					continue
				}
				check(t, err)
				used[keys[0]], used[keys[1]] = ts, ts
				stored += len(batch)
			}
			check(t, p.Close())
			if end := must(orders.Stream().Locate(ctx, store.Start{End: true})); int(end) != stored {
				t.Errorf("%+v: %d records, want %d", o, end, stored)
			}
		}
	})
}

// A ts of 0 is a time like any other, and one that the stream replaces does not count.
func TestUniqueKeysGoByTheStoredTime(t *testing.T) {
	t.Parallel()
	ctx, db := t.Context(), must(local.Open(t.TempDir(), local.Options{}))
	defer func() { check(t, db.Close()) }()
	for appendTime, ts := range map[bool]int64{false: 0, true: 1 << 62} {
		config := store.Config{Capacity: 64, AppendTime: appendTime}
		orders := must(store.Ensure[clientOrder](ctx, db, fmt.Sprint(appendTime), config))
		for _, id := range []string{"before a restart", "after it"} {
			p := must(orders.OpenProducer(ctx, "gateway", store.ProducerOptions{Unique: "id", Window: time.Hour}))
			must(p.Send(ctx, []clientOrder{{ID: id}}))
			_, err := p.Send(ctx, []clientOrder{{TS: ts, ID: "before a restart"}})
			wantError(t, err, store.ErrDuplicate)
			check(t, p.Close())
		}
	}
}
