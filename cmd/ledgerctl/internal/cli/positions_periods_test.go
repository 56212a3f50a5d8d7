package cli

import (
	"encoding/csv"
	"fmt"
	"math/big"
	"math/rand/v2"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

const executionHeader = "ts,day,kind,exec,ref,flags,order,account,sym,side,px,qty,fee\n"

// newExecutions creates the stream s with a field of fees, and returns a function that appends rows to it.
func newExecutions(t *testing.T, flags string) (add func(rows ...string)) {
	w := newWorkspace(t)
	w.run("create s --shape execution --capacity 64 --durability os " + flags)
	w.run("alter s --add fee:i64:2")
	return func(rows ...string) {
		t.Helper()
		w.wantPiped(executionHeader+strings.Join(rows, "\n")+"\n", "append s --defaults --learn account,sym", "")
	}
}

// on returns a row of a day in October. rest has the fields from exec on.
func on(day int, rest string) string {
	return fmt.Sprintf("2026-10-%02dT15:00:00Z,202610%02[1]d,execute,%s", day, rest)
}

// totals adds up some columns of a result for each position. It leaves out sums of 0.
func totals(t *testing.T, out string, columns ...string) string {
	sums := map[string]*big.Rat{}
	for _, table := range strings.Split(out, "account,")[1:] {
		rows, err := csv.NewReader(strings.NewReader("account," + table)).ReadAll()
		if err != nil {
			t.Fatal(err)
		}
		for _, row := range rows[1:] {
			for i, name := range rows[0] {
				n, isNumber := new(big.Rat).SetString(row[i])
				key := row[0] + " " + row[1] + " " + name
				if !isNumber || !strings.Contains(" "+strings.Join(columns, " ")+" ", " "+name+" ") {
					continue
				}
				if sums[key] != nil {
					n.Add(n, sums[key])
				}
				sums[key] = n
				if n.Sign() == 0 {
					delete(sums, key)
				}
			}
		}
	}
	return fmt.Sprint(sums)
}

func TestRollingForwardEqualsOneRun(t *testing.T) {
	longtest.Slow(t)
	for seed := range longtest.Short[uint64](2, 8) {
		r := rand.New(rand.NewPCG(seed, 86))
		add := newExecutions(t, "")
		writeInput(t, "i.csv", "symbol,multiplier\nS0,50\n*,1\n")
		const first = "account,symbol,quantity,cost,open_fees\nA,S0,10,5000,0\nA,S0,5,-250,0\nZ,DORMANT,-5,-50,0\n" +
			"B,S3,3,10,0\n"
		writeInput(t, "first.csv", first)
		writeInput(t, "printed.csv", first)
		run := func(flags string) string {
			out, _ := succeeds(t, "positions s --fees fee --instruments i.csv --method "+
				[]string{"fifo", "average"}[seed%2]+" "+flags)
			return out
		}
		var printed, saved, allPrinted, allSaved string
		for day := 11; day < 16; day++ {
			var rows []string
			for i := range 12 { // each day brings a new symbol, which takes the code that DORMANT had
				rows = append(rows, on(day, fmt.Sprintf("E%d,,0,O,%c,S%d,%d,%d,%d,0.%02d", i, 'A'+r.IntN(2),
					r.IntN(day-10), r.IntN(2), r.IntN(30)-15, 1+r.IntN(9), r.IntN(100))))
			}
			add(rows...)
			since := fmt.Sprint("--since 2026-10-", day)
			printed = run(since + " --opening printed.csv --lots")
			writeInput(t, "printed.csv", printed)
			if day == 11 {
				saved = run(since + " --opening first.csv --save saved.json")
			} else {
				saved = run(since + " --carry --opening saved.json --save saved.json")
			}
			allPrinted, allSaved = allPrinted+printed, allSaved+saved
		}
		whole := run("--opening first.csv")
		state, flow := []string{"quantity", "cost", "open_fees"}, []string{"realised", "trades", "fees", "net_realised"}
		want := totals(t, whole, state...) + totals(t, whole, flow...)
		for name, got := range map[string]string{
			"printed": totals(t, printed, state...) + totals(t, allPrinted, flow...),
			"saved":   totals(t, saved, state...) + totals(t, allSaved, flow...),
		} {
			if got != want || !strings.Contains(got, "Z DORMANT cost:-50/1") {
				t.Errorf("seed %d, %s:\n got %s\nwant %s", seed, name, got, want)
			}
		}
	}
}

func TestPeriodsSayWhatTheyLeaveOut(t *testing.T) {
	longtest.Slow(t)
	add := newExecutions(t, "")
	add(on(12, "E1,,0,O1,A,X,buy,10,100,1"), on(12, "E2,,0,O2,A,X,buy,10,50,1"), on(12, "E3,,0,O3,B,X,buy,10,5,1"))
	succeeds(t, "seal s")
	add(on(13, "E4,,0,O4,A,X,sell,12,40,2"))
	writeInput(t, "o.csv", "account,symbol,quantity,cost\nA,X,150,1500\nA,DORMANT,1,5\n")
	const tuesday = "positions s --since 2026-10-13 --opening o.csv"
	prints(t, tuesday+` --where sym=="DORMANT"`, "A,DORMANT,1,5,0,0,0,0")
	add(on(12, "B2,E2,512,O2,,X,buy,10,50,0")) // with the time of its trade
	for _, flags := range []string{"", ` --where account=="A"`} {
		withholds(t, tuesday+flags, "amends a fill from before --opening")
	}
	withholds(t, "positions s --where day==20261013 --opening o.csv", "before --opening")
	for _, line := range []string{tuesday + ` --where account=="B"`, `positions s --where day==20261012&&sym=="X"`} {
		_, notes := succeeds(t, line)
		if strings.Contains(notes, "before --opening") || strings.Contains(notes, "flat") {
			t.Errorf("%s: %s", line, notes)
		}
	}
	succeeds(t, "retain s --before 2026-10-13 --yes")
	withholds(t, tuesday, "before --opening")
	failsWith(t, "positions s --since 2026-10-12 --opening o.csv", "are gone")
}

func TestStatementsAsCustodiansWriteThem(t *testing.T) {
	longtest.Slow(t)
	newExecutions(t, "")(on(13, "E1,,0,O1,A,X,sell,25,10,0"))
	const header, want = "account,symbol,quantity,cost", "A,X,1490,29800,150,0,10,1"
	for _, c := range []struct{ text, flags, said string }{
		{header + "\nA,X,10,$100.00\nA,X,\"1,490\",\"$29,800.00\"", "", ""},
		{"account;symbol;quantity;cost\nA;X;10;100,00 €\nA;X;1.490;29.800", "", ""},
		{header + "\nA,X,10,100\nA,X,\"1,490\",29800", "--thousands ,", ""},
		{"Holdings\n" + header + "\n# lots, by age\nA,X,10,100\nA,X,1490,29800\nTotal,,1500,29900\nThe end", "",
			"[3 6 7]"},
		{header + "\nA,X,10,100\nA,X,1490,29800\nA,Subtotal,1500,29900\n,,,29900", "", "[4 5]"},
		{header + ",Open Date\nA,X,1490,29800,02/13/2026\nA,X,10,100,02/01/2026", "", ""},
		{header + ",Open Date\nA,X,1490,29800,01.02.2026\nA,X,10,100,13.01.2026", "", ""},
		{header + ",Long/Short,Desk\nA,X,10,100,Long,7\nA,X,1490,29800,L,7", "", `not used: ["Desk"]`},
		{header + ",Open Date\nA,X,1490,29800,2/12/26\nA,X,10,100,1/25/26", "", ""},
		{header + ",Open Date\nA,X,1490,29800,15-JAN-02\nA,X,10,100,30-DEC-99", "", ""},
		{header + ",Date\nA,X,10,100,2026-10-09\nA,X,1490,29800,2026-10-12", "--map lot_date=Date", ""},
		{header + "\nA,X,10,100\nA,X,1490,29800\nA,TOTAL,1500,29900.01", "", "[4]"},
		{header + ",Position Type\nA,X,10,100,Equity\nA,X,1490,29800,Equity", "", `not used: ["Position Type"]`},
		{header + ",Position Type\nA,X,10,100,Long\nA,X,1490,29800,Margin", "", ""},
		{header + ",Currency,Currency\nA,X,10,100,EUR,EUR\nA,X,1490,29800,EUR,EUR", "", "not used"},
		{"Account Number,Symbol,Shares,Cost Basis Total\nA,X,10,100\nA,X,1490,29800\nTotal,29900", "", "[4]"},
		{"symbol,quantity,cost\nX,10,100\nX,1490,29800", "--opening-account A", ""},
	} {
		writeInput(t, "o.csv", c.text)
		prints(t, "positions s --opening o.csv "+c.flags, want)
		notesThat(t, "positions s --opening o.csv "+c.flags, c.said)
	}
	for rows, note := range map[string]string{
		",Open Date\nA,X,10,100,Various\nA,X,1490,29800,2026-01-05":    "on line 2 is not understood",
		",Open Date\nA,X,10,100,01/02/2026\nA,X,1490,29800,02/01/2026": "the day or the month",
		"\nA,X,10,-100": "the opposite sign",
	} {
		writeInput(t, "o.csv", header+rows)
		withholds(t, "positions s --opening o.csv", note)
	}
	for _, rows := range []string{",side\nA,X,5,100,short", "\nA,X,5-,100-", "\nA,X,(5),($100)"} {
		writeInput(t, "o.csv", header+rows)
		prints(t, "positions s --opening o.csv", "A,X,-15,-350,0,0,10,1")
	}
	for text, reason := range map[string]string{
		header + ",Date\nA,X,1,1,2026-10-09\nA,X,2,3,2026-10-12": "--map lot_date=date",
		header + ",direction\nA,X,-1,1,long":                     "negative",
		header + ",side\nA,X,1,1,B\nA,X,1,1,hedge":               "neither long nor short",
		header + "\nA,X,1,1.23457E+15":                           "spreadsheet",
		header + "\nA,X,1,1\nA;X;2;2":                            "cells",
		"symbol,quantity,cost\nX,1,1":                            "--opening-account",
	} {
		writeInput(t, "o.csv", text)
		failsWith(t, "positions s --opening o.csv", reason)
	}
}

func TestSavedFeesOutliveARename(t *testing.T) {
	newExecutions(t, "")(on(13, "E1,,0,O1,A,X,buy,25,10,1.50"))
	succeeds(t, "positions s --fees fee --save p.json")
	succeeds(t, "alter s --rename fee=commission")
	prints(t, "positions s --fees commission --opening p.json", "A,X,10,250,0,10,0,1,1.50,1.50,0.00")
	failsWith(t, "positions s --opening p.json", "another --fees")
}

func TestInstrumentsWithSymbolAndRoot(t *testing.T) {
	newExecutions(t, "")(on(13, "E1,,0,O1,A,MESZ6,buy,25,10,0"))
	for _, text := range []string{"root,multiplier\nMES,5", "root,symbol,multiplier\nES,MESZ6,5"} {
		writeInput(t, "i.csv", text)
		prints(t, "positions s --instruments i.csv", "A,MESZ6,10,1250,0,10,0,1,")
	}
}

func TestExecutionsWithoutFills(t *testing.T) {
	newExecutions(t, "")("2026-10-12T15:00:00Z,20261012,new,E1,,0,O1,A,X,buy,5,10,0")
	for _, line := range []string{"positions s", "candles s --every 1m", "levels s"} {
		notesThat(t, line, "no record is a fill")
	}
}
