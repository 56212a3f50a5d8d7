package disk

import (
	"errors"
	"fmt"
	"path/filepath"
	"runtime"
	"slices"
)

// lockFile stands in for a directory that cannot be locked itself, as on Windows. It is always empty.
const lockFile = "LOCK"

// IsLockFile reports whether e is the file that locks its directory, or did on another system.
func IsLockFile(e Entry) bool { return e.Name == lockFile && e.Regular && e.Size == 0 }

// RemoveLockFile finishes the removal of a directory whose lock was released: it removes the lock file, and
// the directory if nothing else is in it. It does nothing where there is no such file.
func RemoveLockFile(fsys FS, dir string) error {
	entries, err := fsys.ReadDir(dir)
	if err != nil || !slices.ContainsFunc(entries, IsLockFile) {
		return nil // as a rule the directory is gone
	}
	if err := fsys.Remove(filepath.Join(dir, lockFile)); err != nil || len(entries) > 1 {
		return err
	}
	if err := fsys.Remove(dir); err != nil {
		return err
	}
	return fsys.SyncDir(filepath.Dir(filepath.Clean(dir)))
}

// ErrInUse: a program has a file open, on a system that cannot delete open files.
var ErrInUse = errors.New("a program has the file open")

// An inUseReporter is an FS that cannot delete open files.
type inUseReporter interface {
	InUse(path string) bool
}

// KeepsOpenFiles reports whether a file that is open or mapped can be neither removed nor replaced, as on Windows.
// Remove fails with ErrInUse for such a file.
func KeepsOpenFiles(fsys FS) bool {
	_, keeps := fsys.(inUseReporter)
	return keeps || runtime.GOOS == "windows" // where fsys may be a wrapper
}

// CheckRemovable returns ErrInUse if a file below dir cannot be deleted because it is open. The caller holds
// the lock of dir. Where open files can be deleted, it returns nil at once.
func CheckRemovable(fsys FS, dir string) error {
	files, ok := fsys.(inUseReporter)
	if !ok {
		return nil
	}
	own := filepath.Join(dir, lockFile)
	for folders := []string{dir}; len(folders) > 0; folders = folders[1:] {
		entries, _ := fsys.ReadDir(folders[0]) // the removal reports a folder that it cannot read
		for _, e := range entries {
			path := filepath.Join(folders[0], e.Name)
			if e.Dir {
				folders = append(folders, path)
			} else if e.Regular && path != own && files.InUse(path) {
				return fmt.Errorf("%s: %w; nothing was removed: stop the programs that read the stream", path, ErrInUse)
			}
		}
	}
	return nil
}
