package importer_test

import (
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/importer"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/schema"
)

// A madeTrade is a row of a generated export. Its money is in cents.
type madeTrade struct {
	number             int
	at                 time.Time
	symbol             string
	sale               int // 0 or 1
	qty, px, fee, levy int64
	isUnfilled         bool
}

func (m madeTrade) cash() int64 { return m.qty*m.px*int64(2*m.sale-1) - m.fee - m.levy }

func cents(v int64) string { return schema.FormatDecimal(v, 2) }

// A statement is a generated export whose headers are often unknown, and whose extra columns may change its meaning.
type statement struct {
	*rand.Rand
	headers   []string
	cells     []func(madeTrade) string
	hasEvents bool
	hasFees   bool // and a net amount that proves them
}

// add takes one of the known names for a column, or now and then a random one.
func (s *statement) add(cell func(madeTrade) string, known ...string) {
	name := fmt.Sprintf("%s%c", anyOf(s.Rand, "Zq", "Údaj ", "项目"), 'k'+len(s.headers))
	if len(known) > 0 && s.IntN(6) > 0 {
		name = anyOf(s.Rand, known...)
	}
	s.headers, s.cells = append(s.headers, name), append(s.cells, cell)
}

func newStatement(seed uint64) *statement {
	s := &statement{Rand: rand.New(rand.NewPCG(seed, 135))}
	s.hasEvents, s.hasFees = s.IntN(3) == 0, s.IntN(2) == 0
	if s.IntN(3) == 0 {
		clock := anyOf(s.Rand, "15:04:05", "15.04.05", "15h04", "3:04 PM")
		s.add(func(m madeTrade) string { return m.at.Format(time.DateOnly) }, "Trade Date", "Datum")
		s.add(func(m madeTrade) string { return m.at.Format(clock) }, "Time", "Heure")
	} else {
		s.add(func(m madeTrade) string { return m.at.Format(time.DateTime) }, "Time", "Executed At", "Fecha")
	}
	s.add(func(m madeTrade) string { return m.symbol }, "Symbol", "Ticker", "Token", "Titre")
	s.add(func(m madeTrade) string { return fmt.Sprint(m.qty) }, "Quantity", "Units", "Lots", "Contracts", "Anzahl")
	s.add(func(m madeTrade) string { return cents(m.px) }, "Price", "Kurs", "Unit Price", "Prezzo")
	s.add(func(m madeTrade) string { return cents(m.cash()) }, "Net Amount", "Amount", "Betrag")
	if !s.hasFees || s.IntN(4) > 0 {
		sides := anyOf(s.Rand, [2]string{"Buy", "Sell"}, [2]string{"Achat", "Vente"}, [2]string{"Nákup", "Prodej"},
			[2]string{"Bought 4.5%, #", "Sold 4.5%, #"})
		side := func(m madeTrade) string { return strings.Replace(sides[m.sale], "#", fmt.Sprint(m.qty), 1) }
		s.add(side, "Side", "Action")
	}
	if s.hasFees {
		sign := anyOf[int64](s.Rand, 1, -1)
		s.add(func(m madeTrade) string { return cents(sign * m.fee) }, "Commission", "Charges", "Gebühr")
		s.add(func(m madeTrade) string { return cents(sign * m.levy) }, "Stamp Duty", "Fees", "SEC")
	}
	if s.hasEvents {
		words := anyOf(s.Rand, [2]string{"Filled", "Cancelled"}, [2]string{"Trade", "Funding"}, [2]string{"Fill", "New"},
			[2]string{"Exécuté", "Annulé"}, [2]string{"Executada", "Cancelada"}, [2]string{"", "Rejected"})
		s.add(func(m madeTrade) string { return words[map[bool]int{true: 1}[m.isUnfilled]] }, "Status", "Type", "Result")
	}
	s.addHarmless()
	return s
}

func (s *statement) addHarmless() {
	extras := []func(){
		func() { s.add(func(madeTrade) string { return "Ada Example" }, "Name", "Holder") },
		func() { s.add(func(m madeTrade) string { return fmt.Sprint(70000 + m.number) }, "Trade ID") },
		func() { s.add(func(m madeTrade) string { return []string{"NYSE", "ARCA"}[m.number%2] }, "Venue") },
		func() { s.add(func(madeTrade) string { return "1.00" }, "FX Rate") },
		func() { s.add(func(m madeTrade) string { return m.at.Format("2006-01") }, "Period") },
	}
	for _, extra := range extras {
		if s.IntN(3) == 0 {
			extra()
		}
	}
}

// export returns a file, and its trades as site.stored shows them.
func (s *statement) export(rows int) (file, trades string) {
	var text strings.Builder
	var lines []string
	w, order := csv.NewWriter(&text), s.Perm(len(s.headers))
	write := func(cell func(column int) string) {
		var cells []string
		for _, column := range order {
			cells = append(cells, cell(column))
		}
		must(0, w.Write(cells))
	}
	write(func(column int) string { return s.headers[column] })
	at := time.Date(2026, 3, 27, 9, 31, 0, 0, time.UTC)
	for i := range rows {
		at = at.Add(time.Duration(1+s.IntN(900)) * time.Minute)
		m := madeTrade{number: i, at: at, symbol: []string{"ACME", "BOLT", "CRUX"}[i%3], sale: i / 3 % 2,
			qty: 20 + s.Int64N(400), px: []int64{4100, 18500, 900}[i%3] + s.Int64N(60)}
		m.isUnfilled = s.hasEvents && i == rows-2
		if s.hasFees {
			m.fee, m.levy = 100+s.Int64N(200), 5+s.Int64N(90)
		}
		write(func(column int) string { return s.cells[column](m) })
		line := fmt.Sprintf("%s %s %s %d %s", at.Format("2006-01-02T15:04"), m.symbol, []string{"buy", "sell"}[m.sale],
			m.qty, schema.TrimZeros(cents(m.px)))
		if s.hasFees {
			line += " " + schema.TrimZeros(cents(m.fee+m.levy))
		}
		if !m.isUnfilled {
			lines = append(lines, line)
		}
	}
	w.Flush()
	slices.Sort(lines)
	return text.String(), strings.Join(lines, "\n")
}

func TestInferenceIsRightOrAsks(t *testing.T) {
	longtest.Sequential(t)
	seeds, asked := longtest.Pick[uint64](6, 100, 3000), uint64(0)
	for seed := range seeds {
		made, rows := newStatement(seed), 14
		if seed%50 == 49 {
			rows = 3000 // its unfilled order is far from the first rows
		}
		file, trades := made.export(rows)
		s := emptySite(t)
		notes, err := s.infer(direct, importer.Options{Zone: "UTC"}, file)
		if errors.Is(err, importer.ErrUndecided) {
			asked++
			t.Logf("seed %d: %v", seed, err)
			continue
		}
		if err != nil || strings.Contains(notes, "not read as a list of trades") {
			t.Errorf("seed %d: %v\n%.400s", seed, err, file)
			continue
		}
		if got := s.stored(ofTrade + map[bool]string{true: " fee"}[made.hasFees]); got != trades {
			t.Errorf("seed %d: stored\n%.200s\nfrom\n%.400s\n%s", seed, got, file, notes)
		}
	}
	if asked > seeds*2/3+1 {
		t.Errorf("%d of %d files have a question", asked, seeds)
	}
}

func TestInferenceJudgesEveryColumn(t *testing.T) {
	const head = "Date,Symbol,Side,Qty,Price"
	two := func(headers, first, second string) string {
		return head + "," + headers + "\n2026-03-16,ACME,Buy,100,10," + first + "\n2026-03-16,ACME,Sell,40,12," + second
	}
	const newestFirst = "\n2026-03-17,A,Sell,100,12,%s\n2026-03-17,A,Buy,100,11,%s\n2026-03-17,A,Buy,100,10,%s"
	const fixedLots = "\n2026-03-13,BTC,Buy,0.01,91250000,912500\n2026-03-14,BTC,Sell,0.01,92100000,921000"
	twoYears := strings.Repeat("\n2022-01-15,Bitcoin,Buy,1,20100,2022", 3) +
		strings.Repeat("\n2024-01-15,Bitcoin,Sell,1,65100,2024", 3)
	amountsFirst, _ := newStatement(584).export(14) // one of the amounts reads as a time of day
	for _, c := range []struct{ file, question, note string }{
		{file: two("Hour", "09:30", "14:45"), question: "--date-column Date --time-column Hour"},
		{file: amountsFirst, question: "only the date"},
		{file: two("Series", "MAR26", "JUN26"), question: `differ in "Series"`},
		{file: two("Until", "2026-03-20", "2026-06-19"), question: `differ in "Until"`},
		{file: two("X", "Call", "Put"), question: `differ in "X"`},
		{file: two("Trade ID", "7", "7"), question: `repeats the ID "7"`},
		{file: two("ExecType", "F", "4"), question: `in "ExecType" look like trades`},
		{file: two("Note", "", "Cancelled by user"), question: `in "Note" look like trades`},
		{file: two("Total,X", "1000,ja", "480,ja") + "\n2026-03-16,ACME,Sell,1,12,,nej", question: `no amount in "Total"`},
		{file: two("Status", "Pending", "Pending"), question: "no row looks like a trade"},
		{file: "Date,Name,Side,Qty,Price,Munt\n2026-03-16,Ada,Buy,2,3000,ACME\n2026-03-17,Ada,Sell,2,40,BOLT",
			question: "--map sym=COLUMN"},
		{file: head + "\n24-01-15,A,Buy,1,1\n25-07-15,A,Buy,1,1", question: "--time-format FORMAT"},
		{file: fmt.Sprintf(head+",Trade ID"+newestFirst, "93", "71", "64"), question: "newest first"},
		{file: fmt.Sprintf(head+",Position"+newestFirst, "100", "200", "100"), question: "newest first"},
		{file: fmt.Sprintf(head+",Cash"+newestFirst, "4100", "2900", "4000"), question: "newest first"},
		{file: "Date,Price" + strings.Repeat(",x", 16000) + "\n2026-03-16" + strings.Repeat(",1", 16001),
			question: "at most 2000"},
		{file: two("X", "Zrealizowane", "Anulowane"), question: `in "X" look like trades`},
		{file: two("Category", "Spot", "Funding"), question: `in "Category" look like trades`},
		{file: two("Clearing", "Completed", "Open"), question: `in "Clearing" look like trades`},
		{file: two("Strategy", "Trade", "Dividend"), question: `in "Strategy" look like trades`},
		{file: two("Remark", "", "Trade cancelled by exchange"), question: `in "Remark" look like trades`},
		{file: "Date,Symbol,Side,Coins,Level,Total" + strings.Repeat(fixedLots, 3), question: "the quantity"},
		{file: "Date,Name,Side,Qty,Price,FY" + twoYears},
		{file: head + ",FY" + twoYears},
		{file: two("Quarter,Capacity,Holding", "Q1,P,0:15", "Q2,C,1:20")},
		{file: two("Account,Trade ID", "north,7", "south,7")},
		{file: two("Commission,Basis,Result", "1,1001,0", "1,400,79"), note: "--map fee=Commission:8"},
		{file: two("Commission,Book Value,Result", "1,1001,0", "1,400,79"), note: "--map fee=Commission:8"},
		{file: two("Commission,Slip,Expected", "1,2,998", "1,3,483"), note: "--map fee=Commission:8"},
		{file: two("Status", "Booked", "Booked")},
		{file: two("Exec Type,Account Type,Note", "Maker,Trade,done", "Taker,Savings,take profit")},
		{file: two("Statement Date", "2026-03-31", "2026-04-30")},
		{file: two("Due,Venue,Open/Close,TIF", "2026-03-18,NYSE,Open,Good till cancelled", "2026-03-19,ARCA,Close,Day")},
		{file: two("Result", "Filled", "Rejected"), note: `1 with Result "Rejected"`},
		{file: two("Type", "Trade", "Funding"), note: "--skip Type=Funding --dry-run"},
		{file: "Date,Symbol,Side,Filled Qty,Avg Price,Status\n2026-03-16,A,Buy,1,1,Filled\n2026-03-16,A,Sell,0,,Cancelled",
			note: "--skip 'Filled Qty=0' --dry-run"},
		{file: two("Fee", "0.30000000000000004", "1"), note: "noise of floating point"},
	} {
		notes, err := emptySite(t).infer(direct, importer.Options{Zone: "UTC", DryRun: true}, c.file)
		isAsked := errors.Is(err, importer.ErrUndecided) && strings.Contains(err.Error(), c.question)
		if (c.question != "" && !isAsked) || (c.question == "" && err != nil) || !strings.Contains(notes, c.note) {
			t.Errorf("%.300s\ngives %v\n%swant %s", c.file, err, notes, cmp.Or(c.question, c.note, "no question"))
		}
	}
}

func TestNoiseRoundsNoOtherColumn(t *testing.T) {
	o := importer.Options{Map: []string{"px=Price:2"}}
	_, err := emptySite(t).infer(direct, o, usualHeader+tradedAt+",ACME,Buy,0.30000000000000004,10.125")
	if !errors.Is(err, importer.ErrUndecided) {
		t.Errorf("%v, want a question about the price", err)
	}
}

func TestSumsAndSignsInFlags(t *testing.T) {
	const file = "ts,a,b,text\n" + tradedAt + ",-1.5,0.25,\"Sold 1,000 at 5%\"\n"
	for spec, want := range map[string]string{
		"x=a:abs:2": "1.5", "x=a:neg:plus=b:2": "1.75", "x=a:minus=b:plus=a:2": "-3.25", "x=a:cash": "0", "x=b:cash": "1",
		"x=text:begins={So=3,sold=4}": "4", "x=text:begins={Bought=0}": "begins with none",
		"x=a:text:plus=b": "-1.5 0.25", "x=a:text:minus=b": "belong to a column of numbers",
		"x=a:neg:u32": "kind i64",
	} {
		s := emptySite(t)
		_, err := s.infer(direct, importer.Options{Preset: "csv", TimeColumn: "ts", Map: []string{spec}}, file)
		if err != nil && (len(want) < 6 || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: %v, want %s", spec, err, want)
		}
		if err == nil && s.stored("x") != "2026-10-13T15:00 "+want {
			t.Errorf("%s: stored %s, want %s", spec, s.stored("x"), want)
		}
	}
}

func TestTotalIsNoLostQuantity(t *testing.T) {
	notes := must(emptySite(t).infer(direct, importer.Options{}, usualHeader+tradedAt+",ACME,Buy,3,10.5\nTotal,,,3,"))
	if strings.Contains(notes, "warning") {
		t.Error(notes)
	}
}

func TestRememberedSignsAndSums(t *testing.T) {
	const at = "\n" + tradedAt
	for _, c := range []struct{ header, first, second, fields, want string }{
		{"Time,Symbol,Qty,Price,Commission,Tax,Net Amount", at + ",A,10,10,-1,-2,-103" + at + ",B,10,10,-1,,99",
			at + ",C,10,10,-2,-2,96", "sym side fee", "A buy 3,B sell 1,C sell 4"},
		{"Time,Symbol,Side,Qty,Price,Broker Fee,Net Amount", at + ",A,Buy,10,10,0,-100", at + ",B,Sell,10,10,-2,98",
			"sym fee", "A 0,B 2"},
		{"Time,Symbol,Side,Qty,Price,Total", at + ",A,Buy,2,-3,-6" + at + ",B,Buy,2,-4,-8" + at + ",C,Sell,2,5,10" +
			at + ",D,Sell,2,6,12", at + ",E,Buy,2,-7,-14", "sym px", "A 3,B 4,C 5,D 6,E 7"},
	} {
		s := emptySite(t)
		for _, rows := range []string{c.first, c.second, c.first} {
			must(s.infer(direct, importer.Options{}, c.header+rows))
		}
		got := strings.NewReplacer("2026-10-13T15:00 ", "", "\n", ",").Replace(s.stored(c.fields))
		if got != c.want {
			t.Errorf("%s: stored %s, want %s", c.header, got, c.want)
		}
	}
}

func TestInferenceKeepsOddAccountsAndBadTrades(t *testing.T) {
	s := emptySite(t)
	_, err := s.infer(direct, importer.Options{}, "Account,"+usualHeader+"a\x01b,"+tradedAt+",ACME,Buy,3,10.5")
	if err == nil && !strings.Contains(s.stored("account"), "a\x01b") {
		t.Errorf("stored %q", s.stored("account"))
	}
	if err != nil && !strings.Contains(err.Error(), "Account") {
		t.Errorf("%v, want the column of accounts", err)
	}
	_, err = emptySite(t).infer(direct, importer.Options{}, usualHeader+tradedAt+",A,Buy,3,1\n"+tradedAt+",A,Buy,3,1x")
	if row, ok := errors.AsType[importing.RowFailure](err); !ok || !strings.Contains(row.RowAdvice(), "--accept rejects") {
		t.Errorf("%v has no advice that works for trades", err)
	}
}
