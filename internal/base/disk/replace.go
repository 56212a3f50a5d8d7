package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
)

// Make makes the file path of what fill writes, emptying one that is there. With
// sync its bytes are on disk when Make returns nil; its name is not before a
// SyncDir. After an error the file is removed, as far as that can be done, so
// that another try doesn't write to a file whose sync failed.
func Make(fsys FS, path string, sync bool, fill func(File) error) error {
	f, err := fsys.Create(path)
	if err != nil {
		return err
	}
	err = fillAs(fillPaced, fill)(f)
	if err == nil && sync {
		err = f.Sync()
	}
	if cerr := f.Close(); err == nil {
		err = cerr
	}
	if err != nil {
		_ = fsys.Remove(path) // the first error counts
	}
	return err
}

// TempSuffix ends the name under which Replace writes a file before it takes its place.
const TempSuffix = ".tmp"

// Replace makes the file path of what fill writes, in one step: a reader finds the
// old file or the new one, also after a crash. It writes to path with TempSuffix
// first. When it returns nil the new file is on disk. After a *SyncDirError the new
// file is in place, and a power loss may bring the old one back; after any other
// error nothing has changed.
func Replace(fsys FS, path string, fill func(File) error) error {
	tmp := path + TempSuffix
	if err := Make(fsys, tmp, true, fill); err != nil {
		return err
	}
	dir := filepath.Dir(path)
	names, err := prepareSync(fsys, dir)
	if err == nil {
		defer names.release()
		err = fsys.Rename(tmp, path)
	}
	if err != nil {
		_ = fsys.Remove(tmp)
		return err
	}
	return unsynced(dir, Classify(names.do()))
}

// SyncNames is fsys.SyncDir for names that are in use already. Its error is a
// *SyncDirError, or nil.
func SyncNames(fsys FS, dir string) error {
	return unsynced(dir, fsys.SyncDir(dir))
}

// unsynced marks the error of a directory's sync as final.
func unsynced(dir string, err error) error {
	if err != nil {
		return &SyncDirError{Dir: dir, Err: err}
	}
	return nil
}

// A SyncDirError is the failed sync of a directory in which names have changed.
// Which names a power loss would leave is unknown, and no later success of a sync may
// be believed: a writer stops.
type SyncDirError struct {
	Dir string
	Err error // of the system
}

func (e *SyncDirError) Error() string {
	return fmt.Sprintf("names in %s may not be on disk: %v", e.Dir, e.Err)
}

// Unwrap returns the system's error.
func (e *SyncDirError) Unwrap() error { return e.Err }

// allocateFrom is the size from which asking for a file's blocks is worth its system calls.
const allocateFrom = 256 << 10

// Content is a fill for Make and Replace: the bytes b.
func Content(b []byte) func(File) error {
	return func(f File) error {
		if len(b) == 0 {
			return nil
		}
		if f, ok := f.(*osFile); ok && len(b) >= allocateFrom {
			f.allocate(int64(len(b)))
		}
		_, err := f.WriteAt(b, 0)
		return err
	}
}

// Pages is Content in pieces of 4 KiB: see WriteZeros.
func Pages(b []byte) func(File) error {
	return func(f File) error {
		for at := 0; at < len(b); at += zeroPiece {
			if _, err := f.WriteAt(b[at:min(at+zeroPiece, len(b))], int64(at)); err != nil {
				return err
			}
		}
		return nil
	}
}

// Zeros is a fill for Make and Replace: size zero bytes, as of WriteZeros.
func Zeros(size int64) func(File) error {
	return func(f File) error { return WriteZeros(f, size) }
}

// MakeDirs makes dir and its parents, each on disk in its own parent.
func MakeDirs(fsys FS, dir string) error {
	e, err := fsys.Stat(dir)
	if err == nil && e.Dir {
		return nil
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	parent := filepath.Dir(dir)
	if parent != dir {
		if err := MakeDirs(fsys, parent); err != nil {
			return err
		}
	}
	if err := fsys.Mkdir(dir); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return fsys.SyncDir(parent)
}
