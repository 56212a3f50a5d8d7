package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

func newHabits(t *testing.T) workspace {
	w := newWorkspace(t)
	var rows []string
	for i := range 72 {
		ts := fmt.Sprintf("2020-10-%dT%02d:10:00Z", 12+i/24, i%24)
		rows = append(rows, fmt.Sprintf("%s,%d,%d,%c,%d,%d,%[1]s", ts, 10+i, 1+i, 'A'+i%3, i%2, 20201012+i/24))
	}
	w.load("s", "px:i64 qty:i64 sym:u16 side:u8 day:u32 venue_ts:i64", "--strings sym", rows...)
	w.run("alter s --values side:{0=buy,1=sell}")
	return w
}

func TestHabitualSpellings(t *testing.T) {
	w := newHabits(t)
	const tokyo = "query s --since 2020-10-12T15:00:00Z"
	const carried = "positions s --day 2020-10-13 --where sym!='C'"
	for typed, known := range map[string]string{
		"query s --where|sym = 'A'":                                             "query s --where sym=='A'",
		"query s --where|sym NOT IN ('A', 'B')":                                 "query s --where sym=='C'",
		"query s -s|count(distinct sym), mean(qty)":                             "query s -s distinct(sym),avg(qty)",
		"query s --by sym,side -s|sym, sum(qty), side":                          "query s --by sym,side -s sum(qty)",
		"query s -s nunique(sym),std(qty)":                                      "query s -s distinct(sym),stddev(qty)",
		"query s --by sym -s sym":                                               "dump s --columns sym -n 3",
		"query s -s count() -s sum(qty)":                                        "query s -s count(),sum(qty)",
		"dump s --where qty>? --param 9 --where|sym=='A' or sym=='B'":           "dump s --where qty>9&&sym!='C'",
		"query s --every 90min":                                                 "query s --every 90m",
		"query s --where|ts < yesterday and venue_ts < 'today'":                 "query s",
		"query s --until|5 minutes ago":                                         "query s",
		"query s --since 1602514800":                                            tokyo,
		"query s --where ts>=1602514800000":                                     tokyo,
		"query s --since|2020-10-12 17:00+02":                                   tokyo,
		"query s --tz Asia/Tokyo --since 2020-10-13":                            tokyo,
		"query s --tz Asia/Tokyo --where|ts >= 2020-10-13 00:00":                tokyo,
		"query s --tz Asia/Tokyo --where|venue_ts >= '2020-10-13'":              tokyo,
		"query s --tz Asia/Tokyo --where|ts + 1s >= '2020-10-13'":               tokyo,
		"query s --tz Asia/Tokyo -s|sum(if(ts >= '2020-10-13', 1, 0)) as count": tokyo,
		"dump s --columns seq --tz Asia/Tokyo --where ts>=2020-10-13":           "dump s --columns seq --from 15",
		"positions s --carry --where|day = 20201013 and (sym=='A' or sym=='B')": carried,
		"positions s --carry --where sym!='C' --where day==? --param 20201013":  carried,
		"positions s --carry --where|px > 0 && (sym!='C' && (day == 20201013))": carried,
	} {
		if _, got, errs := w.typed(typed); strings.Join(strings.Fields(got), " ") != w.run(known) || errs != "" {
			t.Errorf("%s: got %q and %q, want %q", typed, got, errs, w.run(known))
		}
	}
	for line, want := range map[string]string{
		"query s --since|2020-10-13 09:30":                                    "give --tz",
		"dump s --tz America/New_York --where|ts > '2020-11-01 01:30'":        "skip or repeat",
		"query s --since 2020101309":                                          "write 2020101309s",
		"query s -s sym,count()":                                              "expected one of",
		"positions s --carry --where|sym=='B' or sym=='A' && day == 20201013": "--carry needs",
		"export s a.csv -o b.csv":                                             "unexpected argument",
		"dump s/00000000000000000000.seg":                                     "its stream, s, or",
		"verify s/00000000000000000000.seg":                                   "ledgerctl inspect s/0",
	} {
		if code, _, errs := w.typed(line); code == 0 || !strings.Contains(errs, want) {
			t.Errorf("%s: exit code %d and %q, want %q", line, code, errs, want)
		}
	}
}

func TestZonesAndYears(t *testing.T) {
	w := newHabits(t)
	const first = "2020-10-12T09:10:00.000000000+09:00"
	for _, line := range []string{"dump s", "get s 0", "stat s", "segments s", "export s - --format csv",
		"dump s --latest-by qty", "bars s --ticks 1", "query s -s min(ts) --format table"} {
		w.exits(0, first, line+" --tz Asia/Tokyo")
	}
	w.exits(0, "2020-10-11T15:00:00.000000000Z", "candles s --every 1d --by sym --tz Asia/Tokyo")
	w.exits(0, "before 2020-10-12T15:00:00.000000000Z, max-age 2557d",
		"create kept --shape fill --max-age 7y --before 2020-10-13 --tz Asia/Tokyo")
	w.exits(0, "(qty==0)", "create open --shape order --compact-by sym --compact-by order --tombstone qty=0")
}

func TestDoubtfulBounds(t *testing.T) {
	w := newHabits(t)
	w.exits(exitUsage, "write 2020-10-13T09:30:00Z", "query s --since 202010130930")
	w.exits(exitUsage, "write 2020-10-13", "query s --since 20201013")
	for _, reading := range []string{"query s ", "dump s "} {
		w.exits(exitUsage, "write now-90s", reading+"--where ts>90s")
		w.wantNotes(map[string]string{
			"dump s --since 30s": "write now-30s",
			reading + "--where ts==2020-10-13 --tz Asia/Tokyo":         "ts >= 2020-10-13 && ts < 2020-10-14",
			reading + "--where ts=today":                               "not the whole day",
			reading + "--where|ts between 2020-10-12 and '2020-10-13'": "write ts < 2020-10-14",
			reading + "--since 2020-10-13 --until 2020-10-13":          "give the next date",
			reading + "--since 1h --until 2h":                          "exchange them",
			reading + "--from 9 --to 3":                                "is empty",
			reading + "--from 20201013":                                "the stream ends at 72",
			reading + "--from 72 --to 72":                              "",
			reading + "--since 0 --until 2020-10-13":                   "",
			reading + "--where ts<=2020-10-13T00:00:00.000Z":           "",
			reading + "--since now-30s":                                "",
		})
	}
}

// Each flag either keeps both of two values, or says that it does not.
func TestNoFlagIsDroppedSilently(t *testing.T) {
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			notes := func(values ...string) string {
				var errs strings.Builder
				a := &app{errs: &errs}
				for _, value := range values {
					a.args = append(a.args, "--"+f.Name+"="+value)
				}
				a.noteRepeated(cmd)
				return errs.String()
			}
			kind, _ := pflag.UnquoteUsage(f)
			mustJoin := slices.Contains([]string{"condition", "list", "fields", "names", "addresses"}, kind)
			warned := strings.Contains(notes("px=a", "qty=b"), "--"+f.Name+" ")
			failure := errors.Join(f.Value.Set("px=a"), f.Value.Set("qty=b"))
			kept := f.Value.String()
			if list, ok := f.Value.(*whereParams); ok {
				kept = fmt.Sprint([]any(*list))
			}
			joined := strings.Contains(kept, "px=a") && strings.Contains(kept, "qty=b")
			if joined == warned || (mustJoin && !joined) || notes("1", "1") != "" {
				t.Errorf("%s --%s: keeps %q, warns %v: %v", commandName(cmd), f.Name, kept, warned, failure)
			}
		})
		for _, sub := range cmd.Commands() {
			visit(sub)
		}
	}
	visit(newRoot(&app{}))
	newHabits(t).wantNotes(map[string]string{"dump s -n 1 --limit 2": "--limit is given with different values"})
}
