package cli

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func TestAFilterOfOrdersMeansTheRow(t *testing.T) {
	type row struct {
		status                   string
		order, qty, filled, open int
	}
	filters := map[string]func(r row) bool{
		"status==open":                    func(r row) bool { return r.open > 0 },
		"status!=open":                    func(r row) bool { return r.open == 0 },
		"status==partial":                 func(r row) bool { return r.status == "partial" },
		`status=="filled"`:                func(r row) bool { return r.status == "filled" },
		"status==canceled&&filled>0":      func(r row) bool { return r.status == "cancelled" && r.filled > 0 },
		"filled==0":                       func(r row) bool { return r.filled == 0 },
		"open>=50&&status==open":          func(r row) bool { return r.open >= 50 },
		"filled*2<qty":                    func(r row) bool { return r.filled*2 < r.qty },
		"status==expired||qty>100":        func(r row) bool { return r.status == "expired" || r.qty > 100 },
		"!(status==filled||open>20)":      func(r row) bool { return r.status != "filled" && r.open <= 20 },
		"status==filled||seq==0":          func(r row) bool { return r.status == "filled" || r.order == 1 },
		"!(status==filled||seq==0)&&px>0": func(r row) bool { return r.status != "filled" && r.order != 1 },
	}
	eachForm(t, func(t *testing.T, _ *rand.Rand, store reportForm, histories [][]legalReport) {
		store(t, "s", true, slices.Concat(histories...))
		for filter, holds := range filters {
			var want []string
			for _, history := range histories {
				var r row
				text := history[len(history)-1].row()
				if _, err := fmt.Sscan(text, &r.order, &r.status, &r.qty, &r.filled, &r.open); err != nil {
					t.Fatal(err)
				}
				if holds(r) {
					want = append(want, text)
				}
			}
			got := picked(t, "orders s --where "+filter, "order status qty filled open")
			slices.Sort(got)
			if slices.Sort(want); !slices.Equal(got, want) || want == nil {
				t.Errorf("%s: got %q\nwant %q", filter, got, want)
			}
		}
		failsWith(t, "orders s --where status==finished", "finished")
	})
}

const stateFields = "create s --capacity 64 --durability os --field order_id:u64 --field side:u8 --field price:i64 " +
	"--values side:{0=buy,1=sell} "

// appendInTurn is appendText for rows without a time. Each is later than the one before.
func appendInTurn(t *testing.T, streamAndFlags, text string) {
	t.Helper()
	rows := strings.Fields(text)
	rows[0] = "ts," + rows[0]
	for i := 1; i < len(rows); i++ {
		rows[i] = fmt.Sprintf("2026-10-12T09:00:%02dZ,%s", i, rows[i])
	}
	appendText(t, streamAndFlags, strings.Join(rows, " "))
}

func TestFiltersWithTheNamesAndValuesOfAStream(t *testing.T) {
	for kind, learn := range map[string]string{"u8": " --learn status", "char16": ""} {
		t.Chdir(t.TempDir())
		succeeds(t, stateFields+"--field qty:i64 --field cum_qty:i64 --field leaves_qty:i64 --holds orders "+
			"--field status:"+kind)
		appendInTurn(t, "s"+learn, `order_id,qty,cum_qty,leaves_qty,status 1,9,0,9,NEW 2,9,0,9,NEW 3,9,0,9,NEW
			2,9,4,5,PARTIALLY_FILLED 3,9,4,5,PARTIALLY_FILLED 3,9,9,0,FILLED`)
		for filter, want := range map[string]string{
			`status=="NEW"`: "1", `status!="NEW"`: "2 3", `status=="PARTIALLY_FILLED"`: "2", `status=="FILLED"`: "3",
			"status==new": "1 2", "cum_qty==0": "1", "cum_qty==4": "2", "leaves_qty>0": "1 2", "open==5": "2",
		} {
			hasRows(t, "orders s --where "+filter, "order", strings.Fields(want)...)
		}
	}
}

func TestPositionsRefuseStatesWithAFilledQuantity(t *testing.T) {
	for _, name := range []string{"filled_qty", "executed_qty", "cum_qty"} {
		t.Chdir(t.TempDir())
		succeeds(t, stateFields+"--field qty:i64 --field "+name+":i64")
		appendInTurn(t, "s", "order_id,price,qty,"+name+" 7,10,100,0 7,10,100,40 7,10,100,40")
		failsWith(t, "positions s", "in the column filled")
		hasRows(t, "orders s", "qty filled open", "100 40 60")
	}
}

func TestPositionsTakeFillsBesideAFilledQuantity(t *testing.T) {
	for _, c := range []struct{ name, field, records string }{
		{"the total after each fill", "filled_qty:i64", "7,10,50,50 7,10,50,100"},
		{"the total before each fill", "filled_qty:i64", "7,10,20,0 7,10,20,20 8,10,20,0 8,10,20,20 8,10,20,40"},
		{"a missing total", "cum_qty:i64", "7,10,40,0 7,10,60,60"},
		{"each fill in lots", "executed_qty:i64", "7,10,20,2 7,10,20,2 8,10,20,2 8,10,40,4"},
		{"a mark on the last fill", "filled:u8", "7,10,50,0 7,10,50,1"},
		{"fills without an order", "filled_qty:i64", "0,10,50,0 0,10,50,50"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			succeeds(t, stateFields+"--field qty:i64 --field "+c.field)
			name, _, _ := strings.Cut(c.field, ":")
			appendInTurn(t, "s", "order_id,price,qty,"+name+" "+c.records)
			if !strings.Contains(t.Name(), "total_after") { // only those totals prove that the records are fills
				failsWith(t, "positions s", "--holds fills")
				succeeds(t, "alter s --holds fills")
			}
			hasRows(t, "positions s", "quantity", "100")
		})
	}
}

func TestAFileOfStatesMayHaveNewWords(t *testing.T) {
	t.Chdir(t.TempDir())
	file := "ts,order_id,symbol,side,price,qty,filled_qty,status\n"
	for i, state := range []string{"1,A,buy,10,9,0,new", "1,A,buy,10,9,4,partially_filled", "2,A,buy,10,9,0,held",
		"3,A,buy,10,9,0,archived"} {
		file += fmt.Sprintf("2026-10-12T14:30:0%dZ,%s\n", i, state)
	}
	writeInput(t, "states.csv", file)
	succeeds(t, "import s states.csv")
	hasRows(t, "orders s", "status filled", "partial 4", "unknown 0", "unknown 0")
}

func TestNewWordsForAStatus(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, stateFields+"--field qty:i64 --field cum_qty:i64 --field status:u8")
	appendInTurn(t, "s --learn status", `order_id,qty,cum_qty,status 1,9,0,NEW 1,9,4,PARTIALLY_FILLED 2,9,0,NEW 2,9,0,HELD
		3,9,9,SETTLED 4,9,0,CANCELED 4,9,0,ARCHIVED`)
	hasRows(t, "orders s --open", "order open", "1 5", "2 -", "4 -")
	hasRows(t, "orders s", "status", "partial", "unknown", "filled", "unknown")
	notesThat(t, "orders s --open --partial", "ARCHIVED=WORD,HELD=WORD,SETTLED=WORD}")
	succeeds(t, "alter s --values status:{NEW=open,PARTIALLY_FILLED=open,CANCELED=cancelled}")
	notesThat(t, "orders s --open --partial", "ARCHIVED=WORD,HELD=WORD,SETTLED=WORD}")
}

func TestAStatusWithoutAWordAfterAnEndIsADoubt(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, stateFields+"--field qty:i64 --field cum_qty:i64 --field status:u8")
	appendInTurn(t, "s --learn status", "order_id,qty,cum_qty,status 1,9,0,NEW 1,9,0,CANCELED 1,9,0,LIVING")
	hasRows(t, "orders s", "status note", "unknown later report overruled")
	notesThat(t, "orders s --open --partial", "LIVING=WORD}")
}

func TestStatesWithOnlyTheRest(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, stateFields+"--field leaves:i64:1")
	appendInTurn(t, "s", "order_id,leaves 1,9 2,9 1,4.5 2,0")
	hasRows(t, "orders s --open", "order qty open", "1 - 4.5")
	hasRows(t, "orders s --where open==0", "order", "2")
}

func TestStatesWithTheirFillsAnswerBothQueries(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, "create s --capacity 64 --durability os --field order:u64 --field sym:u8 --field side:u8 "+
		"--values side:{0=buy,1=sell} "+
		"--field status:u8 --field order_qty:i64 --field cum_qty:i64 --field last_px:i64 --field last_qty:i64 "+
		"--values side:{0=buy,1=sell}")
	const header = "order,sym,side,status,order_qty,cum_qty,last_px,last_qty "
	appendInTurn(t, "s --learn sym,status", header+`1,A,0,new,100,0,0,0 1,A,0,partial,100,30,10,30
		1,A,0,partial,100,40,12,10 2,A,1,new,5,0,0,0 2,A,1,filled,5,5,11,5 3,A,1,new,7,0,0,0 3,A,1,cancelled,7,0,0,0`)
	hasRows(t, "orders s", "status filled open", "partial 40 60", "filled 5 0", "cancelled 0 0")
	hasRows(t, "positions s", "quantity trades", "35 3")
	hasRows(t, "candles s --every 24h", "low volume", "10 45")
	for _, command := range []string{"orders s", "orders s --open", "positions s"} {
		if _, notes := succeeds(t, command); notes != "" {
			t.Errorf("%s: %s", command, notes)
		}
	}
	appendInTurn(t, "s", header+"1,A,0,cancelled,100,40,12,10") // it repeats the last fill
	hasRows(t, "positions s", "quantity trades", "35 3")
}
