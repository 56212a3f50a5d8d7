package importer_test

import (
	"fmt"
	"testing"

	"example.com/ledger/importer"
	"example.com/ledger/report"
	"example.com/ledger/store"
)

func TestFIXTradeOfBothPartiesCountsOnce(t *testing.T) {
	const at = "|60=20261012-14:30:00"
	log := reports("880=M1|37=A|1=alice|14=100"+at, "880=M1|37=B|1=bob|54=2|14=100"+at,
		"880=M2|37=C|1=bob|54=2|32=7|14=7"+at, "880=M3|37=D|1=alice|32=7|14=7"+at) // two trades, with one party each
	s := smallSite(t)
	s.load(direct, importer.Options{}, log)
	for _, c := range []struct {
		args report.Args
		want string
	}{
		{report.Args{}, "[[114.00000000]]"},
		{report.Args{"where": "qty > 50 && day > 0"}, "[[100.00000000]]"},
		{report.Args{"where": "account != 'alice' || side == buy"}, "[[114.00000000]]"},
		{report.Args{"where": "account == 'bob'"}, "[[107.00000000]]"},
		{report.Args{"by": "side"}, "[[0 107.00000000] [1 107.00000000]]"},
		{report.Args{"amendments": "ignore"}, "[[214.00000000]]"},
	} {
		c.args["select"] = "sum(qty)"
		s.stream(func(st *store.Stream) {
			if got := must(st.Query(s.Context(), "query", c.args)); fmt.Sprint(got.Rows) != c.want {
				t.Errorf("%v: got %v, want %s", c.args, got.Rows, c.want)
			}
		})
	}
}

func TestFIXVolumesAgreeForBothParties(t *testing.T) {
	const first, second = "880=M1|37=A|1=alice|14=100", "880=M1|37=B|1=bob|54=2|14=100"
	const bust = "150=H|19=E1|37=A|1=alice|14=0"
	for name, log := range map[string]string{
		"seconds apart":   reports(first+"|60=20261012-14:29:00", second+"|60=20261012-14:29:05"),
		"one party busts": reports(first, second, bust),
	} {
		s := smallSite(t)
		s.load(direct, importer.Options{}, log)
		s.stream(func(st *store.Stream) {
			for command, args := range map[string]report.Args{"query": {"select": "sum(qty) as volume"},
				"candles": {"every": "1h"}, "levels": {}, "bars": {"ticks": "9"}} {
				rows := must(store.Query[struct{ Volume float64 }](s.Context(), st, command, args))
				if len(rows) != 1 || rows[0].Volume != 100 {
					t.Errorf("%s, %s: got %v", name, command, rows)
				}
			}
		})
	}
}
