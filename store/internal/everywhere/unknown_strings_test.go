package everywhere

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/store"
)

type sidedFill struct {
	TS      int64
	Sym     string `ledger:"sym,dict=u8"`
	Account string `ledger:"account,dict=u8"`
	Side    uint8  `ledger:"side,buy=0,sell=1"`
	Px, Qty int64
}

func TestUnknownStringMatchesNothing(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		fills, err := store.Ensure[sidedFill](s.ctx, s.db, "fills", store.Config{})
		if err == nil {
			_, err = fills.Append(s.ctx, []sidedFill{{1, "A", "al", 0, 5, 1}, {2, "A", "", 1, 5, 1}})
		}
		if err != nil {
			s.Fatal(err)
		}
		strict, err := s.connect().KeepFlags().Open(s.ctx, "fills", store.OpenOptions{})
		if err != nil {
			s.Fatal(err)
		}
		for where, want := range map[string]int{
			`account == "new"`: 0, `account == "1"`: 0, `account != "new"`: 2, `account in ["new", "al", "x"]`: 1,
		} {
			got, kinds := 0, []report.NoteKind{}
			r := store.ScanRequest{Where: where, OnEvent: func(e report.Event) { kinds = append(kinds, e.Kind) }}
			for values, problem := range fills.Scan(s.ctx, r) {
				got, err = got+len(values), problem
			}
			if err != nil || got != want || !slices.Equal(kinds, []report.NoteKind{report.NoteUnknownString}) {
				s.Errorf("%s: %d records, notes %v, %v", where, got, kinds, err)
			}
			wantMessage(s.T, firstError(strict.Scan(s.ctx, r)), query.ErrInvalid, "has no string", "Where")
		}
		for _, where := range []string{`side == "bye"`, `qty == "many"`} {
			wantMessage(s.T, firstError(fills.Stream().Scan(s.ctx, store.ScanRequest{Where: where})),
				query.ErrInvalid, "Where", "--")
		}
		if found, err := fills.Find(s.ctx, "account", "new", "al"); len(found) != 1 || err != nil {
			s.Errorf("found %v, %v", found, err)
		}
		queryUnknown(s, fills.Stream(), strict)
	})
}

func queryUnknown(s *producerSite, program, strict *store.Stream) {
	const where = `sym == "new"`
	for _, r := range []report.Request{
		{Name: "query", Args: report.Args{"by": "sym", "where": where}},
		{Name: "query", Args: report.Args{"by": "sym", "asof": "q=fills", "where": "q." + where}},
		{Name: "query", Args: report.Args{"by": "sym", "asof": "q=fills", "asof_where": where, "where": "q.px > 0"}},
		{Name: "candles", Args: report.Args{"every": "1s", "where": where}},
		{Name: "positions", Args: report.Args{"where": where}},
		{Name: "latest", Args: report.Args{"by": "sym", "having": where}},
		{Name: "reconcile", Args: report.Args{"right": "fills", "key": "side", "where": where}},
	} {
		table, err := program.Query(s.ctx, r.Name, r.Args)
		if err != nil || len(table.Rows) > 0 || strings.Count(strings.Join(table.Notes, ""), `"new"`) != 1 {
			s.Errorf("%v: %v, %v", r, table, err)
		}
		if _, err := strict.Query(s.ctx, r.Name, r.Args); !errors.Is(err, query.ErrInvalid) {
			s.Errorf("%v, as ledgerctl: %v", r, err)
		}
	}
}
