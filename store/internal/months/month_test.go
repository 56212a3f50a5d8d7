package months

import (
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
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

const capacity, eventsPerSession, sessionsPerDay = 16, 20, 2

// A market generates the records of one model.
type market interface {
	streams() []string
	create(s *site, c store.Config)
	// trade returns what stores the next events in a site. A repeat or a bust is of one of about reach last records.
	trade(now time.Time, events, reach int) func(*site)
	questions() []question
}

// A month is one run.
type month struct {
	t             *testing.T
	rng           *rand.Rand
	market        market
	whole, pruned *site
	place         place // of pruned
	readers       markedReaders
	// isOrdinary means that no report comes after retention has dropped the records that it concerns.
	isOrdinary              bool
	dropped, cells, emptied int
	answered                int // by live views, after the first drop
}

// A place ends the records of a site, and has its accidents.
type place interface {
	// retain returns how many segments have ended.
	retain(name string, p retention.Policy) (segments int)
	killInRetention(name string, p retention.Policy)
	backUpAndRestore()
}

func seeded(seed int) *rand.Rand { return rand.New(rand.NewPCG(uint64(seed), 0)) }

func TestThirtyDays(t *testing.T) {
	runMonths(t, longtest.Pick(1, 4, 80), longtest.Pick(6, 30, 30), func(m *month, c store.Config) place {
		m.market.create(m.pruned, c)
		return m.pruned
	})
}

func TestThirtyDaysWithABucket(t *testing.T) {
	runMonths(t, longtest.Pick(1, 4, 20), longtest.Pick(4, 5, 30), func(m *month, c store.Config) place {
		m.market.create(m.pruned, c)
		return newArchive(m.pruned, m.market.streams()...)
	})
}

// runMonths runs both markets. begin creates the streams of the pruned site.
func runMonths(t *testing.T, seeds, days int, begin func(*month, store.Config) place) {
	for name, newMarket := range map[string]func(*rand.Rand) market{"broker": newBroker, "exchange": newExchange} {
		for seed := range seeds {
			t.Run(fmt.Sprint(name, seed), func(t *testing.T) {
				t.Parallel()
				rng := seeded(seed)
				m := &month{t: t, rng: rng, market: newMarket(rng), whole: newSite(t, false), pruned: newSite(t, true),
					isOrdinary: seed%2 == 0, readers: markedReaders{rng: seeded(seed)}}
				c := store.Config{Capacity: capacity, Durability: stream.Os, Partitions: seed / 2 % 2 * 3}
				m.market.create(m.whole, c)
				m.place = begin(m, c)
				m.run(days)
				t.Logf("%d segments dropped; %d of %d cells empty; %d live answers", m.dropped, m.emptied, m.cells,
					m.answered)
				lacksViews := m.answered == 0 && !connect.IsRemote(m.pruned.dir)
				if m.dropped == 0 || m.emptied == m.cells || lacksViews {
					t.Error("the month has compared nothing after a drop")
				}
			})
		}
	}
}

func (m *month) run(days int) {
	first := time.Date(2026, 9, 1, 9, 0, 0, 0, time.UTC)
	for day := range days {
		for session := range sessionsPerDay {
			now := first.AddDate(0, 0, day).Add(time.Duration(session) * 3 * time.Hour)
			reach, kept := eventsPerSession, 2*24*time.Hour
			if !m.isOrdinary {
				reach, kept = 6*eventsPerSession, 0
			}
			store := m.market.trade(now, eventsPerSession, reach)
			store(m.whole)
			store(m.pruned)
			m.compare(fmt.Sprint("day ", day, ", after the appends"))
			// The line lies within a session, so that it parts orders, fills and busts.
			line := now.Add(-kept + time.Duration(m.rng.IntN(eventsPerSession))*time.Second).UnixNano()
			m.compare(fmt.Sprint("day ", day, ", after ", m.maintain(retention.Policy{BeforeTime: &line})))
		}
	}
}

// maintain does one thing to the pruned site, and names it.
func (m *month) maintain(p retention.Policy) string {
	name := pick(m.rng, m.market.streams())
	switch m.rng.IntN(8) {
	case 0:
		m.place.killInRetention(name, p)
		return "a kill"
	case 1:
		m.place.backUpAndRestore()
		return "a restore"
	}
	m.dropped += m.place.retain(name, p)
	return "retention of " + name
}

func (m *month) compare(when string) {
	for _, q := range m.market.questions() {
		want, got := m.whole.ask(q), m.pruned.ask(q)
		m.answered += m.pruned.compareLive(when, q, got) * min(m.dropped, 1)
		m.compareTables(when, q, want, got)
		if !connect.IsRemote(m.pruned.dir) {
			m.readers.compare(m.pruned, when, q)
		}
	}
	if !connect.IsRemote(m.pruned.dir) && m.readers.rng.IntN(16) == 0 {
		m.pruned.cutPower(m.readers.rng)
	}
}

func (m *month) compareTables(when string, q question, want, got *report.Table) {
	difference := m.difference(q.query, want, got)
	if difference == "" && m.isOrdinary && !slices.Equal(rowsOf(want), rowsOf(got)) {
		difference = "a cell is empty on an ordinary day"
	}
	if difference != "" {
		m.t.Fatalf("%s: %v: %s\nwith all records:\n%s\nafter retention:\n%s", when, q, difference,
			strings.Join(rowsOf(want), "\n"), strings.Join(rowsOf(got), "\n"))
	}
}

func rowsOf(table *report.Table) (rows []string) {
	for _, row := range table.Rows {
		rows = append(rows, strings.Join(row, ","))
	}
	return rows
}

// noteOf returns the note of a row, or "".
func noteOf(table *report.Table, row []string) string {
	if table.Columns[len(row)-1].Name != "note" {
		return ""
	}
	return row[len(row)-1]
}

// difference returns the first row of got that is wrong or missing. A row with a note may have empty cells, and an
// order may be unknown. Such an order may be one that has ended, and its symbol may lack it in the book.
func (m *month) difference(query string, want, got *report.Table) string {
	keys := map[string]int{"positions": 2, "orders": 1, "book": 2}[query]
	wanted := map[string][]string{}
	for _, row := range want.Rows {
		wanted[fmt.Sprint(row[:keys])] = row
	}
	isInDoubt := func(symbol string) bool {
		return query == "book" &&
			slices.ContainsFunc(got.Rows, func(row []string) bool { return row[0] == symbol && noteOf(got, row) != "" })
	}
	for _, row := range got.Rows {
		right := wanted[fmt.Sprint(row[:keys])]
		delete(wanted, fmt.Sprint(row[:keys]))
		m.cells += len(row)
		if slices.Contains(row, "unknown") || isInDoubt(row[0]) {
			m.emptied += len(row)
			continue
		}
		for i, cell := range row {
			switch {
			case got.Columns[i].Name == "note" || (right != nil && cell == right[i]):
			case cell == "" && noteOf(got, row) != "":
				m.emptied++
			case right == nil && i < keys:
			default:
				return fmt.Sprintf("%s is wrong in %v", got.Columns[i].Name, row)
			}
		}
	}
	for _, row := range wanted {
		if !isInDoubt(row[0]) {
			return fmt.Sprint(row, " is missing")
		}
	}
	return ""
}
