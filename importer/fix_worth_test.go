package importer_test

import (
	"strings"
	"testing"

	"example.com/ledger/importer"
	"example.com/ledger/store"
)

func TestFIXPrintsInstruments(t *testing.T) {
	const bond, mixed = "423=1|31=99.5|", "only some prices are divided"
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
