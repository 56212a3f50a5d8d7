package backup

import (
	"errors"
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
)

// ReserveFirstLog sets the space aside that the first writer of a restored stream or set needs for its write-ahead log.
// Otherwise the streams that open first may take that space for their second logs. The file is not a log yet, because a
// log shows that a writer has opened the stream.
func ReserveFirstLog(fsys disk.FS, dir string) error {
	if has(fsys, filepath.Join(dir, metafile.PartitionsFile)) {
		entries, err := fsys.ReadDir(dir)
		for _, e := range entries {
			if e.Dir {
				err = errors.Join(err, ReserveFirstLog(fsys, filepath.Join(dir, e.Name)))
			}
		}
		return err
	}
	settings, err := ReadSettings(fsys, dir)
	if err != nil {
		return err
	}
	path := filepath.Join(dir, metafile.Reserve)
	size := journal.Size(int(settings.Capacity), settings.Versions().Newest().Stored.Width())
	if e, err := fsys.Stat(path); err == nil && e.Size == size {
		return nil
	}
	return disk.Replace(fsys, path, disk.AtOnce(disk.Zeros(size)))
}
