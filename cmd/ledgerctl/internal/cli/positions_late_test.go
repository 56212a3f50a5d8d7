package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// Whatever arrives after Monday's statement, Tuesday's result equals that of one run or has a warning.
func TestLateRecordsAreNamed(t *testing.T) {
	records := map[rune]string{
		't': on(13, "E3,,0,O3,A,X,sell,13,50,0"),
		'm': on(12, "E4,,0,O4,A,X,buy,11,7,0"),
		'b': "2026-10-12T15:00:00Z,20261013,execute,B1,E1,512,O1,A,X,buy,10,100,0",
		'x': "2026-10-12T22:00:00Z,20261012,cancel,X1,,0,O9,A,X,buy,10,1,0",
		'c': "2026-10-12T15:00:00Z,20261013,execute,C2,E2,256,O2,A,X,buy,12,90,0",
	}
	for _, layout := range []string{"", "--partitions 2 --key account"} {
		orders := []string{"tmb", "t", "b", "bt", "tb", "ct", "cbt", "tm", "xt", "bxt"}
		for _, arrivals := range longtest.Short(orders[:1], orders) {
			add := newExecutions(t, layout)
			add(on(12, "E0,,0,O0,A,X,buy,9,1,0"), on(12, "B0,E0,512,O0,A,X,buy,9,1,0"),
				on(12, "E1,,0,O1,A,X,buy,10,100,0"), on(12, "E2,,0,O2,A,X,buy,12,100,0"))
			statement, _ := succeeds(t, "positions s --lots")
			writeInput(t, "o.csv", statement)
			for _, name := range arrivals {
				add(records[name])
			}
			whole, _ := succeeds(t, "positions s")
			rolled, notes := succeeds(t, "positions s --since 2026-10-13 --opening o.csv")
			differs := totals(t, rolled, "quantity", "cost") != totals(t, whole, "quantity", "cost")
			if differs != strings.Contains(notes, "correct the statement") {
				t.Errorf("%q %s: got %s%s\none run gives %s", layout, arrivals, rolled, notes, whole)
			}
		}
	}
}

func TestOldBustOfAnIdlePartitionIsNotLate(t *testing.T) {
	longtest.Slow(t)
	add := newExecutions(t, "--partitions 2 --key account")
	for a := range strings.FieldsSeq("A B C D E F") {
		add(on(1, "E"+a+",,0,O,"+a+",X,buy,5,10,0"), on(1, "B"+a+",E"+a+",512,O,"+a+",X,buy,5,10,0"))
	}
	add(on(12, "E1,,0,O1,A,X,buy,10,5,0"), on(13, "E2,,0,O2,A,X,buy,10,5,0"))
	writeInput(t, "o.csv", "account,symbol,quantity,cost\nA,X,5,50\n")
	if _, notes := succeeds(t, "positions s --since 2026-10-13 --opening o.csv"); notes != "" {
		t.Error(notes)
	}
}

func TestStatementNeedsNoBucket(t *testing.T) {
	add := newExecutions(t, "")
	bucket := t.TempDir()
	add(on(12, "E1,,0,O1,A,X,buy,10,5,0"))
	succeeds(t, "seal s")
	add(on(13, "E2,,0,O2,A,X,buy,10,5,0"))
	succeeds(t, "tier set s file://"+filepath.ToSlash(bucket))
	succeeds(t, "tier upload s")
	succeeds(t, "retain s --before 2026-10-13 --yes")
	if err := os.RemoveAll(bucket); err != nil {
		t.Fatal(err)
	}
	writeInput(t, "o.csv", "account,symbol,quantity,cost\nA,X,5,50\n")
	prints(t, "positions s --since 2026-10-13 --opening o.csv", "A,X,10,100,0,5,0,1")
}

func TestSavedPositionsRememberTheirStatement(t *testing.T) {
	add := newExecutions(t, "")
	add(on(13, "E1,,0,O1,A,X,buy,10,1,0"))
	writeInput(t, "o.csv", "account,symbol,quantity,cost\nA,Y,7,70\n")
	succeeds(t, "positions s --since 2026-10-13 --opening o.csv --save p.json")
	add(on(14, "E2,,0,O2,A,X,buy,10,1,0"))
	if _, notes := succeeds(t, "positions s --opening p.json --save p.json"); notes != "" {
		t.Error(notes)
	}
	add(on(12, "E3,,0,O3,A,Y,buy,10,7,0"))
	withholds(t, "positions s --opening p.json", "record 2 is older than the first statement")
}

func TestSavedPositionsAfterARestore(t *testing.T) {
	longtest.Slow(t)
	add := newExecutions(t, "")
	bob, carol := on(12, "E2,,0,O2,bob,X,buy,10,100,0"), on(12, "E3,,0,O3,carol,X,sell,10,7,0")
	last := on(12, "E4,,0,O4,alice,X,buy,10,1,0")
	add(on(12, "E1,,0,O1,alice,X,buy,10,1,0"))
	succeeds(t, "positions s --save before.json")
	succeeds(t, "backup s copy/s")
	add(bob, carol, last)
	want, _ := succeeds(t, "positions s --save after.json")
	restore := func() {
		if err := os.RemoveAll("s"); err != nil {
			t.Fatal(err)
		}
		succeeds(t, "restore copy .")
	}

	restore()
	add(bob, carol, last)
	failsWith(t, "positions s --opening after.json", "rewound to record 1")
	for _, file := range []string{"before.json", "after.json --partial"} {
		if got, notes := succeeds(t, "positions s --opening "+file); got != want {
			t.Errorf("%s: got %s%s\nwant %s", file, got, notes, want)
		}
	}

	restore()
	add(carol, bob, last) // so each has the other's code
	failsWith(t, "positions s --opening after.json", "accounts or symbols have changed")

	// Without its lineages, the stream looks like one on a volume that was rolled back.
	if err := os.Remove(filepath.Join("s", "drops.json")); err != nil {
		t.Fatal(err)
	}
	failsWith(t, "positions s --opening after.json", "has other names")
}
