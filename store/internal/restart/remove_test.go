package restart

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
)

// halfRemoved returns a store whose removal of orders has got as far as the stream.json in dir.
func halfRemoved(t *testing.T, c store.Config, dir string) (root string) {
	t.Helper()
	ctx, root := t.Context(), t.TempDir()
	db := must(local.Open(root, local.Options{}))
	orders := must(store.Ensure[order](ctx, db, "orders", c))
	must(orders.Append(ctx, []order{{TS: 1, Sym: "A"}, {TS: 2, Sym: "B"}}))
	must(0, db.Close())
	must(0, os.WriteFile(filepath.Join(root, dir, metafile.Removed), nil, 0o600))
	must(0, os.Remove(filepath.Join(root, dir, metafile.StreamFile)))
	return root
}

func TestEnsureFinishesRemoval(t *testing.T) {
	ctx, root := t.Context(), halfRemoved(t, store.Config{}, "orders")
	db := must(local.Open(root, local.Options{}))
	orders := must(store.Ensure[order](ctx, db, "orders", store.Config{}))
	must(orders.Append(ctx, []order{{TS: 3, Sym: "C"}}))
	must(0, db.Close())
	if n := countOrders(t, root, "orders"); n != 1 {
		t.Errorf("%d orders, want 1", n)
	}
}

// TestEnsureKeepsHalfASet: nothing tells an interrupted removal from a lost partition, so the caller decides.
func TestEnsureKeepsHalfASet(t *testing.T) {
	c, first := store.Config{Partitions: 2, Key: "sym"}, filepath.Join("orders", "000")
	ctx, root := t.Context(), halfRemoved(t, c, first)
	db := must(local.Open(root, local.Options{}))
	defer db.Close()
	_, err := store.Ensure[order](ctx, db, "orders", c)
	if !errors.Is(err, stream.ErrExists) || errors.Is(err, stream.ErrNotFound) {
		t.Fatalf("Ensure: %v, want only ErrExists", err)
	}
	if !strings.Contains(err.Error(), first) || !strings.Contains(err.Error(), "remove it again") {
		t.Errorf("the error lacks the partition or the remedy: %v", err)
	}
	must(0, db.Remove(ctx, "orders"))
	must(store.Ensure[order](ctx, db, "orders", c))
}
