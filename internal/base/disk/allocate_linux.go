//go:build !portable

package disk

import "golang.org/x/sys/unix"

// allocate asks for the blocks of a new file of n bytes, and leaves its size. Ext4 takes a quarter
// less time then to write them, as it doesn't have to reserve each by itself. It is a hint: where
// there is no room, the write says so. Other file systems gain less, or lose: btrfs
// wouldn't compress the file.
func (f *osFile) allocate(n int64) {
	if f.system() != unix.EXT4_SUPER_MAGIC {
		return
	}
	_ = f.raw.Control(func(fd uintptr) {
		_ = uninterrupted(func() error { return unix.Fallocate(int(fd), unix.FALLOC_FL_KEEP_SIZE, 0, n) })
	})
}
