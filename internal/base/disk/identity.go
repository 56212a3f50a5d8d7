package disk

import (
	"errors"
	"io/fs"
	"os"
)

// An identifier is an FS that can tell a restart of the system from the death of a
// process, and a copy of a file from the file.
type identifier interface {
	bootID() [16]byte
	fileID(path string) uint64
}

// BootID names the present run of the system. It is zero where that isn't known, as on
// a model disk that was given none.
func BootID(fsys FS) (id [16]byte) {
	if i, ok := fsys.(identifier); ok {
		return i.bootID()
	}
	if model, ok := fsys.(interface{ BootID() [16]byte }); ok {
		return model.BootID()
	}
	return id
}

// Origin names a file as it was made: a rename keeps it, and a copy has another, also one
// that took the number of the removed original, as a copy that is put back often does. It is
// 0 where that isn't known.
func Origin(fsys FS, path string) uint64 {
	f, err := fsys.Open(path)
	if err != nil {
		return 0
	}
	defer f.Close()
	o, ok := f.(*osFile)
	if !ok {
		return 0
	}
	info, err := o.f.Stat()
	if err != nil || inode(info) == 0 {
		return 0
	}
	return inode(info) ^ uint64(o.madeAt(info))*spread | 1
}

// spread is an odd number with which a time changes all upper bits of a file's number.
const spread = 0x9e3779b97f4a7c15

// FileID is the number of a file in its file system: a rename keeps it, and no other file
// has it as long as this one is open or has a name. It is 0 where that isn't known.
func FileID(fsys FS, path string) uint64 {
	if i, ok := fsys.(identifier); ok {
		return i.fileID(path)
	}
	return 0
}

// ErrUnlinked: a file was removed while it was in use: what is written to it can't be
// found again.
var ErrUnlinked = errors.New("ledger: the file was removed")

// Shared reports whether a file has more than one name, as after a copy by hard links:
// what is written into it would change the copy too. It is false where the file system
// doesn't tell.
func Shared(fsys FS, path string) bool {
	var info fs.FileInfo
	var err error
	switch f := fsys.(type) {
	case osFS:
		info, err = os.Lstat(path)
	case *pinnedFS:
		_, err = f.within(path, func(root *os.Root, name string) (err error) {
			info, err = root.Lstat(name)
			return err
		})
	}
	return err == nil && info != nil && info.Mode().IsRegular() && linksOf(info) > 1
}
