package disk

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
)

// ErrSpelling means that a name differs only in case from another, on a file system that ignores case.
var ErrSpelling = errors.New("the file system ignores case")

// CheckSpelling returns ErrSpelling if the last element of path leads to a file whose name is spelled in another
// case, as it can on macOS and Windows. Other problems are left to the caller's use of the path.
func CheckSpelling(fsys FS, path string) error {
	dir, name := filepath.Dir(path), filepath.Base(path)
	other := otherCase(name)
	if other == name || !answersTo(fsys, dir, other) || !answersTo(fsys, dir, name) {
		return nil // the usual case needs no listing
	}
	entries, err := fsys.ReadDir(dir)
	if err != nil {
		return nil
	}
	var conflict error
	for _, e := range entries {
		if e.Name == name {
			return nil
		}
		if strings.EqualFold(e.Name, name) {
			conflict = fmt.Errorf("%s differs only in case from %s, and %w", path, e.Name, ErrSpelling)
		}
	}
	return conflict
}

// IgnoresCase reports whether the directory that holds path ignores case. path must exist and have a letter in
// its last element.
func IgnoresCase(fsys FS, path string) bool {
	other := filepath.Join(filepath.Dir(path), otherCase(filepath.Base(path)))
	return CheckSpelling(fsys, other) != nil
}

func answersTo(fsys FS, dir, name string) bool {
	_, err := fsys.Stat(filepath.Join(dir, name))
	return err == nil
}

// otherCase returns another spelling of a name, unless it has no letter.
func otherCase(name string) string {
	if upper := strings.ToUpper(name); upper != name {
		return upper
	}
	return strings.ToLower(name)
}
