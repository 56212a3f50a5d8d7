package cli

import "testing"

const guardedFields = tradeFields + "--field order:u8 --field side:u8 --field filled:i64 --field status:u8 "

func appendStates(t *testing.T, dir string, rows ...string) {
	t.Helper()
	text := "ts,order,side,px,qty,filled,status\n"
	for _, row := range rows {
		text += "2026-10-12," + row + "\n"
	}
	writeInput(t, "a.csv", text)
	succeeds(t, "append "+dir+" a.csv --learn status")
}

func TestGuardsTestTheSelectedRecords(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, "create reports"+guardedFields+"--values side:{0=buy,1=sell}")
	appendStates(t, "reports", "1,buy,1,100,0,new", "1,buy,1,30,30,partial", "1,buy,1,70,100,filled",
		"2,sell,1,50,0,new")
	for _, where := range []string{"filled>0", "qty<100&&order==1"} {
		prints(t, "positions reports --where "+where, "0,100,100.00,0.00,100,0,2")
		wantNote(t, "positions reports --where "+where, "")
		wantNote(t, "query reports -s sum(qty) --where "+where, "")
	}
	wantRefusal(t, "holds the states of orders", "positions", "reports", "--where", "order==1")

	succeeds(t, "create states"+guardedFields+"--values side:{0=buy,1=sell} --holds orders")
	appendStates(t, "states", "1,buy,1,100,0,new", "1,buy,1,100,100,filled", "2,sell,1,40,0,new")
	prints(t, "positions states --where filled==qty", "0,100,100.00,0.00,100,0,1")
	wantNote(t, "positions states --where filled==qty", "")
	appendStates(t, "states", "2,sell,1,40,10,partial", "2,sell,1,40,20,partial")
	failsWith(t, "positions states --where filled==qty", "omits the states of partly filled orders")
	wantRefusal(t, "holds the states of orders", "positions", "states", "--where", "filled>0")
}

func TestRepeatedOrderBesideAnUnknownStatus(t *testing.T) {
	for _, field := range []string{"status:u8 --strings status", "status:char8"} {
		t.Chdir(t.TempDir())
		succeeds(t, "create s"+tradeFields+"--field order:u8 --field side:u8 --values side:{0=buy,1=sell}"+
			" --field "+field)
		learn := map[bool]string{true: " --learn status"}[field != "status:char8"]
		writeInput(t, "a.csv",
			"ts,order,side,px,qty,status\n2026-10-12,1,buy,1,5,ACTIVE\n2026-10-12,1,buy,1,5,CLOSED\n")
		succeeds(t, "append s a.csv"+learn)
		failsWith(t, "positions s", `"CLOSED" in status`)
		succeeds(t, "alter s --holds fills")
		wantNote(t, "positions s", "")
	}
}
