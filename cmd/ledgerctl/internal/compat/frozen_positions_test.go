//go:build unix

package compat

import (
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// frozenPositions has the stream fills with savedFills, and its backup earlier with no record. Its positions were saved
// with their fees in fees.json. Those in named.json began on 2026-10-13 with a statement, in which carol has 10 ZINC
// for 1000 and a fee of 3. No record has those two names.
const frozenPositions = "745f641c-positions"

const (
	feeColumns = "ts,account,sym,side,px,qty,fee\n"
	// The streams of earlier releases may leave their sides unstated, which positions refuses.
	statedSides = " --values side:{0=buy,1=sell}"
	savedFills  = "2026-10-13T15:00:00Z,alice,ACME,buy,10,100,5\n2026-10-13T15:00:01Z,alice,ACME,sell,12,40,1\n"
)

// warnings returns the standard error of a command that must succeed.
func (p program) warnings(line string) string {
	p.t.Helper()
	var stderr strings.Builder
	cmd := p.command(line)
	cmd.Stderr = &stderr
	if err := cmd.Run(); err != nil {
		p.t.Fatalf("%s: %v\n%s", line, err, &stderr)
	}
	return stderr.String()
}

func TestFrozenPositionsWithFeesAndNames(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, frozenPositions)
	p.run("alter fills" + statedSides)
	// The names dave and BOLT take the codes that carol and ZINC have in the file.
	p.pipe(feeColumns+`2026-10-14T15:00:00Z,dave,BOLT,buy,7,1,0.5
2026-10-14T15:00:01Z,carol,ZINC,sell,110,4,2
2026-10-14T15:00:02Z,alice,ACME,sell,11,20,1.5
`, "append fills --learn account,sym", 0)
	p.run("retain fills --before-seq 2 --yes") // only the saved positions account for these

	// Alice has sold 60 of her 100, and so has realised 3 of their fee. Carol has sold 4 of 10, and realised 1.2.
	const want = `account,sym,quantity,cost,realised,fees,open_fees,net_realised
alice,ACME,40,400,100,7.5,2,94.5
dave,BOLT,1,7,0,0.5,0.5,0
carol,ZINC,6,600,40,2,1.8,36.8
`
	p.expectTable("positions fills --fees fee --opening named.json --save next.json", want)
	p.expectTable("positions fills --fees fee --opening next.json", want)
	p.expectFailure("positions fills --opening named.json", "--fees")
}

// A file knows the stream's lineage, its names, and the time of its statement.
func TestFrozenPositionsKnowTheirBasis(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, frozenPositions)
	const positions = "positions --fees fee --opening "
	p.expectFailure(positions+"fees.json fills", "side")
	p.run("alter fills" + statedSides)
	p.run("alter earlier" + statedSides)
	if text := p.warnings(positions + "fees.json fills"); text != "" {
		t.Errorf("the same lineage and names give the warnings %s", text)
	}

	// The restored copy gets records with the same bytes, but the code of alice stands for bob.
	p.pipe(feeColumns+strings.ReplaceAll(savedFills, "alice", "bob"), "append earlier --learn account,sym", 0)
	p.expectFailure(positions+"fees.json earlier", "rewound")

	p.pipe(feeColumns+"2026-10-12T15:00:00Z,carol,ZINC,buy,100,10,3\n", "append fills --learn account,sym", 0)
	p.expectFailure(positions+"named.json fills", "statement")
}

// In partition 0 of set, alice has bought 7 for 10, and bob 2 for 11. Partition 1 has the bust of his fill. Unless the
// file says that it includes that bust, the bust is taken for a new one of a saved fill.
func TestFrozenPositionsOfAPartition(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, frozenPositions)
	p.pipe("ts,day,kind,exec,order,account,sym,side,px,qty\n"+
		"2026-10-14T15:00:00Z,20261014,execute,E3,O3,alice,ACME,sell,12,3\n", "append set --defaults", 0)
	const line = "positions set@0 --opening partition.json"
	p.expectTable(line, "account,sym,quantity,cost,realised\nalice,ACME,4,40,6\n")
	if text := p.warnings(line); text != "" {
		t.Errorf("%s warns: %s", line, text)
	}
}

// Tuesday ended with 6 ACME at 9, 7 at 10 and 1 at 11. Wednesday's sale of 8 at 13 was stored before Tuesday's last
// fill, so only the end that an opening records keeps the two days apart.
func TestFrozenPositionsOfADay(t *testing.T) {
	longtest.Sequential(t)
	p := unpack(t, "6968b905-days")
	for _, opening := range []string{"tuesday.json", "tuesday.csv"} {
		p.expectTable("positions executions --day 2026-10-14 --opening "+opening,
			"account,sym,quantity,cost,realised,trades\nalice,ACME,6,61,30,1\n")
	}
}

// The first log was imported with --map fee=12+137:4, and has fees of 1.75. The second has 0.02 for each of 40 shares,
// and 0.1.
func TestFrozenFeeMapping(t *testing.T) {
	longtest.Sequential(t)
	p := unpack(t, "6968b905-fees")
	p.run("import executions second.fix --preset fix")
	p.expectTable("dump executions", "exec,fee\nE1,1.75\nE2,0.9\n")
}

// Tuesday was saved with days that begin at 17:00 in New York. It has 7 ACME at 10 and 2 at 11. The sale of 8 at 13 is
// Wednesday's only by that calendar.
func TestFrozenPositionsWithAZone(t *testing.T) {
	longtest.Sequential(t)
	p := unpack(t, "1c7f03e6-zones")
	p.run("alter fills" + statedSides)
	p.expectTable("positions fills --day 2026-10-14 --opening tuesday.json",
		"account,sym,quantity,cost,realised,trades\nalice,ACME,1,11,23,1\n")
}
