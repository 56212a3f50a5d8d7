package everywhere

import (
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

type amendedTrade struct {
	TS, Qty     int64
	Trade       uint64
	Flags, Desk uint32
}

// Amendments are in other partitions than their trades, and a bust arrives after each page.
func TestNetRecordsArePinnedAcrossPages(t *testing.T) {
	t.Parallel()
	atEachLocation(t, func(t *testing.T, db *store.Store) {
		ctx := t.Context()
		trades := must(store.Ensure[amendedTrade](ctx, db, "s", store.Config{Capacity: 64, Partitions: 2, Key: "desk"}))
		var want []int64
		var all []amendedTrade
		for i := range int64(8) {
			all = append(all, amendedTrade{TS: i, Qty: i, Trade: uint64(1 + i), Desk: uint32(i)})
		}
		for i := range int64(4) {
			all = append(all, amendedTrade{TS: 9, Trade: uint64(1 + i), Flags: shapes.FlagBust},
				amendedTrade{TS: 9, Qty: 100 + i, Trade: uint64(5 + i), Flags: shapes.FlagCorrect})
			want = append(want, 100+i)
		}
		must(trades.Append(ctx, all))
		var got []int64
		read := func(s store.Typed[amendedTrade], r store.ScanRequest) (rest store.Cursor) {
			r.Amendments = "apply"
			for step, err := range s.Stream().Scan(ctx, r) {
				check(t, err)
				for _, trade := range must(s.Decode(step)) {
					got = append(got, trade.Qty)
				}
				rest = step.Cursor
			}
			return rest
		}
		read(must(trades.Partition(0)), store.ScanRequest{})
		read(must(trades.Partition(1)), store.ScanRequest{Reverse: true})
		slices.Sort(got)
		var rest store.Cursor
		for i := range uint64(4) {
			rest = read(trades, store.ScanRequest{Limit: 1, Resume: rest})
			must(trades.Append(ctx, []amendedTrade{{TS: 10, Trade: 6 + i, Flags: shapes.FlagBust}}))
		}
		if !slices.Equal(got, slices.Concat(want, want)) {
			t.Errorf("got %v, want %v twice", got, want)
		}
		for _, r := range []store.ScanRequest{{}, {Follow: true, Limit: uint64(len(all))}} {
			if notes := notesOfScan(t, trades.Stream(), r); !strings.Contains(notes, "AmendmentsApply") {
				t.Errorf("%+v: notes %q", r, notes)
			}
		}
		for _, err := range trades.Consume(ctx, "c", store.ConsumeOptions{Amendments: "apply"}) {
			if err == nil || !strings.Contains(err.Error(), "taken back") {
				t.Fatalf("a consumer got %v", err)
			}
		}
	})
}

func notesOfScan(t *testing.T, s *store.Stream, r store.ScanRequest) (notes string) {
	r.OnNote = func(text string) { notes += text }
	for _, err := range s.Scan(t.Context(), r) {
		check(t, err)
	}
	return notes
}

func TestSinceWarnsOfExpiredTombstones(t *testing.T) {
	t.Parallel()
	type order struct{ TS, ID, Qty int64 }
	byID := stream.Compaction{Key: "id", Tombstone: "qty == 0", TombstoneLifetime: 1, Manual: true}
	atEachLocation(t, func(t *testing.T, db *store.Store) {
		ctx := t.Context()
		orders := must(store.Ensure[order](ctx, db, "s", store.Config{Capacity: 64, Compaction: byID}))
		must(orders.Append(ctx, []order{{1, 1, 5}, {3, 1, 0}, {4, 2, 1}}))
		for range 4 {
			must(orders.Append(ctx, slices.Repeat([]order{{6, 9, 1}}, 64)))
		}
		poll.Until(t, "the tombstone has expired", func() bool {
			must(orders.Stream().Compact(ctx))
			return must(orders.Stream().Describe(ctx))[0].Stats.Base.Purge > 0
		})
		for since, warns := range map[int64]bool{3: true, 5: false} {
			if notes := notesOfScan(t, orders.Stream(), store.ScanRequest{Since: &since}); (notes != "") != warns {
				t.Errorf("since %d: notes %q", since, notes)
			}
		}
	})
}
