package restart

import (
	"path/filepath"
	"testing"

	"example.com/ledger/store"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

func TestCrashedDirectoryIsUploadedWhole(t *testing.T) {
	needMarks(t)
	ctx, root := t.Context(), crashed(t, store.Config{Capacity: 64})
	archive := must(bucket.Open("file://"+filepath.ToSlash(t.TempDir()), bucket.Options{}))
	uploader := must(tier.Open(filepath.Join(root, "orders"), archive, tier.Options{}))
	must(uploader.Upload(ctx))
	if end := must(uploader.ShipTail(ctx)); end != 4 {
		t.Errorf("the bucket has %d orders, want 4", end)
	}
	id := must(tier.Streams(ctx, archive, tier.Options{}))[0].ID
	must(tier.Restore(ctx, archive, id, filepath.Join(root, "restored"), tier.Options{}))
	if n := countOrders(t, root, "restored"); n != 4 {
		t.Errorf("the restored stream has %d orders, want 4", n)
	}
}
