package cli

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/fixlog"
	"example.com/ledger/internal/testkit/longtest"
)

// A venueOrder is the truth about an order.
type venueOrder struct {
	account, sym, id, client string
	timeInForce              int
	qty, filled, leaves      int
	status                   string // of FIX
	wasRenamed               bool   // a replacement has given it another OrderID
	reports                  []*venueReport
}

func (o *venueOrder) lacksReports() bool {
	return slices.ContainsFunc(o.reports, func(r *venueReport) bool { return r.isLost })
}

func (o *venueOrder) history() (text string) {
	for _, r := range o.reports {
		text += fmt.Sprint("lost ", r.isLost, ": ", strings.ReplaceAll(r.line[strings.Index(r.line, "60="):], "\x01", "|"))
	}
	return text
}

// A venueReport is a message with the state of its order after it.
type venueReport struct {
	order       *venueOrder
	at          time.Time
	line, state string
	isLost      bool
}

// A reportingVenue numbers ClOrdIDs for each account and day, and OrderIDs for each symbol and perhaps day.
type reportingVenue struct {
	*rand.Rand
	dailyIDs, losesReports bool
	now                    time.Time
	counters               map[string]int
	inUse                  map[string]bool // the OrderIDs that have outlasted the night, by symbol
	working                []*venueOrder
	reports                []*venueReport
}

func (v *reportingVenue) nextClient(o *venueOrder) string {
	for {
		v.counters[o.account+v.now.Format("02")]++
		if id := strconv.Itoa(v.counters[o.account+v.now.Format("02")]); id != o.client {
			return id
		}
	}
}

func (v *reportingVenue) nextID(sym string) string {
	scope := sym
	if v.dailyIDs {
		scope += v.now.Format("02")
	}
	for {
		v.counters[scope]++
		id := fmt.Sprint("O", v.counters[scope])
		if !v.inUse[sym+id] {
			return id
		}
	}
}

func (v *reportingVenue) report(o *venueOrder, status, tags string) *venueReport {
	v.now = v.now.Add(time.Second)
	words := map[string]string{"0": "open", "1": "partial", "2": "filled", "3": "expired",
		"4": "cancelled", "C": "expired"}
	working := strconv.Itoa(min(o.filled, 1))
	o.status = cmp.Or(status, working)
	word, leaves := words[o.status], o.leaves
	if o.status == "3" && o.timeInForce == 1 {
		word = words[working]
	} else if o.status != working {
		leaves, o.leaves = leaves*v.IntN(2)*strings.Count(o.status, "3"), 0 // done for the day, it may still be stated
		v.working = slices.DeleteFunc(v.working, func(other *venueOrder) bool { return other == o })
	}
	body := fmt.Sprintf("35=8|49=V|56=D|34=%d|52=%s|60=%[2]s|17=E%[1]d|1=%[3]s|55=%s|54=1|44=10|37=%s|11=%s|59=%d|38=%d|"+
		"39=%s|14=%d|151=%d|%s|", len(v.reports)+1, fixlog.Stamp(v.now), o.account, o.sym, o.id, o.client, o.timeInForce,
		o.qty, o.status, o.filled, leaves, tags)
	r := &venueReport{order: o, at: v.now, state: fmt.Sprint(word, " ", o.filled, " ", o.leaves),
		line: fixlog.Message("FIX.4.4", body) + "\n"}
	v.reports, o.reports = append(v.reports, r), append(o.reports, r)
	return r
}

func (v *reportingVenue) enter() {
	o := &venueOrder{account: []string{"north", "south"}[v.IntN(2)], sym: []string{"ACME", "BOLT"}[v.IntN(2)],
		timeInForce: v.IntN(2), qty: 100, leaves: 100}
	o.id, o.client = v.nextID(o.sym), v.nextClient(o)
	v.working = append(v.working, o)
	v.report(o, "", "150=0")
}

func (v *reportingVenue) fill(o *venueOrder, qty int, status string) {
	o.filled, o.leaves = o.filled+qty, o.leaves-qty
	if o.leaves == 0 {
		status = "2"
	}
	v.report(o, status, fmt.Sprintf("150=F|32=%d|31=10", qty))
}

func (v *reportingVenue) replace(o *venueOrder) {
	prior := o.client
	o.client, o.leaves = v.nextClient(o), 10*(1+v.IntN(15))
	o.qty = o.filled + o.leaves
	if v.IntN(3) == 0 {
		o.id, o.wasRenamed = v.nextID(o.sym), true
	}
	v.report(o, "", "150=5|41="+prior)
}

func (v *reportingVenue) step() {
	if len(v.working) == 0 || v.IntN(4) == 0 {
		v.enter()
		return
	}
	o, final := v.working[v.IntN(len(v.working))], []string{"4", "C"}[v.IntN(2)]
	switch v.IntN(12) {
	case 0:
		v.fill(o, o.leaves, "")
	case 1:
		if o.filled > 0 && v.IntN(2) == 0 { // rounding leaves a rest
			final = "2"
		}
		v.fill(o, 1, final)
	case 2, 3:
		v.replace(o)
	case 4:
		v.report(o, final, "150="+[]string{final, "I", "D"}[v.IntN(3)])
	case 5:
		v.report(o, "", "150=I")
	case 6:
		o.leaves = (o.leaves + 1) / 2
		v.report(o, "", "150="+[]string{"4", "D"}[v.IntN(2)])
	default:
		v.fill(o, min(o.leaves, 10*(1+v.IntN(4))), "")
	}
}

func (v *reportingVenue) trade(days, steps int) {
	for day := range days {
		v.now = time.Date(2026, 10, 12+day, 9, 0, 0, 0, time.UTC)
		v.inUse = map[string]bool{}
		for _, o := range v.working {
			v.inUse[o.sym+o.id] = true
		}
		for range steps {
			v.step()
		}
		for _, o := range slices.Clone(v.working) {
			if day < days-1 && v.IntN(4) >= 3*o.timeInForce {
				v.report(o, "3", "150=3")
			}
		}
	}
}

// log returns the reports from the middle of the first day on. Some are lost, and some late.
func (v *reportingVenue) log(steps, lostPercent, latePercent int) string {
	var lines []string
	v.losesReports = lostPercent > 0
	for i, r := range v.reports {
		r.isLost = (lostPercent > 0 && i < steps/2) || v.IntN(100) < lostPercent
		if !r.isLost {
			lines = append(lines, r.line)
		}
	}
	for i := range lines {
		if other := i + v.IntN(2*steps); v.IntN(100) < latePercent && other < len(lines) {
			lines[i], lines[other] = lines[other], lines[i]
		}
	}
	return strings.Join(lines, "")
}

// checkVenueRows compares each row with the report of its last_ts. It returns how many are not sure.
func checkVenueRows(t *testing.T, v *reportingVenue, rows []string) (unsure int) {
	t.Helper()
	byTime := map[string]*venueReport{}
	for _, r := range v.reports {
		byTime[r.at.Format("2006-01-02T15:04:05")] = r
	}
	shown, ambiguous := map[*venueOrder][]*venueReport{}, map[string]bool{}
	for _, row := range rows {
		cells := strings.SplitN(row, " ", 5)
		r, state, note := byTime[cells[0][:len("2006-01-02T15:04:05")]], strings.Join(cells[1:4], " "), cells[4]
		shown[r.order] = append(shown[r.order], r)
		isExpired := strings.Contains(note, "day has passed") && r.order.timeInForce == 0
		isGuessed := strings.Contains(note, "fills") && r.order.lacksReports() && cells[3] == strings.Fields(r.state)[2]
		isAmbiguous := strings.Contains(note, "same ID") || (v.losesReports && strings.Contains(note, "overruled"))
		if state != r.state && !isExpired && !isGuessed && !isAmbiguous {
			t.Errorf("row %q, after the report with %q:\n%s", row, r.state, r.order.history())
		}
		if note != "-" {
			unsure++
		}
		if isAmbiguous {
			ambiguous[r.order.account+r.order.sym] = true
		}
	}
	for _, r := range v.reports {
		// If both IDs come again on the next day, and the acknowledgement is lost, nothing shows that there are two orders.
		mayBeHidden := v.dailyIDs && v.losesReports && r.order.leaves == 0
		if r.isLost || mayBeHidden || r != r.order.reports[len(r.order.reports)-1] {
			continue
		}
		hasState := slices.ContainsFunc(shown[r.order], func(row *venueReport) bool { return row.state == r.state })
		isRight := hasState && (r.order.lacksReports() || len(shown[r.order]) == 1)
		mayBeMixed := r.order.wasRenamed && ambiguous[r.order.account+r.order.sym]
		if !isRight && !mayBeMixed {
			t.Errorf("%d rows for the order whose last report has %q:\n%s", len(shown[r.order]), r.state, r.order.history())
		}
	}
	return unsure
}

func TestOrdersAgreeWithTheVenue(t *testing.T) {
	const steps = 200
	// In these, daily IDs and lost reports make the outcome depend on an order that --open has forgotten.
	seeds := []uint64{37, 173}
	seeds = append(seeds, 77, 165) // an end has both IDs of an earlier day's order
	if longtest.Short(false, true) {
		seeds = append(seeds, 71, 391, 397, 447, 789, 855) // an ID leads to an order of an earlier day
		seeds = append(seeds, 104, 108, 2538)              // an order still works while others have its IDs
		seeds = append(seeds, 133, 157)                    // only an order with other IDs separates two of a lifecycle
	}
	for seed := range uint64(longtest.Pick(4, 16, 48)) {
		seeds = append(seeds, seed)
	}
	slices.Sort(seeds)
	for _, seed := range slices.Compact(seeds) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Chdir(t.TempDir())
			v := &reportingVenue{Rand: rand.New(rand.NewPCG(seed, 1)), counters: map[string]int{}, dailyIDs: seed&4 != 0}
			v.trade(4, steps)
			lost := 10 * int(seed&1)
			writeInput(t, "a.log", v.log(steps, lost, 5*int(seed&2)))
			succeeds(t, "create s --shape execution --capacity 64 --durability os"+
				[]string{"", " --partitions 2 --key sym"}[seed>>3&1])
			succeeds(t, "import s a.log -p fix")
			rows := picked(t, "orders s", "last_ts status filled open note")
			unsure := checkVenueRows(t, v, rows)
			if lost == 0 && unsure > len(rows)/10 {
				t.Errorf("%d of %d rows of a complete log have a note", unsure, len(rows))
			}
			checkOpenOrders(t, "orders s", lost == 0 || !v.dailyIDs) // forgotten orders can make a further row unsure
			checkLifecycles(t)

			before := picked(t, "query s", "count")
			succeeds(t, "import s a.log -p fix --again")
			hasRows(t, "query s", "count", before...)
		})
	}
}

// checkOpenOrders compares --open, with so little memory that it forgets orders, with the list of all.
func checkOpenOrders(t *testing.T, line string, withNotes bool) {
	t.Helper()
	columns := "open status order client account sym qty filled avg_px entry_ts last_ts"
	if withNotes {
		columns += " note"
	}
	isClosed := func(row string) bool { return strings.HasPrefix(row, "0 ") }
	got, want := picked(t, line+" --open --memory 1MiB", columns), slices.DeleteFunc(picked(t, line, columns), isClosed)
	if !withNotes { // which order has an end in doubt can depend on the forgotten ones too
		isUnknown := func(row string) bool { return strings.HasPrefix(row, "- unknown") }
		got, want = slices.DeleteFunc(got, isUnknown), slices.DeleteFunc(want, isUnknown)
	}
	without := func(rows, others []string) []string {
		return slices.DeleteFunc(slices.Clone(rows), func(row string) bool { return slices.Contains(others, row) })
	}
	if !slices.Equal(got, want) {
		t.Errorf("%s --open has\n%q\ninstead of\n%q", line, without(got, want), without(want, got))
	}
}

// checkLifecycles looks for some orders by their IDs.
func checkLifecycles(t *testing.T) {
	t.Helper()
	const columns = "order client account sym status filled open last_ts"
	rows := picked(t, "orders s", columns)
	for i := 0; i < len(rows); i += len(rows) / 8 {
		id := strings.Fields(rows[i])[i%2]
		found := picked(t, "lifecycle s "+id+" --state", columns)
		if !slices.Contains(found, rows[i]) {
			t.Errorf("the lifecycle of %s has %q, and not %q", id, found, rows[i])
		}
	}
}
