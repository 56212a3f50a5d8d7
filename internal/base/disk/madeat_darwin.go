package disk

import (
	"io/fs"
	"syscall"
)

// madeAt is when the file was made, in nanoseconds since 1970.
func (f *osFile) madeAt(info fs.FileInfo) int64 {
	if s, ok := info.Sys().(*syscall.Stat_t); ok {
		return s.Birthtimespec.Nano()
	}
	return 0
}
