package importer_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"example.com/ledger/importer"
)

func (s site) wantHeld(want map[string]int) {
	s.Helper()
	if got := s.quantities(); !maps.Equal(got, want) {
		s.Errorf("the stream holds %v, want %v", got, want)
	}
}

func TestRowsAboveTheHeader(t *testing.T) {
	const funds = "\nFunds\nTime,Settled,Symbol,Side,Qty,Price,Amount\n" + tradedAt + ",,VTI,Buy,1,250,250"
	const trade = tradedAt + ",ACME,Buy,3,10.5\n"
	for above, doubt := range map[string]string{
		"Stocks\n" + usualHeader + trade: `line 2 begins the table "Time"`,
		trade:                            "save each table as a file of its own",
		"Stocks\nDate,Ticker,Shares\n":   "",
		"Account,12345\nPeriod,2026\n":   "",
	} {
		wantDoubt(t, above, emptySite(t).doubts(importer.Options{}, above+funds), doubt)
	}
}

func TestEachPartOfAFileCanBeStored(t *testing.T) {
	const sections = "Trades,Header,Symbol,Time,Quantity,T. Price\nTrades,Data,ACME," + tradedAt + ",-3,10.5\n" +
		"Transfers,Header,Symbol,Date,Direction,Qty,Xfer Price\nTransfers,Data,KO," + tradedAt + ",In,40,--"
	const lists = `{"Trades": [{"time": "` + tradedAt + `", "symbol": "ACME", "side": "sell", "qty": 3, "price": 10.5}],
		"Transfers": [{"time": "` + tradedAt + `", "symbol": "KO", "way": "In", "qty": 40}]}`
	for _, c := range []struct {
		file, advice  string
		first, second importer.Options
	}{
		{sections, "--only Transfers=Transfers", importer.Options{Only: []string{"Trades=Trades", "Header=Data"}},
			importer.Options{Only: []string{"Transfers=Transfers"}, Change: []string{"Direction=In:in"}}},
		{lists, "--time-column 'Transfers[].time'", importer.Options{TimeColumn: "Trades[].time"},
			importer.Options{TimeColumn: "Transfers[].time", Change: []string{"Transfers[].way=In:in"}}},
	} {
		for _, r := range []route{direct, served} {
			s, first, second := emptySite(t), c.first, c.second
			wantDoubt(t, c.file, s.doubts(importer.Options{}, c.file), `"Transfers"`)
			wantDoubt(t, c.file, s.doubts(second, c.file), `"Trades"`)
			wantDoubt(t, c.file, s.doubts(first, c.file), c.advice+" --again --dedupe --accept part=Trades")
			second.Accept, second.Again, second.Dedupe = []string{"part=Trades"}, true, true
			first.Accept = []string{"part=Transfers"}
			must(s.infer(r, second, c.file)) // this gives the price its null
			first.Again, first.Dedupe = true, true
			must(s.infer(r, first, c.file))
			must(s.infer(r, second, c.file))
			s.wantHeld(map[string]int{"ACME": -3, "KO": 40})
			wantDoubt(t, c.file, s.doubts(c.first, strings.ReplaceAll(c.file, "10-13", "11-13")), `"Transfers"`)
		}
	}
}

func TestOneSymbolForSeveralInstruments(t *testing.T) {
	const head = "Time,Symbol,Description,Side,Qty,Price,,Amount"
	const share, put, call = "A,Acme,Buy,10,9,USD,90", "A,A Put $8,Buy,2,1,USD,200", "A,A Call $10,Sell,2,1,USD,200"
	for _, c := range []struct{ first, second, doubt string }{
		{share, call, "may stand for several instruments"},
		{put, share, "may stand for several instruments"},
		{put, call, "plus=Description"},
		{share, "A,Acme,Sell,1,8,EUR,8", `several currencies, which differ in "#7"`},
		{put, put, ""},
		{share, "A,Acme Inc,Sell,1,8,USD,8", ""},
		{"A 260320 P8,opened,Buy,2,1,USD,200", "A 260320 P8,closed,Sell,2,1,USD,200", ""},
	} {
		first, second := "\n1780000000,"+c.first, "\n1780000060,"+c.second
		s := emptySite(t)
		wantDoubt(t, first+second, s.doubts(importer.Options{DryRun: true}, head+first+second), c.doubt)
		wantDoubt(t, first, s.doubts(importer.Options{}, head+first), "")
		wantDoubt(t, first+second, s.doubts(importer.Options{}, head+second), c.doubt)
	}
}

func TestRowsThatMayChangeAnEarlierHolding(t *testing.T) {
	const head = "Time,Action,Symbol,Description,Qty,Price,Amount"
	const buys = "\n1780000000,Buy,BOLT,,10,200,-2000"
	for last, doubt := range map[string]string{
		"Dividend,BOLT,,3,110,-330":     `"Dividend"`,
		"Interest,USDC,,5,1,5":          `"Interest"`,
		"Merger,BOLT,,,,2500":           `"Merger"`,
		"Redemption,BOLT,,0,,2500":      `"Redemption"`,
		"Transfer,,KO COCA COLA,40,,":   `"Transfer"`,
		"Transfer,,from savings,40,,40": "",
		"Dividend,BOLT,,,,2500":         "",
	} {
		rows := "\n1780000060,Buy,DEAR,,1,900,-900\n1780000120," + last
		s := emptySite(t)
		wantDoubt(t, last, s.doubts(importer.Options{DryRun: true}, head+buys+rows), doubt)
		must(s.infer(direct, importer.Options{}, head+buys))
		wantDoubt(t, last, s.doubts(importer.Options{}, head+rows), doubt)
	}
	wantDoubt(t, "", emptySite(t).doubts(importer.Options{}, head+buys+"\n1780000120,Cash In Lieu,BOLT,,,,9"), "")
}

func TestFillsAddUpToTheirOrder(t *testing.T) {
	for reports, doubt := range map[string]string{
		"0,0 40,40 60,100":       "",
		"60,100 40,40 0,0":       "",
		"60,100":                 "",
		"0,0 40,40 40,40 60,100": `the order "O1"`,
		"0,0 20,50":              `the order "O1"`,
		"40,40 40,40 20,100":     `the order "O1"`,
	} {
		var file strings.Builder
		file.WriteString("ts,order,sym,side,last_px,last_qty,cum_qty")
		for i := range 1100 { // more than the rows that inference always keeps
			fmt.Fprintf(&file, "\n1780000000,P%d,A,buy,10,5,5", i)
		}
		for i, report := range strings.Fields(reports) {
			fmt.Fprintf(&file, "\n178000001%d,O1,A,buy,10,%s", i, report)
		}
		wantDoubt(t, reports, emptySite(t).doubts(importer.Options{DryRun: true}, file.String()), doubt)
	}
}

func TestDescriptionInTheSymbol(t *testing.T) {
	const file = "Time,Symbol,Description,Side,Qty,Price\n1780000000,A,\"Acme\nCUSIP: 1\",Buy,3,9"
	s := emptySite(t)
	o := importer.Options{Map: []string{"sym=Symbol:text:plus=Description"}, Change: []string{"Side=OEXP:out"}}
	_, err := s.infer(direct, o, file+"\n1780000060,A,Put,OEXP,1S,")
	wantDoubt(t, file, fmt.Sprint(err), "column Qty")
	must(s.infer(direct, o, file))
	s.wantHeld(map[string]int{"A Acme CUSIP: 1": 3})
}
