package importer_test

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"

	"example.com/ledger/importer"
)

// warningsOf returns the lines of some notes that are warnings.
func warningsOf(notes string) (warnings string) {
	for line := range strings.Lines(notes) {
		if strings.Contains(line, "warning: ") {
			warnings += line
		}
	}
	return warnings
}

func TestDoubtsAreWarnings(t *testing.T) {
	const head, at = "Date,Symbol,Side,Qty,Price", "\n2026-03-16,ACME,"
	two := func(headers, first, second string) string {
		return head + "," + headers + at + "Buy,100,10," + first + at + "Sell,40,12," + second
	}
	for _, c := range []struct{ file, warning string }{
		{two("Each", "0.1", "0.3"), `"Price" is "Qty" times "Each"`},
		{two("Coins vor Gebühr", "10", "3.333"), `"Qty" is "Price" times "Coins vor Gebühr"`},
		{two("Amount", "1000", "48000"), `"Amount" is 100 times`},
		{two("X", "50000", "24000"), `"X" is 50 times`},
		{two("Exit Price,Exit Date", "11,2026-03-18", "11,2026-03-19"), "--again --time-column 'Exit Date'"},
		{two("Sale Price,Sale Date", "35,2026-03-16", "12,2026-03-16"), "each row may be a round trip"},
		{two("Ticket,Out Price,Out Date", "11,13,2026-03-18", "12,14,2026-03-19"), "--map 'px=Out Price'"},
		{two("Exercise Price", "65", "60"), "--map 'sym=Symbol:text:plus=Exercise Price'"},
		{two("Exec ID,Orig Exec ID", "E71,", "E72,E71"), `line 3 repeats the ID "E71" of line 2`},
		{two("Total,Order Type", "990,Limit", "480,Limit"), "the limit of its order"},
		{head + at + "Sell,1,12" + at + "Buy,1,11", "line 2 before line 3"},
		{head + ",Trade ID" + at + "Buy,1,12,93" + at + "Buy,1,11,71", "line 2 before line 3"},
		{head + ",Balance" + at + "Buy,10,20,700" + at + "Buy,10,10,900",
			`"Balance" shows that the rows of a day are newest`},
		{head + ",Trade ID" + at + "Buy,1,12,T93" + at + "Buy,1,11,T71" + at + "Buy,1,9,T64", "newest first"},
		{head + at + "Buy,1,12" + at + "Buy,#DIV/0!,11" + at + "Buy,0,1", "#DIV/0!"},
		{head + ",Type" + at + "Buy,1,12,Trade" + at + ",1,,Expired", "will lack the quantities"},
		{two("Fee", "2.125", "1"), `the fee "2.125"`},

		{two("Amount", "1000", "480"), ""},
		{two("Local,FX Rate", "8,1.25", "10,1.2"), ""},
		{two("Settle Date,Limit Price", "2026-03-18,10.5", "2026-03-18,11.5"), ""},
		{two("Result", "Filled", "Cancelled"), ""},
		{head + at + "Buy,1,12" + at + "Dividend,1,0.2", ""},
		{head + at + "Buy,1,12" + at + "Sell,1,13" + at + "Buy,1,11", ""},
		{head + ",ISIN" + at + "Buy,1,12,US0001" + at + "Buy,1,11,US0001\n2026-03-17,BOLT,Buy,1,1,US0002", ""},
	} {
		notes, err := emptySite(t).infer(direct, importer.Options{Zone: "UTC", DryRun: true}, c.file)
		got := warningsOf(notes)
		if err != nil || !strings.Contains(got, c.warning) || (c.warning == "" && got != "") {
			t.Errorf("%s\ngives %v\n%swant the warning %q", c.file, err, got, c.warning)
		}
	}
}

func TestOrderOfADayInSeveralFiles(t *testing.T) {
	const head = "Date,Symbol,Side,Qty,Price,Balance\n"
	notes := must(emptySite(t).infer(direct, importer.Options{Zone: "UTC"}, head+"2026-03-13,A,Buy,1,10,1000",
		head+"2026-03-16,A,Sell,10,30,1000\n2026-03-16,A,Buy,10,20,700\n2026-03-16,A,Buy,10,10,900"))
	if !strings.Contains(warningsOf(notes), "newest first") {
		t.Errorf("the notes are\n%s", notes)
	}
}

func TestLaterFilesWithOneHeader(t *testing.T) {
	const at = "\n" + tradedAt
	const signed, states = "Time,Symbol,Qty,Price", "ts,order_id,symbol,side,price,quantity,filled,status"
	for _, c := range []struct {
		set                         []string
		header, first, second       string
		fields, stored, withWarning string
	}{
		{header: signed, first: at + ",A,3,10", second: at + ",B,-2,10", fields: "sym side",
			stored: "A none,B sell", withWarning: "stored without sides"},
		{set: []string{"side=buy"}, header: signed + ",Way", first: at + ",A,3,10,Buy", second: at + ",B,2,10,Sell",
			fields: "sym side", stored: "A buy,B buy", withWarning: `"Way" shows sales`},
		{header: signed + ",Side,Fee,Net Amount,Fee Balance", first: at + ",A,10,50,Buy,1.50,-501.50,0",
			second: at + ",B,4,50,Buy,0.60,-200.60,12.50", fields: "sym fee", stored: "A 1.5,B 0.6"},
		{header: states, first: at + ",1,A,buy,10,100,0,new" + at + ",1,A,buy,10,100,40,partially_filled",
			second: at + ",2,A,buy,9,50,0,new", fields: "order_id price filled status",
			stored: "1 10 0 new,1 10 40 partially_filled,2 9 0 new"},
		{header: "Time,Order ID,Symbol,Side,Quantity,Avg Price,Status", fields: "order qty px", stored: "1 5 10,2 7 11",
			first: at + ",1,A,Buy,5,,New" + at + ",1,A,Buy,5,10,Filled", second: at + ",2,A,Buy,7,11,Filled"},
	} {
		s := emptySite(t)
		must(s.infer(direct, importer.Options{Set: c.set}, c.header+c.first))
		warnings := warningsOf(must(s.infer(direct, importer.Options{}, c.header+c.second)))
		got := strings.NewReplacer("2026-10-13T15:00 ", "", "\n", ",").Replace(s.stored(c.fields))
		if got != c.stored || !strings.Contains(warnings, c.withWarning) || (c.withWarning == "" && warnings != "") {
			t.Errorf("%s: stored %s, want %s, with the warnings\n%s", c.header, got, c.stored, warnings)
		}
	}
}

func TestRememberedSumOfFees(t *testing.T) {
	const start = "Time,Symbol,Side,Qty,Price,Fee,Net Amount,Fee Balance\n" + tradedAt
	const proves, provesNothing = ",B,Buy,4,50,0.60,-200.60,12.50", ",B,Buy,4,50,0,-200,12.50"
	for _, c := range []struct {
		isOfRelease9         bool
		row, stored, warning string
	}{
		{true, proves, "B 0.6", "the fee is now Fee,"},
		{true, provesNothing, "B 12.5", "confirm or correct it"},
		{false, proves, "B 13.1", "the net amount shows that it is Fee"},
		{false, provesNothing, "B 12.5", ""},
	} {
		s := emptySite(t)
		o := importer.Options{Map: []string{"fee=Fee:plus=Fee Balance:8"}}
		must(s.infer(direct, o, start+",A,Buy,10,50,1.50,-501.50,0"))
		if c.isOfRelease9 { // which stored the same mapping without the mark
			header := sha256.Sum256([]byte("fee\nfeebalance\nnetamount\nprice\nqty\nside\nsymbol\ntime"))
			entry := fmt.Sprintf("(import) %.8x 9 1 1 map=fee%%3DFee:plus%%3DFee+Balance:8&map=sym%%3DSymbol", header)
			o := importer.Options{Preset: "csv", TimeColumn: "ts", Map: []string{"import_map=m:text"},
				Set: []string{"side=none"}}
			must(s.infer(direct, o, "ts,m\n"+tradedAt+","+entry))
		}
		warnings := warningsOf(must(s.infer(direct, importer.Options{}, start+c.row)))
		got := s.stored("sym fee")
		warnsInVain := c.warning == "" && warnings != ""
		if !strings.HasSuffix(got, c.stored) || !strings.Contains(warnings, c.warning) || warnsInVain {
			t.Errorf("%+v: stored %s, with the warnings\n%s", c, got, warnings)
		}
	}
}

func TestBothLegsOfRoundTrips(t *testing.T) {
	const file = "Time,Symbol,Side,Qty,Price,Close Time,Close Price\n" + tradedAt + ",A,buy,1,10,2026-10-14T15:00:00Z,12"
	s := emptySite(t)
	first := warningsOf(must(s.infer(direct, importer.Options{}, file)))
	o := importer.Options{Again: true, TimeColumn: "Close Time", Map: []string{"px=Close Price", "side=Side:{buy=sell}"}}
	second := warningsOf(must(s.infer(direct, o, file)))
	got := s.stored("side px")
	if first == "" || second != "" || got != "2026-10-13T15:00 buy 10\n2026-10-14T15:00 sell 12" {
		t.Errorf("stored %s, with the warnings %q and %q", got, first, second)
	}
}

func TestColumnsWithEqualHeaders(t *testing.T) {
	const file = "Time,Cur.,Side,Qty,Price,Cur.,Time,Price\n" + tradedAt + ",ACME,Buy,3,10.5,EUR,2026-10-14T15:00:00Z,12"
	s := emptySite(t)
	if _, err := s.infer(direct, importer.Options{}, file); err == nil || !strings.Contains(err.Error(), `"Price#8"`) {
		t.Errorf("without flags: %v", err)
	}
	must(s.infer(direct, importer.Options{TimeColumn: "Time#1", Map: []string{"sym=Cur.#2", "px=Price#5"}}, file))
	if got := s.stored(ofTrade); got != bought {
		t.Errorf("stored %s", got)
	}
}

func TestRefusalsLeadSomewhere(t *testing.T) {
	for file, advice := range map[string]string{
		"Time,Product,Number,Price,Fee\n" + tradedAt + ",A,4,2.5,\n" + tradedAt + ",A,-1,3.5,1": "(1) are the rows trades?",
		"\xc8\xd5\xc6\xda,\xbc\xdb\n2026-03-16,x\n1,y":                                          "Windows-1252",
	} {
		_, err := emptySite(t).infer(direct, importer.Options{}, file)
		if err == nil || !strings.Contains(err.Error(), advice) {
			t.Errorf("%s\ngives %v, want %s", file, err, advice)
		}
	}
	s := emptySite(t)
	must(s.infer(direct, importer.Options{TimeColumn: "#1"}, ",Symbol,Side,Qty,Price\n"+tradedAt+",ACME,Buy,3,10.5"))
	if got := s.stored(ofTrade); got != bought {
		t.Errorf("with a column that has no header: %s", got)
	}
}
