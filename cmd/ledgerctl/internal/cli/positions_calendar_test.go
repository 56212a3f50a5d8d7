package cli

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
)

// sumOf adds up some columns of whole numbers.
func sumOf(t *testing.T, line, columns string) (sum int) {
	t.Helper()
	for cell := range strings.FieldsSeq(strings.Join(picked(t, line, columns), " ")) {
		n, err := strconv.Atoi(cell)
		if err != nil {
			t.Fatal(err)
		}
		sum += n
	}
	return sum
}

// The weeks include the end of summer time in Europe and in America. The first opening has no calendar.
func TestWeeksInAZoneAddUp(t *testing.T) {
	longtest.Slow(t)
	for seed := range longtest.Pick(1, 6, 120) {
		random := rand.New(rand.NewPCG(uint64(seed), 5))
		name, hours := []string{"Europe/Berlin", "America/New_York", "Asia/Tokyo"}[seed%3], []int{0, -7, 6}[random.IntN(3)]
		zone, err := time.LoadLocation(name)
		if err != nil {
			t.Fatal(err)
		}
		add := newExecutions(t, []string{"", "--partitions 3 --key sym"}[seed%2])
		fills, clock, n := map[string]int{}, time.Date(2026, 10, 21, 0, 0, 0, 0, time.UTC), 0
		tradeUntil := func(end time.Time) {
			var rows []string
			for ; clock.Before(end); clock = clock.Add(time.Duration(1+random.IntN(4)) * time.Hour) {
				n++
				order, ref := n, ",0"
				if local := clock.In(zone); n%13 == 0 {
					order, ref = n-12, fmt.Sprintf("E%d,256", n-12)
				} else {
					fills[time.Date(2026, local.Month(), local.Day(), local.Hour()-hours, 0, 0, 0, time.UTC).Format(time.DateOnly)]++
				}
				rows = append(rows, fmt.Sprintf("%s,0,execute,E%d,%s,O%d,A,S%d,%d,%d,%d,0", clock.Format(time.RFC3339), n,
					ref, order, order%3, random.IntN(2), 1+random.IntN(9), 1+random.IntN(3)))
			}
			add(rows...)
		}
		day := clock
		tradeUntil(day.Add([]time.Duration{12, 40}[seed/3%2] * time.Hour))
		total := sumOf(t, "positions s --save opening"+[]string{"", " --day 2026-10-21"}[seed/3%2], "realised")
		calendar := fmt.Sprintf(" --tz %s --offset %dh", name, (hours+24)%24)
		for i := range 14 {
			day = day.AddDate(0, 0, 1)
			if isClosed := day.Weekday()%6 == 0 || random.IntN(6) == 0; isClosed && i < 13 {
				continue
			}
			tradeUntil(day.Add(40 * time.Hour))
			line := "positions s --changes --opening opening --day " + day.Format(time.DateOnly) + calendar
			if got, want := sumOf(t, line, "trades"), fills[day.Format(time.DateOnly)]; got != want {
				t.Errorf("seed %d: %s: %d fills, want %d", seed, line, got, want)
			}
			end := time.Date(2026, day.Month(), day.Day()+1, hours, 0, 0, 0, zone)
			single := "positions s --until " + end.Format(time.RFC3339)
			isFlat := func(row string) bool { return strings.HasSuffix(row, " 0 0") }
			got, want := picked(t, line, "sym quantity cost"), picked(t, single, "sym quantity cost")
			lots, _ := succeeds(t, line+" --lots")
			total += sumOf(t, line+" --save next", "realised revised skipped")
			holdsSame := slices.Equal(slices.DeleteFunc(got, isFlat), slices.DeleteFunc(want, isFlat))
			if profit := sumOf(t, single, "realised"); total != profit || !holdsSame {
				t.Fatalf("seed %d: %s: %d and %q, want %d and %q", seed, line, total, got, profit, want)
			}
			saved, err := os.ReadFile("next")
			if err != nil {
				t.Fatal(err)
			}
			writeInput(t, "opening", []string{string(saved), lots}[random.IntN(2)])
			calendar = ""
		}
	}
}

func TestFillsAfterAStatement(t *testing.T) {
	newExecutions(t, "")(on(9, "E1,,0,O1,A,X,buy,5,10,0"), on(11, "E2,,0,O2,A,X,sell,15,5,0"),
		on(12, "E3,,0,O3,A,X,sell,7,4,0"))
	const line = "positions s --day 2026-10-12 --opening o.csv "
	for _, c := range []struct{ column, date, flags, want, refusal string }{
		{"date", "2026-10-09", "", "", "--map as_of=date"},
		{"date", "2026-10-09", "--map lot_date=date", "", "record 1 lie between"},
		{"date", "2026-10-08", "", "", "ends with 2026-10-08"},
		{"as_of", "2026-10-12", "", "", "no single date before"},
		{"as_of", "2026-10-11", "", "6 8 0", ""},
		{"date", "2026-10-08", "--map as_of=date", "11 8 50", ""},
		{"As of", "09/10/2026", "", "1 8 50", ""},
	} {
		writeInput(t, "o.csv", c.column+",account,symbol,quantity,cost\n"+c.date+",A,X,10,50\n")
		if c.refusal != "" {
			failsWith(t, line+c.flags, c.refusal)
			continue
		}
		hasRows(t, line+"--changes "+c.flags, "quantity realised skipped", c.want)
	}
	hasRows(t, line, "skipped", "50") // a change brings its columns
	failsWith(t, "positions s --day 2026-10-12 --tz Pacific/Auckland", "another day in their field day")
	failsWith(t, line+"--offset 25h", "--offset")
	if out, _ := succeeds(t, line+"--lots --format table"); strings.Contains(out, "stream=") {
		t.Error(out)
	}
}

func TestImportedDaysAndGroupedSymbols(t *testing.T) {
	t.Chdir(t.TempDir())
	writeInput(t, "a.csv", "Date,S,Q,P\n13.10.2026,A,1,10\n13.10.2026,A,1,11\n12.10.2026,B,1,20\n14.10.2026,A,-1,12\n")
	succeeds(t, "import s a.csv -p csv --time-column Date --time-format dmy --tz Europe/Berlin --map day=Date "+
		"--map sym=S:text --map qty=Q --map px=P")
	hasRows(t, "dump s", "day", "20261013", "20261013", "20261012", "20261014")
	hasRows(t, "positions s --day 2026-10-14", "sym realised", "A 2", "B 0")
}

func TestFeesInPence(t *testing.T) {
	for _, fee := range []string{"12=0.001|13=2", "12=10|479=GBP", "12=1000|479=GBp", "12=0.001|13=1|479=GBP"} {
		t.Chdir(t.TempDir())
		importReports(t, "--map fee=12:4", "150=F|17=E|55=X|167=CS|15=GBX|31=100|32=10000|"+fee+"|")
		writeInput(t, "i.csv", "symbol,price_factor,currency\nX,0.01,GBP\n")
		const line = "positions s --fees fee --instruments i.csv"
		hasRows(t, "positions s --fees fee", "cost fees", "1000000 1000")
		hasRows(t, line, "cost fees", "10000 10")
		lots, _ := succeeds(t, line+" --lots")
		writeInput(t, "lots.csv", lots)
		hasRows(t, line+" --opening lots.csv", "cost open_fees", "10000 10")
	}
}
