package host

import (
	"os"
	"path/filepath"
	"testing"
)

func TestDirectoryBytes(t *testing.T) {
	root := t.TempDir()
	for name, size := range map[string]int{"s/journal.0": 4000, "s/quarantine/old.seg": 300, "outside/file": 20} {
		path := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, make([]byte, size), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for link, target := range map[string]string{"link": "s", "s/link": "outside"} {
		if err := os.Symlink(filepath.Join(root, target), filepath.Join(root, link)); err != nil {
			t.Skip(err)
		}
	}
	for _, name := range []string{"s", "link"} {
		if got := DirectoryBytes(filepath.Join(root, name)); got == nil || *got != 4300 {
			t.Errorf("%s: got %v, want 4300 bytes", name, got)
		}
	}
	if got := DirectoryBytes(filepath.Join(root, "absent")); got != nil {
		t.Errorf("a directory that cannot be listed has %d bytes", *got)
	}
}
