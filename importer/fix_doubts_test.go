package importer_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/importer"
	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/store"
)

// printedPositions returns the symbol, quantity and cost of each row of positions, and the notes of the rows.
func (s site) printedPositions(args report.Args) (rows, notes string) {
	s.Helper()
	var lines []string
	s.stream(func(st *store.Stream) {
		table, err := st.Query(s.Context(), "positions", args)
		if err != nil && !errors.Is(err, report.ErrUndecided) {
			s.Fatal(err)
		}
		for _, row := range table.Rows {
			lines = append(lines, strings.Join([]string{row[1], schema.TrimZeros(row[2]), schema.TrimZeros(row[3])}, ","))
			if err != nil {
				notes += row[len(row)-1]
			}
		}
	})
	slices.Sort(lines)
	return strings.Join(lines, ";"), notes
}

// An import does not compare fills with CumQty, because positions does. Each text is the log of one import.
func TestFIXPositionsFindWhatFillsLack(t *testing.T) {
	const lacksOne, unknown = "ACME,200,", "ACME,,"
	for name, c := range map[string]struct {
		logs []string
		want string
	}{
		"a missing fill":       {[]string{reports("150=0|38=500", "14=100", "14=300", "150=4|14=300")}, "ACME,300,"},
		"a missing first fill": {[]string{reports("14=200")}, unknown},
		"a fill under two IDs": {[]string{reports("14=100", "14=100")}, unknown},
		"a bust hides nothing": {[]string{reports("14=200", "150=H|19=E1|14=100")}, unknown},
		"a later import":       {[]string{reports("150=0|38=500", "14=100"), reports("17=X|14=300|52=20261012-15:00:00")}, "ACME,300,"},
		"a status":             {[]string{reports("150=0|38=500", "14=100", "150=I|14=200")}, lacksOne},
		"only a status":        {[]string{reports("150=I|14=200|32=")}, unknown},
		"a slice as a repeat":  {[]string{reports(slice(1)), reports(slice(2))}, unknown},
		"a slice as a copy":    {[]string{reports(slice(1)), reports(slice(2) + "|49=W")}, unknown},
	} {
		t.Run(name, func(t *testing.T) {
			s := smallSite(t)
			for _, log := range c.logs {
				if notes := s.load(direct, importer.Options{}, log); strings.Contains(notes, "CumQty") {
					t.Errorf("the import says %q", notes)
				}
			}
			if rows, notes := s.printedPositions(nil); rows != c.want || !strings.Contains(notes, "order O") {
				t.Errorf("positions %q with the notes %q, want %q", rows, notes, c.want)
			}
		})
	}
}

// A doubtfulLog leaves positions incomplete until a later import settles it.
type doubtfulLog struct {
	name, log  string
	rows, note string // before
	rule, more string // of the later import; it reads the first log again, and then more
	want       string
}

const legsAtLimits = "31=0|32=0|555=2|600=A|624=1|566=2|687=3|600=B|624=2|566=4|687=3"

var doubtfulLogs = []doubtfulLog{
	{name: "a copy", log: reports("14=100", "49=W|17=E1|14=100", "49=W|17=E9|14=200", "55=B|37=P"),
		rows: "ACME,,;B,100,1000", note: "record 1 may repeat", rule: "copies V>D,W>D by ids", want: "ACME,200,2000;B,100,1000"},
	{name: "a copy that is busted later", log: reports("", "49=W|17=E1", "37=P|32=7"), rows: "ACME,,", note: "may repeat",
		rule: "copies V>D,W>D by ids", more: reports("49=W|17=B|150=H|19=E1|52=20261012-15:00:00"), want: "ACME,7,70"},
	{name: "a corrected copy", log: reports("", "49=W|17=E1", "49=W|150=G|19=E1|31=11"), rows: "ACME,,", note: "may repeat",
		rule: "accept duplicates", want: "ACME,200,2100"},
	{name: "no copy", log: reports("", "49=W|17=E1"), rows: "ACME,,", note: "accept duplicates",
		rule: "accept duplicates 20261012", want: "ACME,200,2000"},
	{name: "separate sessions", log: reports("", "49=W|17=E1"), rows: "ACME,,", note: "may repeat",
		rule: "separate V>D,W>D", want: "ACME,200,2000"},
	{name: "another day is accepted", log: reports("", "49=W|17=E1"), rows: "ACME,,", note: "may repeat",
		rule: "accept duplicates 20261013", want: "ACME,,"},
	{name: "a markup", log: reports("", "49=D|56=K|37=P|31=10.5"), rows: "ACME,,", note: "may repeat",
		more: reports("49=D|56=K|37=P|17=B|150=H|19=E2|31=10.5|52=20261012-15:00:00"), want: "ACME,100,1000"},
	{name: "repeats with new times", rows: "ACME,,", note: "may repeat", rule: "trust-ids", want: "ACME,100,1000",
		log: reports(noon+"14=100", "17=E1|14=100|60=20261012-12:05:00", "17=E1|14=100|60=20261012-12:06:00")},
	{name: "a resend on another day", log: reports(noon, "17=E1|97=Y|60=20261013-08:00:00"), rows: "ACME,,",
		note: "may repeat", rule: "unique-ids", want: "ACME,100,1000"},
	{name: "confirmations", log: reports("14=100", "14=100", "14=200", "14=200"), rows: "ACME,,", note: "order O",
		rule: "confirms-fills", want: "ACME,200,2000"},
	{name: "a replay", log: reports("75=20261012|60=20261012-23:00:00", "17=E1|75=20261012|60=20261013-00:05:00"),
		rows: "ACME,,", note: "passed for a repeat", rule: "accept repeats ACME", want: "ACME,100,1000"},
	{name: "a hub's log, twice", log: reports("115=A|37=P|11=D|55=B", "115=B|37=Q|11=F|55=B|32=7", "115=A"),
		rows: "ACME,100,1000;B,107,1070", want: "ACME,100,1000;B,107,1070"},

	{name: "no price", log: reports("31=|44=10"), rows: "ACME,100,", note: "no sure price", rule: "fallback px=44",
		want: "ACME,100,1000"},
	{name: "a yield", log: reports("423=9|31=4.2|6=0.98"), rows: "ACME,100,", note: "no sure price", rule: "map px=6",
		want: "ACME,100,98"},
	{name: "a price by a correction", log: reports("31="), rows: "ACME,100,", note: "no sure price",
		more: reports("17=G|150=G|19=E1|52=20261012-15:00:00"), want: "ACME,100,1000"},
	{name: "a bond per unit", log: reports("167=CORP|31=0.98"), rows: "ACME,100,", note: "no sure price",
		rule: "map px=31", want: "ACME,100,98"},

	{name: "a clearing hold", log: reports("150=J"), rows: "ACME,,", note: "memo 0 may be a trade",
		more: reports("17=E1"), want: "ACME,100,1000"},
	{name: "a summary alone", log: reports("55=A|37=P|11=D", "442=3|55=S"), rows: "A,,;S,,", note: "memo 1 may be",
		more: reports("17=L|442=2|55=A"), want: "A,200,2000"},
	{name: "a bust of the summary alone", log: reports("442=3|55=S", "442=2|55=A", "442=3|55=S|150=H|19=E1"),
		rows: "A,,;S,,", note: "memo 2 may be", rule: "accept memos", want: "A,100,1000"},
	{name: "legs at their limits", log: reports(legsAtLimits), rows: "ACME,,", note: "may be a trade",
		rule: "fallback px=566", want: "A,3,6;B,-3,-12"},
	{name: "a status without a total", log: reports("55=B|37=P|11=D", "150=I|790=Q"), rows: "ACME,,;B,100,1000",
		note: "may be a trade", more: reports("17=X"), want: "ACME,100,1000;B,100,1000"},
	{name: "the legs of a sale", log: reports("54=2|31=0|32=0|" + twoLegs), rows: "A,,;B,,", note: "legs of a sale",
		rule: "accept legs", want: "A,3,6;B,-3,-12"},

	{name: "a private type", log: reports("", "", "55=B|37=P", "35=UCC|20=1|19=E1"), rows: "ACME,,;B,100,1000",
		note: "accept 35=UCC", rule: "read 35=UCC", want: "ACME,100,1000;B,100,1000"},
	{name: "a private type in a new symbol", log: reports("", "35=U1|55=B"), rows: "0,,;ACME,100,1000",
		note: "(B 20261012)", rule: "skip 35=U1", want: "ACME,100,1000"},
	{name: "an unreadable status", log: reports("", "150=I|14=200|54=Z"), rows: "ACME,,", note: "may be a trade",
		rule: "accept unreadable", want: "ACME,100,1000"},
	{name: "either listing", log: reports("15=CAD", "15=USD", "", "55=B"), rows: "ACME USD,,;ACME,,;B,100,1000",
		note: "another instrument", rule: "accept instruments ACME", want: "ACME USD,100,1000;ACME,200,2000;B,100,1000"},
}

func TestFIXDoubtsAreStoredAndSettled(t *testing.T) {
	for i, c := range doubtfulLogs {
		t.Run(c.name, func(t *testing.T) {
			routes := routePairs(0)
			s, pair := smallSite(t), routes[i%len(routes)]
			s.load(pair[0], importer.Options{}, c.log)
			if rows, notes := s.printedPositions(nil); rows != c.rows || !strings.Contains(notes, c.note) {
				t.Errorf("positions %q with the notes %q, want %q and %q", rows, notes, c.rows, c.note)
			}
			again := s.rules(c.rule)
			again.Again = true
			for round, r := range []route{pair[1], pair[0]} {
				result, _, err := s.importLogs(r, again, c.log+c.more)
				if err != nil || (round > 0 && result.Appended > 0) {
					t.Errorf("round %d appends %d records: %v", round, result.Appended, err)
				}
				if rows, notes := s.printedPositions(nil); rows != c.want {
					t.Errorf("then positions %q with the notes %q, want %q\n%q", rows, notes, c.want,
						s.columns("session kind flags exec ref prior"))
				}
			}
		})
	}
}

// Each query that adds up fills is incomplete where positions is, unless it does not use what is in doubt.
func TestFIXDoubtsConcernSums(t *testing.T) {
	for _, c := range []struct {
		log, sum     string
		isIncomplete bool
	}{
		{reports("", "49=W|17=E1"), "sum(qty)", true},
		{reports("", "31="), "sum(qty)", false},
		{reports("", "31="), "max(px)", true},
		{reports("", "150=J"), "sum(qty)", true},
		{reports("", "35=U1"), "sum(qty)", true},
	} {
		s := smallSite(t)
		s.load(direct, importer.Options{}, c.log)
		s.stream(func(st *store.Stream) {
			_, err := st.Query(t.Context(), "query", report.Args{"select": c.sum})
			if errors.Is(err, report.ErrUndecided) != c.isIncomplete || (err != nil && !c.isIncomplete) {
				t.Errorf("%s of %q: %v", c.sum, c.log, err)
			}
			if _, err := st.Query(t.Context(), "candles", report.Args{"every": "1m"}); !errors.Is(err, report.ErrUndecided) {
				t.Errorf("candles of %q: %v", c.log, err)
			}
		})
	}
}

func TestFIXOrdinaryLogsLeaveNoDoubt(t *testing.T) {
	for name, log := range map[string]string{
		"two venues at once":   reports(noon, noon+"49=W|37=P|11=D"),
		"an allocation":        reports("", "35=J"),
		"a spread":             reports("442=3|55=S", "442=2|55=A", "442=2|55=B|54=2"),
		"a hold with a total":  reports("14=100", "150=J|14=100"),
		"a bond in FIX 4.2":    reports("167=CORP|31=99.5"),
		"a rebuilt resend":     reports(noon, "17=E1|97=Y|60=20261012-12:05:00"),
		"a router":             reports("", "49=D|56=K|37=P", "32=7", "49=D|56=K|37=P|32=7"),
		"daily IDs, resent":    reports(noon, "17=E1|43=Y|60=20261013-12:00:00"),
		"an alleged trade":     reports("", capture+"571=R1|856=1"),
		"one ID for two books": reports("1=A", "17=E1|1=B"),
	} {
		for _, r := range []route{direct, served} {
			s := smallSite(t)
			s.load(r, importer.Options{}, log)
			_, notes := s.printedPositions(nil)
			isMarked := func(flags string) bool { return len(flags) == len("2147483648") }
			if flags := s.columns("flags"); notes != "" || slices.ContainsFunc(flags, isMarked) {
				t.Errorf("%s: the notes %q and the flags %v", name, notes, flags)
			}
		}
	}
}

func TestFIXOrderWithoutAPriceHasNoAverage(t *testing.T) {
	s := smallSite(t)
	for _, step := range []struct{ log, want string }{
		{reports("150=0|38=200", "14=100", "14=200|31="), ""},
		{reports("17=G|150=G|19=E3|31=12|52=20261012-15:00:00"), "11"},
	} {
		s.load(direct, importer.Options{}, step.log)
		s.stream(func(st *store.Stream) {
			table, err := st.Query(t.Context(), "orders", nil)
			const averageColumn = 9
			if got := schema.TrimZeros(table.Rows[0][averageColumn]); got != step.want || (err == nil) != (got != "") {
				t.Errorf("the average is %q with %v, want %q", got, err, step.want)
			}
		})
	}
}
