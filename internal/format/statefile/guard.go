package statefile

// What shows that a kept.json was lost, and how the audit log names a change of the file.

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// Exists reports whether a directory has a kept.json.
func Exists(fsys disk.FS, dir string) bool {
	_, err := fsys.Stat(filepath.Join(dir, metafile.StateFile))
	return err == nil
}

// IsLost reports whether a directory lacks the kept.json that its drops promise. A writer stores the file before that
// promise, so the answer also holds beside a writer.
func IsLost(fsys disk.FS, dir string, drops metafile.Drops) bool {
	if !drops.Kept {
		return false
	}
	_, err := fsys.Stat(filepath.Join(dir, metafile.StateFile))
	return errors.Is(err, fs.ErrNotExist)
}

// Lost returns the error for a directory of which IsLost is true.
func Lost(dir string) error {
	return &disk.CorruptError{Path: filepath.Join(dir, metafile.StateFile), Offset: -1, Detail: "the file is missing"}
}

// Digest returns the SHA-256 of a file's content in hex, by which the audit log names it. It is "" for no file.
func Digest(content []byte) string {
	if content == nil {
		return ""
	}
	return fmt.Sprintf("%x", sha256.Sum256(content))
}

// DigestIn returns the Digest of the kept.json in a directory.
func DigestIn(fsys disk.FS, dir string) (string, error) {
	content, err := streamdir.Read(fsys, filepath.Join(dir, metafile.StateFile), metafile.SidecarMax)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return Digest(content), err
}

// Erasure is the reason in the audit log for a file that is off.
const Erasure = "erased"

// Addition returns the reason in the audit log for adding the checkpoints of f.
func (f File) Addition() string {
	if len(f.Checkpoints) == 0 {
		return "kept"
	}
	c := f.Checkpoints[0] // the others are variants of the same query
	if c.IsAdopted {
		return "kept " + c.Query + " from an opening"
	}
	return "kept " + c.Query
}
