package cli

import (
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// backOffice creates the stream s. Account A buys 10 futures on Monday, and sells 4 on Tuesday at a price that is
// corrected to 5002. The only fill of order O3 is busted by a report that names no order.
func backOffice(t *testing.T) {
	t.Chdir(t.TempDir())
	writeInput(t, "in.csv", `ts,day,kind,exec,ref,flags,order,account,sym,side,px,qty
2026-10-12T15:00:00Z,20261012,execute,E1,,0,O1,A,ES,buy,5000,10
2026-10-13T15:00:00Z,20261013,execute,E2,,0,O2,A,ES,sell,5001,4
2026-10-13T15:01:00Z,20261013,execute,E3,,0,O3,A,ES,buy,9,7
2026-10-14T15:00:00Z,20261014,execute,E4,E2,256,O2,A,ES,sell,5002,4
2026-10-14T15:01:00Z,20261014,execute,E5,E3,512,,A,ES,buy,9,7
`)
	succeeds(t, "create s --shape execution --capacity 64 --durability os")
	succeeds(t, "import s in.csv -p csv --time-column ts --map account=account:text --map sym=sym:text")
}

func notesThat(t *testing.T, line, want string) {
	t.Helper()
	if _, notes := succeeds(t, line); !strings.Contains(notes, want) {
		t.Errorf("%s: notes %q, want %q", line, notes, want)
	}
}

func failsWith(t *testing.T, line, want string) {
	t.Helper()
	if code, _, errs := command(t, strings.Fields(line)...); code == 0 || !strings.Contains(errs, want) {
		t.Errorf("%s: exit code %d, %q; want %q", line, code, errs, want)
	}
}

func TestCommandsApplyAmendments(t *testing.T) {
	backOffice(t)
	for line, want := range map[string]string{
		"dump s --columns px":                                       "5000 5002",
		"dump s --columns px --until 2026-10-14 -r":                 "5002 5000",
		"dump s --columns px --to 4":                                "5000 5002 9",
		"dump s --columns px --where px==5002":                      "5002",
		"tail s --columns px -n 1":                                  "5002",
		"export s --columns px -o - --format csv":                   "5000 5002",
		"dump s --columns px --latest-by sym":                       "5002",
		"query s -s count()":                                        "2",
		"query s -s count() --asof b=s --on sym --where b.px==5002": "1",
	} {
		prints(t, line+" --amendments apply", want)
		if strings.HasPrefix(line, "query") || strings.Contains(line, "--latest-by") {
			prints(t, line, want)
		}
		if _, notes := succeeds(t, line+" --amendments ignore"); strings.Contains(notes, "bust") {
			t.Errorf("%s: %s", line, notes)
		}
	}
	failsWith(t, "tail s -f --amendments apply", "cannot be taken back")
	failsWith(t, "export s -o s.seg --amendments apply", "as stored")
	succeeds(t, "create plain --field qty:u8 --capacity 64")
	failsWith(t, "dump plain --amendments apply", "need a field trade")
}

func TestStoryOfAnOrder(t *testing.T) {
	backOffice(t)
	for flags, want := range map[string]string{
		"O2":                  "execute:5002:4",
		"E4 --exec --history": "execute:5001:4 correct:5002:4",
		"O3":                  "execute:9:7 bust:9:0",
		"E5 --exec":           "execute:9:7 bust:9:0",
		"E1 --exec":           "execute:5000:10",
		"E1":                  "",
	} {
		out, _ := succeeds(t, "lifecycle s "+flags)
		var got []string
		for _, line := range strings.Fields(strings.ReplaceAll(out, ".00000000,", ","))[1:] {
			cells := strings.Split(line, ",")
			got = append(got, cells[1]+":"+cells[3]+":"+cells[5])
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: %v, want %s", flags, got, want)
		}
	}
	notesThat(t, "lifecycle s E4", "--exec")
}

func TestPositionsForABackOffice(t *testing.T) {
	longtest.Slow(t)
	backOffice(t)
	const tuesday = "positions s --since 2026-10-13"
	prints(t, tuesday, "A,ES,6,30000,8,0,4,1")
	for _, text := range []string{
		"symbol,multiplier,price_factor,currency\nES,50,,USD\n",
		"symbol,multiplier,price_factor,currency\nES,5\u00a0000,0.01,USD\nES,5'000.0,0.01,USD\n",
		"\ufeffInstruments\r\n\r\nCurrency;Price Factor;Symbol;Multiplier\r\nUSD;0,01; ES ;5.000,0\r\n",
	} {
		writeInput(t, "i.csv", text)
		prints(t, "positions s --instruments i.csv --save p.json", "A,ES,6,1500000,400,10,4,2,USD")
		prints(t, "positions s --opening p.json", "A,ES,6,30000,8,10,4,2")
	}
	const header = "account,symbol,quantity,cost\n"
	writeInput(t, "o.csv", header+"A,ES,3,\"749,950.00\"\nA,ES,7,1750000\nB,NEW,(2),30\n")
	const opened = tuesday + " --opening o.csv --instruments i.csv"
	prints(t, opened+` --where sym=="ES"`, "A,ES,6,1500000,450,0,4,1,USD")
	withholds(t, opened, "--instruments lacks NEW")
	hasRows(t, opened+` --carry --where sym=="ES"`, "quantity", "16")
	for row, reason := range map[string]string{
		"A,ES,x,1": "not a number", `A,ES,"1,000",1`: "decimals or thousands", "A,,1,1": "symbol", "A,ES,1,": "empty",
		"A,ES,-1,1": "opposite", "A,ES,1": "cells",
	} {
		writeInput(t, "o.csv", header+"A,ES,1,1\n"+row+"\n")
		failsWith(t, opened, "line 3: ")
		failsWith(t, opened, reason)
	}
	failsWith(t, "positions s --opening o.csv --save o.csv", "overwrite")
}

func TestInstrumentsThatAnImportRemembers(t *testing.T) {
	longtest.Slow(t)
	t.Chdir(t.TempDir())
	writeInput(t, "a.log", "8=FIX.4.4|9=0|35=8|49=V|56=D|34=1|52=20261012-14:30:00|17=E|37=O|150=F|54=1|1=A|"+
		"55=T4%|32=2|31=99|423=1|231=1000|381=1980|15=USD|10=000|\n")
	for _, c := range [][3]string{{"divided", "", "1980.00,0.00"}, {"quoted", " --map px=31", "1980,0"}} {
		succeeds(t, "import "+c[0]+" a.log -p fix --skip-checks"+c[1])
		prints(t, "positions "+c[0], "A,T4%,2,"+c[2]+",2,0,1,USD")
	}
	writeInput(t, "i.csv", "symbol,multiplier,price_factor\nT4%,1000,0.01\n")
	failsWith(t, "positions divided --instruments i.csv", "by 100 already")
}

func TestPositionsDoubtPricesInTwoUnits(t *testing.T) {
	t.Chdir(t.TempDir())
	const fill = "8=FIX.4.4|9=0|35=8|49=V|56=D|52=20261012-14:30:00|150=F|54=1|1=A|55=T4%|32=2|31=99|"
	for i, tags := range []string{"34=1|17=E1|37=O1|", "34=2|17=E2|37=O2|423=1|"} {
		writeInput(t, "a.log", fill+tags+"10=000|\n")
		succeeds(t, "import s a.log -p fix --skip-checks")
		if i == 0 {
			wantNote(t, "positions s", "")
		}
	}
	withholds(t, "positions s", "not divided by 100")
}
