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

// EncodeSettings encodes m as the stream.json of dir. The format version is at least as high as the files in dir
// require, and those of the streams in sources, from which dir is copied.
func EncodeSettings(fsys disk.FS, dir string, m metafile.Stream, sources ...string) ([]byte, error) {
	if m.HasFeatures() { // optional format features already determine the version, so no directory needs a check
		return m.Encode()
	}
	for _, source := range sources {
		version, err := MinVersion(fsys, source)
		if err != nil {
			return nil, err
		}
		// The copy must not inherit the version of its source's newer features.
		m.Version = max(m.Version, min(version, metafile.VersionPacked))
	}
	version, err := MinVersion(fsys, dir)
	if err != nil {
		return nil, err
	}
	m.Version = max(m.Version, version)
	return m.Encode()
}

// ReplaceSettings replaces the stream.json of an existing stream. It keeps the list of dictionary fields, and never
// lowers the format version.
func ReplaceSettings(fsys disk.FS, dir string, m metafile.Stream) (err error) {
	defer LockSettings(fsys, dir)()
	m.Strings, err = ReadStrings(fsys, dir)
	if err != nil {
		return err
	}
	b, err := EncodeSettings(fsys, dir, m)
	if err != nil {
		return err
	}
	return Replace(fsys, dir, metafile.StreamFile, disk.Content(b))
}
