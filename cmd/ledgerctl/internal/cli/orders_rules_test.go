package cli

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/fixlog"
	"example.com/ledger/internal/testkit/longtest"
)

// A legalReport has the state of an order after one event.
type legalReport struct {
	order, step, second int
	event               byte // an ExecType
	version             int  // of the ClOrdID
	qty, filled, last   int
	isVague             bool // it lacks the account and the suffix of the symbol
}

func (r legalReport) row() string {
	status, open := "open", r.qty-r.filled
	switch {
	case r.event == '4':
		status, open = "cancelled", 0
	case r.event == 'C':
		status, open = "expired", 0
	case open == 0:
		status = "filled"
	case r.filled > 0:
		status = "partial"
	}
	return fmt.Sprint(r.order, " ", status, " ", r.qty, " ", r.filled, " ", open)
}

func (r legalReport) time() time.Time { return time.Date(2026, 10, 12, 9, 0, r.second, 0, time.UTC) }

// legalHistory returns the reports of an order. Nothing but time ranks two open states with the same filled quantity,
// so only FIX has replacements. Their ClOrdIDs rank two in a row.
func legalHistory(rng *rand.Rand, order int, replaces bool) []legalReport {
	r := legalReport{order: order, event: '0', qty: 100}
	history, inARow := []legalReport{r}, 0
	for r.filled < r.qty && r.event != '4' && r.event != 'C' && rng.IntN(6) > 0 {
		r.step++
		r.second, r.last = r.step, 0
		switch choice := rng.IntN(8); {
		case choice == 0:
			r.event = "4C"[rng.IntN(2)]
		case choice <= 2 && replaces && inARow < 2:
			r.event, r.version, r.qty = '5', r.version+1, r.filled+10*(1+rng.IntN(12))
			inARow++
		default:
			r.event, r.last, inARow = 'F', min(r.qty-r.filled, 10*(1+rng.IntN(6))), 0
			r.filled += r.last
		}
		history = append(history, r)
	}
	return history
}

func (r legalReport) asFIX(number int) string {
	cells := strings.Fields(r.row())
	status := map[string]string{"open": "0", "partial": "1", "filled": "2", "cancelled": "4", "expired": "C"}[cells[1]]
	tags := fmt.Sprintf("37=%d|11=C%[1]d.%d|", r.order, r.version)
	if r.event == '5' {
		tags += fmt.Sprintf("41=C%d.%d|", r.order, r.version-1)
	}
	if !r.isVague {
		tags += "1=north|65=B|"
	}
	body := fmt.Sprintf("35=8|49=V|56=D|34=%d|52=%s|60=%[2]s|17=E%d.%d|%s55=BRK|54=1|44=10|59=0|150=%c|39=%s|38=%d|14=%d|"+
		"151=%s|32=%d|31=10|", number+1, fixlog.Stamp(r.time()), r.order, r.step, tags, r.event, status, r.qty, r.filled,
		cells[4], r.last)
	return fixlog.Message("FIX.4.4", body) + "\n"
}

// A reportForm stores reports in a stream, which it creates if it is the first.
type reportForm func(t *testing.T, name string, isFirst bool, reports []legalReport)

func storeAsFIX(t *testing.T, name string, isFirst bool, reports []legalReport) {
	t.Helper()
	if isFirst {
		succeeds(t, "create "+name+" --shape execution --capacity 1024 --durability os")
	}
	var log strings.Builder
	for i, r := range reports {
		log.WriteString(r.asFIX(i))
	}
	writeInput(t, "a.log", log.String())
	succeeds(t, "import "+name+" a.log -p fix")
}

func storeAsStates(t *testing.T, name string, isFirst bool, reports []legalReport) {
	t.Helper()
	if isFirst {
		succeeds(t, "create "+name+" --capacity 1024 --durability os --holds orders --field order:u32 --field px:i32 "+
			"--field qty:i32 --field cum_qty:i32 --field status:u8")
	}
	rows := "ts,order,px,qty,cum_qty,status"
	for _, r := range reports {
		rows += fmt.Sprintf(" %s,%d,10,%d,%d,%s", r.time().Format(time.RFC3339), r.order, r.qty, r.filled,
			strings.Fields(r.row())[1])
	}
	appendText(t, name+" --learn status", rows)
}

// eachForm runs a test on the same kind of histories as FIX and as states. Order n has the history n-1.
func eachForm(t *testing.T, test func(t *testing.T, rng *rand.Rand, store reportForm, histories [][]legalReport)) {
	for name, store := range map[string]reportForm{"fix": storeAsFIX, "states": storeAsStates} {
		for seed := range uint64(longtest.Pick(1, 2, 100)) {
			t.Run(fmt.Sprint(name, seed), func(t *testing.T) {
				t.Chdir(t.TempDir())
				rng := rand.New(rand.NewPCG(seed, 2))
				var histories [][]legalReport
				for order := range 150 {
					histories = append(histories, legalHistory(rng, order+1, name == "fix"))
				}
				test(t, rng, store, histories)
			})
		}
	}
}

// rowsByOrder returns the rows in the form of legalReport.row, each with its note, by order.
func rowsByOrder(t *testing.T, line string) map[string][]string {
	t.Helper()
	rows := map[string][]string{}
	for _, row := range picked(t, line, "order status qty filled open note") {
		order, _, _ := strings.Cut(row, " ")
		rows[order] = append(rows[order], row)
	}
	return rows
}

func TestOrdersInAnyOrderOfReports(t *testing.T) {
	eachForm(t, func(t *testing.T, rng *rand.Rand, store reportForm, histories [][]legalReport) {
		for _, shuffled := range []string{"arrival", "times", "arrival+times"} {
			var stored [][]legalReport
			for _, history := range histories {
				reports := slices.Clone(history)
				for i, second := range rng.Perm(len(reports)) {
					if strings.Contains(shuffled, "times") {
						reports[i].second = second
					}
				}
				if strings.Contains(shuffled, "arrival") {
					reports = append(reports, reports[rng.IntN(len(reports))])
					rng.Shuffle(len(reports), func(a, b int) { reports[a], reports[b] = reports[b], reports[a] })
				}
				stored = append(stored, reports)
			}
			name := strings.ReplaceAll(shuffled, "+", "_")
			store(t, name, true, slices.Concat(stored...))
			rows := rowsByOrder(t, "orders "+name)
			for i, history := range histories {
				got, want := rows[fmt.Sprint(i+1)], history[len(history)-1].row()+" -"
				isNoted := len(got) == 1 && !strings.HasSuffix(got[0], " -") && shuffled == "arrival+times"
				if !slices.Equal(got, []string{want}) && !isNoted {
					t.Errorf("shuffled %s: got %q, want %q after %v", shuffled, got, want, stored[i])
				}
			}
			checkOpenOrders(t, "orders "+name, true)
		}
	})
}

func TestOneMoreReportUndoesNothing(t *testing.T) {
	eachForm(t, func(t *testing.T, rng *rand.Rand, store reportForm, histories [][]legalReport) {
		var further []legalReport
		for _, history := range histories {
			r := history[rng.IntN(len(history))]
			r.step, r.second = 100, rng.IntN(2*len(history))
			if r.event != '5' {
				further = append(further, r)
			}
		}
		store(t, "s", true, slices.Concat(histories...))
		store(t, "s", false, further)
		rows, overruled := rowsByOrder(t, "orders s"), 0
		for i, history := range histories {
			var status string
			var order, qty, filled, open int
			last, row := history[len(history)-1], rows[fmt.Sprint(i+1)][0]
			_, err := fmt.Sscan(row, &order, &status, &qty, &filled, &open)
			isReopened := open > 0 && strings.HasSuffix(last.row(), " 0")
			isUndone := err != nil || filled < last.filled || (isReopened && !strings.Contains(row, "renewed"))
			isWithheld := status == "unknown" && !strings.HasSuffix(row, " -") // which would be an empty note
			if isUndone && !isWithheld {
				t.Errorf("got %q after %v", row, history)
			}
			if strings.Contains(row, "overruled") {
				overruled++
			}
		}
		if overruled == 0 {
			t.Error("no report was overruled")
		}
		withholds(t, "orders s", "later report overruled")
	})
}

func TestSeveralImportsStoreWhatOneDoes(t *testing.T) {
	eachForm(t, func(t *testing.T, rng *rand.Rand, store reportForm, histories [][]legalReport) {
		reports := slices.Concat(histories...)
		rng.Shuffle(len(reports), func(a, b int) { reports[a], reports[b] = reports[b], reports[a] })
		store(t, "one", true, reports)
		store(t, "two", true, reports[:len(reports)/2])
		store(t, "two", false, reports[len(reports)/2:])
		for _, command := range []string{"orders", "dump"} {
			want, _ := succeeds(t, command+" one")
			if got, _ := succeeds(t, command+" two"); got != want {
				t.Errorf("%s:\n%s\nwant\n%s", command, got, want)
			}
		}
	})
}

func TestTwoEqualIDsAreOneOrder(t *testing.T) {
	eachForm(t, func(t *testing.T, rng *rand.Rand, store reportForm, histories [][]legalReport) {
		var want []string
		for _, history := range histories {
			for i := range history[1:] {
				history[i+1].isVague = rng.IntN(2) == 0
			}
			want = append(want, history[len(history)-1].row()+" -")
		}
		store(t, "s", true, slices.Concat(histories...))
		got := picked(t, "orders s", "order status qty filled open note")
		slices.Sort(got)
		if slices.Sort(want); !slices.Equal(got, want) {
			t.Errorf("got %q\nwant %q", got, want)
		}
	})
}

// importOrderLog imports execution reports for 100 shares. Each has a day of October 2026, and its own tags.
func importOrderLog(t *testing.T, reports ...string) {
	t.Helper()
	t.Chdir(t.TempDir())
	var log strings.Builder
	for i, report := range reports {
		day, tags, _ := strings.Cut(report, " ")
		at := fmt.Sprintf("202610%s-15:00:%02d", day, i)
		body := fmt.Sprintf("35=8|49=V|56=D|34=%d|52=%s|60=%[2]s|17=E%[1]d|54=1|38=100|%[3]s|", i+1, at, tags)
		log.WriteString(fixlog.Message("FIX.4.4", body) + "\n")
	}
	writeInput(t, "a.log", log.String())
	succeeds(t, "create s --shape execution --capacity 64 --durability os")
	succeeds(t, "import s a.log -p fix")
}

func TestRulesOfOrdersByExample(t *testing.T) {
	const (
		order = "55=S|37=O1|11=C1|"
		entry = "12 " + order + "150=0|39=0|14=0|151=100"
		fill  = "12 " + order + "150=F|31=10|"
	)
	for want, reports := range map[string][]string{
		"open 0 100 -, open 0 100 -":     {entry, "12 55=T|37=O1|11=C1|150=0|39=0|14=0|151=100"},
		"filled 100 0 -":                 {"12 1=a|" + entry[3:], fill + "1=b|39=2|32=100|14=100|151=0"},
		"filled 100 0 LeavesQty differs": {entry, fill + "39=1|32=100|14=100|151=0"},
		"unknown 0 - same ID as another order": {"12 1=a|" + entry[3:],
			"12 1=b|55=T|37=O1|11=C1|150=4|39=4|14=0|151=0"},
		"open 0 100 renewed": {entry, "12 " + order + "150=4|39=4|14=0|151=0",
			"12 " + order + "150=I|39=0|14=0|151=100"},
		"cancelled 30 0 later report overruled": {entry, "12 " + order + "150=4|39=4|14=0|151=0",
			fill + "39=1|32=30|14=30|151=70"},
		"unknown 30 - start missing; only fills": {fill + "39=1|32=30|14=30|151=70"},
		"filled 100 0 start missing":             {fill + "39=1|32=30|14=30|151=70", fill + "39=2|32=70|14=100|151=0"},
		"partial 30 70 start missing, open 0 100 -": {fill + "39=1|32=30|14=30|151=70",
			"12 55=S|37=O2|11=C2|150=0|39=0|14=0|151=100"},
	} {
		importOrderLog(t, reports...)
		hasRows(t, "orders s", "status filled open note", strings.Split(want, ", ")...)
	}
}

func TestReusedIDsWithLostEntries(t *testing.T) {
	const (
		entry = "37=O1|11=C1|150=0|39=0|14=0|151=100"
		fill  = "37=O1|11=C1|150=F|31=10|39=1|32=30|14=30|151=70"
	)
	for name, c := range map[string]struct{ reports, want []string }{
		"a day order has lost its OrderID": {
			[]string{"12 59=0|" + entry, "13 37=O1|11=C2|150=0|39=0|14=0|151=100",
				"13 37=O1|11=C2|150=4|39=4|14=0|151=0", "14 " + fill},
			[]string{"C1 0", "C2 0", "C1 30"}},
		"another ClOrdID has less on a later day": {
			[]string{"12 " + entry, "12 " + fill, "13 37=O1|11=C3|41=C2|150=5|39=0|14=0|151=100"},
			[]string{"C1 30", "C3 0"}},
		"another ClOrdID has as much": {
			[]string{"12 " + entry, "12 " + fill, "13 37=O1|11=C3|41=C2|150=5|39=1|14=30|151=70"},
			[]string{"C3 30"}},
		"a former ClOrdID is replaced with less": {
			[]string{"12 " + entry, "12 " + fill, "12 37=O1|11=C2|41=C1|150=5|39=1|14=30|151=70",
				"12 37=O2|11=C3|41=C1|150=5|39=0|14=0|151=100"},
			[]string{"C2 30", "C3 0"}},
		"the first ClOrdID is replaced, and CumQty counts a day": {
			[]string{"12 " + entry, "12 " + fill, "12 37=O1|11=C2|41=C1|150=5|39=1|14=30|151=70",
				"13 37=O1|11=C3|41=C1|150=5|39=0|14=0|151=70", "13 37=O1|11=C3|150=F|31=10|39=2|32=70|14=70|151=0"},
			[]string{"C3 100"}},
		"a former ClOrdID is replaced without a CumQty": {
			[]string{"12 " + entry, "12 " + fill, "12 37=O2|11=C2|41=C1|150=5|39=1|14=30|151=70",
				"12 37=O3|11=C3|41=C1|150=5|39=1|151=70"},
			[]string{"C3 30"}},
		"today's order is replaced": {
			[]string{"12 59=0|" + entry, "12 " + fill, "13 37=O2|11=C1|150=0|39=0|14=0|151=100",
				"13 37=O1|11=C2|41=C1|150=5|39=0|14=0|151=100"},
			[]string{"C1 30", "C2 0"}},
	} {
		t.Run(name, func(t *testing.T) {
			for i := range c.reports {
				c.reports[i] += "|55=S"
			}
			importOrderLog(t, c.reports...)
			hasRows(t, "orders s", "client filled", c.want...)
		})
	}
}

func TestAReverseSplitIsNoLateReport(t *testing.T) {
	t.Chdir(t.TempDir())
	var log strings.Builder
	for i, tags := range []string{
		"12-15:00:00|150=0|39=0|38=100|44=10|14=0|151=100",
		"12-15:00:01|150=F|39=1|38=100|44=10|14=30|151=70|32=30|31=10",
		"13-15:00:00|150=D|39=1|38=10|44=100|14=3|151=7",
	} {
		body := fmt.Sprintf("35=8|49=V|56=D|34=%d|17=E%[1]d|55=S|54=1|59=1|37=O1|11=C1|60=202610%s|", i+1, tags)
		log.WriteString(fixlog.Message("FIX.4.4", body) + "\n")
	}
	writeInput(t, "a.log", log.String())
	succeeds(t, "import s a.log -p fix")
	hasRows(t, "orders s", "qty px status open", "10 100 unknown -")
	hasRows(t, "lifecycle s O1 --state", "qty px status open", "10 100 unknown -")
}

func TestOpenOrdersIncludeAnEndThatMayBeAnothers(t *testing.T) {
	importOrderLog(t, "12 1=a|55=S|37=O1|11=C1|150=0|39=0|14=0|151=100", "12 1=b|55=T|37=O1|11=C1|150=4|39=4|14=0|151=0")
	withholds(t, "orders s --open", "same ID as another order")
}

func TestOnlyAStatedDurationEndsAnOrder(t *testing.T) {
	var reports []string
	durations := []string{"", "|59=0", "|59=1", "|59=6|432=20261013", "|59=6|432=20261015", "|59=6|432=20261019"}
	for i, duration := range durations {
		reports = append(reports, fmt.Sprintf("12 55=S|37=%d|150=0|39=0|14=0|151=100%s", i+1, duration))
	}
	reports = append(reports, "12 55=S|37=7|150=F|31=10|39=1|32=30|14=30|151=70|59=0")
	for _, day := range []string{"14", "15", "19"} {
		reports = append(reports, day+" 55=T|37=F"+day+"|150=F|31=10|39=2|32=100|14=100|151=0")
	}
	importOrderLog(t, reports...)
	hasRows(t, `orders s --where sym=="S"`, "status note", "open may have lapsed", "expired day has passed", "open -",
		"expired day has passed", "unknown day has passed", "open -", "expired start missing; day has passed")
	hasRows(t, `dump s --where order=="4"||order=="7"`, "flags ref", "128 CumQty: 0 151=100 432=20261013",
		"0 CumQty: 30 151=70 59=0")
}

func TestFillsOfTwoVenuesAddUp(t *testing.T) {
	t.Chdir(t.TempDir())
	var log strings.Builder
	for i, venue := range []string{"XNYS", "XNAS"} {
		body := fmt.Sprintf("35=8|49=HUB|56=D|34=%d|52=20261013-14:30:05|60=20261013-14:30:05|115=%s|17=E%[1]d|"+
			"55=S|54=1|37=O1|150=F|32=100|31=20|14=100|", i+1, venue)
		log.WriteString(fixlog.Message("FIX.4.4", body) + "\n")
	}
	writeInput(t, "a.log", log.String())
	succeeds(t, "import s a.log -p fix")
	hasRows(t, "orders s", "filled avg_px note", "200 20 start missing")
}

func TestKeptTotalsAreNoDifferenceBetweenReleases(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, records := range map[string]string{
		"old": "1,execute,E1,,0,30\n2,execute,E2,CumQty: 45 151=55,128,5\n",
		"new": "1,execute,E1,CumQty: 30 151=70 59=1,0,30\n2,execute,E2,CumQty: 45 151=55 59=1,0,5\n",
	} {
		succeeds(t, "create "+name+" --shape execution --capacity 64 --durability os")
		writeInput(t, name+".csv", "ts,kind,exec,ref,flags,qty\n"+records)
		succeeds(t, "append "+name+" "+name+".csv --defaults")
	}
	notesThat(t, "reconcile old new --key exec", "2 equal, 0 differing")
}

func TestOrdersContinueWithoutTheirEarlierIDs(t *testing.T) {
	const entry = "12 55=S|37=O1|11=C1|150=0|39=0|14=0|151=100|59=1"
	for name, reports := range map[string][]string{
		"acknowledged again": {entry, "13" + entry[2:], "13 55=S|37=O1|11=C1|150=F|39=2|32=100|31=10|14=100|151=0"},
		"replaced without OrigClOrdID": {entry, "13 55=S|37=O1|11=C2|150=E|39=E|14=0|151=100",
			"13 55=S|37=O2|11=C2|150=5|39=0|14=0|151=100", "13 55=S|37=O2|11=C2|150=F|39=2|32=100|31=10|14=100|151=0"},
	} {
		t.Run(name, func(t *testing.T) {
			importOrderLog(t, reports...)
			hasRows(t, "orders s", "status filled", "filled 100")
		})
	}
}

func TestBustWithAnEarlierTimeAfterAReplacement(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, "create s --shape execution --capacity 16 --durability os")
	appendText(t, "s", `ts,kind,exec,ref,flags,order,client,prior,px,qty 1s,new,E1,,0,O1,C1,,10,100
		2500ms,execute,E2,,0,O1,C1,,10,40 3s,replace,E3,,0,O2,C2,C1,10,100 2s,execute,E4,E2,512,O2,C2,,10,40
		4s,execute,E5,,0,O2,C2,,10,100`)
	hasRows(t, "orders s", "status filled note", "filled 100 -")
	hasRows(t, "positions s", "quantity", "100")
	wantNote(t, "positions s", "")
}

func TestSessionShowsWhetherABustedQuantityWorks(t *testing.T) {
	for leaves, want := range map[string]string{"90": "open 100", "50": "open 60"} {
		var reports []string
		for i, id := range []string{"37=O1|11=C1", "37=O2|11=C2"} {
			order := "12 55=S|" + id
			reports = append(reports, order+"|150=0|39=0|14=0|151=100", order+"|150=F|39=1|32=40|31=10|14=40|151=60",
				fmt.Sprintf("%s|150=H|32=40|31=10|19=E%d", order, 3*i+2))
		}
		importOrderLog(t, append(reports, "12 55=S|37=O2|11=C2|150=F|39=1|32=10|31=10|14=10|151="+leaves)...)
		hasRows(t, `orders s --where order=="O1"`, "status open", want)
	}
}

func TestManyBustsInOneOrder(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, "create s --shape execution --capacity 1024 --durability os")
	rows, ts := "ts,kind,exec,ref,flags,order,px,qty 1s,new,N,,0,O1,10,1000", 1
	for i := range 300 { // every other fill is busted before the next
		rows += fmt.Sprintf(" %ds,execute,E%d,14=%d,0,O1,10,1", ts+1, i, i/2+1+i%2)
		if i%2 == 1 {
			rows += fmt.Sprintf(" %ds,execute,B%d,E%[2]d,512,O1,10,1", ts+2, i)
		}
		ts += 2
	}
	appendText(t, "s", rows)
	hasRows(t, "orders s", "filled open avg_px note", "150 850 10 -")
}
