package cli

import (
	"strings"
	"testing"
)

func TestMarks(t *testing.T) {
	newExecutions(t, "")(on(12, "E1,,0,O1,A,X,buy,5,1,0"), on(12, "E2,,0,O2,A,X,buy,7,3,0"),
		on(12, "E3,,0,O3,A,Y,sell,9,2,0"))
	writeInput(t, "m.csv", "symbol,close\nX,8.5\nY,\n")
	writeInput(t, "i.csv", "symbol,multiplier\nX,50\nY,1\n")
	const columns = "avg_px mark unrealised"
	hasRows(t, "positions s --marks m.csv --instruments i.csv --partial", columns, "6.5 8.5 400", "9 - -")
	hasRows(t, "positions s --marks m.csv --lots --partial", columns, "5 8.5 3.5", "7 8.5 4.5", "9 - -")
	isIncomplete(t, "positions s --marks m.csv", "--marks has no price")
	succeeds(t, "create p --shape trade --unit ms --capacity 64 --durability os")
	appendText(t, "p --learn sym", `ts,sym,px,trade,flags 2026-10-12T16:00:00Z,Y,10,1,0 2026-10-12T17:00:00Z,Y,99,2,0
		2026-10-13T09:00:00Z,Y,0,2,512 2026-10-13T10:00:00Z,X,6,3,0`)
	hasRows(t, "positions s --marks p", columns, "6.5 6 -2", "9 10 -2")
	for _, end := range []string{"--day 2026-10-12", "--until 2026-10-13"} {
		hasRows(t, "positions s --partial --marks p "+end, columns, "6.5 - -", "9 10 -2")
	}
	writeInput(t, "m.csv", "symbol,price\nX,8\nX,9\n")
	failsWith(t, "positions s --marks m.csv", "another price")
}

func TestRunningVWAP(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, "create s --shape fill --capacity 64 --durability os")
	appendText(t, "s", `ts,sym,px,qty 2026-10-12T21:00:00Z,1,10,1 2026-10-12T21:10:00Z,1,11,2 2026-10-12T21:20:00Z,2,99,1
		2026-10-12T23:00:00Z,1,12,1 2026-10-13T00:00:00Z,1,20,1`)
	for flags, want := range map[string][]string{
		"":                             {"3 10.666667", "1 99", "4 11", "1 20"},
		"--tz Europe/Berlin":           {"3 10.666667", "1 99", "1 12", "2 16"},
		"--since 2026-10-12T22:00:00Z": {"4 11", "1 20"},
		"--session 21:15-01:00":        {"1 99", "1 12", "2 16"},
		"--where sym==1 --empty null":  {"3 10.666667", "3 10.666667", "4 11", "1 20"},
	} {
		hasRows(t, "candles s --every 1h --by sym --running "+flags, "running_volume running_vwap", want...)
	}
	failsWith(t, "candles s --every 1w --running", "divide 24 hours")
}

func TestMarksTakeAStreamOfAServer(t *testing.T) {
	cmd, _, err := newRoot(&app{}).Find([]string{"positions"})
	if err != nil {
		t.Fatal(err)
	}
	const location = "ledger://127.0.0.1:0/prices"
	if err := cmd.Flags().Set("marks", location); err != nil || namesFile(location) {
		t.Errorf("%s is not taken as a stream: %v", location, err)
	}
}

// eveningSessions has a market whose days begin at 22:30. The last fill is a late report of the first day.
func eveningSessions(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, "create s --shape execution --capacity 64 --durability os")
	appendText(t, "s --learn sym", `ts,day,kind,sym,side,px,qty
		2026-10-12T20:00:00Z,20261012,execute,Y,buy,50,1
		2026-10-12T21:00:00Z,20261012,execute,X,buy,10,1
		2026-10-12T22:10:00Z,20261012,execute,X,buy,12,1
		2026-10-12T22:40:00Z,20261013,execute,X,buy,20,2
		2026-10-13T01:00:00Z,20261013,execute,X,buy,30,2
		2026-10-13T02:00:00Z,20261012,execute,X,buy,14,1`)
}

func TestRunningFollowsTheTradingDay(t *testing.T) {
	eveningSessions(t)
	const candles = `candles s --every 1h --running --where sym=="X" `
	for flags, want := range map[string][]string{
		"":                             {"1 10", "2 20", "4 25", "3 12"},
		"--by sym --tz Asia/Tokyo":     {"1 10", "2 20", "4 25", "3 12"},
		"--by day":                     {"1 10", "2 11", "2 20", "4 25", "3 12"},
		"--empty null":                 {"1 10", "2 20", "2 20", "2 20", "4 25", "3 12"},
		"--since 2026-10-13":           {"4 25", "3 12"},
		"--since 2026-10-12T22:50:00Z": {"4 25", "3 12"},
		"--offset 0s":                  {"1 10", "4 15.5", "2 30", "3 24.666666666667"},
	} {
		hasRows(t, candles+flags, "running_volume running_vwap", want...)
	}
	appendText(t, "s", `ts,day,kind,sym,px,qty 2026-10-13T03:00:00Z,0,execute,X,25,1
		2026-10-14T01:00:00Z,20261014,execute,X,7,1`)
	hasRows(t, candles+"--since 2026-10-13T03:00:00Z", "running_volume", "5", "1")
	hasRows(t, candles+"--since 2026-10-13T03:00:00Z --every 12h --empty null --partial", "running_volume", "5", "5", "1")
}

func TestMarksFollowTheTradingDay(t *testing.T) {
	eveningSessions(t)
	const columns, old = "sym mark mark_ts", `earlier trading day than 2026-10-13: 1, such as ["Y"]`
	const y = "Y 50 2026-10-12T20:00:00.000000000Z"
	for _, flags := range []string{"", "--day 2026-10-13", "--lots --where sym==\"Y\""} {
		notesThat(t, "positions s --marks s "+flags, old)
	}
	hasRows(t, "positions s --marks s", columns, y, "X 30 2026-10-13T01:00:00.000000000Z")
	succeeds(t, "create p --shape fill --capacity 64 --durability os")
	appendText(t, "p --learn sym", `ts,sym,px 2026-10-12T20:00:00Z,Y,50 2026-10-12T22:00:00Z,X,11
		2026-10-12T23:00:00Z,X,21`)
	for _, flags := range []string{"--day 2026-10-12", "--where day==20261012", "--where day<20261013"} {
		hasRows(t, "positions s --marks s "+flags, columns, y, "X 14 2026-10-13T02:00:00.000000000Z")
		hasRows(t, "positions s --marks p "+flags, columns, y, "X 11 2026-10-12T22:00:00.000000000Z")
		if _, notes := succeeds(t, "positions s --marks p "+flags); notes != "" {
			t.Errorf("%s: %s", flags, notes)
		}
	}
	notesThat(t, "positions s --marks p", old)
	writeInput(t, "m.csv", "symbol,price,date\nX,8,2026-10-13\nY,9,2026-10-12\n")
	notesThat(t, "positions s --marks m.csv", old)
	hasRows(t, "positions s --marks m.csv", "sym mark mark_day", "Y 9 2026-10-12", "X 8 2026-10-13")
	for _, end := range []string{"--day 2026-10-12", "--where day==20261012", "--until 2026-10-12T22:00:00Z",
		"--where ts<2026-10-12T22:00:00Z"} {
		writeInput(t, "m.csv", "symbol,price,date\nX,8,10/30/2026\nY,9,2026-10-14\n")
		if rows, _ := succeeds(t, "positions s --marks m.csv --partial "+end); !strings.Contains(rows, ",,,,") ||
			!strings.Contains(rows, "the mark is of 2026-10-14, which is after the period") {
			t.Errorf("%s: a later mark counts: %s", end, rows)
		}
	}
	writeInput(t, "m.csv", "symbol,price,date\nX,8,10/12/2026\n")
	failsWith(t, "positions s --marks m.csv", "no clear date")
	writeInput(t, "m.csv", "symbol,price,ts\nY,50,2026-10-12T20:00:00Z\nX,8,12:00\n")
	hasRows(t, "positions s --marks m.csv", columns, y, "X 8 -")
	lots, _ := succeeds(t, "positions s --marks s --lots")
	if !strings.Contains(lots, ",avg_px,mark,unrealised,lot,day,end,mark_ts\n") {
		t.Errorf("released columns have moved: %s", lots)
	}
}
