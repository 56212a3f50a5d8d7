package cli

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"
)

const (
	createReports = "create s --capacity 1024 --durability os --field order_id:char8 --field side:u8 --field status:u8 " +
		"--values side:{0=buy,1=sell} " +
		"--field order_px:i64 --field order_qty:i64 --field cum_qty:i64 --values side:{0=buy,1=sell} --holds orders"
	withLastFills = " --field last_px:i64 --field last_qty:i64"
)

// storeReports appends reports of the form "hour,order,side,status,price,quantity,total", perhaps with the price and
// the quantity of a fill. Hours count from a Monday's midnight, and each report is a second later than the one before.
func storeReports(t *testing.T, reports string) {
	t.Helper()
	rows := strings.Fields(reports)
	text := "ts,order_id,side,status,order_px,order_qty,cum_qty"
	if strings.Count(rows[0], ",") > strings.Count(text, ",") {
		text += ",last_px,last_qty"
	}
	for i, row := range rows {
		hour, rest, _ := strings.Cut(row, ",")
		since, err := time.ParseDuration(fmt.Sprintf("%sh%ds", hour, i))
		if err != nil {
			t.Fatal(err)
		}
		text += "\n" + time.Date(2026, 10, 12, 0, 0, 0, 0, time.UTC).Add(since).Format(time.RFC3339) + "," + rest
	}
	writeInput(t, "a.csv", text+"\n")
	succeeds(t, "append s a.csv --learn status")
}

func TestLowerTotalsInStates(t *testing.T) {
	const entry, partial = "9,A,buy,NEW,10,100,0 ", "9,A,buy,PARTIAL,10,100,70 "
	const filled = "9,A,buy,FILLED,10,100,100 "
	for name, c := range map[string]struct{ reports, want string }{
		"late or busted": {entry + partial + entry, "unknown - - later report overruled"},
		"bust before the end": {entry + partial + "9,A,buy,PARTIAL,10,100,20 9,A,buy,CANCELED,10,100,20",
			"cancelled 20 0 -"},
		"bust of the whole order": {entry + filled + "9,A,buy,CANCELED,10,100,0", "cancelled 0 0 -"},
		"bust and replacement": {entry + filled + "9,A,buy,PARTIAL,10,100,30 9,A,buy,PARTIAL,11,200,30",
			"partial 30 170 -"},
		"end without a total": {entry + partial + "9,A,buy,CANCELED,10,100,0 9,A,buy,CANCELED,10,100,0",
			"cancelled 70 0 -"},
		"rejected request":  {entry + filled + "9,A,buy,REJECTED,10,100,0", "filled 100 0 later report overruled"},
		"restart":           {entry + partial + "9,A,buy,NEW,11,30,0 9,A,buy,PARTIAL,11,30,20", "partial 90 10 -"},
		"restart with more": {entry + partial + "9,A,buy,NEW,11,50,0 9,A,buy,FILLED,11,50,50", "filled 120 0 -"},
		"restart in doubt": {entry + partial + "9,A,buy,NEW,11,200,0 9,A,buy,PARTIAL,11,200,80",
			"unknown - - later report overruled"},
		"pending cancellation":  {entry + partial + "9,A,buy,PENDING_CANCEL,10,100,70", "partial 70 30 -"},
		"pending after the end": {entry + "9,A,buy,CANCELED,10,100,0 9,A,buy,PENDING_CANCEL,10,100,0", "cancelled 0 0 -"},
		"next day":              {entry + filled + "33,A,buy,NEW,10,100,0", "filled 100 0 -|open 0 100 -"},
		"next day, rejected":    {entry + filled + "33,A,buy,REJECTED,11,100,0", "filled 100 0 -|rejected 0 0 -"},
		"renewal":               {entry + "9,A,buy,EXPIRED,10,100,0 33,A,buy,NEW,10,100,0", "open 0 100 renewed"},
		"late across midnight": {"23.99,A,buy,FILLED,10,100,100 24,A,buy,NEW,10,100,0",
			"unknown - - later report overruled"},
		"restart with a fill": {entry + partial + "9,A,buy,PARTIAL,10,100,0 9,A,buy,FILLED,10,100,100",
			"filled - 0 later report overruled"},
		"late or renewed": {"9,A,buy,CANCELED,10,100,0 " + entry, "unknown 0 - renewed"},
		"late or another order": {filled + "9,A,buy,NEW,11,50,0",
			"unknown 100 - same ID as another order|unknown 0 - same ID as another order"},
		"repeated replacement": {entry + "9,A,buy,NEW,11,50,0 9,A,buy,CANCELED,12,70,5 9,A,buy,NEW,11,50,0",
			"cancelled 5 0 later report overruled"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			succeeds(t, createReports)
			storeReports(t, c.reports)
			hasRows(t, "orders s", "status filled open note", strings.Split(c.want, "|")...)
		})
	}
}

func TestStatesWithOnePlaceholderAreSeveralOrders(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, stateFields+"--field client:u8 --field qty:i64 --field cum_qty:i64 --field status:u8")
	appendInTurn(t, "s --learn status", "order_id,client,qty,cum_qty,status 9,1,5,0,REJECTED 9,2,5,0,REJECTED "+
		"9,1,5,0,REJECTED 9,3,5,0,NEW 9,3,5,5,FILLED 9,4,5,0,REJECTED")
	hasRows(t, "orders s", "client status", "1 rejected", "2 rejected", "3 filled")
}

func TestMissingAmountsOfOrdersAreWarnedOf(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, stateFields+"--field amount:i64 --field cum_qty:i64 --field last_qty:i64 --field status:u8")
	appendInTurn(t, "s --learn status", "order_id,amount,cum_qty,last_qty,status 1,100,0,0,NEW 1,100,60,60,PARTIAL")
	hasRows(t, "orders s --open", "qty filled open", "- 60 -")
	notesThat(t, "orders s", "--role order_quantity=FIELD")
	succeeds(t, "alter s --role order_quantity=amount")
	hasRows(t, "orders s --open", "qty filled open", "100 60 40")

	t.Chdir(t.TempDir())
	succeeds(t, stateFields+"--field qty:i64 --field rest:i64 --field status:u8")
	appendInTurn(t, "s --learn status", "order_id,qty,rest,status 1,100,40,OPEN")
	failsWith(t, "orders s", "--role leaves=FIELD")
	succeeds(t, "alter s --role leaves=rest")
	hasRows(t, "orders s --open", "qty filled open", "100 60 40")
}

func TestPositionsNameTheOrdersThatDisagree(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, createReports+withLastFills)
	storeReports(t, "9,A,buy,NEW,10,100,0,0,0 9,A,buy,FILLED,10,100,100,10,40 9,B,buy,FILLED,10,5,5,10,5 "+
		"9,B,buy,FILLED,10,5,5,11,5 9,C,buy,NEW,10,7,0,10,-7 9,D,sell,FILLED,10,3,3,10,-3")
	hasRows(t, "positions s --partial", "quantity", "-")
	hasRows(t, "orders s --partial", "note", "some fills missing", "more fills than reported", "-", "-")
	withholds(t, "positions s", "some fills missing in order A; more fills than reported in order B; "+
		"bust without its fill in order C")
	hasRows(t, `positions s --partial --where order_id=="A"`, "quantity", "-")
	wantNote(t, "positions s --where side==sell", "")
}

func TestEqualFillsOfTwoSymbolsAreNoRepeat(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, "create s --capacity 1024 --durability os --field order_id:char8 --field sym:u32 --field side:u8 "+
		"--values side:{0=buy,1=sell} "+
		"--field order_qty:i64 --field cum_qty:i64 --holds orders"+withLastFills)
	const header = "order_id,sym,side,order_qty,cum_qty,last_px,last_qty "
	appendInTurn(t, "s", header+"A,1,0,9,5,10,5 A,2,0,9,5,10,5 B,0,0,7,0,0,0")
	hasRows(t, "positions s --partial", "sym quantity", "1 -", "2 5") // B makes the symbol no part of an ID
	appendInTurn(t, "s", header+"A,1,0,9,0,10,-5")
	hasRows(t, "positions s --partial --where sym==2", "sym quantity", "2 5")
}

func TestRepeatThatMayBeAnotherOrderIsInDoubt(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, createReports+withLastFills)
	storeReports(t, "9,A,buy,FILLED,10,5,5,10,5 10,A,buy,FILLED,10,5,5,10,5")
	wantNote(t, "positions s", "")
	storeReports(t, "33,A,buy,FILLED,10,5,5,10,5")
	withholds(t, "positions s", "repeat or reused ID in order A")

	t.Chdir(t.TempDir())
	succeeds(t, strings.Replace(createReports, "char8", "u64", 1)+withLastFills)
	storeReports(t, "9,0,buy,FILLED,10,5,5,10,5 9,0,buy,FILLED,10,5,5,10,5")
	withholds(t, "positions s", "repeat or reused ID in order 0")
}

func TestNegativeOrderQuantitiesKeepTheCheckOfFills(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, createReports+withLastFills)
	storeReports(t, "9,A,buy,PARTIAL,10,100,60,10,60 9,A,buy,PARTIAL,10,100,60,10,60 9,B,sell,NEW,10,-9,0,0,0 "+
		"9,B,sell,PARTIAL,10,-9,-4,10,-4 9,B,sell,PARTIAL,10,-9,-4,10,-4 9,B,sell,FILLED,10,-9,-9,10,-5")
	hasRows(t, "positions s", "bought sold", "60 9")
	wantNote(t, "positions s", "")
}

func TestCandlesAndBarsDoubtNegativeFills(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, createReports+withLastFills)
	storeReports(t, "9,A,buy,PARTIAL,10,9,4,10,4 9,A,buy,NEW,10,9,0,10,-4")
	wantNote(t, "bars s --ticks 1", "")
	wantNote(t, "candles s --every 1d", "")
	storeReports(t, "9,B,sell,FILLED,10,3,3,10,-3")
	isIncomplete(t, "bars s --ticks 1", "negative last_qty")
	isIncomplete(t, "candles s --every 1d --where side==sell", "negative last_qty")
}

func TestBustInReportsVoidsItsFill(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, createReports+withLastFills)
	storeReports(t, "9,A,buy,PARTIAL,20,100,30,10,30 9,A,buy,FILLED,20,100,100,12,70")
	succeeds(t, "positions s --day 2026-10-12 --save monday.json")
	storeReports(t, "33,A,buy,PARTIAL,20,100,30,12,-70 33,A,buy,PARTIAL,20,100,25,10,-5")
	for _, flags := range []string{"", " --opening monday.json", " --opening monday.json --day 2026-10-13"} {
		hasRows(t, "positions s"+flags, "quantity cost realised", "25 250 0")
	}
	hasRows(t, "positions s --to 2", "quantity", "100")
	hasRows(t, "candles s --every 24h", "high volume", "10 25")
	hasRows(t, "bars s --ticks 5", "high volume", "10 25")
	hasRows(t, "orders s --open", "filled open note", "25 75 -")
	wantNote(t, "positions s", "")
	wantNote(t, "candles s --every 24h", "")
}

// A modelOrder writes the reports of an order, and keeps the truth.
type modelOrder struct {
	hour, px, qty, base int
	fills               [][2]int // the price and the quantity of those that count
	reports             []string
}

func (o *modelOrder) totals() (filled, cost int) {
	for _, fill := range o.fills {
		filled, cost = filled+fill[1], cost+fill[0]*fill[1]
	}
	return filled, cost
}

func (o *modelOrder) report(id, status string, px, qty int) {
	filled, _ := o.totals()
	o.reports = append(o.reports, fmt.Sprintf("%d,%s,buy,%s,%d,%d,%d,%d,%d", o.hour, id, status, o.px, o.qty-o.base,
		filled-o.base, px, qty))
}

// Orders have busts or restart their totals, use their IDs again each day, and repeat the reports of fills.
func TestPositionsOfReportsAgreeWithOrders(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	var reports, want []string
	quantity, cost := 0, 0
	for n := range 300 {
		id, o := fmt.Sprint("A", n%100), modelOrder{hour: 9 + n/100*24, px: 1000 + 10*n, qty: 1000}
		o.report(id, "NEW", 0, 0)
		for step := range rng.IntN(7) {
			filled, _ := o.totals()
			switch choice := rng.IntN(4); {
			case choice == 0 && n%2 == 0 && filled > 0:
				at := rng.IntN(len(o.fills))
				busted := o.fills[at]
				o.fills = append(o.fills[:at], o.fills[at+1:]...)
				o.report(id, "OPEN", busted[0], -busted[1])
			case choice == 0 && filled > 0:
				o.base, o.px = filled, o.px+1
				o.report(id, "PARTIAL", 0, 0)
			default:
				o.fills = append(o.fills, [2]int{10 + step%2, 50})
				o.report(id, "PARTIAL", 10+step%2, 50)
			}
			if rng.IntN(3) == 0 {
				o.reports = append(o.reports, o.reports[len(o.reports)-1])
			}
		}
		o.report(id, "EXPIRED", 0, 0)
		filled, paid := o.totals()
		quantity, cost = quantity+filled, cost+paid
		reports, want = append(reports, o.reports...), append(want, fmt.Sprint(id, " ", filled, " -"))
	}
	t.Chdir(t.TempDir())
	succeeds(t, createReports+withLastFills)
	storeReports(t, strings.Join(reports, " "))
	hasRows(t, "orders s", "order filled note", want...)
	hasRows(t, "positions s", "quantity cost sold", fmt.Sprint(quantity, " ", cost, " 0"))
	wantNote(t, "positions s", "")
}

// importTimedReports imports execution reports of the form "day-time,tags", for days of October 2026.
func importTimedReports(t *testing.T, reports string) {
	t.Helper()
	var log strings.Builder
	for i, report := range strings.Fields(reports) {
		at, tags, _ := strings.Cut(report, ",")
		fmt.Fprintf(&log, "8=FIX.4.4|9=0|35=8|34=%d|49=V|56=D|52=202610%s:00|60=202610%[2]s:00|17=E%[1]d|55=ACME|54=1|"+
			"44=10|%[3]s|10=000|\n", i+1, at, tags)
	}
	writeInput(t, "a.log", log.String())
	succeeds(t, "import s a.log --preset fix --skip-checks --durability os")
}

func TestTotalsAndIDsOfFIXOrders(t *testing.T) {
	const (
		entry   = "12-09:00,37=O1|11=C1|150=0|39=0|38=100|14=0|151=100"
		partial = " 12-09:01,37=O1|11=C1|150=F|39=1|38=100|32=70|31=10|14=70|151=30 "
		dated   = entry + "|59=6|432=20261013 "
		later   = " 14-09:00,37=O8|11=C8|150=F|39=2|38=5|32=5|31=10|14=5|151=0" +
			" 15-09:00,37=O9|11=C9|150=F|39=2|38=5|32=5|31=10|14=5|151=0"
		replace = "12-09:05,37=O1|11=C2|41=C1|150=5|39=0|38=100|14=0|151=100"
		restate = "13-09:05,37=O1|11=C1|150=D|39=0|38=100|14=0|151=100"
	)
	for name, c := range map[string]struct{ reports, want string }{
		"bust with the trade's time": {entry + partial + "12-09:02,37=O1|11=C1|150=F|39=2|38=100|32=30|31=10|14=100|151=0 " +
			"12-09:01,37=O1|11=C1|150=H|19=E2|39=1|38=100|32=70|31=10|14=30|151=70", "O1 partial 30 70 reopened by amendment"},
		"restart": {entry + partial + "12-09:02,37=O2|11=C2|41=C1|150=5|39=5|38=30|14=0|151=30 " +
			"12-09:03,37=O2|11=C2|150=F|39=1|38=30|32=20|31=10|14=20|151=10", "O2 partial 90 10 -"},
		"restated with a new ID": {entry + "|59=1 13-09:00,37=O7|11=C1|150=D|39=0|38=100|14=0|151=100", "O7 open 0 100 -"},
		"placeholder in rejections": {"12-09:00,37=-1|11=C1|150=8|39=8|38=100 12-09:01,37=-1|11=C2|150=8|39=8|38=100",
			"-1 rejected 0 0 -|-1 rejected 0 0 -"},
		"placeholder while pending": {"12-08:59,37=-1|11=C1|150=A|39=A|38=100 " + entry +
			" 12-09:01,37=-1|11=C2|150=A|39=A|38=100", "O1 open 0 100 -|-1 pending 0 100 -"},
		"cancelled without a total": {entry + "|59=1" + partial + "13-09:00,37=O1|11=C2|41=C1|150=4|39=4|38=100|14=0|151=0",
			"O1 cancelled 70 0 -"},
		"not extended":          {dated + later, "O1 expired 0 0 day has passed"},
		"extended by a date":    {dated + replace + "|432=20261030" + later, "O1 open 0 100 -"},
		"replaced without date": {dated + replace + later, "O1 open 0 100 may have lapsed"},
		"restated without date": {dated + restate + "|59=6" + later, "O1 open 0 100 may have lapsed"},
		"restated as endless":   {dated + restate + "|59=1" + later, "O1 open 0 100 -"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			importTimedReports(t, c.reports)
			hasRows(t, "orders s --where qty>5", "order status filled open note", strings.Split(c.want, "|")...)
		})
	}
}

func TestRestartUnderNewOrderIDOnLaterDayHasNote(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, "create s --shape execution --capacity 64 --durability os")
	var log strings.Builder
	for _, report := range []string{
		"60=20261012-09:00:00|17=E1|37=O1|11=C1|38=100|39=1|14=20|151=80|150=F|32=20|31=10",
		"60=20261013-09:00:00|17=E2|37=O3|11=C2|41=C1|38=30|39=0|14=0|151=30|150=5",
		"60=20261013-09:00:01|17=E3|37=O3|11=C2|38=30|39=2|14=30|151=0|150=F|32=30|31=10",
	} {
		log.WriteString("8=FIX.4.4|35=8|49=VENUE|56=DESK|55=ACME|54=1|44=10|" + report + "|10=000|\n")
	}
	writeInput(t, "a.log", log.String())
	succeeds(t, "import s a.log -p fix --skip-checks")
	hasRows(t, "orders s", "note", "start missing; same ID as another order")
}
