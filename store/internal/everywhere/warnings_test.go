package everywhere

import (
	"context"
	"errors"
	"fmt"
	"log"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
)

// withWarnings is atEachLocation. warned asserts that there has been one warning with each text since its last call.
func withWarnings(t *testing.T, test func(t *testing.T, db *store.Store, warned func(texts ...string))) {
	t.Parallel()
	for _, kind := range []string{"directory", "server", "cluster"}[:longtest.Pick(1, 3, 3)] {
		t.Run(kind, func(t *testing.T) {
			location := t.TempDir()
			if kind != "directory" {
				location = serveRoot(t, location, kind == "cluster")
			}
			var notes []string
			db := must(connect.Open(t.Context(), location, connect.Options{Client: client.Options{Token: "secret"},
				OnNote: func(text string) { notes = append(notes, text) }}))
			defer func() { check(t, db.Close()) }()
			test(t, db, func(texts ...string) {
				t.Helper()
				if !slices.EqualFunc(notes, texts, strings.Contains) {
					t.Errorf("the warnings are %q, want %q", notes, texts)
				}
				notes = nil
			})
		})
	}
}

type countedOrder struct{ TS, Qty int64 }

func TestEnsureWarnsOfOtherSettings(t *testing.T) {
	withWarnings(t, func(t *testing.T, db *store.Store, warned func(...string)) {
		week := store.Config{Capacity: 16, Retention: retention.Policy{MaxAge: 7 * 24 * time.Hour},
			Layout: segment.Packed, Partitions: 2, Key: "qty"}
		for _, c := range []store.Config{week, week, {}} {
			must(store.Ensure[countedOrder](t.Context(), db, "s", c))
		}
		warned()
		must(store.Ensure[countedOrder](t.Context(), db, "s", store.Config{
			Retention: retention.Policy{MaxAge: 24 * time.Hour}, Capacity: 32, Durability: stream.Os,
			Layout: segment.Rows, SyncEvery: time.Second, Backlog: stream.Backlog{Records: 1}, Journals: 6,
			Partitions: 3, Compaction: stream.Compaction{Key: "qty"}, FirstSeq: 9}))
		warned("Stream.Alter with stream.Change.Retention", "Capacity", "Durability", "Layout", "SyncEvery", "Backlog",
			"Journals", "Stream.Grow", "Compaction", "FirstSeq")

		type money struct{ cents int64 }
		type priced struct {
			TS int64
			money
		}
		wantText(t, failure(store.Ensure[priced](t.Context(), db, "priced", store.Config{})), schema.ErrSchema, "money")
		must(store.Ensure[struct{ TS int64 }](t.Context(), db, "priced", store.Config{Capacity: 16}))
		prices := must(store.Ensure[priced](t.Context(), db, "priced", store.Config{}))
		for range 2 { // the second append takes the short path
			must(prices.Append(t.Context(), []priced{{TS: 1}}))
			wantText(t, failure(prices.Append(t.Context(), []priced{{1, money{cents: 1}}})), stream.ErrRange, "priced.money")
		}
	})
}

func TestTimesInAnotherUnitAreRefused(t *testing.T) {
	withWarnings(t, func(t *testing.T, db *store.Store, warned func(...string)) {
		ctx, c := t.Context(), store.Config{Capacity: 64, Retention: retention.Policy{MaxAge: time.Hour}}
		millis := []countedOrder{{TS: time.Now().UnixMilli()}}
		orders := must(store.Ensure[countedOrder](ctx, db, "s", c))
		must(orders.Append(ctx, []countedOrder{{TS: time.Now().UnixNano()}}))
		wantError(t, failure(orders.Append(ctx, millis)), stream.ErrRange)
		raw, row := must(db.Open(ctx, "s", store.OpenOptions{})), must(orders.Encode(ctx, nil, millis))
		wantError(t, failure(raw.Append(ctx, row)), stream.ErrRange)
		gateway := must(raw.OpenProducer(ctx, "gateway", store.ProducerOptions{}))
		wantError(t, failure(gateway.Append(ctx, row)), stream.ErrRange)
		_ = gateway.Close() // a server's refusal has stopped the producer
		if end := must(raw.Describe(ctx))[0].Stats.NextSeq; end != 1 {
			t.Errorf("the stream has %d records, want 1", end)
		}
		if strings.HasSuffix(t.Name(), "cluster") { // it cannot set the times
			return
		}
		c.AppendTime = true
		must(must(store.Ensure[countedOrder](ctx, db, "stamped", c)).Append(ctx, millis))
		warned()
	})
}

type logLines chan string

func (l logLines) Write(line []byte) (int, error) {
	l <- string(line)
	return len(line), nil
}

func TestProgramLogsDrops(t *testing.T) {
	lines := make(logLines, 100)
	defer log.SetOutput(log.Writer())
	log.SetOutput(lines)
	ctx, db := t.Context(), must(local.Open(t.TempDir(), local.Options{}))
	defer db.Close()
	c := store.Config{Capacity: 4, Retention: retention.Policy{KeepRecords: 1}}
	must(must(store.Ensure[countedOrder](ctx, db, "s", c)).Append(ctx, make([]countedOrder, 5)))
	select {
	case line := <-lines:
		if !strings.Contains(line, "records=4 rule=keep-records") {
			t.Errorf("the log has %q", line)
		}
	case <-time.After(time.Minute):
		t.Error("no drop was logged")
	}
}

func TestMaxLagKeepsTheDeadline(t *testing.T) {
	t.Parallel()
	ctx, db := t.Context(), must(local.Open(t.TempDir(), local.Options{}))
	defer db.Close()
	c := store.Config{Capacity: 16, Backlog: stream.Backlog{Records: 1, Wait: time.Minute}}
	orders := must(store.Ensure[countedOrder](ctx, db, "s", c))
	check(t, must(orders.Stream().Consumer(ctx, "risk")).Reset(ctx, 0))
	p := must(orders.OpenProducer(ctx, "gateway", store.ProducerOptions{}))
	must(orders.Append(ctx, make([]countedOrder, 16)))
	briefly := func(add func(context.Context, []countedOrder) ([]store.Appended, error)) error {
		ctx, cancel := context.WithTimeout(ctx, 5*time.Millisecond)
		defer cancel()
		return errorOf(add(ctx, make([]countedOrder, 1)))
	}
	wantError(t, briefly(orders.Append), context.DeadlineExceeded)
	wantError(t, briefly(p.Append), context.DeadlineExceeded)

	must(orders.Stream().Alter(ctx, stream.Change{Backlog: &stream.Backlog{Records: 1, Wait: 30 * time.Millisecond}}))
	for try := 0; briefly(orders.Append) != nil; try++ {
		if try == 1000 {
			t.Fatal("appends with short deadlines never outwait the consumer")
		}
	}
	if first := must(p.Append(ctx, make([]countedOrder, 1)))[0].First; first != 17 {
		t.Errorf("the producer continues at %d, want 17", first)
	}
}

// An urgency is an enum. A struct stores its number, or with dict its name.
type urgency uint8

func (u urgency) MarshalText() ([]byte, error) { return fmt.Appendf(nil, "level-%d", u), nil }

func (u *urgency) UnmarshalText(text []byte) error {
	return errorOf(fmt.Sscanf(string(text), "level-%d", (*uint8)(u)))
}

type paramFill struct {
	TS      time.Time
	Px      int64  `ledger:"px,scale=2"`
	Sym     string `ledger:"sym,dict"`
	Maker   bool
	Took    time.Duration
	Trade   [16]byte `ledger:"trade,uuid"`
	Ref     [16]byte `ledger:"ref,char16"`
	Level   urgency
	Named   urgency `ledger:"named,dict"`
	VenueTS time.Time
}

func TestOwnValuesAreParameters(t *testing.T) {
	withWarnings(t, func(t *testing.T, db *store.Store, warned func(...string)) {
		ctx, now := t.Context(), time.Now()
		fills := must(store.Ensure[paramFill](ctx, db, "s", store.Config{Capacity: 16}))
		all := []paramFill{
			{now, 101_00, "A", true, time.Second, [16]byte{1, 0xff}, [16]byte{'a', '?'}, 2, 2, now.Add(-time.Hour)},
			{TS: now.Add(1), Px: -50, Sym: "B", Named: 1},
		}
		must(fills.Append(ctx, all))
		for _, s := range []*store.Stream{fills.Stream(), must(db.Open(ctx, "s", store.OpenOptions{}))} {
			for seq, f := range all {
				for field, value := range map[string]any{"ts": f.TS, "px": query.Scaled{Steps: f.Px, Scale: 2}, "sym": f.Sym,
					"maker": f.Maker, "took": f.Took, "trade": f.Trade, "ref": f.Ref, "level": f.Level, "named": f.Named,
					"venue_ts": f.VenueTS} {
					findsOnly(t, s, uint64(seq), field+" == ?", value)
				}
			}
			findsOnly(t, s, 0, "ref != '?' and took between ? and ? and level in ?", time.Second, time.Hour, []urgency{2, 3})
			findsOnly(t, s, 0, "ts - venue_ts == ? && px * ? > ?", time.Hour, 2, query.Scaled{Steps: 201_0000, Scale: 4})
		}
		warned()
		if _, err := fills.Stream().Fill(ctx, "px >= ?", all[0].Px); !errors.Is(err, query.ErrInvalid) {
			t.Errorf("an integer beside a scaled field has two readings, and gives %v", err)
		}

		type result struct {
			High, Prices int64
			Low          int64 `ledger:"low,scale=0"`
		}
		args := report.Args{"select": "max(px) as high, distinct(px) as prices, min(px) as low", "by": "sym",
			"where": "px > 0"}
		for range 2 {
			if got := must(store.Query[result](ctx, fills.Stream(), "query", args))[0]; got != (result{101, 1, 101}) {
				t.Errorf("the result is %v", got)
			}
		}
		warned("result.High")
	})
}
