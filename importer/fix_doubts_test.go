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
