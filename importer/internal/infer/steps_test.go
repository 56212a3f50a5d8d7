package infer

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/importer/internal/source"
)

const (
	usualHeader = "Time,Symbol,Side,Qty,Price"
	tradedAt    = "2026-03-16T10:00:00Z"
)

// profiled returns the profile of a file for a new stream.
func profiled(t *testing.T, content string, given source.Settings) profile {
	t.Helper()
	paths := []string{filepath.Join(t.TempDir(), "a.csv")}
	if err := os.WriteFile(paths[0], []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	files, closeAll, err := openFiles(t.Context(), paths)
	t.Cleanup(closeAll)
	if err != nil {
		t.Fatal(err)
	}
	_, table, err := recognize(files, given)
	if err != nil {
		t.Fatal(err)
	}
	sample, err := profileOf(t.Context(), table, request{paths: paths, given: given})
	if err != nil {
		t.Fatal(err)
	}
	return sample
}

// trades returns a file with further headers. Each row has the cells that follow the time.
func trades(headers string, rows ...string) string {
	return usualHeader + headers + "\n" + tradedAt + "," + strings.Join(rows, "\n"+tradedAt+",")
}

func TestProfileKeepsWhatIsNew(t *testing.T) {
	var long strings.Builder
	long.WriteString(usualHeader + ",Trade ID")
	const rows = 3 * firstRows
	for i := range rows {
		fmt.Fprintf(&long, "\n%s,ACME,Buy,5,10.5,T%d1", tradedAt, 1000+i)
	}
	for last, want := range map[string]string{
		"ACME,Buy,5,10.5,T90001":   "",
		"ACME,Sell,5,10.5,T90001":  "kept",
		"ACME,Buy,5,10.125,T90001": "kept",
		"ACME,Buy,,10.5,T90001":    "kept",
		"ACME,Buy,5":               "misfit",
		"ACME,Buy,5,10.5,T35001":   "repeats line 2502",
		"ACME,Buy,5,10.5,T10001":   "repeats line 2",
		"BOLT,Buy,5,10.5,T35001":   "kept",
		"ACME,Buy,5,10.5,T90001\n\nSymbol,Open,Today\nACME,60.00,40.00": "summary",
	} {
		sample := profiled(t, long.String()+"\n"+tradedAt+","+last, source.Settings{})
		r, got := sample.rows[len(sample.rows)-1], ""
		switch {
		case r.line < rows+2:
		case r.isSummary:
			got = "summary"
		case r.misfit:
			got = "misfit"
		case r.firstLine > 0:
			got = fmt.Sprint("repeats line ", r.firstLine)
		default:
			got = "kept"
		}
		if got != want || len(sample.rows) > firstRows+10 {
			t.Errorf("%s: %q among %d rows, want %q", last, got, len(sample.rows), want)
		}
	}
}

func TestProfileFindsARepeatAmongUnsortedIDs(t *testing.T) {
	var rows []string
	for i := range 2 * firstRows {
		rows = append(rows, fmt.Sprintf("ACME,Buy,5,10.5,T%d1", 10000+i*7919%(2*firstRows)))
	}
	if got := checked(t, trades(",Trade ID", rows...), source.Settings{}); got != "" {
		t.Errorf("without a repeat: %s", got)
	}
	rows = append(rows, rows[firstRows+500])
	if got := checked(t, trades(",Trade ID", rows...), source.Settings{}); got != "repeats=Trade ID" {
		t.Errorf("with a repeat: %q", got)
	}
}

func TestProposedMappings(t *testing.T) {
	const at = "\n" + tradedAt
	for _, c := range []struct{ file, maps, question string }{
		{file: trades("", "A,Buy,3,10.5"), maps: "sym=Symbol:text side=Side:side qty=Qty:8 px=Price:8"},
		{file: "Time,Symbol,Side,Shares,Amount" + at + ",A,Kauf,3,-20",
			maps: "sym=Symbol:text side=Side:{Kauf=buy} qty=Shares:8 px=Amount:per=Shares:8"},
		{file: trades(",Fee,Tax,Net Amount", "A,Buy,10,10,-1,-2,-103"),
			maps: "sym=Symbol:text side=Side:side qty=Qty:8 px=Price:8 fee=Fee:neg:minus=Tax:8"},
		{file: trades(",Fee,X", "A-USD,Buy,10,10,1,BNB", "A-USD,Sell,10,10,1,USD"),
			maps: "sym=Symbol:text side=Side:side qty=Qty:8 px=Price:8"},
		{file: trades(",Account,id", "A,Buy,3,10.5,K1,7"),
			maps: "sym=Symbol:text side=Side:side qty=Qty:8 px=Price:8 account=Account:text trade=id:char24"},
		{file: trades(",Desk,Level,Sent", "A,Buy,3,9,K1,1.5,2026-03-17", "A,Buy,3,9,K2,1.5,2026-03-17",
			"A,Buy,3,9,K1,2.5,2026-03-18"),
			maps: "sym=Symbol:text side=Side:side qty=Qty:8 px=Price:8 desk_label=Desk:text"},
		{file: "Time,payer,side,amount" + at + ",ada,debit,1.50" + at + ",bob,credit,2.50",
			maps: "payer=payer:text side=side:text amount=amount:8"},
		{file: "Kdy,Bid,Ask" + at + ",1,2", maps: "bid=Bid:8 ask=Ask:8"},

		{file: "Deal,Symbol,Side,Qty,Price\n2026031301000012,A,Buy,1,9", question: "no column is known to have the time"},
		{file: trades("", "A,Buy,1,9", "A,XQ,1,9", "A,YQ,1,9"), question: `rows with "XQ", "YQ" in "Side"`},
		{file: "Time,Symbol,Side,Coins vor Gebühr,Kurs,Menge vor Gebühr,Menge nach Gebühr" +
			at + ",A,Buy,400,2.5,1000,995" + at + ",A,Sell,100,3,300,298.5", question: `"Coins vor Gebühr"`},
	} {
		sample := profiled(t, c.file, source.Settings{})
		before := fmt.Sprint(sample.known, sample.stated)
		m, questions := propose(t.Context(), sample)
		if c.question != "" {
			if len(questions) != 1 || !strings.Contains(questions[0].Text, c.question) {
				t.Errorf("%s\ngives %q, want %s", c.file, describeQuestions(questions, ""), c.question)
			}
		} else if got := strings.Join(m.Settings.Maps, " "); got != c.maps || len(questions) > 0 {
			t.Errorf("%s\ngives %s and %q, want %s", c.file, got, describeQuestions(questions, ""), c.maps)
		}
		if after := fmt.Sprint(sample.known, sample.stated); after != before {
			t.Errorf("%s\nchanges its profile to %s", c.file, after)
		}
	}
}

// checked returns the value of the last answer to each doubt about a file, whose mapping must be clear.
func checked(t *testing.T, content string, given source.Settings) string {
	t.Helper()
	m, questions := propose(t.Context(), profiled(t, content, given))
	if len(questions) > 0 {
		t.Fatalf("%s\ngives %q", content, describeQuestions(questions, ""))
	}
	var names []string
	for _, q := range check(t.Context(), m).questions {
		name := q.Text
		if flags := q.Answers[len(q.Answers)-1].Flags; len(flags) > 1 {
			name = flags[1]
		}
		names = append(names, name)
	}
	return strings.Join(names, ", ")
}

func TestChecksOfAMapping(t *testing.T) {
	books := func(header string, rounds int, round ...string) string {
		return trades(","+header, slices.Repeat(round, rounds)...)
	}
	ownSales := []string{"A,Buy,5,9,K1", "A,Buy,3,8,K2", "A,Sell,5,7,K1", "A,Sell,3,6,K2"}
	var lots []string
	for lot := 10; lot < 50; lot += 2 {
		lots = append(lots, strings.NewReplacer("K1", fmt.Sprint(lot), "K2", fmt.Sprint(lot+1)).Replace(
			strings.Join(ownSales, "\n"+tradedAt+",")))
	}
	for _, c := range []struct{ file, mapped, doubts string }{
		{file: trades(",user_id", "A,Buy,1,9,ada", "A,Sell,1,9,bob"), doubts: "accounts=user_id"},
		{file: trades(",Customer Name", "A,Buy,1,9,ada", "B,Buy,1,9,bob"), doubts: "accounts=Customer Name"},
		{file: trades(",user_id", "A,Buy,1,9,ada", "A,Sell,1,9,ada")},
		{file: trades(",user_id,Account", "A,Buy,1,9,ada,K1", "A,Sell,1,9,bob,K1")},
		{file: books("X", 9, ownSales...), doubts: "accounts=X"},
		{file: books("Desk", 9, ownSales...), mapped: "desk=Desk", doubts: "accounts=Desk"},
		{file: books("X", 2, ownSales...)},
		{file: books("Venue", 9, ownSales...)},
		{file: trades(",X", lots...)},
		{file: books("X", 9, "A,Buy,5,9,swing", "A,Sell,5,8,swing", "A,Buy,2,7,scalp", "A,Sell,2,6,scalp")},
		{file: books("X", 9, ownSales...) + "\n" + tradedAt + ",A,Buy,1,9,K1\n" + tradedAt + ",A,Sell,1,9,K2"},

		{file: trades(",type,order_id", "A,Buy,5,9,taker,11", "A,Buy,5,9,maker,11")},

		{file: trades(",Fee,Fee Coin", "TINYUSD,Buy,100,9,0.1,TINY"), doubts: "coin-fee=Fee"},
		{file: trades(",Fee", "TINYUSD,Buy,100,9,0.1TINY"), doubts: "coin-fee=Fee"},
		{file: trades(",Fee", "TINYUSD,Buy,10,9,0.01", "TINYUSD,Sell,9.99,9,0.09"), doubts: "coin-fee=Fee"},
		{file: trades(",Fee", "A,Buy,200,9,1", "A,Sell,199,9,1")},
		{file: trades(",Fee,Fee Coin", "DOGE-USDT-SWAP,Buy,1000,0.1,0.05,USDT")},
		{file: trades(",Fee,Fee Coin", "USDC-USD,Buy,1000,1,0.5,USD")},
		{file: trades(",Fee (TINY)", "TINY,Buy,100,9,0.1"), doubts: "coin-fee=Fee (TINY)"},
		{file: trades(",Fee,Fee Coin", "TINYUSD,Buy,100,9,0.1,BNB", "TINYUSD,Sell,100,9,0.9,USD"), doubts: "fee=Fee"},

		{file: trades(",id", "A,Buy,1,9,7", "A,Buy,1,9,7"), doubts: "repeats=id"},
		{file: trades(",Ref", "A,Buy,1,9,x7", "A,Buy,2,9,x7"), mapped: "trade=Ref", doubts: "repeats=Ref"},
		{file: trades(",Ref", "A,Buy,1,9,x7", "A,Buy,1,9,x7", "A,Buy,2,9,x8", "A,Buy,2,9,x9"), doubts: "repeats=Ref"},
		{file: trades(",Ref", "A,Buy,1,9,x7", "A,Buy,1,9,x7", "A,Buy,2,9,x8", "A,Buy,3,9,x8"), doubts: "repeats=Ref"},
		{file: trades(",Trade ID,Exec ID", "A,Buy,1,9,7,E1", "A,Buy,1,9,7,E2")},
		{file: trades(",Trade ID", "A,Buy,1,9,0", "A,Buy,1,9,0")},
		{file: trades(",Row,Ticket", "A,Buy,1,9,101,102", "A,Buy,1,9,102,103")},

		{file: trades(",seq", "A,Buy,5,10,7001", "A,Buy,5,10,7001", "A,Sell,4,11,7420", "A,Sell,6,11,7420")},
		{file: trades(",X", "A,Buy,5,10,Z6", "A,Sell,4,11,H7"), doubts: "instruments=X"},
		{file: trades(",X", "A,Buy,5,10,CALL", "A,Sell,4,11,PUT", "B,Buy,1,9,ETF"), doubts: "instruments=X"},
		{file: trades(",Strike,X", "A,Buy,5,10,50,C", "A,Sell,4,11,50,P", "B,Buy,1,9,,S"), doubts: "instruments=X"},
		{file: trades(",Strike,X", "A,Buy,5,10,50,C", "B,Buy,1,9,,O", "B,Sell,1,9,,C")},
		{file: trades(",X", "A,Buy,5,10,K1", "A,Sell,4,11,K2")},
		{file: trades(",Currency", "A,Buy,5,30,SEK", "A,Buy,5,3,EUR"), doubts: "sym=Symbol:text:plus=Currency"},
		{file: trades(",Currency", "A,Buy,5,30,SEK", "A,Sell,5,3,EUR"), doubts: "instruments=Currency"},
		{file: trades(",Currency,Result,Currency", "A,Buy,5,10,USD,0,EUR", "A,Sell,5,11,USD,5,SEK")},
		{file: trades("", "Soci\u00e9t\u00e9,Buy,5,10", "Socie\u0301te\u0301,Sell,5,11")},
		{file: trades(",Amount,Note", "ES,Buy,1,10,500,bought 1 lot", "ES,Sell,2,11,1100,sold 2 lots")},
		{file: trades(",Amount,Note", "ES,Buy,1,10,500,ESM6", "ES,Sell,2,11,1100,ESU6"), doubts: "instruments=Note"},
		{file: trades(",Status", "A,Buy,5,10,Pass\u00e9", "A,Sell,5,11,passe\u0301")},
		{file: trades(",X", "A,Buy,5,9,Long", "A,Sell,5,9,Long", "A,Sell,2,9,Short")},
		{file: trades(",X", "A,Buy,5,9,Long", "A,Sell,2,9,Short", "A,Sell,5,9,Long"), doubts: "instruments=X"},
		{file: trades(",Cost,Proceeds", "A,Buy,5,10,50,", "A,Sell,4,11,,44")},
		{file: trades(",Amount", "A,Buy,5,10,50", "A,Buy,4,11,"), doubts: "amounts=Amount"},
		{file: trades("", "A,Buy,5,10", "A,Split 2:1,5,", "A,Split 3:1,5,", "A,Expired,5,"), doubts: "Side=Expired"},
	} {
		if got := checked(t, c.file, source.Settings{Maps: strings.Fields(c.mapped)}); got != c.doubts {
			t.Errorf("%s\nraises %q, want %q", c.file, got, c.doubts)
		}
	}
}
