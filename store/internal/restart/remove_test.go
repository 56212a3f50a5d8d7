package restart

import (
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/metafile"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
)

// TestEnsureAfterInterruptedRemove: a program starts again, with a stream or a set, whichever of them it was removing.
func TestEnsureAfterInterruptedRemove(t *testing.T) {
	single, set := store.Config{}, store.Config{Partitions: 2, Key: "sym"}
	for _, c := range [][2]store.Config{{single, single}, {single, set}, {set, single}, {set, set}} {
		ctx, root := t.Context(), t.TempDir()
		db := must(local.Open(root, local.Options{}))
		must(must(store.Ensure[order](ctx, db, "orders", c[0])).Append(ctx, []order{{TS: 1, Sym: "A"}, {TS: 2, Sym: "B"}}))
		must(0, db.Close())

		dir := filepath.Join(root, "orders")
		must(0, os.WriteFile(filepath.Join(dir, metafile.Removed), nil, 0o600))
		if c[0].Partitions > 0 {
			dir = filepath.Join(dir, "000")
			must(0, os.WriteFile(filepath.Join(dir, metafile.Removed), nil, 0o600))
		}
		must(0, os.Remove(filepath.Join(dir, metafile.StreamFile)))
		left := filepath.Join(dir, metafile.DropsFile)
		must(0, os.WriteFile(left, nil, 0o600))

		db = must(local.Open(root, local.Options{}))
		must(must(store.Ensure[order](ctx, db, "orders", c[1])).Append(ctx, []order{{TS: 3, Sym: "C"}}))
		must(0, db.Close())
		if _, err := os.Stat(left); err == nil {
			t.Errorf("from %d to %d partitions: %s is left", c[0].Partitions, c[1].Partitions, left)
		}
		if n := countOrders(t, root, "orders"); n != 1 {
			t.Errorf("from %d to %d partitions: %d orders, want 1", c[0].Partitions, c[1].Partitions, n)
		}
	}
}
