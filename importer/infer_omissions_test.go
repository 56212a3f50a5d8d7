package importer_test

import (
	"fmt"
	"strings"
	"testing"

	"example.com/ledger/importer"
	"example.com/ledger/store"
)

func TestScriptsStopForWhatIsLeftOut(t *testing.T) {
	const head, at = "Date,Symbol,Side,Qty,Price", "\n2026-03-16,ACME,"
	const coins = "Time,Symbol,Side,Qty,Price,Fee,X\n" + tradedAt + ",TINY-USD,buy,1000,1,0.5,"
	const sale = "\n" + tradedAt + ",TINY-USD,sell,1000,1,0.6,"
	const reinvests = "side=Side:{Dividend=buy}"
	for _, c := range []struct{ file, mapped, doubt string }{
		{head + at + "Buy,10,40" + at + "Dividend,0.1,41", "", `"Dividend"`},
		{head + at + "Buy,10,40\n2026-03-17,BOLT,Dividend,0.1,7", "", `"Dividend"`},
		{head + ",Note" + at + "Buy,10,40," + at + `Dividend,0.1,41,class "A" units`, "", `"Dividend"`},
		{head + "\n2026-03-13,BOLT,Buy,10,30" + at + "Dividend,2,41", "", `"Dividend"`},
		{head + ",Amount" + at + "Buy,10,40,400" + at + "Dividend,0.1,,4.1", "", `"Dividend"`},
		{head + ",Amount" + at + "Buy,10,40,400" + at + "Dividend,10,,4.1", "", ""},
		{head + "\n2026-03-13,BOLT,Buy,10,30" + at + "Dividend,2,3", "", `"Dividend"`},
		{head + at + "Buy,10,40" + at + "Dividend,10,0.4", "", ""},
		{head + at + "Buy,10,40\n2026-03-17,BOLT,Dividend,10.5,0.4", "", `"Dividend"`},
		{head + ",Amount" + at + "Buy,10,40,400" + at + "Dividend,10,41,4", "", ""},
		{head + at + "Buy,10,40" + at + "Dividend,1,", "", `"Dividend"`},
		{head + at + "Buy,10,40" + at + "Stock Split,,", "", "write their quantity into the file"},
		{head + at + "Buy,10,40" + at + "Merger,,", "", `"Merger"`},
		{head + at + "Buy,10,40\n2026-03-17,TOTAL,Split,10,", "", `"Split"`},
		{head + at + "Buy,10,40\n2026-03-17,,Deposit,500,\n2026-03-17,EUR,Deposit,500,\nTotal,,,10,", "", ""},
		{head + ",Filled,Cost" + at + "Buy,10,40,10,400" + at + "Sell,10,41,,410", "", `in "Filled" may change`},
		{head + ",Level of Detail" + at + "Buy,10,40,ORDER" + at + "Buy,10,40,EXECUTION", "", ""},
		{head + ",Level of Detail" + at + "Buy,15,40,ORDER" + at + "Buy,10,40,EXECUTION", "", `"ORDER"`},
		{"Trades,Symbol,Date,Side,Qty,Price\nTrades,A,2026-03-16,Buy,1,9\nTransfers,Date,Qty\nTransfers,2026-03-17,5", "",
			`the table "Transfers"`},
		{head + ",Result" + at + "Buy,10,40,Filled" + at + "Buy,10,39,Cancelled", "", ""},

		{head + at + "Buy,10,40" + at + "Dividend,0.1,41" + at + "Dividend,10,0.4", reinvests, "line 4 pays far less"},
		{head + at + "Buy,10,40" + at + "Dividend,0.1,41\n2026-03-17,CASH,Dividend,12.34,1", reinvests, ""},

		{head + ",Sell Price" + at + "Buy,10,40,41", "", `"Sell Price"`},
		{head + ",Exit Price" + at + "Buy,10,40,41", "", `"Exit Price"`},
		{"Date,Symbol,Side,Qty,Open Price,Close Price" + at + "Buy,10,40,41", "px=Open Price", `"Close Price"`},
		{head + ",Close Price,Limit Price" + at + "Buy,10,40,41,42", "", ""},
		{head + ",Sell Price" + at + "Buy,10,40,40.00", "", ""},

		{coins + "TINY" + sale + "USD", "", `is in the traded coin`},
		{coins + "BNB" + sale + "USD", "", "may be in another currency"},
		{coins + "TINY", "", `is in the traded coin`},
		{"Time,Symbol,Side,Qty,Price,X,Fee\n" + tradedAt + ",BTC-USD,buy,1,80000,BTC,80\n" +
			tradedAt + ",ETH-USD,buy,2,2000,ETH,4", "", ""},
		{coins + "USD" + sale + "USD", "", ""},
		{coins + "MAKER" + sale + "TAKER", "", ""},

		{head + ",Outcome" + at + "Buy,10,40,ok" + at + "Buy,1,40,Broker rejected", "", `"Broker rejected"`},
		{head + ",Settlement" + at + "Buy,10,40,T+1" + at + "Buy,1,40,Failed", "", `"Failed"`},
		{"Date,Symbol,Side,Exec Qty,Exec Price,Status" + at + "Buy,10,40,Filled" + at + "Buy,1,40,Rejected", "", "Rejected"},
		{"Date,Symbol,Side,Qty,Filled Qty,Avg Price,Status" + at + "Buy,10,4,40,Cancelled", "", ""},
		{head + ",Validity" + at + "Buy,10,40,Good till cancelled", "", ""},
	} {
		o := importer.Options{Zone: "UTC", DryRun: true}
		if c.mapped != "" {
			o.Map = []string{c.mapped}
		}
		wantDoubt(t, c.file, emptySite(t).doubts(o, c.file), c.doubt)
	}
}

func TestUnusedColumnsAreWatched(t *testing.T) {
	const head = "Time,Symbol,Side,Qty,Price,Fees & Comm,Trader,Settle Date,Remark"
	s := emptySite(t)
	for i, step := range []struct{ first, second, accept, doubt string }{
		{",7,2026-10-14,", ",7,2026-10-14,", "", ""},
		{"0.00,7,2026-10-15,c", ",7,2026-10-15,d", "", ""},
		{",8,2026-10-16,", ",8,2026-10-16,", "", `"Trader" is not kept, and had one other value in earlier files`},
		{",7,2026-10-16,", ",8,2026-10-16,", "accounts=Trader", ""},
		{",9,2026-10-17,", ",8,2026-10-17,", "", ""},
		{",7,2026-10-18,", "6.95,7,2026-10-18,", "", "first run: ledgerctl alter s --add fee:i64:8"},
		{",7,2026-10-19,", "6.95,7,2026-10-19,", "", `"Fees & Comm" is not kept`},
	} {
		trade := "\n2026-10-0" + string(rune('1'+i)) + "T15:00:00Z,ACME,Buy,3,10.5,"
		file := head + trade + step.first + trade + step.second
		wantDoubt(t, file, s.doubts(importer.Options{Accept: strings.Fields(step.accept)}, file), step.doubt)
	}
}

func TestFirstFeesUnderANewHeader(t *testing.T) {
	s := emptySite(t)
	must(s.infer(direct, importer.Options{}, usualHeader+tradedAt+",ACME,Buy,3,10.5"))
	const later = "Time,Symbol,Side,Qty,Price,Fee\n2026-10-14T15:00:00Z,ACME,Sell,3,11,0.5"
	wantDoubt(t, later, s.doubts(importer.Options{}, later), `no field for the fees in "Fee"`)
}

func TestEmptyColumnOfATableWithoutTradesIsWatched(t *testing.T) {
	s := emptySite(t)
	must(s.infer(direct, importer.Options{}, "Time,Bid,Ask,Halt\n"+tradedAt+",1,2,"))
	const later = "Time,Bid,Ask,Halt\n2026-10-14T15:00:00Z,1,2,yes"
	wantDoubt(t, later, s.doubts(importer.Options{}, later), `"Halt" is not kept`)
}

func TestSkippedLinesCannotFail(t *testing.T) {
	const statement = "Trades,Header,Symbol,Time,Side,Qty,Price\nTrades,Data,ACME," + tradedAt + ",Buy,3,10.5\n"
	const plain = usualHeader + tradedAt + ",ACME,Buy,3,10.5\n"
	for _, file := range []string{
		statement + `Notes,Data,A lot marked "ST" is short`,
		statement + `Notes,Data,"A 5" disk"`,
		plain + tradedAt + `,The "A" account,Deposit,,`,
		plain + "\"This statement is for information.\nIt is no advice.\"",
	} {
		s := emptySite(t)
		if _, err := s.infer(direct, importer.Options{}, file); err != nil || s.stored(ofTrade) != bought {
			t.Errorf("%s\ngives %v", file, err)
		}
	}
	for _, file := range []string{
		statement + `Trades,Data,A"B,` + tradedAt + ",Buy,3,10.5",
		statement + "Notes,Data,\"open\n" + "Trades,Data,BOLT," + tradedAt + ",Buy,3,10.5",
		plain + tradedAt + `,"A"B",Buy,3,10.5`,
	} {
		if _, err := emptySite(t).infer(direct, importer.Options{}, file); err == nil {
			t.Errorf("%s\nwas imported", file)
		}
	}
}

func TestListOfTradesInJSON(t *testing.T) {
	const trade = `{"time": "` + tradedAt + `", "symbol": "ACME", "side": "buy", "qty": 3, "price": 10.5}`
	const assets = `{"assets": [{"a": 1, "b": 1, "c": 1, "d": 1, "e": 1, "f": 1}], "trades": [` + trade + `]}`
	const plans = `{"plans": [{"time": "` + tradedAt + `", "symbol": "B", "side": "buy", "qty": 1, "price": 1, "x": 1}],
		"trades": [` + trade + `]}`
	for file, timeColumn := range map[string]string{assets: "", plans: "trades[].time"} {
		s := emptySite(t)
		o := importer.Options{TimeColumn: timeColumn, Accept: []string{"list=plans"}}
		wantDoubt(t, file, s.doubts(o, file), "")
		if got := s.stored(ofTrade); got != bought {
			t.Errorf("%s\nstores %s", file, got)
		}
	}
	wantDoubt(t, plans, emptySite(t).doubts(importer.Options{}, plans), `the list "trades" is not read`)
}

func TestFillsInsideOrders(t *testing.T) {
	const file = `[{"time": "` + tradedAt + `", "symbol": "A", "side": "BUY", "price": "13.00", "origQty": "100",
		"executedQty": "100", "fills": [{"price": "12.5", "qty": "60"}, {"price": "12.6", "qty": "40"}]}]`
	s, o := emptySite(t), importer.Options{Map: []string{"px=fills[].price"}}
	wantDoubt(t, file, s.doubts(o, file), "--map 'qty=fills[].qty'")
	answer(&o, "--map", "qty=fills[].qty")
	wantDoubt(t, file, s.doubts(o, file), "")
	wantDoubt(t, file, s.doubts(importer.Options{}, strings.ReplaceAll(file, "10-13", "10-14")), "")
	if got := strings.Join(s.columns("qty"), " "); got != "60 40 60 40" {
		t.Errorf("the quantities are %s", got)
	}
}

func TestLaterJSONIsReadFromTheSameList(t *testing.T) {
	const keys = `"time": "` + tradedAt + `", "side": "buy", "qty": 3, "price": 10.5`
	const assets = `"assets": [{"time": "` + tradedAt + `", "a": 1, "b": 1, "c": 1, "d": 1, "e": 1}]`
	const trades = `"trades": [{"symbol": "ACME", ` + keys + `}]`
	const plans = `"plans": [{"symbol": "PLAN", "x": 1, ` + keys + `}]`
	for _, c := range []struct{ lists, timeColumn, field, stored string }{
		{plans + "," + trades, "trades[].time", "sym", "ACME, ACME"},
		{assets + "," + trades, "assets[].time", "e", "1, 1"},
	} {
		s, file := emptySite(t), "{"+c.lists+"}"
		o := importer.Options{TimeColumn: c.timeColumn, Accept: []string{"list=plans", "list=trades"}}
		must(s.infer(direct, o, file))
		must(s.infer(direct, importer.Options{}, strings.ReplaceAll(file, tradedAt, "2026-11-02T15:00:00Z")))
		if got := strings.Join(s.columns(c.field), ", "); got != c.stored {
			t.Errorf("%s\nstores %s", file, got)
		}
	}
}

// Release 10 compares the whole text of a mapping with its own, and would report a change.
func TestWatchIsNoPartOfTheMapping(t *testing.T) {
	s := emptySite(t)
	must(s.infer(direct, importer.Options{}, "Time,Symbol,Side,Qty,Price,Remark\n"+tradedAt+",ACME,Buy,3,10.5,"))
	var watches []string
	s.stream(func(st *store.Stream) {
		d := must(st.Dictionary(t.Context()))
		for code := range d.Len("import_map") {
			entry, _ := d.Text("import_map", uint64(code)+1)
			if strings.Contains(entry, "unused=") || strings.Contains(entry, "unconfirmed=") {
				watches = append(watches, entry)
			}
		}
	})
	if len(watches) != 1 || !strings.Contains(watches[0], "-watch ") || strings.Contains(watches[0], "map=") {
		t.Errorf("the entries are %q", watches)
	}
}

func TestCorrectedMappingNeedsANewStream(t *testing.T) {
	const file = usualHeader + tradedAt + ",ACME,Buy,3,10.5"
	for _, routes := range routePairs(0) {
		s := emptySite(t)
		must(s.infer(routes[0], importer.Options{}, file))
		_, err := s.infer(routes[1], importer.Options{Map: []string{"px=Qty", "qty=Price"}}, file)
		if err == nil || !strings.Contains(err.Error(), "import into a new stream") {
			t.Errorf("%v: %v", routes, err)
		}
	}
}

func TestLabelsAreKept(t *testing.T) {
	file := func(header string, day int, labels ...string) string {
		text := "Time,Symbol,Side,Qty,Price," + header
		for _, label := range labels {
			text += fmt.Sprintf("\n2026-10-%02dT15:00:00Z,A,Buy,1,9,%s", day, label)
		}
		return text
	}
	for _, r := range []route{direct, served} {
		s := emptySite(t)
		for day, labels := range []string{"K1 K2 K1", "K3", "a\x01b", "K1"} {
			must(s.infer(r, importer.Options{}, file("Kunde", day+1, strings.Fields(labels)...)))
		}
		if got := strings.Join(s.columns("kunde_label"), " "); got != "K1 K2 K1 K3 0 K1" {
			t.Errorf("%s: the labels are %s", r, got)
		}
	}

	// So many labels are stored as IDs, which need no dictionary.
	var blocks []string
	for i := range 200 {
		blocks = append(blocks, fmt.Sprint(7000+i/2))
	}
	notes := must(emptySite(t).infer(direct, importer.Options{DryRun: true}, file("Block", 1, blocks...)))
	wantDoubt(t, "blocks", notes, "--map block_label=Block:char24")
	notes = must(emptySite(t).infer(direct, importer.Options{DryRun: true, Map: []string{"block_label="}},
		file("Block", 1, blocks...)))
	wantDoubt(t, "blocks", notes, "columns that are not kept: Block")
}
