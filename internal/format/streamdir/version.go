package streamdir

import (
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/segment"
)

// MinVersion returns the lowest version that a new stream.json in dir may have: that of the current
// file, or the one that packed segments require. Files that were written under earlier settings
// outlive those settings, so the version never decreases.
func MinVersion(fsys disk.FS, dir string) (int, error) {
	current, err := currentSettings(fsys, dir)
	if err != nil {
		return 0, err
	}
	if current.Version >= metafile.VersionPacked {
		return current.Version, nil
	}
	entries, err := fsys.ReadDir(dir)
	for _, e := range entries {
		if _, ok := segment.ParseName(e.Name); ok && e.Regular && isPacked(fsys, filepath.Join(dir, e.Name)) {
			return metafile.VersionPacked, nil
		}
	}
	return current.Version, err
}

func isPacked(fsys disk.FS, path string) bool {
	head, _, err := ReadHead(fsys, path, segment.HeaderSize)
	if err != nil {
		return false
	}
	h, err := segment.DecodeHeader(head)
	return err == nil && h.Layout() == segment.Packed
}
