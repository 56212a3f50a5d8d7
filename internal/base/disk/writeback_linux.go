//go:build !portable

package disk

import "golang.org/x/sys/unix"

// startWriteback does not wait: a wait would consume the error of a failed write, which the file's sync must report.
func (f *osFile) startWriteback(off, n int64) {
	_ = f.raw.Control(func(fd uintptr) { _ = unix.SyncFileRange(int(fd), off, n, unix.SYNC_FILE_RANGE_WRITE) })
}

func (f *osFile) stopReadingAhead() {
	_ = f.raw.Control(func(fd uintptr) { _ = unix.Fadvise(int(fd), 0, 0, unix.FADV_RANDOM) })
}
