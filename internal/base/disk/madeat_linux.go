package disk

import (
	"io/fs"

	"golang.org/x/sys/unix"
)

// madeAt is when the file was made, in nanoseconds since 1970; 0 where the file system
// doesn't keep that.
func (f *osFile) madeAt(fs.FileInfo) int64 {
	var s unix.Statx_t
	err := unix.EBADF
	if cerr := f.raw.Control(func(fd uintptr) {
		err, _ = uninterrupted(func() error {
			return unix.Statx(int(fd), "", unix.AT_EMPTY_PATH, unix.STATX_BTIME, &s)
		}).(unix.Errno)
	}); cerr != nil || err != 0 || s.Mask&unix.STATX_BTIME == 0 {
		return 0
	}
	return s.Btime.Sec*1e9 + int64(s.Btime.Nsec)
}
