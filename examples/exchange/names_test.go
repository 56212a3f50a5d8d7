package main

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/testkit/dictionarytest"
)

// volumeRow returns the cells of one symbol's row in a report.
func volumeRow(t *testing.T, out, symbol string) []string {
	t.Helper()
	for line := range strings.Lines(out) {
		if cells := strings.Fields(line); len(cells) == 7 && cells[0] == symbol {
			return cells[1:]
		}
	}
	t.Fatalf("no row for %s in\n%s", symbol, out)
	return nil
}

// Names label the same trades as numbers do, also in a day that is resumed.
func TestNames(t *testing.T) {
	numbered, _ := kept(t)
	want := program(t, exitFine, small(numbered, "--keep", "0")...)
	dir := t.TempDir()
	program(t, exitFine, small(dir, "--names", "A,B,C", "--orders", "500")...)
	got := program(t, exitFine, small(dir, "--names", "A,B,C")...)
	for name, number := range map[string]string{"A": "0", "B": "1", "C": "2"} {
		if g, w := volumeRow(t, got, name), volumeRow(t, want, number); !slices.Equal(g, w) {
			t.Errorf("%s traded %q, but symbol %s traded %q", name, g, number, w)
		}
	}

	for _, other := range [][]string{small(dir, "--names", "A,C,B"), small(numbered, "--names", "A,B,C")} {
		if out := program(t, exitFailed, other...); !strings.Contains(out, "use the same names") {
			t.Errorf("%q: %s", other, out)
		}
	}
	if out := program(t, exitFailed, small(dir)...); !strings.Contains(out, "another input") {
		t.Errorf("without --names: %s", out)
	}
	for day, names := range map[string][]string{dir: {"A", "B", "C"}, numbered: nil} {
		for _, journal := range []string{"orders", "fills"} {
			d, err := dictionarytest.Open(filepath.Join(day, journal))
			if err != nil {
				t.Fatal(err)
			}
			if stored := d.Texts()[dictionary.SymbolField]; !slices.Equal(stored, names) {
				t.Errorf("%s has the names %q, want %q", journal, stored, names)
			}
		}
	}
}

func TestBadNames(t *testing.T) {
	for _, flags := range []string{
		"--names=", "--names A,A", "--names A,,B", "--names A,B --symbols 3",
		"--names A,B --input f --preset lobster --date 2012-06-21",
	} {
		args := append(strings.Fields(flags), "--dir", t.TempDir())
		if out := program(t, exitUsage, args...); !strings.Contains(out, "--names") {
			t.Errorf("%s: %s", flags, out)
		}
	}
}
