package importer_test

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/importer"
)

// withColumns returns trades of ACME with further columns. Each row has the cells that follow the symbol.
func withColumns(month int, headers string, rows ...string) string {
	lines := []string{"Time,Symbol,Side,Qty,Price," + headers}
	for i, cells := range rows {
		lines = append(lines, fmt.Sprintf("2026-%02d-13T%02d:%02d:00Z,ACME,%s", month, i/60, i%60, cells))
	}
	return strings.Join(lines, "\n")
}

// A ruled file raises a question or none. After the flags of an answer, the stream has some records.
type ruled struct {
	file, question string
	flags          []string
	fields, stored string
}

func checkRuled(t *testing.T, cases []ruled) {
	for _, c := range cases {
		s, o := emptySite(t), importer.Options{}
		wantDoubt(t, c.file, s.doubts(o, c.file), c.question)
		if c.flags != nil {
			answer(&o, c.flags...)
			wantDoubt(t, c.file, s.doubts(o, c.file), "")
		}
		if c.fields == "" {
			continue
		}
		if got := strings.Join(s.columns(c.fields), " "); got != c.stored {
			t.Errorf("%.400s\nstores %s, want %s", c.file, got, c.stored)
		}
	}
}

func TestEachKindIsKnownOrAskedAbout(t *testing.T) {
	kinds := func(header, first, second string) string {
		return withColumns(3, header, "Buy,5,10,"+first, "Buy,2,10,"+second)
	}
	const assignment = "Time,Type,Action,Symbol,Quantity,Price\n1780000000,Trade,SELL_TO_OPEN,CALL,1,80\n" +
		"1780000060,Receive Deliver,,CALL,1,0\n1780000060,Receive Deliver,SELL_TO_OPEN,ACME,100,20"
	const sentences = "Time,Action,Symbol,Quantity,Price\n1780000000,YOU BOUGHT EX-DIV DATE 03/20 CA INC,A,5,10\n" +
		"1780000060,Sold Best Buy dividend fund,A,2,11"
	checkRuled(t, []ruled{
		{file: kinds("Transaction Type", "LIMIT_ORDER", "ORDER_FILL"), question: `rows with "LIMIT_ORDER" in`,
			flags: []string{"--skip", "Transaction Type=LIMIT_ORDER"}, fields: "qty", stored: "2"},
		{file: kinds("type", "Limit", "Fill"), question: `rows with "Limit" in`},
		{file: kinds("TYPE", "TradeModify", "OrderFill"), question: `rows with "TradeModify" in`},
		{file: kinds("Msg Type", "1", "4"), question: `rows with "1", "4" in`},
		{file: kinds("action,order_id", "A,11", "C,12"), question: `rows with "A", "C" in`},
		{file: kinds("Event", "Eingang", "Eingang"), question: `rows with "Eingang" in`},
		{file: kinds("X", "LIMIT_ORDER", "ORDER_FILL"), question: `rows with "LIMIT_ORDER" in`},
		{file: kinds("X", "placed", "hit"), question: `rows with "placed", "hit" in`},
		{file: kinds("X,order_id", "A,11", "E,11"), question: `"A", "E" in "X" may be events`,
			flags: []string{"--only", "X=E"}, fields: "qty", stored: "2"},
		{file: kinds("X,order_id", "A,11", "R,11"), question: "--accept events=X",
			flags: []string{"--accept", "events=X"}, fields: "qty", stored: "5 2"},
		{file: kinds("X,order_id", "A,11", "R,12"), fields: "qty", stored: "5 2"},
		{file: kinds("X,order_id,trade_id", "A,11,901", "R,11,902"), fields: "qty", stored: "5 2"},
		{file: kinds("Liquidity,order_id", "A,11", "R,11"), fields: "qty", stored: "5 2"},
		{file: kinds("Type", "Common Stock", "Mutual Fund"), fields: "qty", stored: "5 2"},
		{file: kinds("Status", "Order accepted", "Order filled"), question: `rows with "Order accepted" in`},
		{file: kinds("Type", `"Day, lit"`, `"Day, dark"`), question: "--accept events=Type",
			flags: []string{"--accept", "events=Type"}, fields: "qty", stored: "5 2"},
		{file: kinds("Type", "Stop Limit", "Market"), fields: "qty", stored: "5 2"},
		{file: kinds("Type", "Partial fill", "ExchTrade"), fields: "qty", stored: "5 2"},
		{file: assignment, question: "--only 'Type=Trade,Receive Deliver' --change Action=:DIRECTION",
			flags:  []string{"--only", "Type=Trade,Receive Deliver", "--change", "Action=:close:at=0"},
			fields: ofTrade, stored: "CALL,sell,1,80 CALL,buy,1,0 ACME,sell,100,20"},
		{file: sentences, fields: "side qty", stored: "buy,5 sell,2"},
		{file: sentences + "\n1780000120,Buy cancelled,A,5,10", question: `"Buy cancelled"`},
		{file: sentences + "\n1780000120,Purchase fee,A,5,10", question: `"Purchase fee"`},
		{file: sentences + "\n1780000120,Sell failed,A,5,10", question: `"Sell failed"`},
		{file: sentences + "\n1780000120,Buy order placed,A,5,10", question: `"Buy order placed"`,
			flags: []string{"--skip", "Action=Buy order placed"}, fields: "side qty", stored: "buy,5 sell,2"},
		{file: sentences + "\n1780000120,Buy order,A,1,10", fields: "side qty", stored: "buy,5 sell,2 buy,1"},
	})
	if got := emptySite(t).doubts(importer.Options{}, assignment); strings.Contains(got, "(2)") {
		t.Errorf("one value has two questions:\n%s", got)
	}
}

func TestNamesMatchByWholeWords(t *testing.T) {
	two := func(header string) string { return withColumns(3, header, "Buy,5,70,65", "Sell,5,72,60") }
	var cases []ruled
	for _, name := range []string{"Exercise Price", "STRIKEPRICE", "strikePx", "Basispreis", "Prix d'exercice"} {
		cases = append(cases, ruled{file: two(name), question: "may stand for several instruments"})
	}
	for _, name := range []string{"BROKERFEE", "feeAmount", "Ordergebühr", "Stamp duty", "networkfee", "Commision"} {
		cases = append(cases, ruled{file: two(name), fields: "fee", stored: "65 60"})
	}
	for _, name := range []string{"Coffee", "Syntax", "Recommended", "Airstrike", "Tax Year", "Margin incl. fees"} {
		cases = append(cases, ruled{file: withColumns(3, name+",Fee", "Buy,5,70,65,1", "Sell,5,72,60,2"), fields: "fee",
			stored: "1 2"})
	}
	checkRuled(t, cases)
}

func TestRepeatDisprovesNoID(t *testing.T) {
	var cases []ruled
	for _, name := range []string{"exchange_trade_id", "BrokerExecID", "Ref", "Ticket", "unique_id"} {
		cases = append(cases, ruled{file: withColumns(3, name, "Buy,4,10,901", "Sell,1,11,902", "Buy,4,10,901"),
			question: `line 4 repeats the ID "901" of line 2`})
	}
	var long []string
	for i := range 1200 {
		long = append(long, fmt.Sprint("Buy,4,10,", 5001+i))
	}
	checkRuled(t, append(cases,
		ruled{file: withColumns(3, "exchange_trade_id", append(long, long[1100])...), question: `repeats the ID "6101"`},
		ruled{file: withColumns(3, "id,venue_fill_id", "Buy,4,10,1,901", "Buy,4,10,2,901"), question: `the ID "901"`},
		ruled{file: withColumns(3, "exchange_order_id", "Buy,4,10,901", "Buy,4,10,901", "Buy,1,10,902")},
		ruled{file: withColumns(3, "session_id", "Buy,4,10,71", "Buy,4,10,71", "Buy,1,10,71")}))
}

func TestChargesAreAddedUpOrAskedAbout(t *testing.T) {
	two := func(headers, first, second string) string {
		return withColumns(3, headers, "Buy,100,10,"+first, "Sell,100,12,"+second)
	}
	var cases []ruled
	for _, name := range []string{"Tax", "STAMP_DUTY", "VAT", "Fees", "SEC Fee", "CGST", "Impuestos"} {
		cases = append(cases, ruled{file: two("Commission,"+name, "1,5", "1,0.5"), fields: "fee", stored: "6 1.5"})
	}
	checkRuled(t, append(cases,
		ruled{file: two("Commission,Currency conversion fee", "1,5", "1,0.5"), question: "would be left out"},
		ruled{file: two("Commission excl. VAT,VAT", "5,1", "10,2"), question: "would be left out",
			flags: []string{"--map", "fee=Commission excl. VAT:plus=VAT:8"}, fields: "fee", stored: "6 12"},
		ruled{file: two("Commission,Odd lot fee", "1,5", "1,0.5"), question: `"Odd lot fee" may be`},
		ruled{file: two("Commission per share", "0.01", "0.02"), question: `"Commission per share" may be`},
		ruled{file: two("Commission,Fees", "1,5", "--,0.5"), question: `replace "--" in "Commission" by a number`},
		ruled{file: two("Tax Free Amount", "1000", "1200"), question: "may be a total, or no charge"},
		ruled{file: two("fee,_fee", "1,1.0", "2,2.0"), fields: "fee", stored: "1 2"},
		ruled{file: two("Commission,Tax,Fees", "1,5,6", "1,0.5,1.5"), question: `"Fees" may repeat other charges`,
			flags: []string{"--map", "fee=Fees"}, fields: "fee", stored: "6 1.5"},
		ruled{file: two("Commission,Tax", "-1,-5", "-1,"), question: "--map fee=Commission:neg:minus=Tax:8",
			flags: []string{"--map", "fee=Commission:neg:minus=Tax:8"}, fields: "fee", stored: "6 1"},
		ruled{file: two("Commission,Tax,Total", "1,5,1001", "1,0.5,1199"), question: `the fee lacks "Tax"`,
			flags:  []string{"--map", "fee=Commission:plus=Tax:8", "--accept", "fee=Commission"},
			fields: "fee", stored: "6 1.5"}))
}

func TestNoAddressIsStoredUnasked(t *testing.T) {
	customers := func(header string) string {
		return withColumns(3, header, "Buy,5,10,ada@example.com", "Sell,5,11,bob@example.com", "Buy,1,9,ada@example.com")
	}
	checkRuled(t, []ruled{
		{file: customers("Contact"), question: `"Contact" has personal addresses`,
			flags: []string{"--map", "account=Contact"}, fields: "account",
			stored: "ada@example.com bob@example.com ada@example.com"},
		{file: customers("Account"), question: `"Account" has e-mail addresses`},
		{file: "Time,Bid,Ask,By\n1780000000,1,2,ada@example.com", question: `"By" has e-mail addresses`},
	})
	notes := must(emptySite(t).infer(direct, importer.Options{Accept: []string{"accounts=Contact"}}, customers("Contact")))
	wantDoubt(t, "the answer that stores no address", notes, "columns that are not kept: Contact")
}

func TestRoundTripNeedsProof(t *testing.T) {
	const later = "2026-03-14T09:00:00Z"
	checkRuled(t, []ruled{
		{file: withColumns(3, "signal_time,signal_price,slippage", "Buy,4,50,"+later+",49,4"), fields: "px", stored: "50"},
		{file: withColumns(3, "End Time,End Price,PnL", "Buy,4,50,"+later+",51,4"), question: "may be a round trip"},
	})
}

func TestEqualColumnsAreOneChoice(t *testing.T) {
	const headers, equal = "_qty,_price", "Buy,1,10.50,1,10.5"
	checkRuled(t, []ruled{
		{file: withColumns(3, headers, equal), fields: "qty px", stored: "1,10.5"},
		{file: withColumns(3, headers, append(slices.Repeat([]string{equal}, 1100), "Buy,1,10.50,2,10.5")...),
			question: "the quantity may be in any of"},
	})
}

// Release 13 stored the kinds L and M, left out the tax, and did not ask about the addresses or the column X.
func TestMappingOfRelease13Continues(t *testing.T) {
	const headers = "Type,Fee,Tax,Email,X,OrderID"
	s := emptySite(t)
	header := sha256.Sum256([]byte("email\nfee\norderid\nprice\nqty\nside\nsymbol\ntax\ntime\ntype\nx"))
	entry := fmt.Sprintf("(import) %.8x 13 1 1 map=fee%%3DFee&map=sym%%3DSymbol", header)
	watch := fmt.Sprintf("(import) %.8x-watch 13 1 1 unconfirmed=0&unused=", header)
	o := importer.Options{Preset: "csv", TimeColumn: "ts", Map: []string{"import_map=m:text", "sym=s:text"},
		Set: []string{"side=buy", "px=0", "qty=0", "fee=0"}}
	must(s.infer(direct, o, "ts,s,m\n"+tradedAt+",ACME,"+watch+"\n"+tradedAt+",ACME,"+entry))
	rows := []string{"Buy,5,10,L,1,3,ada@example.com,A,11", "Buy,2,10,M,2,4,bob@example.com,R,11"}
	notes := must(s.infer(direct, importer.Options{}, withColumns(3, headers, rows...)))
	wantDoubt(t, "March", notes, `the fee lacks "Tax"`)
	wantDoubt(t, "April", s.doubts(importer.Options{}, withColumns(4, headers, rows...)), "")
	if got := strings.Join(s.columns("fee"), " "); got != "0 0 1 2 1 2" {
		t.Errorf("the fees are %s", got)
	}
	newKind := withColumns(5, headers, "Buy,5,10,P,1,3,ada@example.com,A,12")
	wantDoubt(t, "May", s.doubts(importer.Options{}, newKind), `rows with "P" in "Type"`)
}
