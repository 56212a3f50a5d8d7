package months

import (
	"fmt"
	"maps"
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

// In these months, times do not rise with sequence numbers, and records get lost. Retention keeps three days, and all
// reports arrive within two, so the pruned site must still print every cell that the whole one prints.

// A disorder says what is unusual about a month.
type disorder struct{ backfills, strayTimes, gaps bool }

func TestThirtyDaysInDisorder(t *testing.T) {
	disorders := []disorder{{backfills: true}, {strayTimes: true}, {gaps: true}, {true, true, true}}
	for name, newMarket := range map[string]func(*rand.Rand) market{"broker": newBroker, "exchange": newExchange} {
		for seed := range longtest.Pick(4, 5, 80) {
			t.Run(fmt.Sprint(name, seed), func(t *testing.T) {
				t.Parallel()
				rng, d := seeded(seed), disorders[seed%len(disorders)]
				m := &month{t: t, rng: rng, market: newMarket(rng), whole: newSite(t, false), pruned: newSite(t, true),
					isOrdinary: true}
				c := store.Config{Capacity: capacity, Durability: stream.Os}
				if !d.gaps {
					c.Partitions = seed / len(disorders) % 2 * 3
				}
				m.market.create(m.whole, c)
				m.market.create(m.pruned, c)
				m.runInDisorder(longtest.Pick(7, 30, 30), d)
				if m.dropped == 0 || m.emptied == m.cells {
					t.Error("the month has compared nothing after a drop")
				}
			})
		}
	}
}

func (m *month) runInDisorder(days int, d disorder) {
	const keptDays = 3
	first := time.Date(2026, 9, 1, 9, 0, 0, 0, time.UTC)
	var heldBack func(*site)
	for day := range days {
		now := first.AddDate(0, 0, day)
		reach, holdsBack := 4, d.backfills && day%3 == 2
		if holdsBack || heldBack != nil { // a bust would be stored before its trade
			reach = 1
		}
		stores := []func(*site){m.market.trade(now, 2*eventsPerSession, reach)}
		if d.strayTimes && day%5 == 1 {
			stores = append(stores, m.market.trade(now.AddDate(36, 0, 0), 1, reach),
				m.market.trade(now.Add(time.Hour), eventsPerSession, reach))
		}
		if heldBack != nil {
			stores, heldBack = append(stores, heldBack), nil
		} else if holdsBack {
			stores, heldBack = stores[1:], stores[0]
		}
		for _, store := range stores {
			store(m.whole)
			store(m.pruned)
		}
		if d.gaps && day%10 == 4 {
			m.loseNewestSegment()
		}
		line := now.AddDate(0, 0, -keptDays).Add(time.Duration(m.rng.IntN(2*eventsPerSession)) * time.Second).UnixNano()
		policy := retention.Policy{BeforeTime: &line}
		if d.strayTimes && day%7 == 6 { // this rule drops the stray times too
			policy.KeepRecords = 8 * keptDays * eventsPerSession
		}
		for _, name := range m.market.streams() {
			m.dropped += m.pruned.retain(name, policy)
		}
		m.compareAlsoUntil(fmt.Sprint("day ", day), now.AddDate(0, 0, -1).Add(eventsPerSession*time.Second), d)
	}
}

// loseNewestSegment loses the same records in both sites.
func (m *month) loseNewestSegment() {
	name := m.market.streams()[0]
	for _, s := range []*site{m.whole, m.pruned} {
		must(s.stream(name).Retain(m.t.Context(), retention.Policy{}, true)) // which waits for the seals
		var newest uint64
		for _, g := range must(s.stream(name).Segments(m.t.Context()))[0] {
			if g.State == "sealed" {
				newest = max(newest, uint64(g.First))
			}
		}
		s.lose(name, newest)
	}
}

// compareAlsoUntil compares each question for the present, and for a time whose records are all stored.
func (m *month) compareAlsoUntil(when string, until time.Time, d disorder) {
	for _, q := range m.market.questions() {
		if q.stream == "requests" && d.backfills { // requests are replayed as they are stored, so they must be in order
			continue
		}
		for _, end := range []string{"", until.Format(time.RFC3339)} {
			if end != "" && q.args["records"] == "requests" && d.strayTimes { // a replayed book includes a stray time
				continue
			}
			args := report.Args{"until": end, "partial": fmt.Sprint(d.gaps)}
			maps.Copy(args, q.args)
			asked := question{q.stream, q.query, args}
			m.compareTables(when, asked, normalized(m.whole.ask(asked)), normalized(m.pruned.ask(asked)))
		}
	}
}

// normalized sorts the rows of a table, because unordered partitions have no common order. It keeps the first cause of
// each note, because a drop may add another one to a row that is in doubt anyway.
func normalized(table *report.Table) *report.Table {
	for _, row := range table.Rows {
		if note := noteOf(table, row); note != "" {
			row[len(row)-1], _, _ = strings.Cut(note, "; ")
		}
	}
	slices.SortFunc(table.Rows, slices.Compare)
	return table
}
