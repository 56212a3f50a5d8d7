package exporter

import (
	"io/fs"
	"os"
	"path/filepath"

	"example.com/ledger/internal/format/metafile"
)

// Mode returns the mode of a new file with records of the stream or set at a location. It is that of a stream's own
// files, and admits the group only if the stream does.
func Mode(location string) fs.FileMode {
	for _, name := range []string{".", metafile.StreamFile, metafile.PartitionsFile} {
		info, err := os.Stat(filepath.Join(location, name))
		if err == nil && info.Mode()&0o040 == 0 { // a stream on a server has no such files
			return 0o600
		}
	}
	return 0o640
}

// takePermissions gives f the owner and mode of the file that it replaces. The rights of a group that f cannot get must
// not pass to another group.
func takePermissions(f *os.File, replaced fs.FileInfo) error {
	mode := replaced.Mode().Perm()
	if !takeOwner(f, replaced) {
		others := mode & 0o007
		mode = mode&^0o070 | others<<3
	}
	if now, err := f.Stat(); err != nil || now.Mode().Perm() == mode { // exFAT has one mode, and refuses any change
		return err
	}
	return f.Chmod(mode)
}
