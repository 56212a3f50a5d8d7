package cli

import (
	"fmt"
	"strings"
	"testing"
)

// withSymbols makes the stream s, which has the field sym and some others.
func withSymbols(t *testing.T, fields, rows string) {
	t.Helper()
	t.Chdir(t.TempDir())
	succeeds(t, "create s --capacity 4 --field sym:u16 "+fields)
	appendInTurn(t, "s --learn sym", rows)
}

func isQuiet(t *testing.T, line string) {
	t.Helper()
	if _, notes := succeeds(t, line); notes != "" {
		t.Errorf("%s: %s", line, notes)
	}
}

func isMisuse(t *testing.T, line, remedy string) {
	t.Helper()
	if code, out, errs := command(t, strings.Fields(line)...); code != exitUsage || out != "" ||
		!strings.Contains(errs, remedy) {
		t.Errorf("%s: exit code %d, %q, %s; want a refusal with %q", line, code, out, errs, remedy)
	}
}

func TestPricesAreOfOneSymbol(t *testing.T) {
	withSymbols(t, "--field px:i64 --field qty:i64", "sym,px,qty A,10,1 B,100,1 A,12,3")
	hasRows(t, "query s -s vwap(px,qty)", "sym vwap(px,qty)", "A 11.5", "B 100")
	hasRows(t, "query s -s max(px) --role symbol=", "max(px)", "100")
	hasRows(t, "query s -s sum(px*qty)", "sum(px*qty)", "146")
	hasRows(t, "candles s --every 1d", "sym high volume", "A 12 4", "B 100 1")
	hasRows(t, "bars s --ticks 2", "sym close", "A 12", "B 100")
	hasRows(t, "levels s", "sym price", "A 10", "A 12", "B 100")
	hasRows(t, "query s --asof q=s --asof-offset -1ms -s sum(q.px)", "sum(q.px)", "10")
	isQuiet(t, "candles s --every 1d")
	isMisuse(t, "query s -s sum(sym)", "--raw-values")
	isMisuse(t, "query s --where ts>=20261013", "write 2026-10-13")
	isMisuse(t, "dump s --where ts>=20261013", "write 2026-10-13")
}

func TestSalesDoNotCancelPurchasesInAVolume(t *testing.T) {
	withSymbols(t, "--field px:i64 --field size:i64", "sym,px,size A,10,3 A,14,-1 A,10,-4")
	hasRows(t, "query s -s vwap(px,size),sum(size)", "vwap(px,size) sum(size)", "10.5 -2")
	hasRows(t, "candles s --every 1d", "volume vwap", "8 10.5")
	hasRows(t, "levels s", "price volume", "10 7", "14 1")
}

func TestAbsentValuesAreNull(t *testing.T) {
	withSymbols(t, "--field bid_px:i64 --field bid_qty:i64 --field ask_px:i64 --field paid_ts:i64",
		"sym,bid_px,bid_qty,ask_px,paid_ts A,10,1,12,2026-10-13T00:00:00Z A,0,0,12,0")
	hasRows(t, "query s -s avg(ask_px-bid_px),count()", "avg(ask_px-bid_px) count", "2 2")
	hasRows(t, "query s --where bid_px==0", "count", "1")
	hasRows(t, "dump s --where paid_ts<2026-10-14", "seq", "0")
	hasRows(t, "dump s --where paid_ts<=0", "seq", "1")
}

func TestCandlesFollowTheClock(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, "create s --capacity 2 --field px:i64 --field qty:i64")
	appendText(t, "s --batch 2", `ts,px,qty 2026-10-12T15:50:00Z,2,1 2026-10-12T15:40:00Z,1,1 2026-10-12T15:55:00Z,3,1
		2026-10-13T09:45:00Z,4,1`)
	hasRows(t, "candles s --every 1d", "open close", "1 3", "4 4")
	hasRows(t, "candles s --every 1d --order seq", "open close", "2 3", "4 4")
	hasRows(t, "candles s --every 30m --session 09:00-16:00 --empty carry", "close volume", "3 3", "3 0", "4 1")

	hasRows(t, "candles s --every 1d --since 2026-10-12T15:00:00Z", "volume", "3", "1") // nothing is before it
	hasRows(t, "candles s --every 1d --since 2026-10-12T15:45:00Z", "volume", "1")
	hasRows(t, "query s --every 1d --since 2026-10-12T15:45:00Z --partial", "count", "2", "1")
	succeeds(t, "seal s")
	succeeds(t, "retain s --before-seq 2 --yes")
	hasRows(t, "candles s --every 1d", "close", "4")
	hasRows(t, "query s --every 1d", "count", "1")
	hasRows(t, "query s", "count", "2")
}

func TestADoubtEmptiesOnlyItsRows(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, "create s --shape trade")
	appendText(t, "s --learn sym", `ts,trade,sym,side,px,qty,flags 2026-10-08T10:00:00Z,1,A,buy,10,5,0
		2026-10-12T10:00:00Z,2,A,buy,10,6,0 2026-10-12T10:01:00Z,3,B,buy,20,7,0 2026-10-12T10:02:00Z,9,A,buy,10,100,256
		2026-10-12T10:03:00Z,8,C,buy,10,100,256`)
	for line, want := range map[string][]string{
		"candles s --every 1d --by sym": {"A 5", "A -", "B 7", "C -"},
		"levels s --by sym":             {"A -", "B 7", "C -"},
		"bars s --ticks 1 --by sym":     {"A 5", "A -", "B 7", "C -"},
	} {
		out := isIncomplete(t, line, "the correction of trade 9 in record 3 finds no trade")
		if partial, _ := succeeds(t, line+" --partial"); partial != out {
			t.Errorf("%s: --partial prints %q for %q", line, partial, out)
		}
		hasRows(t, line+" --partial", "sym volume", want...)
	}
	isIncomplete(t, "query s -s sum(qty) --by sym", "finds no trade")
	hasRows(t, "query s -s sum(qty) --by sym --partial", "sym sum(qty)", "A -", "B 7", "C -")
	hasRows(t, "latest s --by sym --partial", "sym qty", "A -", "B 7")
	hasRows(t, `query s -s sum(qty) --where sym=="B"`, "sum(qty)", "7")
}

func TestATableHasTheRowsOfCSV(t *testing.T) {
	withSymbols(t, "--field side:u8 --values side:{1=buy,2=sell,5=sell}", "sym,side A,1 A,2 A,5 A,5")
	hasRows(t, "query s --by side", "side count", "1 1", "2 1", "5 2")
	table, _ := succeeds(t, "query s --by side --format table")
	if got := strings.Join(strings.Fields(table), " "); got != "side count buy 1 sell (2) 1 sell (5) 2" {
		t.Errorf("the table is %q", got)
	}
}

func TestEveryReaderOfNetTradesShowsADoubt(t *testing.T) {
	const cause = "the correction of trade 2 in record 2 has no px"
	t.Chdir(t.TempDir())
	succeeds(t, "create o --field order:u64 --field sym:u32 --field side:u8 --field px:i64 --field qty:i64 --role kind= "+
		"--values side:{0=buy,1=sell}")
	appendText(t, "o --learn sym", `ts,order,sym,side,px,qty 2026-10-12T09:00:00Z,11,A,buy,10,5
		2026-10-12T09:00:01Z,12,A,buy,10,6`)
	succeeds(t, "create s --field trade:u64 --field order:u64 --field sym:u32 --field px:i64 --field qty:i64 "+
		"--field flags:u32")
	appendText(t, "s --learn sym", `ts,trade,order,sym,px,qty,flags 2026-10-12T10:00:00Z,1,11,A,10,5,0
		2026-10-12T10:01:00Z,2,12,A,10,6,0 2026-10-12T10:02:00Z,2,12,A,0,4,256`)
	for _, line := range []string{"orders o s", "lifecycle o s 12", "reconcile s s --key trade",
		"dump s --amendments apply"} {
		if partial, _ := succeeds(t, line+" --partial"); partial != isIncomplete(t, line, cause) {
			t.Errorf("%s: --partial prints other rows: %s", line, partial)
		}
	}
	isIncomplete(t, "export s --amendments apply -o net.csv", cause)
	hasRows(t, "orders o s --partial", "order filled status", "11 5 filled", "12 - unknown")
	hasRows(t, "lifecycle o s 12 --partial", "event qty filled", "order 6 0", "fill - -")
	hasRows(t, "lifecycle o s 11", "event filled", "order 0", "fill 5")
	hasRows(t, "dump s --amendments apply --where order==11", "qty", "5")
}

func TestAListOfOrdersDependsOnNoMemoryLimit(t *testing.T) {
	t.Chdir(t.TempDir())
	const orders = 6000
	var rows strings.Builder
	rows.WriteString("ts,kind,exec,order,account,sym,side,px,qty")
	for i := range 2 * orders {
		kind, order := "new", i
		if i >= orders {
			kind, order = "execute", i*7%orders
		}
		fmt.Fprintf(&rows, " %d,%s,E%d,O%d,%d,1,buy,10,%d", i+1, kind, i, order, 1+order%3, 5-i/orders*(order%2))
	}
	for name, flags := range map[string]string{"plain": "", "set": " --partitions 3 --key account"} {
		succeeds(t, "create "+name+" --shape execution --durability os"+flags)
		appendText(t, name, rows.String())
		for _, line := range []string{"orders " + name, "orders " + name + " --open", "orders " + name + " -n 5000"} {
			want, _ := succeeds(t, line)
			if got, _ := succeeds(t, line+" --memory 1MiB"); got != want || strings.Count(got, "\n") <= orders/2 {
				t.Errorf("%s: %d bytes with little memory, and otherwise %d", line, len(got), len(want))
			}
		}
	}
}
