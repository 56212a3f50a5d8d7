package cli

import (
	"fmt"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/fixlog"
	"example.com/ledger/internal/testkit/longtest"
)

func TestPositionsOfATradingDay(t *testing.T) {
	longtest.Slow(t)
	add := newExecutions(t, "")
	add(on(12, "E1,,0,O1,A,X,buy,5,10,0"), "2026-10-12T22:30:00Z,20261013,execute,E2,,0,O2,A,X,buy,6,5,0")
	succeeds(t, "positions s --save evening.json")
	succeeds(t, "positions s --day 2026-10-12 --save monday.json")
	lots, _ := succeeds(t, "positions s --day 2026-10-12 --lots")
	writeInput(t, "lots.csv", lots)
	writeInput(t, "foreign.csv", strings.ReplaceAll(lots, "stream=", "stream=0"))
	writeInput(t, "split.csv", strings.Replace(lots, "X,10,", "X,20,", 1))
	writeInput(t, "custodian.csv", "account,symbol,quantity,cost\nA,X,10,50\n")
	add("2026-10-13T15:00:00Z,0,execute,E3,,0,O3,A,X,sell,7,4,0")
	const day, want = "positions s --day 2026-10-13 --opening ", "A,X,11,60,8,5,4,2"
	for _, file := range []string{"evening.json", "monday.json", "lots.csv", "foreign.csv", "custodian.csv"} {
		prints(t, day+file, want)
	}
	prints(t, `positions s --carry --where sym=="X"&&day==20261013&&(qty>0||px>0)`, want)
	failsWith(t, "positions s --carry --where day==20261013&&qty>0||px>0", "--carry needs")
	failsWith(t, "positions s --day 2026-10-13 --since 2026-10-13", "leave out")
	failsWith(t, "positions s --day 2026-10-12 --opening foreign.csv", "includes fills of the period")
	notesThat(t, "positions s --since 2026-10-13 --carry", "--where 'day == 20261013'")
	prints(t, "positions s --opening lots.csv", want)
	prints(t, "positions s --opening monday.json", "A,X,11,60,8,15,4,3")
	prints(t, day+"split.csv --save split.json", "A,X,21,70,18,5,4,2")
	succeeds(t, day+"custodian.csv --save custodian.json")

	const next = "positions s --day 2026-10-14 --opening "
	add(on(14, "E4,E3,256,O3,A,X,sell,8,4,0"))
	prints(t, next+"split.json", "A,X,21,70,0,0,0,0,4,0")
	add(on(14, "E5,E1,256,O1,A,X,buy,4,10,0"))
	prints(t, next+"lots.csv", "A,X,11,54,0,0,0,0,0,16")
	for _, file := range []string{"split.csv", "split.json"} {
		failsWith(t, next+file, "do not follow from the stream")
	}
	for _, line := range []string{next + "custodian.json", day + "custodian.csv"} {
		withholds(t, line, "amends a fill from before --opening")
	}
}

func TestRollAfterRetention(t *testing.T) {
	add := newExecutions(t, "")
	for _, row := range []string{on(12, "E1,,0,O1,A,X,buy,5,10,0"), on(13, "E2,,0,O2,A,X,sell,7,4,0")} {
		add(row)
		succeeds(t, "seal s")
	}
	succeeds(t, "positions s --day 2026-10-12 --save monday.json")
	succeeds(t, "retain s --before-seq 1 --yes")
	failsWith(t, "positions s --day 2026-10-12", "--partial")
	writeInput(t, "custodian.csv", "account,symbol,quantity,cost\nA,X,10,50\n")
	for _, file := range []string{"custodian.csv", "monday.json"} {
		prints(t, "positions s --day 2026-10-13 --save tuesday.json --opening "+file, "A,X,6,30,8,0,4,1")
	}
	add(on(14, "E3,E2,512,O2,A,X,sell,7,4,0"))
	const next = "positions s --day 2026-10-14 --opening "
	failsWith(t, next+"tuesday.json", "record 2 amends a fill")
	prints(t, next+"monday.json", "A,X,10,50,0,0,0,0")
	succeeds(t, "retain s --before-seq 2 --yes")
	for _, file := range []string{"monday.json", "tuesday.json"} {
		failsWith(t, next+file, "--partial")
	}
}

func TestStatementLayouts(t *testing.T) {
	newExecutions(t, "")(on(13, "E1,,0,O1,A,X,sell,20,100,0"))
	const line, head = "positions s --day 2026-10-13 --opening o.csv --opening-account A ", "symbol,quantity,cost"
	for text, flags := range map[string]string{
		head + ",kind\nX,200,3000,Summary\nX,100,1000,Lot\nX,100,2000,Lot":                       "",
		head + ",open\nX,200,3000,-\nX,100,2000,\"2026-10-02, 15:00:00\"\nX,100,1000,2026-10-01": "",
		head + "\nX,100,1000\nCash,--,--\nFUND**,12,\nX,100,2000":                                "",

		"Ticker,Held,Cost,Book\nX,100,10,1000\nX,100,20,2000": "--map symbol=Ticker,qty=Held --map cost=Book",
	} {
		writeInput(t, "o.csv", text)
		prints(t, line+flags, "A,X,100,2000,1000,0,100,1")
	}
	failsWith(t, line+"--map price=Cost", "COLUMN=HEADER")
	for text, want := range map[string]string{
		head + ",kind\nX,300,3000,Summary\nX,100,1000,Lot": "differs from its lots",
		head + ",type\nY,100,--,Cash":                      "not a number",
	} {
		writeInput(t, "o.csv", text)
		failsWith(t, line, want)
	}
}

func TestBustOfACorrectedFillSparesNamesakes(t *testing.T) {
	for _, namesake := range []string{"O1,A,Y,buy,3,2", "O1,A,Y,buy,9,2", "O2,A,X,buy,3,2", "O1,A,X,buy,3,2"} {
		newExecutions(t, "")(on(12, "E1,,0,O1,A,X,buy,5,10,0"), on(12, "E2,E1,256,O1,A,X,buy,9,7,0"),
			on(13, "E1,,0,"+namesake+",0"), on(13, "E3,E1,512,O1,A,X,buy,9,7,0"))
		prints(t, "dump s --amendments apply --columns qty", "2")
		prints(t, "dump s --amendments apply --columns qty --where day==20261012", "")
	}
}

// importReports imports a log of messages that have one order and time, and returns the notes.
func importReports(t *testing.T, flags string, bodies ...string) string {
	t.Helper()
	var log strings.Builder
	for i, body := range bodies {
		head := fmt.Sprintf("34=%d|56=D|52=20261012-15:00:00|60=20261012-15:00:00|37=O|", i+1)
		if !strings.Contains(body, "49=") {
			head += "49=V|"
		}
		if !strings.Contains(body, "35=") {
			head += "35=8|54=1|1=A|"
		}
		log.WriteString(fixlog.Message("FIX.4.4", head+body) + "\n")
	}
	writeInput(t, "in.log", log.String())
	_, notes := succeeds(t, "import s in.log -p fix "+flags)
	return notes
}

func hasTotals(t *testing.T, line, column, want string) {
	t.Helper()
	out, _ := succeeds(t, line)
	if got := strings.ReplaceAll(totals(t, out, column), " "+column, ""); got != "map["+want+"]" {
		t.Errorf("%s: %s %s, want %s", line, column, got, want)
	}
}

func TestFIXFeesAreMoney(t *testing.T) {
	const (
		fill  = "150=F|17=E|32=10|31=200|"
		group = "1362=3|1363=a|1364=5|1365=1|1363=b|1364=5|1365=1|1363=c|1364=5|1365=1"
		legs  = "555=2|600=X|624=1|687=1|637=5|600=Y|624=2|687=2|637=5"
	)
	for _, c := range []struct{ log, want, note string }{
		{fill + "55=BTC-USD|12=1|136=1|137=0.01|138=BTC", "A BTC-USD:3/1", ""},
		{fill + "55=BTCUSDT|136=3|137=0.01|138=BTC|137=1|138=USDT|137=7|138=BNB", "", "left out"},
		{fill + "55=X|15=USD|12=1|479=EUR", "", "left out"},
		{fill + "55=X|12=1|13=6", "", "left out"},
		{fill + "55=ESZ6|12=0.01|13=2", "", "left out"},
		{fill + "55=ESZ6|12=0.01|13=2|231=50|381=100000", "A ESZ6:1000/1", ""},
		{fill + "55=X|423=1|12=0.05|13=2", "A X:1/1", ""},
		{fill + "55=X|12=0.0999|13=1", "A X:1/1", "rounded"},
		{"150=F|55=X|12=1|" + group + "|136=1|137=1", "A X:2/1", ""},
		{"150=F|55=X|12=1|13=1|" + group, "A X:3/1", ""},
		{"150=F|17=E|55=S|32=0|" + legs + "|12=3", "A X:1/1 A Y:2/1", ""},
		{"35=AE|17=E|55=S|32=0|552=1|54=1|1=A|12=3|" + legs, "A X:1/1 A Y:2/1", ""},
		{"35=AE|" + fill + "55=X|552=2|54=1|1=A|54=2|1=B|136=1|137=3", "B X:3/1", ""},
		{"35=AE|" + fill + "55=X|12=4|552=2|54=1|1=A|54=2|1=B", "A X:2/1 B X:2/1", ""},
		{fill + "55=S|442=3|12=3 " + fill + "55=X|442=2|12=3 " + fill + "55=Y|442=2", "A X:3/1", ""},
		{fill + "55=X 49=W|" + fill + "55=X|65=LN|12=3 49=Z|" + fill + "55=X|12=3", "A X:3/1", "otherwise"},
	} {
		t.Run("", func(t *testing.T) {
			longtest.OneIn(t, 5)
			newExecutions(t, "")
			if notes := importReports(t, "--map fee=12+137", strings.Fields(c.log)...); !strings.Contains(notes, c.note) {
				t.Errorf("notes %q, want %q", notes, c.note)
			}
			importReports(t, "--again", strings.Fields(c.log)...)
			if c.note != "left out" {
				hasTotals(t, "positions s --fees fee", "fees", c.want)
				return
			}
			for _, period := range []string{"", " --day 2026-10-12"} {
				withholds(t, "positions s --fees fee"+period, "could not convert")
			}
		})
	}
}

func TestFeeOfAnOrderEventIsNamed(t *testing.T) {
	const fill, event = "150=F|17=E|32=10|31=2|55=X", "17=C|14=10|6=2|55=X|150="
	for _, c := range longtest.Sample([]struct {
		first, second string
		named         bool
	}{
		{fill, event + "B|12=3", true},
		{fill, event + "3|12=0.1|13=1", true},
		{fill, event + "4|12=0.1|13=2", true},
		{fill, event + "B|12=3|15=USD|479=EUR", true},
		{fill + "|12=3", event + "B|12=3|136=1|137=1", true},
		{fill + "|12=3", event + "B|12=3", false},
		{fill + "|12=0.1|13=1", event + "B|12=0.1|13=1", false},
		{fill, fill + "|49=W|12=3", false},
		{"150=0|17=N|55=X|12=3", "150=4|17=C|55=X|12=3", false},
	}, 9) {
		for _, flags := range []string{"", "--partitions 2 --key sym"} {
			newExecutions(t, flags)
			importReports(t, "--map fee=12+137", c.first)
			importReports(t, "", c.second)
			for _, period := range []string{"", "--day 2026-10-12"} {
				if c.named {
					withholds(t, "positions s --fees fee "+period, "fee")
				} else {
					wantNote(t, "positions s --fees fee "+period+" -q", "")
				}
			}
		}
	}
}

// Of two reports of a trade, the first with a fee counts. The fees are in doubt exactly if they contradict each other.
func TestFIXFeesThatDisagreeAreNamed(t *testing.T) {
	const (
		fill    = "150=F|17=E|32=10|31=2|55=X"
		leg     = fill + "|442=2"
		summary = "150=F|17=S|32=10|31=1|55=S|442=3"
	)
	for name, log := range map[string]string{
		"copy":           fill + "|12=%d " + fill + "|49=W|12=%d",
		"two copies":     fill + " " + fill + "|49=W|12=%d " + fill + "|49=Z|12=%d",
		"capture":        fill + "|12=%d 35=AE|" + fill + "|552=1|54=1|1=A|12=%d",
		"repeat":         fill + "|12=%d " + fill + "|97=Y|12=%d",
		"summary":        leg + "|12=%d " + summary + "|12=%d",
		"copied summary": leg + "|12=%d " + leg + "|49=W " + summary + "|49=W|12=%d",
	} {
		for _, fees := range [][2]int{{0, 3}, {3, 0}, {3, 3}, {3, 5}, {3, 1}, {3, -3}} {
			t.Run(fmt.Sprint(name, fees), func(t *testing.T) {
				longtest.OneIn(t, 18)
				newExecutions(t, "--partitions 2 --key sym")
				disagree := fees[0]*fees[1] != 0 && fees[0] != fees[1]
				for _, flags := range []string{"--map fee=12", "--again"} {
					importReports(t, flags, strings.Fields(fmt.Sprintf(log, fees[0], fees[1]))...)
					const daily = "positions s --fees fee --day 2026-10-12"
					if disagree {
						withholds(t, daily, "fee")
					} else {
						hasTotals(t, daily, "fees", "A X:3/1")
					}
				}
			})
		}
	}
}

func TestFIXFeesAreAddedLater(t *testing.T) {
	newExecutions(t, "")
	succeeds(t, "alter s --add tax:i64:4")
	const fill = "150=F|17=E|32=10|31=200|55=X|12=-3|136=2|137=1|139=2|137=5|139=4"
	if notes := importReports(t, "", fill); !strings.Contains(notes, "fees are not stored") {
		t.Errorf("notes %q", notes)
	}
	for range 2 {
		importReports(t, "--again --map fee=-12 --map tax=137[139=2]", fill)
		prints(t, "query s -s count()", "2")
	}
	for sum, want := range map[string]string{"fee": "3/1", "fee+tax": "4/1", "-fee": "-3/1", "tax-fee": "-2/1"} {
		hasTotals(t, "positions s --fees "+sum, "fees", "A X:"+want)
	}
	failsWith(t, "positions s --fees fee+", "fee+tax")
}

func TestFIXBustOfACopyUnderAnotherName(t *testing.T) {
	newExecutions(t, "")
	const fill = "32=10|31=2|55=X|"
	importReports(t, "", fill+"150=F|17=E")
	importReports(t, "", fill+"150=F|17=E|49=W|65=LN", "35=AE|571=R|32=10|31=2|48=ISIN|552=1|54=1|1=A")
	hasTotals(t, "positions s", "quantity", "A X:10/1")
	importReports(t, "", fill+"150=H|17=B|19=E|49=W|65=LN")
	prints(t, `positions s --where sym=="X"`, "")
}

func TestFIXLegPriceNeedsARule(t *testing.T) {
	newExecutions(t, "")
	const trade = "150=F|17=E|55=S|32=0|555=2|600=X|624=1|687=1|566=5|600=Y|624=2|687=2|566=6"
	if notes := importReports(t, "", trade); !strings.Contains(notes, "fallback px=566") {
		t.Errorf("notes %q", notes)
	}
	writeInput(t, "rules", "fallback px=566")
	for range 2 {
		importReports(t, "--again --rules rules", trade)
		hasTotals(t, "positions s", "cost", "A X:5/1 A Y:-12/1")
	}
}

// A resend may have the order's present CumQty. That is why shared-ids cannot be the default.
func TestFIXSharedIDsDoublesARebuiltResend(t *testing.T) {
	for rule, want := range map[string]string{"": "20", "shared-ids": "-"} {
		newExecutions(t, "")
		writeInput(t, "rules", rule)
		const fill = "150=F|32=10|31=2|55=X|"
		importReports(t, "--rules rules", fill+"17=E|14=10", fill+"17=F|14=20", fill+"17=E|14=20|97=Y")
		hasRows(t, "positions s --partial", "quantity", want)
	}
}

// The bust has no account, so it is in another partition than some of the fills.
func TestRollWithOtherOptions(t *testing.T) {
	longtest.Slow(t)
	add := newExecutions(t, "--partitions 2 --key account")
	succeeds(t, "create trades --shape trade --capacity 8 --durability os --partitions 2 --key sym")
	succeeds(t, "alter trades --add account:u32")
	addTrades := func(rows string) {
		workspace{t}.wantPiped("ts,trade,flags,account,sym,side,px,qty\n"+rows, "append trades --defaults", "")
	}
	each := func(day int, rest string) {
		for _, account := range "ABC" {
			add(on(day, strings.ReplaceAll(rest, "#", string(account))))
		}
	}
	each(12, "E#,,0,O#,#,X,buy,5,10,1")
	each(12, "F#,,0,O#,#,X,buy,6,3,1")
	addTrades("2026-10-12T15:00:00Z,1,0,1,1,buy,5,10\n2026-10-12T15:00:01Z,2,0,1,1,buy,6,3\n")
	targets := []string{"s@0", "s@1", "s --order seq", "s --method average --fees fee", `s --where account=="B"`, "trades"}
	for i, target := range targets {
		lots, _ := succeeds(t, fmt.Sprintf("positions %s --day 2026-10-12 --lots --save %d.json", target, i))
		writeInput(t, fmt.Sprint(i, ".csv"), lots)
	}
	for round, rest := range []string{"G#,,0,P#,#,X,sell,7,2,1", "H#,E#,512,O#,,X,buy,5,10,0"} {
		each(13, rest)
		addTrades("2026-10-13T15:00:00Z," + []string{"3,0,1,1,sell,7,2\n", "1,512,1,1,buy,5,10\n"}[round])
		for i, target := range targets {
			line := "positions " + target + " --day 2026-10-13"
			want, _ := succeeds(t, line)
			for _, form := range []string{".json", ".csv"} {
				prints(t, fmt.Sprint(line, " --opening ", i, form), strings.Join(strings.Fields(want)[1:], " "))
			}
		}
	}
}
