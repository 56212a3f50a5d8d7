// Package volumetest imitates, for tests, volumes that are rolled back, that ignore case, or that fail to read.
package volumetest

import (
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"testing"
)

// Snapshot reads all files below dir. The function that it returns puts their bytes back in place, so that the
// files keep their inodes as after the rollback of a volume, and removes newer files.
func Snapshot(t testing.TB, dir string) (rollBack func()) {
	t.Helper()
	saved := make(map[string][]byte)
	eachFile(t, dir, func(path string) (err error) {
		saved[path], err = os.ReadFile(path)
		return err
	})
	return func() {
		t.Helper()
		eachFile(t, dir, func(path string) error {
			if _, existed := saved[path]; existed {
				return nil
			}
			return os.Remove(path)
		})
		for path, content := range saved {
			if err := os.WriteFile(path, content, 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func eachFile(t testing.TB, dir string, do func(path string) error) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return err
		}
		return do(path)
	})
	if err != nil {
		t.Fatal(err)
	}
}

// Symlink makes a symbolic link. If Windows cannot, it skips the rest of the test: links need a privilege there, and
// Wine reports success without making one.
func Symlink(t testing.TB, target, link string) {
	t.Helper()
	err := os.Symlink(target, link)
	if err == nil {
		_, err = os.Lstat(link)
	}
	if err != nil && runtime.GOOS == "windows" {
		t.Skipf("no symbolic links here: %v", err)
	}
	if err != nil {
		t.Fatal(err)
	}
}
