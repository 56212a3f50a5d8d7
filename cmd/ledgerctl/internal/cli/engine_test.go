package cli

import (
	"encoding/csv"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// After every hundred requests, the queries must give the state of the engine itself, without a note.
func TestQueriesEqualTheEngine(t *testing.T) {
	for seed := range longtest.Pick(1, 6, 60) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Chdir(t.TempDir())
			e := &modelEngine{rng: rand.New(rand.NewPCG(uint64(seed), 0)), idFormat: "order-of-the-day-%d",
				selfTrades: []string{"resting", "incoming", "both"}[seed%3], positions: map[string]int{},
				happened: map[string]int{}}
			idKind := "char24"
			if seed%6 >= 4 {
				e.idFormat, idKind = "%d", "u64"
			}
			createEngineStreams(t, idKind)
			for round := range longtest.Pick(3, 8, 20) {
				for range 100 {
					e.step()
				}
				storeEngineJournals(t, e)
				compareWithEngine(t, e, round > 0)
			}
			for _, what := range []string{"TRADE", "REFUSED", "EXPIRED", "KILLED"} {
				if e.happened[what] == 0 {
					t.Errorf("the engine has written no %s", what)
				}
			}
		})
	}
}

func createEngineStreams(t *testing.T, idKind string) {
	const common = " --capacity 256 --durability os --field instrument:u32 --field side:u32 --field price:i64 " +
		"--field quantity:i64 --field order_id:"
	for name, kinds := range map[string]string{"requests": "", "events": ",TRADE=execute,CUT=reduce,REFUSED=reject"} {
		succeeds(t, "create "+name+common+idKind+" --field action:u32 --field validity:u32 --field participant:u32 "+
			"--role kind=action,tif=validity,account=participant --values side:{BUY=buy,SELL=sell} "+
			"--values action:{PLACE=limit,AMEND=replace,PULL=cancel"+kinds+"} "+
			"--values validity:{GTC=gtc,GTD=gtd,IOC=ioc,FOK=fok,MAKER=post-only}")
	}
	succeeds(t, "create outputs"+common+idKind+" --field what:u32 --field taker_acct:u32 --field maker_acct:u32 "+
		"--field taker_order_id:"+idKind+" --field maker_order_id:"+idKind+" --role kind=what "+
		"--values side:{BUY=buy,SELL=sell} "+
		"--values what:{TRADE=execute,REFUSED=reject,EXPIRED=expire,KILLED=cancel,CUT=reduce}")
}

func storeEngineJournals(t *testing.T, e *modelEngine) {
	const learned = " --learn instrument,side,action,validity,participant"
	appendText(t, "requests"+learned, modelRequests+" "+strings.Join(e.requests, " "))
	appendText(t, "events"+learned, modelRequests+" "+strings.Join(e.events, " "))
	appendText(t, "outputs --learn instrument,side,what,taker_acct,maker_acct",
		modelOutputs+" "+strings.Join(e.outputs, " "))
	e.requests, e.events, e.outputs = nil, nil, nil
}

func compareWithEngine(t *testing.T, e *modelEngine, hasOpening bool) {
	t.Helper()
	expect := func(line string, got, want []string) {
		t.Helper()
		if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
			t.Fatalf("after %d requests, %s:\n got %q\nwant %q", e.now, line, got, slices.Sorted(slices.Values(want)))
		}
	}
	opening := ""
	if hasOpening {
		opening = " --opening orders.json"
	}
	const bob = ` --where account=="bob"`
	for line, account := range map[string]string{"requests outputs": "", "requests outputs" + bob + opening: "bob",
		"events": "", "events" + bob: "bob"} {
		expect("book "+line, printedLevels(t, "book --levels 0 "+line), e.levels(account))
	}
	ofBolt := slices.DeleteFunc(e.levels(""), func(level string) bool { return !strings.HasPrefix(level, "BOLT") })
	const bolt = `book --levels 0 events --where sym=="BOLT"`
	expect(bolt, printedLevels(t, bolt), ofBolt)
	for _, line := range []string{"requests outputs", "events", "requests outputs --save orders.json" + opening} {
		line = "orders --open " + line
		expect(line, cellsWithoutNotes(t, line, "order account sym side px filled open"), e.openOrders())
	}
	expect("positions", cellsWithoutNotes(t, "positions outputs", "account sym quantity"), e.holdings())
}

// cellsWithoutNotes returns some cells of each row, with blanks between them. The command must give no note at all.
func cellsWithoutNotes(t *testing.T, line, columns string) (rows []string) {
	t.Helper()
	out, notes := succeeds(t, line)
	table, err := csv.NewReader(strings.NewReader(out)).ReadAll()
	if err != nil || notes != "" {
		t.Fatalf("%s: %v: %s", line, err, notes)
	}
	for _, row := range table[1:] {
		if at := slices.Index(table[0], "note"); at >= 0 && row[at] != "" {
			t.Fatalf("%s: a row has a note: %q", line, row)
		}
		var cells []string
		for name := range strings.FieldsSeq(columns) {
			cells = append(cells, row[slices.Index(table[0], name)])
		}
		rows = append(rows, strings.Join(cells, " "))
	}
	return rows
}

// printedLevels returns the levels of a book in the form of modelEngine.levels.
func printedLevels(t *testing.T, line string) (levels []string) {
	t.Helper()
	for _, row := range cellsWithoutNotes(t, line, "sym bid_px bid_qty bid_orders ask_px ask_qty ask_orders") {
		cells := strings.Split(row, " ")
		for side, level := range map[string][]string{"BUY": cells[1:4], "SELL": cells[4:]} {
			if level[0] != "" {
				levels = append(levels, cells[0]+" "+side+" "+strings.Join(level, " "))
			}
		}
	}
	return levels
}
