//go:build unix

package disk

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// shared reports whether a directory asks that what is made in it may be changed by its
// group, as mkdir -m 2770 does: it is set-group-ID, and its group may write to it.
func shared(dir fs.FileInfo) bool {
	return dir.Mode()&fs.ModeSetgid != 0 && dir.Mode()&0o020 != 0
}

// inherit gives a new file or folder the owner and the permissions of what it belongs to,
// so that maintenance by root doesn't lock out the account that a stream belongs to: those
// of the file that it is going to replace, else the owner of the directory, and its group's
// right to write. What the process may not change stays as it is.
func inherit(in tree, path string, isDir bool) {
	var like fs.FileInfo
	mode := fs.FileMode(0)
	if old, ok := strings.CutSuffix(path, TempSuffix); ok {
		if info, err := in.Lstat(old); err == nil && info.Mode().IsRegular() {
			like, mode = info, info.Mode().Perm()
		}
	}
	if like == nil {
		info, err := in.Stat(filepath.Dir(path))
		if err != nil {
			return
		}
		like = info
		if shared(like) {
			mode = 0o660
		}
	}
	if isDir && mode != 0 {
		mode = 0o770 | fs.ModeSetgid
	}
	if st, ok := like.Sys().(*syscall.Stat_t); ok && os.Geteuid() == 0 {
		_ = in.Lchown(path, int(st.Uid), int(st.Gid))
	}
	if mode != 0 { // after the owner, whose change takes set-id bits away
		if now, err := in.Lstat(path); err == nil && now.Mode()&fs.ModeSymlink == 0 &&
			now.Mode().Perm() != mode.Perm() {
			_ = in.Chmod(path, mode)
		}
	}
}
