package importer_test

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/importer"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/stream"
)

// doubts imports some files, and returns the text of the questions, or "". A refusal must store nothing.
func (s site) doubts(o importer.Options, contents ...string) string {
	s.Helper()
	before := s.count()
	notes, err := s.infer(direct, o, contents...)
	open, isOpen := errors.AsType[*importing.QuestionsError](err)
	switch {
	case strings.Contains(notes, "warning"), err != nil && !isOpen:
		s.Fatalf("%s\ngives %v, and the notes\n%s", contents, err, notes)
	case err == nil:
		return ""
	case s.count() != before:
		s.Fatalf("%s\nis stored despite %v", contents, open)
	}
	return err.Error()
}

// count returns the number of records.
func (s site) count() (n int) {
	if _, err := os.Stat(filepath.Join(s.root, "s")); err != nil {
		return 0
	}
	return len(strings.Fields(s.stored("")))
}

// wantDoubt requires a question with a text, or none for "".
func wantDoubt(t *testing.T, file, got, want string) {
	t.Helper()
	if !strings.Contains(got, want) || (want == "" && got != "") {
		t.Errorf("%s\ngives the questions\n%s\nwant %q", file, got, want)
	}
}

// answer adds flags to the options.
func answer(o *importer.Options, flags ...string) {
	lists := map[string]*[]string{"--map": &o.Map, "--skip": &o.Skip, "--only": &o.Only, "--change": &o.Change,
		"--accept": &o.Accept}
	for pair := range slices.Chunk(flags, 2) {
		*lists[pair[0]] = append(*lists[pair[0]], pair[1])
	}
}

func TestDoubtsStopTheImport(t *testing.T) {
	const head, at = "Date,Symbol,Side,Qty,Price", "\n2026-03-16,ACME,"
	two := func(headers, first, second string) string {
		return head + "," + headers + at + "Buy,100,10," + first + at + "Sell,40,12," + second
	}
	for _, c := range []struct{ file, doubt string }{
		{two("Each", "0.1", "0.3"), `"Price" is "Qty" times "Each"`},
		{two("Coins vor Gebühr", "10", "3.333"), `"Qty" is "Coins vor Gebühr" times "Price"`},
		{two("Amount", "1000", "48000"), `only some of its amounts in "Amount"`},
		{two("Amount", "10", "12"), `differs from "Amount"`},
		{two("Currency", "GBX", "EUR"), "--map sym=Symbol:text:plus=Currency"},
		{two("positionSide", "LONG", "SHORT"), "--map sym=Symbol:text:plus=positionSide"},
		{head + at + "Open Long,1,10" + at + "Open Short,1,11", "a long and a short position at once"},
		{two("Created At", "2026-03-16 11:00:00", "2026-03-16 10:00:00"), `"Created At" shows that the rows of a day`},
		{two("Exit Price,Exit Date", "11,2026-03-18", "11,2026-03-19"), "--again --map 'px=Exit Price' --time-column"},
		{two("Sale Price,Sale Date", "35,2026-03-16", "12,2026-03-16"), "each row may be a round trip"},
		{two("Ticket,Out Price,Out Date", "11,13,2026-03-18", "12,14,2026-03-19"), "--map 'px=Out Price'"},
		{two("Exercise Price", "65", "60"), "--map 'sym=Symbol:text:plus=Exercise Price'"},
		{two("Exec ID,Orig Exec ID", "E71,", "E72,E71"), `line 3 repeats the ID "E71" of line 2`},
		{two("Total,Order Type", "990,Limit", "480,Limit"), "the limit of its order"},
		{head + at + "Sell,1,12" + at + "Buy,1,11", "line 2 sells what a later line"},
		{head + ",Trade ID" + at + "Buy,1,12,93" + at + "Buy,1,11,71", "newest first"},
		{head + ",Balance" + at + "Buy,10,20,700" + at + "Buy,10,10,900",
			`"Balance" shows that the rows of a day are newest`},
		{head + ",Trade ID" + at + "Buy,1,12,T93" + at + "Buy,1,11,T71" + at + "Buy,1,9,T64", "newest first"},
		{head + at + "Buy,1,12" + at + "Buy,#DIV/0!,11" + at + "Buy,0,1", "#DIV/0!"},
		{head + ",Type" + at + "Buy,1,12,Trade" + at + ",1,,Expired", `"Expired" in "Type" may change a holding`},
		{two("Fee", "2.125", "1"), `the fee "2.125"`},

		{two("Amount", "1000", "480"), ""},
		{two("Amount", "700", "336"), ""},
		{two("Amount,Rate", "700,0.7", "336,0.7"), ""},
		{two("Amount,Currency,Account Currency", "700,USD,GBP", "336,USD,GBP"), ""},
		{two("Broker Price,Updated", "10.7,2026-03-17", "12.9,2026-03-18"), ""},
		{head + at + "Open Long,1,10" + at + "Close Long,1,11" + at + "Open Short,1,11", ""},
		{head + at + "Sell,1,12" + at + "Buy,1,11\n2026-03-17,ACME,Buy,1,11", ""},
		{head + ",Hash" + at + "Buy,1,9,ab1" + at + "Buy,1,9,ab1" + at + "Buy,2,9,ab1" + at + "Buy,2,9,cd1" + at +
			"Buy,3,9,ef1" + at + "Buy,3,9,gh1", `line 3 repeats the ID "ab1"`},
		{two("Local,FX Rate", "8,1.25", "10,1.2"), ""},
		{two("Settle Date,Limit Price", "2026-03-18,10.5", "2026-03-18,11.5"), ""},
		{two("Result", "Filled", "Cancelled"), ""},
		{head + at + "Buy,1,12" + at + "Dividend,1,0.2", ""},
		{head + at + "Buy,1,12" + at + "Sell,1,13" + at + "Buy,1,11", ""},
		{head + ",ISIN" + at + "Buy,1,12,US0001" + at + "Buy,1,11,US0001\n2026-03-17,BOLT,Buy,1,1,US0002", ""},
	} {
		s, o := emptySite(t), importer.Options{Zone: "UTC"}
		got := s.doubts(o, c.file)
		wantDoubt(t, c.file, got, c.doubt)
		if name := acceptFlag.FindStringSubmatch(got); name != nil {
			o.Accept = []string{strings.Trim(name[1], "'")}
			wantDoubt(t, c.file, s.doubts(o, c.file), "")
		}
	}
}

var acceptFlag = regexp.MustCompile(`--accept ('[^']*'|[\w=-]+)`)

func TestAnswersAreRemembered(t *testing.T) {
	file := func(month string) string {
		const rows = "2026-MM-16,A,Buy,1,9,EUR\n2026-MM-17,A,Sell,1,9,USD"
		return "Date,Symbol,Side,Qty,Price,Currency\n" + strings.ReplaceAll(rows, "MM", month)
	}
	s := emptySite(t)
	wantDoubt(t, "", s.doubts(importer.Options{Zone: "UTC", Accept: []string{"instruments=Currency"}}, file("03")), "")
	wantDoubt(t, "", s.doubts(importer.Options{}, file("04")), "")
	_, err := s.infer(direct, importer.Options{Accept: []string{"all"}}, file("05"))
	if !errors.Is(err, stream.ErrOption) {
		t.Errorf("a name of no doubt: %v", err)
	}
}

func TestTermsOfEarlierFiles(t *testing.T) {
	for column, values := range map[string][2]string{"Currency": {"GBX", "EUR"}, "Month": {"DEC26", "MAR27"},
		"Expiry": {"2026-12-18", "2027-03-19"}, "positionSide": {"LONG", "SHORT"}} {
		s, head := emptySite(t), "Time,Symbol,Side,Qty,Price,"+column+"\n"
		for i, c := range []struct{ symbol, value, doubt string }{
			{"A", values[0], ""}, {"B", values[1], ""}, {"A", values[0], ""}, {"A", values[1], "import NEW_STREAM"},
		} {
			file := fmt.Sprintf("%s2026-10-1%dT15:00:00Z,%s,Buy,1,9,%s", head, i, c.symbol, c.value)
			wantDoubt(t, file, s.doubts(importer.Options{}, file), c.doubt)
		}
	}
}

func TestNamesThatLookAlike(t *testing.T) {
	const head = "Time,Side,Qty,Price,Symbol,Account\n"
	const first, later = "1780000000,Buy,1,9,ACME,K1\n", "1780000001,Sell,1,9,"
	for _, names := range []string{"acme,K1", "ACME.,K1", "ＡＣＭＥ,K1", "AC\u200bME,K1", "ACME,k1"} {
		s := emptySite(t)
		wantDoubt(t, names, s.doubts(importer.Options{}, head+first+later+names), "looks like")
		wantDoubt(t, names, s.doubts(importer.Options{}, head+first), "")
		wantDoubt(t, names, s.doubts(importer.Options{}, head+later+names), "looks like")
	}
}

func TestRejectedTradesNeedAnAnswer(t *testing.T) {
	const file = usualHeader + tradedAt + ",ACME,Buy,3,10.5\n" + tradedAt + ",ACME,Sell,3,ten"
	var rejects strings.Builder
	s, o := emptySite(t), importer.Options{Rejects: &rejects}
	wantDoubt(t, file, s.doubts(o, file), "row 3: ")
	o.Accept = []string{"rejects"}
	wantDoubt(t, file, s.doubts(o, file), "")
	if got := s.stored(ofTrade); got != bought || strings.Count(rejects.String(), "\n") != 1 {
		t.Errorf("stored %s, and rejected %s", got, &rejects)
	}
	o.Accept = nil
	wantDoubt(t, file, s.doubts(o, strings.ReplaceAll(file, "10-13", "10-14")), "--accept rejects")
}

func TestOrderOfADayInSeveralFiles(t *testing.T) {
	const head = "Date,Symbol,Side,Qty,Price,Balance\n"
	wantDoubt(t, "", emptySite(t).doubts(importer.Options{Zone: "UTC"}, head+"2026-03-13,A,Buy,1,10,1000",
		head+"2026-03-16,A,Sell,10,30,1000\n2026-03-16,A,Buy,10,20,700\n2026-03-16,A,Buy,10,10,900"), "newest first")
}

func TestLaterFilesWithOneHeader(t *testing.T) {
	const at = "\n" + tradedAt
	const signed, states = "Time,Symbol,Qty,Price", "ts,order_id,symbol,side,price,quantity,filled,status"
	for _, c := range []struct {
		set                   []string
		header, first, second string
		fields, stored, doubt string
	}{
		{header: signed, first: at + ",A,3,10", second: at + ",B,-2,10", fields: "sym side",
			stored: "A none", doubt: "stored without sides"},
		{set: []string{"side=buy"}, header: signed + ",Way", first: at + ",A,3,10,Buy", second: at + ",B,2,10,Sell",
			fields: "sym side", stored: "A buy", doubt: `"Way" shows sales`},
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
		wantDoubt(t, c.header, s.doubts(importer.Options{}, c.header+c.second), c.doubt)
		got := strings.NewReplacer("2026-10-13T15:00 ", "", "\n", ",").Replace(s.stored(c.fields))
		if got != c.stored {
			t.Errorf("%s: stored %s, want %s", c.header, got, c.stored)
		}
	}
}

func TestRememberedSumOfFees(t *testing.T) {
	const start = "Time,Symbol,Side,Qty,Price,Fee,Net Amount,Fee Balance\n" + tradedAt
	const proves, provesNothing = ",B,Buy,4,50,0.60,-200.60,12.50", ",B,Buy,4,50,0,-200,12.50"
	for _, c := range []struct {
		isOfRelease9       bool
		row, stored, doubt string
	}{
		{true, proves, "", "--map fee=Fee:8"},
		{true, provesNothing, "", "the fee is the remembered sum"},
		{false, proves, "", "the net amount shows that the fee is Fee"},
		{false, provesNothing, "B 12.5", ""},
	} {
		s := emptySite(t)
		o := importer.Options{Map: []string{"fee=Fee:plus=Fee Balance:8"}}
		must(s.infer(direct, o, start+",A,Buy,10,50,1.50,-501.50,0"))
		if c.isOfRelease9 { // which stored the same mapping without the mark
			header := sha256.Sum256([]byte("fee\nfeebalance\nnetamount\nprice\nqty\nside\nsymbol\ntime"))
			entry := fmt.Sprintf("(import) %.8x 9 1 1 map=fee%%3DFee:plus%%3DFee+Balance:8&map=sym%%3DSymbol", header)
			o := importer.Options{Preset: "csv", TimeColumn: "ts", Map: []string{"import_map=m:text"},
				Set: []string{"side=none", "px=0", "qty=0"}}
			must(s.infer(direct, o, "ts,m\n"+tradedAt+","+entry))
		}
		wantDoubt(t, c.row, s.doubts(importer.Options{}, start+c.row), c.doubt)
		if got := s.stored("sym fee"); !strings.HasSuffix(got, c.stored) {
			t.Errorf("%+v: stored %s", c, got)
		}
	}
}

func TestBothLegsOfRoundTrips(t *testing.T) {
	const file = "Time,Symbol,Side,Qty,Price,Close Time,Close Price\n" + tradedAt + ",A,buy,1,10,2026-10-14T15:00:00Z,12"
	s := emptySite(t)
	wantDoubt(t, file, s.doubts(importer.Options{}, file), "then run: ledgerctl import s ")
	wantDoubt(t, file, s.doubts(importer.Options{Accept: []string{"leg=Close Price"}}, file), "")
	o := importer.Options{Again: true, TimeColumn: "Close Time", Map: []string{"px=Close Price", "side=Side:{buy=sell}"}}
	wantDoubt(t, file, s.doubts(o, file), "")
	if got := s.stored("side px"); got != "2026-10-13T15:00 buy 10\n2026-10-14T15:00 sell 12" {
		t.Errorf("stored %s", got)
	}
	wantDoubt(t, file, s.doubts(importer.Options{}, strings.ReplaceAll(file, "2026-10", "2026-11")), "round trip")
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
