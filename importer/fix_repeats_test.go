package importer_test

import (
	"fmt"
	"strings"
	"testing"

	"example.com/ledger/importer"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/report"
	"example.com/ledger/store"
)

// slice returns the tags of the nth equal fill of an order that has one ExecID and one time for all.
func slice(n int) string { return fmt.Sprintf("%s17=E|14=%d00|52=20261012-12:00:00", noon, n) }

// Only what a record lacks tells these fills apart. One import counts them. Separate ones need --again, or a rule.
func TestFIXFillsThatOnlyTheirReportsTellApart(t *testing.T) {
	longtest.Slow(t)
	for name, fills := range map[string][]string{
		"CumQty":     {slice(1), slice(2)},
		"originator": {slice(1) + "|115=A", slice(1) + "|115=B"},
	} {
		t.Run(name, func(t *testing.T) {
			first, second := reports(fills[0]), reports(fills[1])
			s := smallSite(t)
			s.load(direct, importer.Options{}, first)
			s.load(served, importer.Options{}, second)
			for range 2 {
				s.load(direct, importer.Options{Again: true}, second, first)
				s.holdsPositions(twoFills)
			}
			s = smallSite(t)
			for _, log := range []string{second, first, "\n" + second} {
				s.load(direct, s.rules("shared-ids"), log)
			}
			s.holdsPositions(twoFills)
		})
	}
}

func TestFIXManySlicesOfOneExecID(t *testing.T) {
	var log strings.Builder
	for n := 1; n <= 500; n++ {
		log.WriteString(reports(slice(n)))
	}
	s := smallSite(t)
	half := log.String()[:strings.Index(log.String(), reports(slice(251)))]
	for _, logs := range [][]string{{half}, {log.String(), "\n" + half}, {"\n" + log.String()}} {
		s.load(direct, importer.Options{}, logs...)
	}
	s.holdsPositions(",ACME,50000,500000")
}

// The stream does not remember rules for accounts, and another one must not make its fills look new.
func TestFIXAgainWithAnotherAccount(t *testing.T) {
	s, log := smallSite(t), reports("1=A|14=100", "1=A|14=200")
	s.load(direct, importer.Options{}, log)
	o := s.rules("set account=HOUSE")
	o.Again = true
	s.load(direct, o, log)
	s.holdsPositions("A" + twoFills)
}

// No rule that gives a wrong position is printed for these logs.
func TestFIXPrintsNoWrongRule(t *testing.T) {
	for name, log := range map[string]string{
		"a partial fill without a LastQty": reports("32=|38=5|14=1|39=1"),
		"a later fill with an average":     reports("14=100", "31=|6=11|44=13|14=200"),
		"CumQty of each fill alone":        reports("14=100|38=200|39=1|151=100", "14=100|38=200|39=2|151=0"),
		"ExecIDs that count in each order": reports("17=1", "17=1|37=P|11=D"),
	} {
		_, notes, err := smallSite(t).importLogs(direct, importer.Options{DryRun: true}, log)
		if rule := printedRule.FindString(fmt.Sprint(notes, err)); rule != "" {
			t.Errorf("%s: %s", name, rule)
		}
	}
}

func TestFIXStoredCopyWithoutProof(t *testing.T) {
	s, log := smallSite(t), reports(noon, "49=D|56=K|37=P|11=K|60=20261012-18:00:00")
	s.load(direct, s.rules("copies V>D,D>K by values"), log)
	if notes := s.load(direct, importer.Options{Again: true}, log); !strings.Contains(notes, "trades of their own: 1") {
		t.Errorf("notes: %q", notes)
	}
	s.holdsPositions(oneFill)
}

func TestFIXLongIDsAreFound(t *testing.T) {
	s := smallSite(t)
	s.load(direct, s.rules("shorten-ids"), reports("37="+longID, "37="+longID+"8|11=D"))
	if got := s.columns("order")[0]; got != "0x0000000000000~4121d382e342e1874c97e3b2" {
		t.Errorf("the stored form is %s", got)
	}
	s.stream(func(st *store.Stream) {
		for name, args := range map[string]report.Args{
			"lifecycle": {"order": longID},
			"query":     {"select": "count()", "by": "exec", "where": `order == "` + longID + `"`},
		} {
			table := must(st.Query(t.Context(), name, args))
			if got := fmt.Sprint(table.Rows); len(table.Rows) != 1 || !strings.Contains(got, "E1") {
				t.Errorf("%s: %s", name, got)
			}
		}
	})
}

func TestFIXSecondCurrencyHasNoProfit(t *testing.T) {
	s := smallSite(t)
	s.load(direct, importer.Options{}, reports("55=EUR/USD|15=USD|31=1.35", "55=EUR/USD|15=USD|31=1.3|54=2",
		"55=EUR/USD|31=1", "55=EUR/USD|31=2|54=2"))
	s.stream(func(st *store.Stream) {
		rows := must(st.Query(t.Context(), "positions", report.Args{"partial": "true"})).Rows
		if len(rows) != 2 || rows[0][4] != "" || !strings.HasPrefix(rows[1][4], "100") {
			t.Errorf("positions: %q", rows)
		}
	})
}

// A router may pass on a burst of equal fills in another order, and keep only one of their IDs.
func TestFIXBurstThroughARouter(t *testing.T) {
	const fills = 200
	kept := []string{"37=P%d|11=C%[1]d|17=X%[1]d", "37=O%d|11=K%[1]d|17=X%[1]d", "37=P%d|11=K%[1]d|17=E%[1]d"}
	for _, routed := range kept {
		var log []string
		for i := range fills {
			log = append(log, fmt.Sprintf("37=O%d|11=C%[1]d|17=E%[1]d|60=20261012-12:00:00", i))
		}
		for i := range fills {
			log = append(log, "49=D|56=K|60=20261012-12:00:01|"+fmt.Sprintf(routed, fills-1-i))
		}
		s := smallSite(t)
		s.load(direct, importer.Options{}, reports(log...))
		s.holdsPositions(",ACME,20000,200000")
	}
}
