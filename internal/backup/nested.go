package backup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
)

// Nested returns the streams and sets at any depth below dir. It passes over hidden directories, and does not search
// behind further links.
func Nested(dir string) (streams []string, _ error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		if info, unknown := os.Stat(dir); errors.Is(unknown, fs.ErrNotExist) || (unknown == nil && !info.IsDir()) {
			return nil, nil // a link to a file or to nothing, or a directory that was removed meanwhile
		}
		return nil, err
	}
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		switch {
		case e.Type().IsRegular(), strings.HasPrefix(e.Name(), "."), e.Name() == "lost+found":
		case IsStream(path):
			streams = append(streams, path)
		case e.IsDir():
			deeper, err := Nested(path)
			if err != nil {
				return nil, err
			}
			streams = append(streams, deeper...)
		}
	}
	return streams, nil
}

// IsStream reports whether dir is a stream or a set.
func IsStream(dir string) bool {
	fsys := disk.OS()
	return has(fsys, filepath.Join(dir, metafile.StreamFile)) || has(fsys, filepath.Join(dir, metafile.PartitionsFile))
}

// CheckNotNested returns an error for each stream below dir, a subdirectory that the backup of its parent leaves out.
// The copies of a backup need no backup.
func CheckNotNested(dir string) error {
	streams, err := Nested(dir)
	if err != nil {
		return fmt.Errorf("%s may hold streams, which the backup would lack: %w", dir, err)
	}
	for _, stream := range streams {
		if isMarkedCopy(disk.OS(), stream) || isMarkedCopy(disk.OS(), filepath.Join(stream, firstPartition)) {
			continue
		}
		root := filepath.Dir(dir)
		err = errors.Join(err, Refuse(fmt.Sprintf("%s is not in the backup, which has only the streams directly in %s; "+
			"move the stream there, or move %s out of %s and give it a backup of its own", stream, root, dir, root)))
	}
	return err
}
