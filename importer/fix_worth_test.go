package importer_test

import (
	"io"
	"strings"
	"testing"

	"example.com/ledger/importer"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/report"
	"example.com/ledger/store"
)

const bond = "423=1|31=99.5|"

// The stream remembers what makes money of a price times a quantity.
func TestFIXPositionsAreInMoney(t *testing.T) {
	longtest.Slow(t)
	const mixed = "not divided by 100"
	for _, c := range []struct {
		name, earlier, log, rules, instruments string
		original                               bool
		want, note                             string
	}{
		{name: "none", log: reports("231=1.0", "55=B|231=0", "55=C|150=0|231=5", "55=D|231=NaN"),
			want: "ACME,100,1000;B,100,1000;D,100,1000"},
		{name: "futures", log: reports("231=50.0", "231=50|15=USD|381=50000", "", "231=5|381=5000", "55=B"),
			want: "ACME 5,100,5000;ACME,300,150000;B,100,1000"},
		{name: "a share is no root", log: reports("231=50|381=50000", "200=202612|231=1"),
			want: "ACME 202612,100,1000;ACME,100,50000"},
		{name: "a file overrides", log: reports("231=50", "55=B|231=5|381=5000", "55=C"), instruments: "ACME,2\n*,3\n",
			want: "ACME,100,2000;B,100,5000;C,100,3000"},
		{name: "units", log: reports("231=50|854=0"), want: "ACME,100,1000"},
		{name: "legs", log: reports("31=|32=|555=2|600=A|614=100|624=1|637=2|1418=3|600=B|624=2|637=4|1418=3"),
			want: "A,3,;B,-3,-12", note: "no GrossTradeAmt has confirmed"},
		{name: "no amount", log: reports("231=50"), want: "ACME,100,", note: "no GrossTradeAmt has confirmed"},
		{name: "a later amount", earlier: reports("231=50"), log: reports("17=X|231=50|381=50000"),
			want: "ACME,200,100000"},
		{name: "the amount so far", log: reports("231=5|14=100", "231=5|31=12|14=200|6=11|381=11000"),
			want: "ACME,200,11000"},
		{name: "cents", log: reports("231=5000|381=50000"), want: "ACME,100,", note: "GrossTradeAmt contradicts"},
		{name: "cents and a file", log: reports("231=5000|381=50000"), instruments: "ACME,50\n",
			want: "ACME,100,50000"},
		{name: "inverse", log: reports("231=10|31=1|381=1000", "231=10|31=1.1|381=1000"), want: "ACME,200,",
			note: "GrossTradeAmt contradicts"},
		{name: "inverse with the multiplier 1", log: reports("167=FUT|231=1|381=100"), want: "ACME,100,",
			note: "not price times quantity"},
		{name: "inverse in units", log: reports("231=10|854=0|381=100"), want: "ACME,100,",
			note: "not price times quantity"},
		{name: "a future in units", log: reports("167=FUT|231=10|854=0|381=1000"), want: "ACME,100,1000"},
		{name: "the remedy", log: reports("231=5000|381=50000"), want: "ACME,100,", note: "with the multiplier as well"},
		{name: "an option", log: reports("167=OPT|381=100000"), want: "ACME,100,", note: "no multiplier"},
		{name: "a share with a fee", log: reports("381=1020"), want: "ACME,100,1000"},
		{name: "divided", log: reports(bond+"231=1000|381=99500", bond+"55=B|231=0.01", "55=C|423=9|669=98"),
			want: "ACME,100,99500;B,100,99.5;C,100,98"},
		{name: "kept by a rule", log: reports(bond), rules: "map px=31", want: "ACME,100,99.5"},
		{name: "a mapped par price", log: reports("423=9|669=98"), rules: "map px=669", want: "ACME,100,98"},
		{name: "kept by the stream", log: reports(bond + "231=0.01"), original: true, want: "ACME,100,99.5"},
		{name: "a later rule", earlier: reports(bond), log: reports(bond + "17=X"), rules: "map px=31",
			want: "ACME,200,", note: mixed},
		{name: "a bare fill", earlier: reports("31=99"), log: reports(bond + "17=X"), want: "ACME,200,", note: mixed},
		{name: "a bare fill corrected", earlier: reports("31=99"), log: reports(bond+"17=X", bond+"150=G|19=E1"),
			want: "ACME,200,199"},
		{name: "a pool", log: reports("228=0.5"), want: "ACME,100,500"},
		{name: "two factors", log: reports("228=0.5", "228=1.0"), want: "ACME,200,", note: "factors 0.5 and 1"},
		{name: "one name", log: reports("231=5", "231=50"), rules: "map sym=55", want: "ACME,200,", note: "--instruments"},
		{name: "one name and a file", log: reports("231=5", "231=50"), rules: "map sym=55", instruments: "ACME,5\n",
			want: "ACME,200,10000"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := smallSite(t)
			if c.original {
				s.stream(func(st *store.Stream) { must(st.Append(t.Context(), make([]byte, st.Schema().Width()))) })
			}
			if c.earlier != "" {
				s.load(direct, importer.Options{}, c.earlier)
			}
			s.load(served, s.rules(c.rules), c.log)
			args := report.Args{}
			if c.instruments != "" {
				args["instruments"] = "symbol,multiplier\n" + c.instruments
			}
			rows, notes := s.printedPositions(args)
			if rows != c.want || !strings.Contains(notes, c.note) || (notes == "") != (c.note == "") {
				t.Errorf("positions %q with the notes %q, want %q and %q", rows, notes, c.want, c.note)
			}
		})
	}
}

func TestFIXMultiplierIsNotDroppedByALineWithoutOne(t *testing.T) {
	s := smallSite(t)
	s.load(served, importer.Options{}, reports("231=5000|381=50000"))
	for line, want := range map[string]string{"ACME,,0.01": "ACME,100,", "ACME,5000,0.01": "ACME,100,50000"} {
		rows, notes := s.printedPositions(report.Args{"instruments": "symbol,multiplier,price_factor\n" + line + "\n"})
		if rows != want || strings.Contains(notes, "--instruments omits") != strings.HasSuffix(want, ",") {
			t.Errorf("%s: positions %q with the notes %q, want %q", line, rows, notes, want)
		}
	}
}

// Only a report with a price in percent is refused, so that a live session can go on.
func TestFIXSymbolThatIsTooLongToRemember(t *testing.T) {
	s, long := smallSite(t), "55="+strings.Repeat("A", 250)
	log := reports(bond+long, bond+long, long)
	result, _, err := s.importLogs(direct, importer.Options{Rejects: io.Discard}, log)
	if err != nil || result.Rejected != 2 {
		t.Fatalf("%+v, %v", result, err)
	}
	s.holdsPositions(strings.Replace(oneFill, "ACME", strings.TrimPrefix(long, "55="), 1))
}
