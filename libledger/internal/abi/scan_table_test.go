package abi

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/remote/scanargs"
)

func seqsOf(reader Handle) string {
	var seqs []string
	for row := make([]trade, 1); must(Next(reader, rowsOf(row), nil, time.Minute)) > 0; {
		seqs = append(seqs, fmt.Sprint(row[0].Seq))
	}
	return strings.Join(seqs, " ")
}

// sixTrades returns the stream of scans.tsv.
func sixTrades(t *testing.T) Handle {
	_, _, dir := openTrades(t, "notes=keep")
	db := must(Open(dir, []string{"notes=keep", "note_kinds=true"}))
	t.Cleanup(func() { _ = Close(db) })
	s := must(Ensure(db, "six", tradeLayout, []string{"durability=os"}))
	sym := uint16(must(Symbol(s, "sym", "ACME")))
	var rows []trade
	for n := int64(1); n <= 6; n++ {
		rows = append(rows, trade{TS: n * 1e9, Trade: uint64(n), Sym: sym, Px: 1, Qty: n})
	}
	rows[5].Trade, rows[5].Flags = 2, 512
	must(Append(s, rowsOf(rows), nil))
	return s
}

func TestScanTable(t *testing.T) {
	s, seconds := sixTrades(t), regexp.MustCompile(`(since|until)=\d+`)
	table := string(must(os.ReadFile("../../../internal/testkit/clients/testdata/scans.tsv")))
	for _, p := range scanargs.Params() {
		if !strings.Contains(table, "\n"+p.Name+"=") {
			t.Errorf("scans.tsv has no row for %s", p.Name)
		}
	}
	for line := range strings.Lines(seconds.ReplaceAllString(table, "${0}000000000")) {
		given, want, isRow := strings.Cut(strings.TrimSpace(line), "\t")
		if !isRow {
			continue
		}
		reader, err := Scan(s, strings.Fields(given))
		if want == "refused" {
			wantCode(t, err, "ARGUMENT")
		} else if got := seqsOf(must(reader, err)); got != want {
			t.Errorf("%s: got %s, want %s", given, got, want)
		}
	}
}

func TestUnknownStringMatchesNothing(t *testing.T) {
	s := sixTrades(t)
	wantNote := func(h Handle) {
		t.Helper()
		if note := takeNote(h); !strings.HasPrefix(note, `[warning unknown_string] six: sym has no string "NEW"`) {
			t.Errorf("the note is %q", note)
		}
	}
	for reader, want := range map[Handle]string{
		must(Scan(s, []string{"where=sym == ?", "param=NEW", "amendments=ignore"})): "",
		must(Scan(s, []string{"where=sym != 'NEW'", "to=2", "amendments=ignore"})):  "0 1",
		must(Find(s, "sym", []string{"NEW", "ACME"})):                               "0 1 2 3 4 5",
	} {
		if got := seqsOf(reader); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		wantNote(reader)
	}
	result, rows, _, err := Query(s, "latest", []string{"by=sym", "where=sym == 'NEW'"})
	if rows != 0 || err != nil {
		t.Fatalf("%d rows, %v", rows, err)
	}
	wantNote(result)
}
