package importer

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/stream"
)

// left returns what is in a directory.
func left(t *testing.T, dir string) (names []string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

// TestFresh: a stream that an import makes is there whole or not at all, whatever an
// import that was killed has left, and has a file that was named twice once.
func TestFresh(t *testing.T) {
	root := t.TempDir()
	o := Options{Dir: filepath.Join(root, "s"), Preset: preset(t, "kraken")}
	_, _, err := load(t, o, "1672531436,1.5,1\n", "1672531436,1.5,1\nwrong\n")
	var wrong *source.RowError
	if !errors.As(err, &wrong) || len(left(t, root)) != 0 {
		t.Fatalf("%v, and %q is left", err, left(t, root))
	}
	// As an import leaves it that is killed.
	sch, err := o.Preset.Schema()
	if err != nil {
		t.Fatal(err)
	}
	half, err := stream.Create(filepath.Join(root, ".s.importing"),
		stream.Options{Schema: sch, Durability: stream.Os, Capacity: 64})
	if err != nil {
		t.Fatal(err)
	}
	defer half.Close()
	if _, _, err := load(t, o, "1672531436,1.5,1\n"); !errors.Is(err, stream.ErrLocked) {
		t.Errorf("alongside another import: %v", err)
	}
	if err := half.Close(); err != nil {
		t.Fatal(err)
	}
	rows, r, err := load(t, o, "1672531436,1.5,1\n", "1672531437,2.5,1\n", "1672531436,1.5,1\n")
	if err != nil || len(rows) != 2 || r.There != 1 || r.Appended != 2 {
		t.Errorf("%q, %+v, %v", rows, r, err)
	}
	if names := left(t, root); len(names) != 1 {
		t.Errorf("%q is left", names)
	}
	if _, r, err := load(t, o, "1672531437,2.5,1\n"); err != nil || r.There != 1 || r.Appended != 0 {
		t.Errorf("the same file again: %+v, %v", r, err)
	}
}
