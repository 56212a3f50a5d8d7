package importer_test

import (
	"testing"

	"example.com/ledger/importer"
	"example.com/ledger/report"
	"example.com/ledger/store"
)

// Each log has one order of 100, whose OrderID changes.
func TestFIXOrderKeepsItsFillsUnderNewOrderIDs(t *testing.T) {
	const entry, at = "150=0|38=100|31=|32=|14=0|151=100", "|38=100|60=20261012-14:00:0"
	for name, c := range map[string]struct{ log, position string }{
		"an OrderID in each report": {reports(entry, "37=O2|38=100|32=50|14=50|151=50",
			"37=O3|38=100|32=30|14=80|151=20", "37=O4|38=100|32=20|14=100|151=0|39=2"), "ACME,100,1000"},
		"a fill that is booked again": {reports(entry+"|60=20261012-14:00:01", "32=50|14=50|151=50"+at+"2",
			"37=O2|11=C2|41=C|150=5|31=|32=|14=50|151=50"+at+"3", "37=O2|11=C2|32=50|14=100|151=0|39=2"+at+"4",
			"37=O2|11=C2|19=E2|150=H|32=50|14=50|151=50"+at+"2", "37=O2|11=C2|31=12|32=50|14=100|151=0|39=2"+at+"2"),
			"ACME,100,1100"},
	} {
		s := smallSite(t)
		s.load(direct, importer.Options{}, c.log)
		if rows, notes := s.printedPositions(nil); rows != c.position || notes != "" {
			t.Errorf("%s: positions %q with the notes %q, want %q", name, rows, notes, c.position)
		}
		s.stream(func(st *store.Stream) {
			type order struct {
				Filled, Open float64
				Status, Note string
			}
			rows, err := store.Query[order](t.Context(), st, "orders", report.Args{})
			if err != nil || len(rows) != 1 || rows[0] != (order{Filled: 100, Status: "filled"}) {
				t.Errorf("%s: orders %+v, %v", name, rows, err)
			}
		})
	}
}
