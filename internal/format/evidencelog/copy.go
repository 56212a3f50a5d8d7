package evidencelog

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strconv"
	"strings"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/streamdir"
)

// CopyMarker, in Folder, marks a backup or a restored stream, and holds the end of its records. The log of
// such a copy may have checkpoints beyond its records.
const CopyMarker = "copy"

// ErrDiverged means that the destination of Copy has evidence that the source lacks.
var ErrDiverged = errors.New("the copy has evidence that the stream lacks")

// Owns reports whether a name in Folder is that of a file of the evidence.
func Owns(name string) bool {
	_, _, isLog := ParseName(name)
	return isLog || name == CopyMarker
}

// MarkCopy records that dir is a copy with the records below end.
func MarkCopy(fsys disk.FS, dir string, end uint64) error {
	if err := errors.Join(makeFolder(fsys, dir), fsys.SyncDir(dir)); err != nil {
		return err
	}
	return disk.Replace(fsys, filepath.Join(Folder(dir), CopyMarker), disk.Content(fmt.Appendln(nil, end)))
}

// CopyEnd returns what MarkCopy recorded. A marker that cannot be parsed gives 0.
func CopyEnd(fsys disk.FS, dir string) (end uint64, isCopy bool, err error) {
	b, err := streamdir.Read(fsys, filepath.Join(Folder(dir), CopyMarker), streamdir.SmallMax)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, false, nil
	}
	end, _ = strconv.ParseUint(strings.TrimSpace(string(b)), 10, 63)
	return end, err == nil, err
}

// UnmarkCopy removes the marker.
func UnmarkCopy(fsys disk.FS, dir string) error {
	if err := fsys.Remove(filepath.Join(Folder(dir), CopyMarker)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// Copy brings the evidence in dest up to date with that in dir, and marks dest as a copy with the records
// below end. It never replaces an intact log with one that does not extend it: that is ErrDiverged.
func Copy(fsys disk.FS, dir, dest string, end uint64) error {
	generations, err := Generations(fsys, dir)
	if err != nil {
		return err
	}
	if len(generations) == 0 {
		return Log{FS: fsys, Dir: dir, Generation: 1}.corrupt(0)
	}
	if old, isCopy, err := CopyEnd(fsys, dir); err != nil {
		return err
	} else if isCopy {
		end = min(end, old)
	}
	errs := []error{MarkCopy(fsys, dest, end)}
	for _, generation := range generations {
		errs = append(errs, Log{FS: fsys, Dir: dir, Generation: generation}.copyTo(dest))
	}
	return errors.Join(errs...)
}

func (l Log) copyTo(dest string) error {
	end, err := l.Scan(0, nil)
	if err != nil {
		return err
	}
	to := Log{FS: l.FS, Dir: dest, Generation: l.Generation}
	intact, err := to.Scan(0, nil)
	if err != nil && !errors.Is(err, disk.ErrCorrupt) {
		return err
	}
	if intact > end {
		return fmt.Errorf("%s: %w", to.Path(end), ErrDiverged)
	}
	for i, f := range l.Files(end) {
		first := int64(i) * ChunkSize
		content, err := l.Content(f)
		if err != nil {
			return err
		}
		old, _ := streamdir.Read(l.FS, to.Path(first), ChunkSize)
		if !bytes.HasPrefix(content, old[:max(0, min(int64(len(old)), intact-first))]) {
			return fmt.Errorf("%s: %w", to.Path(first), ErrDiverged)
		}
		if !bytes.Equal(old, content) {
			if err := to.replace(first, content); err != nil {
				return err
			}
		}
	}
	return nil
}
