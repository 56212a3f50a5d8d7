//go:build unix

package exporter

import (
	"io/fs"
	"os"
	"syscall"
)

// takeOwner gives f the owner and group of another file, and reports whether f has that group.
func takeOwner(f *os.File, like fs.FileInfo) bool {
	st, ok := like.Sys().(*syscall.Stat_t)
	if !ok {
		return false
	}
	_ = f.Chown(int(st.Uid), -1) // only root may
	return f.Chown(-1, int(st.Gid)) == nil
}
