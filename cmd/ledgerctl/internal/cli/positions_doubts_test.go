package cli

import (
	"fmt"
	"strings"
	"testing"
)

// withholds requires a command line to print rows with a note, and to fail as incomplete unless it has --partial.
func withholds(t *testing.T, line, note string) {
	t.Helper()
	code, out, errs := command(t, strings.Fields(line)...)
	if code != exitIncomplete || !strings.Contains(out, note) {
		t.Errorf("%s: exit code %d, %s%s; want an incomplete row with %q", line, code, out, errs, note)
	}
	if accepted, _ := succeeds(t, line+" --partial"); accepted != out {
		t.Errorf("%s --partial prints\n%s, want\n%s", line, accepted, out)
	}
}

func TestPositionsCompareFIXFillsWithTheirTotals(t *testing.T) {
	t.Chdir(t.TempDir())
	const order, other = "55=X|37=O1|11=C1|38=100|", "55=Y|37=O2|11=C2|38=7|"
	store := func(reports ...string) {
		var log string
		for _, tags := range reports {
			log += "8=FIX.4.4|9=0|35=8|49=V|56=D|52=20261012-14:30:00|54=1|1=A|" + tags + "|10=000|\n"
		}
		writeInput(t, "a.log", log)
		succeeds(t, "import s a.log -p fix --skip-checks")
	}
	store(order+"150=0|17=E1|39=0|14=0|151=100", order+"150=F|17=E3|39=2|32=40|31=10|14=100|151=0",
		other+"150=F|17=E4|39=2|32=7|31=3|14=7|151=0")
	withholds(t, "positions s", "some fills missing in order O1")
	hasRows(t, "positions s --partial --save p.json", "sym quantity bought cost", "X 100 100 -", "Y 7 7 21")
	hasRows(t, `positions s --where sym=="Y"`, "quantity", "7")
	withholds(t, "positions s --opening p.json", "order O1")

	store(order + "150=F|17=E2|39=1|32=60|31=9|14=60|151=40")
	for _, opening := range []string{"", "--opening p.json"} {
		hasRows(t, "positions s "+opening, "sym quantity cost", "X 100 940", "Y 7 21")
	}
	store(other + "150=F|17=E5|39=2|32=7|31=3|14=7|151=0")
	withholds(t, "positions s", "more fills than reported in order O2")
	hasRows(t, "positions s --partial", "sym quantity", "X 100", "Y -")
}

func TestOddFillsEmptyOnlyWhatTheyConcern(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, "create s --durability os --capacity 64 --field sym:u16 --field px:i64 --field qty:i64 --field side:u8 "+
		"--field fee:i64 --values side:{1=buy,2=sell} --null px=-1")
	appendText(t, "s --learn sym", `ts,sym,side,px,qty,fee 2026-10-12T09:00:00Z,A,5,10,30,0 2026-10-12T09:00:01Z,B,1,20,100,1
		2026-10-12T09:00:02Z,B,1,,50,1 2026-10-12T09:00:03Z,C,1,5,7,1 2026-10-12T09:00:04Z,C,1,0,0,2`)
	withholds(t, "positions s", "the side of record 0")
	const columns = "sym quantity cost trades fees net_realised"
	want := []string{"A - - - - -", "B 150 - 2 2 -", "C 7 35 1 3 -2"}
	hasRows(t, "positions s --partial --fees fee --save p.json", columns, want...)

	succeeds(t, "seal s")
	appendText(t, "s", "ts,sym,side,px,qty 2026-10-13T09:00:00Z,C,2,5,0")
	succeeds(t, "retain s --before-seq 5 --yes")
	withholds(t, "positions s --fees fee --opening p.json", "record 2 has no price")
	hasRows(t, "positions s --partial --fees fee --opening p.json", columns, want...)
}

func TestPeriodsCarryEarlierPositions(t *testing.T) {
	newExecutions(t, "")(on(12, "E1,,0,O1,A,X,buy,10,100,0"), on(13, "E2,,0,O2,A,X,sell,12,40,0"),
		on(14, "E3,,0,O3,A,X,sell,13,1,0"))
	for _, period := range []string{"--since 2026-10-13 --until 2026-10-14", "--from 1 --to 2", "--where day==20261013",
		"--where ts>=2026-10-13&&ts<2026-10-14", "--where seq==1"} {
		hasRows(t, "positions s "+period, "quantity realised bought sold", "60 80 0 40")
		hasRows(t, "positions s --flat "+period, "quantity realised bought sold", "-40 0 0 40")
	}
	failsWith(t, "positions s --where day==20261013||px==13", "--flat")
	failsWith(t, "positions s --where day==20261013 --save p.json", "--since or --day")
}

func TestUnlistedInstrumentsHaveNoMoney(t *testing.T) {
	newExecutions(t, "")(on(12, "E1,,0,O1,A,X,buy,10,1,0"), on(12, "E2,,0,O2,A,Y,buy,10,1,0"))
	writeInput(t, "i.csv", "symbol,multiplier\nX,50\n")
	withholds(t, "positions s --instruments i.csv", "--instruments lacks Y")
	hasRows(t, "positions s --instruments i.csv --partial", "quantity cost", "1 500", "1 -")
	writeInput(t, "i.csv", "symbol,multiplier\nX,50\n*,2\n")
	hasRows(t, "positions s --instruments i.csv", "quantity cost", "1 500", "1 20")
}

// Neither the totals of these orders nor the replay of the repeated ones fit in the memory at once.
func TestNetFillsDependOnNoMemoryLimit(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, strings.Replace(createReports, "1024", "65536", 1)+withLastFills)
	var text strings.Builder
	text.WriteString("ts,order_id,side,status,order_px,order_qty,cum_qty,last_px,last_qty\n")
	const orders = 30_000
	for i := range orders {
		report := fmt.Sprintf("2026-10-12T09:00:00Z,O%d,buy,FILLED,10,5,5,10,5\n", i)
		text.WriteString(strings.Repeat(report, 1+i%30/29))
	}
	writeInput(t, "a.csv", text.String()+"2026-10-12T09:00:01Z,O7,buy,NEW,10,5,0,10,-5\n")
	succeeds(t, "append s a.csv --learn status")
	want := fmt.Sprint(5*orders - 5)
	for _, memory := range []string{"", " --memory 1MiB"} {
		hasRows(t, "positions s"+memory, "quantity", want)
		hasRows(t, "candles s --every 1d"+memory, "volume", want)
		prints(t, "query s -s sum(last_qty) --amendments apply"+memory, want)
	}
	prints(t, "dump s --amendments apply --columns last_qty --where order_id==\"O29\"||order_id==\"O7\"", "5")
}

func TestOrdersKeepNoSingleFills(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, strings.Replace(createReports, "1024", "65536", 1)+withLastFills)
	var text strings.Builder
	text.WriteString("ts,order_id,side,status,order_px,order_qty,cum_qty,last_px,last_qty\n")
	const fills = 20_000
	for i := range fills {
		fmt.Fprintf(&text, "2026-10-12T09:00:00Z,A,buy,PARTIAL,10,%d,%d,%d,1\n", 2*fills, i+1, 1+min(i, 1))
	}
	writeInput(t, "a.csv", text.String())
	succeeds(t, "append s a.csv --learn status")
	hasRows(t, "orders s --memory 1MiB", "filled", fmt.Sprint(fills))

	storeReports(t, fmt.Sprintf("10,A,buy,PARTIAL,10,%d,%d,1,-1", 2*fills, fills-1)) // a bust of the oldest fill
	hasRows(t, "orders s", "filled avg_px", fmt.Sprint(fills-1, " 2"))
}
