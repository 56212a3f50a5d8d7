package disk

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// starve lets the process open nothing more until the returned function is called.
func starve(t *testing.T) (feed func()) {
	t.Helper()
	var old syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &old); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Max: old.Max}); err != nil {
		t.Fatal(err)
	}
	return func() { _ = syscall.Setrlimit(syscall.RLIMIT_NOFILE, &old) }
}

// replaceStarved is Replace in a process that runs out of descriptors once the new file is open.
func replaceStarved(t *testing.T, fsys FS, path, content string) error {
	t.Helper()
	feed := func() {}
	defer func() { feed() }()
	return Replace(fsys, path, func(f File) error {
		feed = starve(t)
		return Content([]byte(content))(f)
	})
}

func TestReplaceWithoutDescriptorsChangesNothing(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	if err := Replace(OS(), path, Content([]byte("old"))); err != nil {
		t.Fatal(err)
	}
	err := replaceStarved(t, OS(), path, "new")
	if !errors.Is(err, syscall.EMFILE) || errors.As(err, new(*SyncDirError)) {
		t.Errorf("got %v, want a lack of descriptors that is not final", err)
	}
	if got, err := os.ReadFile(path); string(got) != "old" {
		t.Errorf("the file holds %q (%v), want the old content", got, err)
	}
}

func TestPinnedDirectorySyncsWithoutDescriptors(t *testing.T) {
	dir := t.TempDir()
	lock, err := OS().Lock(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = lock.Close() })
	held, err := Pin(OS(), dir, lock)
	if err != nil {
		t.Fatal(err)
	}
	defer Unpin(held)
	if err := replaceStarved(t, held, filepath.Join(dir, "file"), "new"); err != nil {
		t.Error(err)
	}
	feed := starve(t)
	err = held.SyncDir(dir)
	feed()
	if _, dirs := Syncs(held); err != nil || dirs != 2 {
		t.Errorf("got %d syncs of the directory and %v, want 2", dirs, err)
	}
}
