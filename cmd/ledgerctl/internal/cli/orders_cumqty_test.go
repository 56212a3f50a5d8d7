package cli

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/fixlog"
	"example.com/ledger/internal/testkit/longtest"
)

// A lossyVenue reports orders of 1,000 over three days, and a log loses some of their fills.
type lossyVenue struct {
	*rand.Rand
	kept [3]string // by day
	lost string
	sent int
}

func (v *lossyVenue) message(day int, tags string) string {
	v.sent++
	at := fixlog.Stamp(time.Date(2026, 10, 12+day, 15, 0, v.sent, 0, time.UTC))
	body := fmt.Sprintf("35=8|49=V|56=D|34=%d|52=%s|60=%[2]s|17=E%[1]d|55=S|54=1|38=1000|%[3]s|", v.sent, at, tags)
	return strings.ReplaceAll(fixlog.Message("FIX.4.4", body), "|", "\x01") + "\n"
}

// order reports one order, and returns its final status, CumQty and LeavesQty.
func (v *lossyVenue) order(n int) (state string, lacksFills bool) {
	day, version, total := 0, 0, 0
	report := func(tags string, args ...any) string {
		return v.message(day, fmt.Sprintf("37=O%d.%d|11=C%[1]d.%[2]d|14=%d|", n, version, total)+fmt.Sprintf(tags, args...))
	}
	fill := func(qty int) string {
		total += qty
		return report("150=F|32=%d|31=10", qty)
	}
	v.kept[day] += report("150=0")
	target, targetQty := 0, 0 // the last fill or correction that the log has
	amend := func(qty int) {
		if targetQty == 0 {
			return
		}
		total += qty - targetQty
		v.kept[day] += report("150=G|19=E%d|32=%d|31=10", target, qty)
		target, targetQty = v.sent, qty
	}
	const lot = 12 // lost fills never add up to whole lots, so no amendment explains them
	for range v.IntN(lot) {
		qty := lot * (1 + v.IntN(4))
		switch v.IntN(7) {
		case 0:
			v.lost += fill(qty + 1)
			lacksFills = true
		case 1:
			day = min(day+1, len(v.kept)-1)
		case 2:
			version++
			v.kept[day] += report("150=5|41=C%d.%d", n, version-1)
		case 3:
			amend(qty * v.IntN(2))
		default:
			v.kept[day] += fill(qty)
			target, targetQty = v.sent, qty
		}
	}
	switch v.IntN(3) {
	case 0:
		v.kept[day] += fill(1000 - total)
		return "filled 1000 0", lacksFills
	case 1:
		v.kept[day] += report("150=4")
		return fmt.Sprintf("cancelled %d 0", total), lacksFills
	}
	v.kept[day] += fill(1)
	amend(v.IntN(60))
	return fmt.Sprintf("partial %d %d", total, 1000-total), lacksFills
}

func TestOrdersNoticeMissingFills(t *testing.T) {
	for seed := range uint64(longtest.Pick(1, 12, 200)) {
		t.Chdir(t.TempDir())
		v := &lossyVenue{Rand: rand.New(rand.NewPCG(seed, 0))}
		var lossy, whole []string
		for n := range 40 {
			state, lacksFills := v.order(n)
			average := " 10"
			if state == "cancelled 0 0" {
				average = " -"
			}
			whole = append(whole, state+average)
			if lacksFills {
				average = " -"
			}
			lossy = append(lossy, state+average)
		}
		succeeds(t, "create s --shape execution --capacity 512 --durability os")
		for _, day := range v.Perm(len(v.kept)) {
			writeInput(t, "day.log", v.kept[day])
			succeeds(t, "import s day.log -p fix")
		}
		hasRows(t, "orders s", "status filled open avg_px", lossy...)
		withholds(t, "orders s", "some fills missing")

		writeInput(t, "all.log", strings.Join(v.kept[:], "")+v.lost)
		succeeds(t, "import s all.log -p fix")
		hasRows(t, "orders s", "status filled open avg_px", whole...)

		succeeds(t, "create once --shape execution --capacity 512 --durability os")
		succeeds(t, "import once all.log -p fix")
		hasRows(t, "orders once", "status filled open avg_px", whole...)
		hasRows(t, "reconcile s once", "difference")
	}
}

func TestCumQtyDoesNotRestoreAmendedFills(t *testing.T) {
	for amendment, want := range map[string]string{"150=H|32=30": "20 10", "150=G|32=5": "25 10"} {
		t.Chdir(t.TempDir())
		var v lossyVenue
		var log strings.Builder
		for _, tags := range []string{"150=0|14=0", "150=F|32=30|14=30", amendment + "|19=E2|14=30", "150=F|32=20|14=50"} {
			log.WriteString(v.message(0, "37=O1|31=10|"+tags))
		}
		writeInput(t, "a.log", log.String())
		succeeds(t, "create s --shape execution --capacity 16 --durability os")
		succeeds(t, "import s a.log -p fix")
		hasRows(t, "orders s", "filled avg_px note", want+" CumQty not amended")
	}
}

// The state of the order must not hide a stored resend from the day of its original.
func TestLateResendOfAFinalFillCountsOnce(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, "create s --shape execution --capacity 16 --durability os")
	for _, header := range []string{"52=20261013-08:00:00|97=Y", "52=20261012-15:00:00"} {
		body := "35=8|49=V|56=D|34=1|" + header + "|17=E1|37=O1|150=F|39=4|55=S|54=1|32=30|31=10|14=30|"
		writeInput(t, "a.log", strings.ReplaceAll(fixlog.Message("FIX.4.4", body), "|", "\x01")+"\n")
		succeeds(t, "import s a.log -p fix")
	}
	hasRows(t, "orders s", "status filled", "cancelled 30")
}

// Each log begins with an order of 100 at 15:00. It must give the state, with that many records, also a second time.
func TestStatesOutsideExecutionReports(t *testing.T) {
	const later = "52=20261012-16:00:00|"
	const fill = "35=8|52=20261012-15:01:00|17=E2|55=S|54=1|150=F|39=2|32=100|31=10|14=100|"
	for _, c := range []struct {
		messages       []string
		state, records string
	}{
		{[]string{"35=9|" + later + "41=C1|39=4|"}, "cancelled 0 0", "2"},
		{[]string{"35=9|" + later + "41=C1|39=2|"}, "filled 100 0", "2"},
		{[]string{fill, "35=9|" + later + "41=C1|39=2|"}, "filled 100 0", "2"},
		{[]string{"35=9|" + later + "41=C1|39=8|"}, "open 0 100", "1"},
		{[]string{"35=8|" + later + "60=20261012-15:00:00|55=S|54=1|150=I|39=0|38=60|14=0|151=60|"}, "open 0 60", "2"},
		{[]string{fill, "35=8|" + later + "55=S|54=1|150=I|39=0|38=100|14=0|151=100|"}, "filled 100 0", "2"},
	} {
		t.Chdir(t.TempDir())
		log, entry := "", "35=8|52=20261012-15:00:00|17=E1|11=C1|55=S|54=1|150=0|39=0|38=100|14=0|151=100|"
		for i, tags := range append([]string{entry}, c.messages...) {
			log += fixlog.Message("FIX.4.4", fmt.Sprintf("%s49=V|56=D|34=%d|37=O1|", tags, i+1)) + "\n"
		}
		writeInput(t, "a.log", log)
		succeeds(t, "create s --shape execution --capacity 16 --durability os")
		for _, flags := range []string{"", " --again"} {
			succeeds(t, "import s a.log -p fix"+flags)
			hasRows(t, "orders s", "status filled open", c.state)
			hasRows(t, "query s", "count", c.records)
		}
	}
}
