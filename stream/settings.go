package stream

import (
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// encodeSettings encodes i as a stream.json, in a format version at least as high as that of each stream in dirs.
func encodeSettings(fsys disk.FS, i Info, strings metafile.Strings, dirs ...string) ([]byte, error) {
	m := i.meta()
	m.Strings = strings
	if m.HasFeatures() { // optional format features already determine the version, so dirs need no check
		return m.Encode()
	}
	for _, dir := range dirs {
		version, err := streamdir.MinVersion(fsys, dir)
		if err != nil {
			return nil, err
		}
		if dir != i.Dir { // dir is a backup's source; the copy must not inherit the version of its newer features
			version = min(version, metafile.VersionPacked)
		}
		m.Version = max(m.Version, version)
	}
	return m.Encode()
}

// replaceSettings replaces the stream.json of an existing stream. It keeps the list of dictionary fields, and never
// lowers the format version.
func replaceSettings(fsys disk.FS, i Info) error {
	defer streamdir.LockSettings(fsys, i.Dir)()
	strings, err := streamdir.ReadStrings(fsys, i.Dir)
	if err != nil {
		return err
	}
	b, err := encodeSettings(fsys, i, strings, i.Dir)
	if err != nil {
		return err
	}
	return streamdir.Replace(fsys, i.Dir, metafile.StreamFile, disk.Content(b))
}
