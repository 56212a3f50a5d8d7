package cli

import "testing"

func TestMarks(t *testing.T) {
	newExecutions(t, "")(on(12, "E1,,0,O1,A,X,buy,5,1,0"), on(12, "E2,,0,O2,A,X,buy,7,3,0"),
		on(12, "E3,,0,O3,A,Y,sell,9,2,0"))
	writeInput(t, "m.csv", "symbol,close\nX,8.5\nY,\n")
	writeInput(t, "i.csv", "symbol,multiplier\nX,50\n")
	const columns = "avg_px mark unrealised"
	hasRows(t, "positions s --marks m.csv --instruments i.csv", columns, "6.5 8.5 400", "9 - -")
	hasRows(t, "positions s --marks m.csv --lots", columns, "5 8.5 3.5", "7 8.5 4.5", "9 - -")
	notesThat(t, "positions s --marks m.csv", `["Y"]`)
	succeeds(t, "create p --shape trade --unit ms --capacity 64 --durability os")
	appendText(t, "p --learn sym", `ts,sym,px,trade,flags 2026-10-12T16:00:00Z,Y,10,1,0 2026-10-12T17:00:00Z,Y,99,2,0
		2026-10-13T09:00:00Z,Y,0,2,512 2026-10-13T10:00:00Z,X,6,3,0`)
	hasRows(t, "positions s --marks p", columns, "6.5 6 -2", "9 10 -2")
	for _, end := range []string{"--day 2026-10-12", "--until 2026-10-13"} {
		hasRows(t, "positions s --marks p "+end, columns, "6.5 - -", "9 10 -2")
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
