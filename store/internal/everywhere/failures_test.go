package everywhere

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/report"
	"example.com/ledger/retention"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func TestCommitInTheCodeIsNeverIgnored(t *testing.T) {
	withWarnings(t, func(t *testing.T, db *store.Store, warned func(...string)) {
		ctx, one := t.Context(), []countedOrder{{TS: 1}}
		must(must(store.Ensure[countedOrder](ctx, db, "safe", store.Config{Capacity: 16})).Append(ctx, one))
		warned()
		if strings.HasSuffix(t.Name(), "cluster") { // it has no weaker durability
			return
		}
		for _, weaker := range []stream.Durability{stream.Sealed, stream.Os} {
			name := weaker.String()
			must(store.Ensure[countedOrder](ctx, db, name, store.Config{Capacity: 16, Durability: weaker}))
			for _, c := range []store.Config{{}, {Capacity: 16, Durability: stream.Commit}} {
				orders := must(store.Ensure[countedOrder](ctx, db, name, c))
				scanAll(t, orders)
				warned()
				wantText(t, failure(orders.Append(ctx, one)), stream.ErrDurabilityMismatch, name+" --durability commit")
				p := must(orders.OpenProducer(ctx, "p", store.ProducerOptions{}))
				wantError(t, failure(p.Append(ctx, one)), stream.ErrDurabilityMismatch)
				check(t, p.Close())

				c.AnyDurability = true
				must(must(store.Ensure[countedOrder](ctx, db, name, c)).Append(ctx, one))
				warned()
			}
		}
	})
}

// TestTimeRangesReportWhatWasDropped compares the notes of scans and queries with the times that are gone.
func TestTimeRangesReportWhatWasDropped(t *testing.T) {
	atEachLocation(t, func(t *testing.T, db *store.Store) {
		ctx, opening := t.Context(), tradingDay.UnixNano()
		for seed := range longtest.Pick(2, 6, 100) {
			rng := rand.New(rand.NewPCG(uint64(seed), 0))
			c := store.Config{Capacity: 8}
			if seed%2 == 1 {
				c.Partitions, c.Key = 2, "qty"
			}
			orders := must(store.Ensure[countedOrder](ctx, db, fmt.Sprint("s", seed), c))
			var times []int64
			for i := range int64(60) {
				ts := opening + 10*i + rng.Int64N(10)*int64(seed%3)*3 // some streams are out of order
				must(orders.Append(ctx, []countedOrder{{TS: ts, Qty: i}}))
				times = append(times, ts)
			}
			must(orders.Stream().Retain(ctx, retention.Policy{KeepRecords: 10}, false))
			for _, kept := range scanAll(t, orders) {
				times[kept.Qty] = 0
			}
			latest := slices.Max(times)
			for since, want := range map[int64]bool{opening: true, latest: true, latest + 1: false} {
				text := time.Unix(0, since).UTC().Format(time.RFC3339Nano)
				wantIncomplete(t, orders, store.ScanRequest{Since: &since}, report.Args{"since": text}, want)
				where := fmt.Sprintf("qty >= 0 && ts > %d", since-1)
				wantIncomplete(t, orders, store.ScanRequest{Where: where}, report.Args{"where": where}, want)
			}
			wantIncomplete(t, orders, store.ScanRequest{Until: &latest}, report.Args{"until": "2026-10-13"}, true)
			wantIncomplete(t, orders, store.ScanRequest{Where: "qty > 3"}, report.Args{}, false)
		}
	})
}

func wantIncomplete(t *testing.T, orders store.Typed[countedOrder], r store.ScanRequest, args report.Args, want bool) {
	t.Helper()
	var scanned error
	for _, err := range orders.Scan(t.Context(), r) {
		scanned = errors.Join(scanned, err)
	}
	args["select"] = "count()"
	table, queried := orders.Stream().Query(t.Context(), "query", args)
	for _, err := range []error{scanned, queried} {
		if errors.Is(err, stream.ErrDropped) != want || (err != nil) != want {
			t.Errorf("%s, %v: the error is %v, want a gap: %v", orders.Stream().Name(), args, err, want)
		}
	}
	if want && table != nil {
		t.Errorf("%v: a count without the dropped records: %v", args, table.Rows)
	}
	args["partial"] = "true"
	gaps := must(orders.Stream().Query(t.Context(), "query", args)).Gaps
	if slices.ContainsFunc(gaps, func(g report.Gap) bool { return !g.Prefix }) != want {
		t.Errorf("%v: the gaps are %v", args, gaps)
	}
}
