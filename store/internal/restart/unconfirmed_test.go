package restart

import (
	"errors"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func TestReadFailsUntilUnconfirmedRecordsAreRecovered(t *testing.T) {
	if disk.Linux {
		t.Skip("tier: a reader confirms the records here; make test-portable runs it")
	}
	ctx, root := t.Context(), crashed(t, store.Config{Capacity: 64})
	db := open(ctx, root, func(string) {})
	defer func() { check(t, db.Close()) }()
	orders := must(store.Ensure[order](ctx, db, "orders", store.Config{}))
	scan := func(r store.ScanRequest) (n int, failure error) {
		for batch, err := range orders.Scan(ctx, r) {
			n, failure = n+len(batch), err
		}
		return n, failure
	}
	type total struct {
		Records int `ledger:"count"`
	}
	count := func(args report.Args) ([]total, error) {
		args["select"] = "count()"
		return store.Query[total](ctx, orders.Stream(), "query", args)
	}
	n, scanErr := scan(store.ScanRequest{})
	_, lastErr := scan(store.ScanRequest{Reverse: true, Limit: 1})
	_, queryErr := count(report.Args{})
	for _, err := range []error{scanErr, lastErr, queryErr} {
		if !errors.Is(err, stream.ErrUnconfirmed) || !errors.Is(err, query.ErrIncomplete) || n != 3 {
			t.Errorf("after %d records, the error is %v", n, err)
		}
	}
	_, err := stream.Backup(ctx, filepath.Join(root, "orders"), filepath.Join(t.TempDir(), "orders"))
	if !errors.Is(err, stream.ErrUnconfirmed) {
		t.Errorf("the backup ends with %v", err)
	}
	if n := must(scan(store.ScanRequest{To: new(stream.Seq(3))})); n != 3 {
		t.Errorf("the confirmed range has %d records", n)
	}
	if got := must(count(report.Args{"partial": "true"})); got[0].Records != 3 {
		t.Errorf("the partial count is %v", got)
	}
	must(orders.Stream().Seal(ctx))
	if n := must(scan(store.ScanRequest{})); n != 4 {
		t.Errorf("the recovered stream has %d records, want 4", n)
	}
}
