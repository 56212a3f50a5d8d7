package host

import (
	"fmt"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/base/memo"
	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/report"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// storeFilledOrders stores enough executions to get marks.
func storeFilledOrders(dir string) error {
	s, err := stream.Create(dir, stream.Options{Schema: shapes.ExecutionSchema(), Durability: stream.Os})
	if err != nil {
		return err
	}
	defer s.Close()
	typed, err := stream.Bind[shapes.Execution](s)
	if err != nil {
		return err
	}
	records := make([]shapes.Execution, memo.RecordsLeast)
	for i := range records {
		e := &records[i]
		*e = shapes.Execution{TS: int64(i), Px: 1, Qty: 1, Kind: shapes.Execute, Account: 1, Sym: 1, Day: 20261012}
		copy(e.Order[:], fmt.Sprint("O", i))
		copy(e.Exec[:], fmt.Sprint("E", i))
		copy(e.Ref[:], fixrecord.Totals{CumQty: 1, HasLeaves: true}.Append(nil, 8))
	}
	_, _, err = typed.Append(records)
	return err
}

func TestMarkedExecutionsNeedNoSearchInAnotherProcess(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "executions")
	if err := storeFilledOrders(dir); err != nil {
		t.Fatal(err)
	}
	searches := func() int64 {
		use := &memo.Use{Memo: new(memo.Memo), SkipsPrivate: true}
		ctx := memo.With(t.Context(), use)
		c, err := Carrier{}.begin(ctx, stream.Info{Dir: dir})
		if err != nil {
			t.Fatal(err)
		}
		defer c.dirs.Close()
		for _, r := range []report.Request{{Name: "orders", Args: report.Args{"open": "true"}},
			{Name: "query", Args: report.Args{"select": "vwap(px,qty)"}}} {
			if err := report.Run(ctx, c.own, r, new(report.Table), report.Options{}); err != nil {
				t.Fatal(err)
			}
		}
		return use.Searches.Load()
	}
	before := searches()
	if err := (Carrier{}).MarkExecutions(t.Context(), dir); err != nil {
		t.Fatal(err)
	}
	if after := searches(); before != 2 || after != 0 {
		t.Errorf("the queries make %d searches before, and %d after", before, after)
	}
}
