package everywhere

import (
	"encoding/json"
	"fmt"
	"testing"

	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/store"
)

func TestLatestThenFollow(t *testing.T) {
	everywhere(t, 64, []int{0, 2}, func(t *testing.T, f *fixture) {
		must(f.ticks.Append(f.ctx, []tick{{TS: 9, Key: 1, N: 1}, {TS: 5, Key: 1, N: 2}}))
		table := must(f.Query(f.ctx, "latest", report.Args{"by": "key", "columns": "n", "save": "1"}))
		if got := fmt.Sprint(table.Rows); got != "[[2]]" {
			t.Errorf("got %s, want the record with the highest sequence number", got)
		}
		if f.Partitions() > 0 {
			wantError(t, failure(f.Query(f.ctx, "latest", report.Args{"by": "n", "order": "seq"})), query.ErrInvalid)
		}
		f.fill(3, 4)
		r := store.ScanRequest{Follow: true, Limit: 1}
		check(t, json.Unmarshal(table.State, &r.Resume))
		var rows []byte
		for records, err := range f.Scan(f.ctx, r) {
			check(t, err)
			rows = must(records.AppendRows(rows))
		}
		if n := tickSchema.Uint(rows, 1); n != 3 {
			t.Errorf("resumed at record %d, want 3", n)
		}
	})
}
