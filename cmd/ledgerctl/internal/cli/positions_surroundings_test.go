package cli

import (
	"fmt"
	"strings"
	"testing"
)

func TestCorrectionsChangeWhatTheyState(t *testing.T) {
	add := newExecutions(t, "")
	add(on(12, "E1,,0,O1,A,ESZ6,buy,5,10,2.50"), on(12, "E2,E1,256,O1,B,ESZ6,buy,5,10,2.50"),
		on(12, "E3,E2,256,O1,,ES,none,7,10,0"))
	const dump = "dump s --amendments apply --columns account,sym,side,px,fee --partial"
	prints(t, dump, "B,ESZ6,0,7,0.00")
	notesThat(t, dump, "E2 in record 2")
	withholds(t, "positions s --fees fee", "E2 in record 2")
	add(on(12, "E4,E3,256,O1,,NQZ6,buy,7,10,1"))
	prints(t, dump, "B,NQZ6,0,7,1.00")
	withholds(t, "positions s", "E3 in record 3")
}

func TestOnePartitionAppliesTheBustsOfTheOthers(t *testing.T) {
	add := newExecutions(t, "--partitions 2 --key account")
	var rows []string
	for _, account := range "ABCDEF" { // the busts name no account, so all are in one partition
		rows = append(rows, on(12, fmt.Sprintf("E%c,,0,O%[1]c,%[1]c,X,buy,5,10,0", account)),
			on(12, fmt.Sprintf("F%c,,0,O%[1]c,%[1]c,X,buy,5,1,0", account)),
			on(13, fmt.Sprintf("B%c,E%[1]c,512,O%[1]c,,X,buy,5,10,0", account)))
	}
	add(rows...)
	var parts string
	for _, part := range []string{"s@0", "s@1"} {
		out, _ := succeeds(t, "positions "+part+" --save p.json")
		again, _ := succeeds(t, "positions "+part+" --opening p.json")
		if again != out || !strings.Contains(out, ",X,") {
			t.Errorf("%s: %s, and then %s", part, out, again)
		}
		parts += out
	}
	for _, line := range []string{"positions s/001", "dump s/001 --amendments apply"} {
		failsWith(t, line, "name it as in NAME@0")
	}
	whole, _ := succeeds(t, "positions s")
	if got, want := totals(t, parts, "quantity"), totals(t, whole, "quantity"); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestPositionsOfImportedFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	const header = "ts,account,sym,side,px,qty,fee\n"
	const load = "import s in.csv -p csv --time-column ts --time-format date --durability os " +
		"--map account=account:text --map sym=sym:text --map side=side:side " +
		"--map px=px --map qty=qty --map fee=fee:2"
	writeInput(t, "in.csv", header+"2026-10-13,alice,MESZ6,buy,10,10,1\n2026-10-13,alice,MESZ6,buy,12,10,3\n"+
		"2026-10-13,alice,MESZ6,sell,13,15,0.5\n")
	succeeds(t, load)
	writeInput(t, "in.csv", header+"2026-10-12,ALICE,ESZ6,buy,5,1,0\n")
	notesThat(t, load, "only in letter case")
	writeInput(t, "i.csv", "symbol,multiplier\nMES,5\n*,1\n")
	const line = "positions s --fees fee --instruments i.csv"
	prints(t, line, "alice,MESZ6,5,300,175,20,15,3,,4.50,1.50,172.00 ALICE,ESZ6,1,5,0,1,0,1,,0.00,0.00,0.00")
	notesThat(t, line, "only in letter case")
}
