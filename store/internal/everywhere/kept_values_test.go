package everywhere

import (
	"context"
	"fmt"
	"math/big"
	"reflect"
	"slices"
	"testing"
	"time"

	"example.com/ledger/replay"
	"example.com/ledger/schema"
	"example.com/ledger/store"
)

type fee struct{ TS, Amount int64 }

func TestKeptCursorsStayAsTheyWere(t *testing.T) {
	t.Parallel()
	atEachLocation(t, func(t *testing.T, db *store.Store) {
		fees := must(store.Ensure[fee](t.Context(), db, "fees", store.Config{Capacity: 64}))
		for range 3 {
			must(fees.Append(t.Context(), make([]fee, 64)))
		}
		for _, r := range []store.ScanRequest{{}, {Reverse: true}, {Last: new(uint64(130))}} {
			r.Checkpoints = true
			var kept, copies []store.Cursor
			for step, err := range fees.Stream().Scan(t.Context(), r) {
				check(t, err)
				kept = append(kept, step.Cursor)
				copies = append(copies, slices.Clone(step.Cursor))
			}
			if len(kept) < 3 || !reflect.DeepEqual(kept, copies) {
				t.Errorf("%+v: the cursors were %v and are %v", r, copies, kept)
			}
		}
	})
}

func TestShutdownCommitsTheHandledStep(t *testing.T) {
	t.Parallel()
	atEachLocation(t, func(t *testing.T, db *store.Store) {
		fees := must(store.Ensure[fee](t.Context(), db, "fees", store.Config{Capacity: 64}))
		for amount := range int64(3) {
			must(fees.Append(t.Context(), []fee{{1, amount}}))
			ctx, stop := context.WithCancel(t.Context())
			var handled []fee
			for batch, err := range fees.Consume(ctx, "billing", store.ConsumeOptions{}) {
				if err != nil {
					wantError(t, err, context.Canceled)
				}
				stop()
				handled = append(handled, batch...)
			}
			stop()
			if !slices.Equal(handled, []fee{{1, amount}}) {
				t.Errorf("run %d handled %v", amount, handled)
			}
		}
	})
}

type balance struct {
	TS   int64
	Cash *big.Rat `ledger:"cash,scale=2"`
}

type runningBalance struct{ cash *big.Rat }

func (b runningBalance) Apply(f *fee, out []balance) []balance {
	return append(out, balance{f.TS, b.cash.Add(b.cash, big.NewRat(f.Amount, 1))})
}
func (b runningBalance) MarshalBinary() ([]byte, error)    { return b.cash.MarshalText() }
func (b runningBalance) UnmarshalBinary(text []byte) error { return b.cash.UnmarshalText(text) }

func TestReplayOutputsMayShareADecimalWithTheState(t *testing.T) {
	t.Parallel()
	atEachLocation(t, func(t *testing.T, db *store.Store) {
		fees := must(store.Ensure[fee](t.Context(), db, "fees", store.Config{Capacity: 64}))
		balances := must(store.Ensure[balance](t.Context(), db, "balances", store.Config{Capacity: 64}))
		must(fees.Append(t.Context(), []fee{{1, 10}, {2, 20}, {3, 30}}))
		check(t, replay.Run(t.Context(), fees, balances, runningBalance{new(big.Rat)}, replay.Options{}))
		if got := fmt.Sprint(scanAll(t, balances)); got != "[{1 10/1} {2 30/1} {3 60/1}]" {
			t.Errorf("stored %s", got)
		}
	})
}

// These date types replace different methods of time.Time.
type (
	parsedDate    struct{ time.Time }
	marshaledDate struct{ parsedDate }
	appendedDate  struct{ parsedDate }
)

func (d *parsedDate) UnmarshalText(text []byte) (err error) {
	d.Time, err = time.Parse(time.DateOnly, string(text))
	return err
}
func (d marshaledDate) MarshalText() ([]byte, error) { return d.AppendFormat(nil, time.DateOnly), nil }
func (d appendedDate) AppendText(b []byte) ([]byte, error) {
	return d.AppendFormat(b, time.DateOnly), nil
}

func TestDateTypesAreReadBackOrRefused(t *testing.T) {
	t.Parallel()
	type readable struct {
		TS      int64
		Traded  marshaledDate `ledger:"traded,dict=u16"`
		Settles appendedDate  `ledger:"settles,dict=u16"`
	}
	type unreadable struct {
		TS     int64
		Traded parsedDate `ledger:"traded,dict=u16"`
	}
	day := parsedDate{time.Date(2026, 10, 14, 0, 0, 0, 0, time.UTC)}
	atEachLocation(t, func(t *testing.T, db *store.Store) {
		good := must(store.Ensure[readable](t.Context(), db, "good", store.Config{Capacity: 64}))
		want := []readable{{1, marshaledDate{day}, appendedDate{day}}}
		must(good.Append(t.Context(), want))
		if got := scanAll(t, good); !slices.Equal(got, want) {
			t.Errorf("read %v", got)
		}
		bad := must(store.Ensure[unreadable](t.Context(), db, "bad", store.Config{Capacity: 64}))
		wantError(t, failure(bad.Append(t.Context(), []unreadable{{1, day}})), schema.ErrRange)
	})
}
