//go:build unix

package secret

import (
	"io/fs"
	"os"
	"syscall"
)

// isPrivate reports whether only those who should can access a file.
func isPrivate(info fs.FileInfo) bool {
	stat, ok := info.Sys().(*syscall.Stat_t)
	return privateMode(info.Mode().Perm(), ok && stat.Uid == 0, os.Geteuid() == 0)
}

// privateMode also accepts a file that root has given to a group for reading. Kubernetes does that with the files
// of a Secret, as no other mode lets a pod's user read them. A writable file that root reads itself is root's own.
func privateMode(mode fs.FileMode, ownedByRoot, readByRoot bool) bool {
	const owner, groupRead, ownerWrite = 0o700, 0o040, 0o200
	given := ownedByRoot && (!readByRoot || mode&ownerWrite == 0)
	if given {
		mode &^= groupRead
	}
	return mode&^owner == 0
}
