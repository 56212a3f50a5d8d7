package months

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/engine/migrate"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/report"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

type fill struct {
	Time    time.Time   `ledger:"ts"`
	Account string      `ledger:"account,dict"`
	Sym     string      `ledger:"sym,dict"`
	Side    shapes.Side `ledger:"side"`
	Px      int64       `ledger:"px"`
	Qty     int64       `ledger:"qty"`
	Fee     int64       `ledger:"fee"`
}

func on(day int) time.Time { return time.Date(2026, 10, day, 10, 0, 0, 0, time.UTC) }

// withFills returns a site in which Alice has bought on the 12th, and Bob too.
func withFills(t *testing.T) *site {
	s := newSite(t, true)
	must(store.Ensure[fill](t.Context(), s.db, "fills", store.Config{Capacity: capacity}))
	appendTo(s, "fills", []fill{{on(12), "alice", "ACME", shapes.Buy, 10, 100, 5},
		{on(12), "bob", "ACME", shapes.Buy, 11, 7, 1}})
	return s
}

func (s *site) dropAll(name string) {
	s.t.Helper()
	must(s.stream(name).Seal(s.t.Context()))
	if s.retain(name, retention.Policy{MaxBytes: 1}) == 0 {
		s.t.Fatal("nothing was dropped")
	}
}

// expect compares the first columns of each row.
func (s *site) expect(q question, want ...string) {
	s.t.Helper()
	got := rowsOf(s.ask(q))
	for i := range max(len(got), len(want)) {
		if i >= len(got) || i >= len(want) || !strings.HasPrefix(got[i]+",", want[i]+",") {
			s.t.Fatalf("%v: got %q, want %q", q, got, want)
		}
	}
}

func (s *site) expectError(q question, kind error, text string) {
	s.t.Helper()
	_, err := s.stream(q.stream).Query(s.t.Context(), q.query, q.args)
	if !errors.Is(err, kind) || !strings.Contains(err.Error(), text) {
		s.t.Errorf("%v: got %v, want %v with %q", q, err, kind, text)
	}
}

func positions(args report.Args) question { return question{"fills", "positions", args} }

func TestPeriodsAfterADrop(t *testing.T) {
	s := withFills(t)
	s.dropAll("fills")
	appendTo(s, "fills", []fill{{on(13), "alice", "ACME", shapes.Sell, 12, 30, 0},
		{on(14), "alice", "ACME", shapes.Sell, 13, 10, 0}})
	s.expect(positions(nil), "alice,ACME,60,600,90,100,40,3", "bob,ACME,7,77,0,7,0,1")
	s.expect(positions(report.Args{"day": "2026-10-13"}), "alice,ACME,70,700,60,0,30,1", "bob,ACME,7,77,0,0,0,0")
	s.expect(positions(report.Args{"since": "2026-10-14", "where": `account == "alice"`}), "alice,ACME,60,600,30,0,10,1")
	s.expect(positions(report.Args{"until": "2026-10-13"}), "alice,ACME,100,1000,0", "bob,ACME,7")
	for _, args := range []report.Args{{"day": "2026-10-12"}, {"until": "2026-10-12"}, {"since": "2026-10-12"},
		{"where": "qty > 20"}, {"fees": "px"}} {
		s.expectError(positions(args), stream.ErrDropped, "does not serve this query")
	}
}

func TestLateFillDoubtsOnlyItsPosition(t *testing.T) {
	s := withFills(t)
	s.dropAll("fills")
	appendTo(s, "fills", []fill{{on(11), "alice", "ACME", shapes.Buy, 9, 50, 0},
		{on(11), "carol", "ACME", shapes.Buy, 9, 1, 0}})
	for range 2 {
		s.expect(positions(nil), "alice,ACME,150,,", "bob,ACME,7,77,0", "carol,ACME,1,9,0")
		appendTo(s, "fills", []fill{{on(13), "bob", "ACME", shapes.Buy, 11, 0, 0}})
		s.dropAll("fills")
	}
	appendTo(s, "fills", []fill{{on(14), "alice", "ACME", shapes.Sell, 12, 150, 0}})
	s.dropAll("fills")
	s.expect(positions(nil), "alice,ACME,0,0,350", "bob,ACME,7", "carol,ACME,1")
}

func TestKeptFeesOutliveANewName(t *testing.T) {
	s := withFills(t)
	want := rowsOf(s.ask(positions(report.Args{"fees": "fee", "keep": "true"})))
	s.dropAll("fills")
	must(s.stream("fills").Alter(t.Context(),
		stream.Change{Schema: &schema.Change{Rename: []schema.Rename{{From: "fee", To: "charge"}}}}))
	s.open(s.dir)
	s.expect(positions(report.Args{"fees": "charge"}), want...)
	s.expect(positions(report.Args{"method": "average"}), "alice,ACME,100", "bob,ACME,7")
}

// The query comes from a second store, and so through the writer's control socket.
func TestAdoptedStatement(t *testing.T) {
	s := withFills(t)
	other := &site{t: t}
	other.open(s.dir)
	defer other.db.Close()
	other.streams["fills"] = must(other.db.Open(t.Context(), "fills", store.OpenOptions{}))
	statement := "account,symbol,quantity,cost\nalice,ACME,10,80\n"
	for i := range 2000 { // more than fits a request's line
		statement += fmt.Sprintf("alice,S%d,1,1\n", i)
	}
	other.ask(positions(report.Args{"opening": statement, "keep": "true"}))
	for day := range 3 {
		for _, method := range []string{"fifo", "average"} {
			s.expect(positions(report.Args{"where": `sym == "ACME"`, "method": method}), "alice,ACME,110,1080", "bob,ACME,7")
		}
		s.expect(positions(report.Args{"where": `sym == "ACME"`, "fees": "fee"}), "alice,ACME,110,1080", "bob,ACME,7")
		s.expectError(positions(report.Args{"fees": "px"}), report.ErrState, "adopted")
		appendTo(s, "fills", []fill{{on(13 + day), "alice", "BOLT", shapes.Buy, 1, 1, 0}})
		s.dropAll("fills")
	}
}

func TestChangesThatWouldEndTheState(t *testing.T) {
	s := withFills(t)
	s.dropAll("fills")
	change := stream.Change{Meanings: &schema.Meanings{Roles: map[string]string{"px": "fee"}}}
	if _, err := s.stream("fills").Alter(t.Context(), change); !errors.Is(err, stream.ErrOption) {
		t.Errorf("another price: %v", err)
	}
	dir := filepath.Join(s.dir, "fills")
	if _, err := migrate.Run(t.Context(), dir, t.TempDir(), migrate.Options{}); !errors.Is(err, stream.ErrOption) {
		t.Errorf("a migration: %v", err)
	}
	lots := s.ask(positions(report.Args{"lots": "true"}))
	var header []string
	for _, c := range lots.Columns {
		header = append(header, c.Name)
	}
	must(s.stream("fills").Alter(t.Context(), stream.Change{NoState: true}))
	if content := must(os.ReadFile(filepath.Join(dir, metafile.StateFile))); strings.Contains(string(content), "opening") {
		t.Errorf("the erased state is %s", content)
	}
	s.expectError(positions(nil), stream.ErrDropped, "")
	text := strings.Join(append([]string{strings.Join(header, ",")}, rowsOf(lots)...), "\n")
	s.ask(positions(report.Args{"opening": text, "keep": "true"}))
	s.expect(positions(nil), "alice,ACME,100,1000", "bob,ACME,7,77")
}

func TestCorruptState(t *testing.T) {
	s, backup := withFills(t), filepath.Join(t.TempDir(), "backup")
	s.dropAll("fills")
	s.check(local.Backup(t.Context(), s.dir, backup, local.BackupOptions{}))
	dir := filepath.Join(s.dir, "fills")
	content := must(os.ReadFile(filepath.Join(dir, metafile.StateFile)))
	content[len(content)/2] ^= 1
	s.check(os.WriteFile(filepath.Join(dir, metafile.StateFile), content, 0o600))
	s.expectError(positions(nil), stream.ErrCorrupt, metafile.StateFile)
	appendTo(s, "fills", []fill{{on(13), "bob", "ACME", shapes.Buy, 11, 1, 0}})
	must(s.stream("fills").Seal(t.Context()))
	if _, err := s.stream("fills").Retain(t.Context(), retention.Policy{MaxBytes: 1}, false); err == nil {
		t.Error("retention has succeeded")
	}
	if r := must(s.stream("fills").Verify(t.Context(), nil))[0]; r.OK {
		t.Error("verify has passed")
	}
	s.open(s.dir)
	must(verify.Repair(t.Context(), dir, verify.RepairOptions{Apply: true, From: filepath.Join(backup, "fills")}))
	s.expect(positions(nil), "alice,ACME,100", "bob,ACME,8")
}

func TestATapeWithoutSidesKeepsNothing(t *testing.T) {
	type print struct {
		Time    time.Time `ledger:"ts"`
		Sym     string    `ledger:"sym,dict"`
		Px, Qty int64
	}
	s := newSite(t, true)
	must(store.Ensure[print](t.Context(), s.db, "prints", store.Config{Capacity: capacity}))
	appendTo(s, "prints", []print{{on(12), "ACME", 10, 1}})
	s.dropAll("prints")
	if _, err := os.Stat(filepath.Join(s.dir, "prints", metafile.StateFile)); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the state: %v", err)
	}
}

func TestReportsOfDroppedOrders(t *testing.T) {
	report := func(at time.Time, id, status string, total, last int64) execReport {
		return execReport{at, id, "alice", "ACME", true, status, 1000, 100, total, 1000 * min(last, 1), last}
	}
	later := on(12).Add(time.Minute)
	for name, c := range map[string]struct {
		next []execReport
		want string
	}{
		"an open order's fill again":  {[]execReport{report(later, "B", "PARTIALLY_FILLED", 60, 60)}, "160,1600.00"},
		"a missing fill":              {[]execReport{report(later, "B", "FILLED", 100, 10)}, "200,"},
		"a closed order's fill again": {[]execReport{report(later, "A", "FILLED", 100, 100)}, ","},
		"an ID on another day": {[]execReport{report(on(13), "A", "NEW", 0, 0), report(on(13), "A", "FILLED", 100, 100)},
			"260,2600.00"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, true)
			(&broker{}).create(s, store.Config{Capacity: capacity})
			appendTo(s, "reports", []execReport{report(on(12), "A", "FILLED", 100, 100), report(on(12), "B", "NEW", 0, 0),
				report(on(12), "B", "PARTIALLY_FILLED", 60, 60)})
			s.dropAll("reports")
			appendTo(s, "reports", c.next)
			s.expect(question{"reports", "positions", nil}, "alice,ACME,"+c.want)
		})
	}
}

// A rejection may take a replacement back, and the book does not have the former terms.
func TestRejectionAfterADroppedReplacement(t *testing.T) {
	s := newSite(t, true)
	must(store.Ensure[request](t.Context(), s.db, "requests", store.Config{Capacity: capacity}))
	order := func(kind shapes.Kind, px int64) request {
		return request{on(12), kind, 1, "alice", "ACME", shapes.Buy, px, 10}
	}
	appendTo(s, "requests", []request{order(shapes.Limit, 1000), order(shapes.Replace, 1001)})
	s.ask(question{"requests", "book", report.Args{"records": "requests", "keep": "true"}})
	s.dropAll("requests")
	appendTo(s, "requests", []request{order(shapes.Reject, 0)})
	s.expectError(question{"requests", "book", report.Args{"records": "requests"}}, report.ErrUndecided, "rejection")
}

func TestFirstWordsForStatusesOfDroppedReports(t *testing.T) {
	s := newSite(t, true)
	new(broker).create(s, store.Config{Capacity: capacity})
	appendTo(s, "reports", []execReport{{on(12), "A", "alice", "ACME", true, "FILLED", 1000, 100, 100, 1000, 100},
		{on(12), "B", "alice", "ACME", true, "NEW", 1000, 100, 0, 0, 0}})
	s.dropAll("reports")
	state := func(words map[string]string) error {
		m := s.stream("reports").Versions().Meanings().Clone()
		m.Values["status"] = words
		_, err := s.stream("reports").Alter(t.Context(), stream.Change{Meanings: m})
		return err
	}
	if err := state(map[string]string{"FILLED": "filled", "PARKED": "open"}); !strings.Contains(fmt.Sprint(err), `"NEW"`) {
		t.Errorf("without a word for NEW: %v", err)
	}
	s.check(state(map[string]string{"FILLED": "filled", "NEW": "open", "PARKED": "open"}))
	s.open(s.dir)
	s.expect(question{"reports", "orders", report.Args{"open": "true"}}, "B")
}
