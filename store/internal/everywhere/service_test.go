package everywhere

import (
	"context"
	"fmt"
	"log/slog"
	"math/big"
	"slices"
	"sync/atomic"
	"testing"

	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/wait"
	"example.com/ledger/replay"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func TestReplayStandbyTakesOver(t *testing.T) {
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
