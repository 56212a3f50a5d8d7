package partition

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/engine/migrate"
	"example.com/ledger/stream"
)

// TestOccupied: a stream's directory doesn't become one of partitions, which would hide its records, nor one of
// partitions a stream's.
func TestOccupied(t *testing.T) {
	ctx, root := t.Context(), t.TempDir()
	one, all := filepath.Join(root, "one"), filepath.Join(root, "all")
	so := stream.Options{Schema: tick(t), Durability: stream.Os}
	po := Options{Partitions: 2, Key: "sym", Options: so}
	if err := errors.Join(must[*stream.Stream](t)(stream.Create(one, so)).Close(), must[*Stream](t)(Create(all, po)).Close()); err != nil {
		t.Fatal(err)
	}
	names := func(dir string) (list []string) {
		for _, e := range must[[]os.DirEntry](t)(os.ReadDir(dir)) {
			list = append(list, e.Name())
		}
		return list
	}
	hadOne, hadAll := len(names(one)), len(names(all))
	for name, try := range map[string]func() error{
		"create partitions": func() error { _, err := Create(one, po); return err },
		"spread": func() error {
			_, err := Spread(ctx, all, one, SpreadOptions{Partitions: 3})
			return err
		},
		"migrate partitions": func() error { _, err := Migrate(ctx, all, one, migrate.Options{}); return err },
		"back up partitions": func() error { _, err := BackupWith(ctx, all, one, stream.BackupOptions{}); return err },
		"create":             func() error { _, err := stream.Create(all, so); return err },
		"migrate":            func() error { _, err := migrate.Run(ctx, one, all, migrate.Options{}); return err },
		"back up":            func() error { _, err := stream.Backup(ctx, one, all); return err },
	} {
		if err := try(); !errors.Is(err, stream.ErrExists) {
			t.Errorf("%s: %v, want ErrExists", name, err)
		}
	}
	if len(names(one)) != hadOne || len(names(all)) != hadAll {
		t.Errorf("there are %q and %q", names(one), names(all))
	}
}
