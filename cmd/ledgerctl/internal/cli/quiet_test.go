package cli

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

// correctedStream has the orders of two accounts. Only a fill of north is corrected.
func correctedStream(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, "create s --shape execution --capacity 64 --durability os")
	appendText(t, "s --learn account,sym", `ts,day,kind,exec,ref,flags,order,account,sym,side,px,qty
		2026-10-12T14:30:00Z,20261012,new,E1,,0,O1,north,ACME,buy,10,100
		2026-10-12T14:30:01Z,20261012,execute,E2,,0,O1,north,ACME,buy,10,100
		2026-10-12T14:35:00Z,20261012,new,E3,,0,O2,south,BOLT,buy,20,200
		2026-10-12T14:35:01Z,20261012,execute,E4,,0,O2,south,BOLT,buy,20,50
		2026-10-12T14:36:00Z,20261012,cancel,E5,,0,O2,south,BOLT,buy,20,200
		2026-10-12T15:00:00Z,20261012,execute,E6,E2,256,O1,north,ACME,buy,9.9,100
		2026-10-13T14:35:00Z,20261013,new,E7,,0,O3,south,BOLT,sell,21,20
		2026-10-13T14:35:01Z,20261013,execute,E8,,0,O3,south,BOLT,sell,21,20`)
}

func TestRightAnswersAreQuiet(t *testing.T) {
	correctedStream(t)
	for line := range strings.Lines(`dump s --where account=="south"
		dump s --where kind=="new"
		dump s --where order=="O2"
		dump s --since 2026-10-13
		dump s --limit 1
		dump s --amendments apply
		tail s --where sym=="BOLT"
		query s --where kind=="cancel"
		query s --where account=="south"
		query s --since 2026-10-13
		query s -s min(ts),max(ts),distinct(order)
		query s -s sum(if(kind=="cancel",qty,0))
		query s -s sum(px*if(kind=="execute",qty,0)) --amendments apply
		query s -s sum(qty) --where exec=="E4"
		query s -s max(px) --where kind=="execute" --by account --having max(px)>15
		latest s --by account --where account=="south"
		latest s --by session
		latest s --by order --columns px --where account=="south"
		candles s --every 1h --by sym
		bars s --ticks 1 --by sym
		levels s --by sym
		positions s
		positions s --day 2026-10-13
		positions s --where order=="O2"
		positions s --where sym=="BOLT" --since 2026-10-12T14:32:00Z
		positions s --where account=="south" --from 2
		orders s
		orders s --open
		orders s --where account=="south"
		lifecycle s O1`) {
		if _, notes := succeeds(t, line); notes != "" {
			t.Errorf("%s: %s", strings.TrimSpace(line), notes)
		}
	}
}

func TestNotesOfStoredRecordsAndCounts(t *testing.T) {
	correctedStream(t)
	const stored = "busts or corrections"
	for line, want := range map[string]string{
		`dump s`:                    stored,
		`dump s --limit 20`:         stored,
		`dump s --where exec=="E6"`: stored,
		`positions s --stats`:       ": 1 applied",
		`positions s --stats --where account=="south"`: ": 0 applied",
		`orders s --stats --where account=="north"`:    ": 1 applied",
		`orders s --stats --where account=="south"`:    ": 0 applied",
	} {
		notesThat(t, line, want)
	}
}

func TestQueriesTakeTheNetFills(t *testing.T) {
	correctedStream(t)
	for line, want := range map[string]string{
		`query s --where kind=="execute"`:              "3",
		`query s -s min(px) --where exec=="E2"`:        "9.90000000",
		`query s -s sum(if(kind=="execute",qty,0))`:    "170.00000000",
		`query s -s sum(qty) --where account=="south"`: "70.00000000",
		`query s -s sum(qty) --where kind=="new"`:      "320.00000000",
	} {
		prints(t, line, want)
		isQuiet(t, line)
	}
	hasRows(t, `latest s --by order --where order=="O1"`, "exec px", "E2 9.9")
	hasRows(t, `latest s --by order --where order=="O1" --amendments ignore`, "exec px", "E6 9.9")
	succeeds(t, "alter s --drop kind")
	isMisuse(t, "latest s --by order", "kind, which was retired")
}

func TestFillsAfterAnOpeningAreCarriedIn(t *testing.T) {
	correctedStream(t)
	succeeds(t, `positions s --where sym=="BOLT" --to 2 --save early.json`)
	succeeds(t, `positions s --where sym=="BOLT" --to 6 --save late.json`)
	const period = `positions s --where sym=="BOLT" --since 2026-10-13 --opening `
	for _, opening := range []string{"early.json", "late.json"} {
		hasRows(t, period+opening, "quantity realised", "30 20")
	}
}

func TestDoubtsConcernTheListedOrders(t *testing.T) {
	correctedStream(t)
	appendText(t, "s", `ts,day,kind,exec,ref,flags,order,account,sym,side,px,qty
		2026-10-13T15:00:00Z,20261013,execute,E9,E0,512,O1,north,ACME,buy,10,5`)
	withholds(t, `orders s --where account=="north"`, "finds no trade")
	if _, notes := succeeds(t, `orders s --where account=="south"`); notes != "" {
		t.Error(notes)
	}
}

// The note must be there exactly if an amendment is among the records. A query counts the net ones.
func TestNotesOfRandomAmendments(t *testing.T) {
	t.Chdir(t.TempDir())
	random := rand.New(rand.NewPCG(1, 2))
	rows := "ts,kind,exec,ref,flags,order,account,sym,px,qty"
	for i := range 60 {
		kind, ref, flags, order := []string{"new", "execute"}[i%2], "", 0, i/2
		if i > 20 && i%8 == 1 {
			order = random.IntN(10)
			ref, flags = fmt.Sprint("E", 2*order+1), 256<<random.IntN(2)
		}
		rows += fmt.Sprintf(" %d,%s,E%d,%s,%d,O%d,%d,%d,%d,%d", i+1, kind, i, ref, flags, order, 1+random.IntN(9),
			1+order%7, 1+random.IntN(20), 1+random.IntN(5))
	}
	for name, flags := range map[string]string{"plain": "", "set": " --partitions 3 --key account"} {
		succeeds(t, "create "+name+" --shape execution --capacity 16 --durability os"+flags)
		appendText(t, name, rows)
		noted := 0
		const rounds = 60
		for range rounds {
			n := 1 + random.IntN(20)
			where := []string{"account==%d", "sym==%d", "px==%d", `order=="O%d"`, `exec=="E%d"`, "ts<%ds"}[random.IntN(6)]
			line := "dump " + name + " --where " + fmt.Sprintf(where, n)
			stored, notes := succeeds(t, line)
			net, _ := succeeds(t, line+" --amendments apply")
			hasRows(t, strings.Replace(line, "dump", "query", 1), "count", fmt.Sprint(strings.Count(net, "\n")-1))
			hasAmendment := strings.Contains(stored, ",256,") || strings.Contains(stored, ",512,")
			if hasAmendment != (notes != "") {
				t.Errorf("%s: notes %q\nstored: %s\nnet: %s", line, notes, stored, net)
			} else if hasAmendment {
				noted++
			}
		}
		if noted == 0 || noted == rounds {
			t.Errorf("%s: %d of %d reads have a note", name, noted, rounds)
		}
	}
}
