package memo

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
)

const (
	directoryBytesMax = 128 << 20
	// fileBytes is charged for each file besides its length, which also bounds the number of files.
	fileBytes = 128 << 10
)

// A directory has a file for each key, with a checksum and the string. Errors are ignored, and nothing is synced,
// because a file that is lost or corrupt only costs time.
type directory struct {
	path     string // "" if there is none
	bytesMax int64
}

// UserDirectory returns the place for the current user's files, or "" if that user has no cache directory.
func UserDirectory() string {
	cache, err := os.UserCacheDir()
	if err != nil {
		return ""
	}
	return filepath.Join(cache, fmt.Sprint("ledger-marks-", os.Geteuid())) // sudo may keep another user's home
}

// programID tells builds apart, because another build may have other rules. It is nil if the program cannot be read.
var programID = sync.OnceValue(func() []byte {
	const headBytes = 32 << 10 // the linker puts the build's ID there
	path, _ := os.Executable()
	f, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil
	}
	id := sha256.New()
	if _, err := io.CopyN(id, f, headBytes); err != nil {
		return nil
	}
	return fmt.Append(id.Sum(nil), info.Size(), info.ModTime().UnixNano())
})

// checksum also binds a string to its key and to the program.
func checksum(key Key, value []byte) []byte {
	sum := sha256.New()
	for _, part := range [][]byte{programID(), key[:], value} {
		sum.Write(part)
	}
	return sum.Sum(nil)
}

// isPrivate closes the directory to other users. That fails if it is missing, or belongs to another user.
func (d directory) isPrivate() bool {
	return d.path != "" && programID() != nil && os.Chmod(d.path, 0o700) == nil
}

func (d directory) fileOf(key Key) string { return filepath.Join(d.path, hex.EncodeToString(key[:])) }

func (d directory) load(key Key) []byte {
	if !d.isPrivate() {
		return nil
	}
	content, _ := os.ReadFile(d.fileOf(key))
	if len(content) < sha256.Size || !bytes.Equal(content[:sha256.Size], checksum(key, content[sha256.Size:])) {
		return nil
	}
	return content[sha256.Size:]
}

func (d directory) save(key Key, value []byte) {
	if d.path == "" || os.MkdirAll(d.path, 0o700) != nil || !d.isPrivate() {
		return
	}
	f, err := os.CreateTemp(d.path, "new")
	if err != nil {
		return
	}
	_, err = f.Write(append(checksum(key, value), value...))
	_ = os.Remove(d.fileOf(key)) // ext4 would write the new file to the disk before it replaces another
	if errors.Join(err, f.Close()) != nil || os.Rename(f.Name(), d.fileOf(key)) != nil {
		_ = os.Remove(f.Name())
	}
	d.prune()
}

// prune removes the oldest files until the others fit.
func (d directory) prune() {
	entries, _ := os.ReadDir(d.path)
	var files []fs.FileInfo
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil {
			files = append(files, info)
		}
	}
	slices.SortFunc(files, func(a, b fs.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	room := d.bytesMax
	for _, file := range files {
		room -= file.Size() + fileBytes
		if room < 0 {
			_ = os.Remove(filepath.Join(d.path, file.Name()))
		}
	}
}
