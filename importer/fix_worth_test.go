package importer_test

import (
	"io"
	"strings"
	"testing"

	"example.com/ledger/importer"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/store"
)

const bond, mixed = "423=1|31=99.5|", "only some prices are divided"

func TestFIXPrintsInstruments(t *testing.T) {
	longtest.Slow(t)
	for _, c := range []struct {
		name, earlier, log, rules string
		original                  bool
		lines, note               string
	}{
		{name: "none", log: reports("231=1.0", "55=B|231=0", "55=C|150=0|231=5", "55=D|231=NaN")},
		{name: "futures", log: reports("231=50.0", "231=50|15=USD", "", "231=5", "55=A,B|200=202612|231=2"),
			lines: "\"A,B 202612\",2,1,\nACME,50,1,USD\nACME 5,5,1,\n"},
		{name: "units", log: reports("231=50|854=0"), lines: "ACME,1,1,\n"},
		{name: "a pair", log: reports("55=EUR/USD|15=EUR|231=1000"), lines: "EUR/USD,1000,1,USD\n"},
		{name: "legs", log: reports("31=|32=|555=2|600=A|614=100|624=1|637=2|1418=3|600=B|624=2|637=4|1418=3"),
			lines: "A,100,1,\n"},
		{name: "divided", log: reports(bond+"231=1000", bond+"55=B|231=0.01", "55=C|423=9|669=98"),
			lines: "ACME,1000,1,\nB,1,1,\nC,1,1,\n", note: "divided by 100"},
		{name: "kept by a rule", log: reports(bond), rules: "map px=31", lines: "ACME,1,0.01,\n"},
		{name: "a mapped par price", log: reports("423=9|669=98"), rules: "map px=669", lines: "ACME,1,0.01,\n"},
		{name: "kept by the stream", log: reports(bond + "231=0.01"), original: true, lines: "ACME,1,0.01,\n"},
		{name: "a later rule", earlier: reports(bond), log: reports(bond + "17=X"), rules: "map px=31", note: mixed},
		{name: "a bare correction", earlier: reports(bond), log: reports("17=X|150=G|19=E1|31=99"), note: mixed},
		{name: "a bare fill first", log: reports("31=99", bond), note: mixed},
		{name: "a bare fill earlier", earlier: reports("31=99"), log: reports(bond + "17=X"), note: mixed},
		{name: "a bare fill before a yield", earlier: reports("15=USD"), log: reports("17=X|423=9|669=98"), note: mixed},
		{name: "bare reports that are no fills", earlier: reports("55=B", "150=0", "150=I|790=Q", "150=H|19=Y"),
			log: reports(bond+"17=X", "17=X|150=I|31=99.5"), lines: "ACME,1,1,\n"},
		{name: "a pool", log: reports("228=0.5", "228=1.0"), note: "Factor (228): 1;"},
		{name: "one name", log: reports("231=5", "231=50"), rules: "map sym=55", note: "several multipliers"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := smallSite(t)
			if c.original {
				s.stream(func(st *store.Stream) { must(st.Append(t.Context(), make([]byte, st.Schema().Width()))) })
			}
			if c.earlier != "" {
				s.load(direct, importer.Options{}, c.earlier)
			}
			notes := s.load(served, s.rules(c.rules), c.log)
			_, lines, _ := strings.Cut(notes, "--instruments:\nsymbol,multiplier,price_factor,currency\n")
			if lines != c.lines || !strings.Contains(notes, c.note) {
				t.Errorf("notes %q, want the lines %q and %q", notes, c.lines, c.note)
			}
		})
	}
}

// The rule that the note prints gives all fills of a bond one unit.
func TestFIXMixedPricesHaveARemedy(t *testing.T) {
	bare, tagged := reports("31=99"), reports(bond+"17=X")
	for _, logs := range [][]string{{bare, tagged}, {tagged, bare}} {
		s := smallSite(t)
		s.load(direct, importer.Options{}, logs[0])
		notes := s.load(direct, importer.Options{}, logs[1])
		rule := printedRule.FindStringSubmatch(notes)
		if rule == nil {
			t.Fatalf("no rule in %q", notes)
		}
		s = smallSite(t)
		notes = s.load(direct, s.rules(rule[1]), logs[0])
		notes += s.load(direct, s.rules(rule[1]), logs[1])
		if strings.Contains(notes, mixed) || !strings.Contains(notes, "ACME,1,0.01,") {
			t.Errorf("notes with the rule: %q", notes)
		}
		s.holdsPositions(",ACME,200,19850")
	}
}

// Another client stores a bare fill between the check and the append of an import.
func TestFIXPricesThatAreMixedAtOnce(t *testing.T) {
	s := smallSite(t)
	s.load(direct, importer.Options{}, reports("150=0|37=N"))
	s.with(served, func(db *store.Store) {
		options := func(text string) importer.Options {
			return importer.Options{Preset: "fix", Files: []string{put(t.TempDir(), "a.log", []byte(reports(text)))}}
		}
		slow, notes := options(bond), ""
		slow.Map = []string{"prior=41"} // for a note at the end of the check
		slow.Note = func(text string) {
			if notes == "" {
				must(importer.Import(t.Context(), db, "s", options("31=99|37=P")))
			}
			notes += text + "\n"
		}
		must(importer.Import(t.Context(), db, "s", slow))
		if !strings.Contains(notes, mixed) {
			t.Errorf("notes: %q", notes)
		}
	})
}

// Only a report with a price in percent is refused, so that a live session can go on.
func TestFIXSymbolThatIsTooLongToRemember(t *testing.T) {
	s, long := smallSite(t), "55="+strings.Repeat("A", 250)
	log := reports(bond+long, bond+long, long)
	report, _, err := s.importLogs(direct, importer.Options{Rejects: io.Discard}, log)
	if err != nil || report.Rejected != 2 {
		t.Fatalf("%+v, %v", report, err)
	}
	s.holdsPositions(strings.Replace(oneFill, "ACME", strings.TrimPrefix(long, "55="), 1))
}
