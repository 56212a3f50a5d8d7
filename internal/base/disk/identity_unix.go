//go:build unix

package disk

import (
	"io/fs"
	"syscall"
)

func (osFS) fileID(path string) uint64 {
	var st syscall.Stat_t // os.Lstat makes more of it, and readers ask often
	if err := syscall.Lstat(path, &st); err != nil {
		return 0
	}
	return uint64(st.Ino)
}

func inode(info fs.FileInfo) uint64 {
	if st, ok := info.Sys().(*syscall.Stat_t); ok {
		return uint64(st.Ino)
	}
	return 0
}

// idOf is an Entry's ID. A file system may give a number again at once, but not with the
// same time.
func idOf(info fs.FileInfo) uint64 {
	return inode(info) ^ uint64(info.ModTime().UnixNano())*spread | 1
}
