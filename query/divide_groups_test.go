package query

import (
	"testing"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/keytable"
)

func TestGroupsOfIntervalsAreJudgedByTheirRate(t *testing.T) {
	const records, workers = 4_000_000, 2
	e := &execution{q: &Query{share: shareMin}, records: records, workers: workers}
	for _, c := range []struct {
		name            string
		groups, scanned int
		want            bool
	}{
		{"few groups at the start", 40_000, 50_000, false},
		{"a rate that gives too many", 60_000, 100_000, true},
		{"a rate that does not", 60_000, 300_000, false},
		{"too many", mergedGroupsMax + 1, records, true},
	} {
		table, err := keytable.NewRows(1, nil, c.groups, budget.New(nil, 1<<30))
		if err != nil {
			t.Fatal(err)
		}
		g := &groups{p: &plan{cut: new(intervals)}, table: table}
		if got := e.outgrows(g, c.scanned); got != c.want {
			t.Errorf("%s: outgrows is %v, want %v", c.name, got, c.want)
		}
	}
}

func TestOnlyAnAmpleBudgetSurelyFits(t *testing.T) {
	for _, c := range []struct {
		bytes, records int64
		want           bool
	}{{4 << 30, 4_000_000, true}, {100 << 20, 4_000_000, false}, {4 << 30, 0, false}} {
		p := &plan{mem: budget.New(nil, c.bytes), width: 3, initialRow: make([]uint64, 2)}
		if got := p.surelyFits(c.records); got != c.want {
			t.Errorf("%d records fit %d bytes: %v, want %v", c.records, c.bytes, got, c.want)
		}
	}
}
