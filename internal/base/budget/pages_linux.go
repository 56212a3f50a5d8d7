//go:build !portable

package budget

import (
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

func useHugePages(b []byte) { advise(b, unix.MADV_HUGEPAGE) }

func populatePages(b []byte) { advise(b, unix.MADV_POPULATE_WRITE) }

func dropPages(b []byte) { advise(b, unix.MADV_DONTNEED) }

// advise applies to the whole pages within b, which spans several.
func advise(b []byte, advice int) {
	page := os.Getpagesize()
	b = b[-uintptr(unsafe.Pointer(&b[0]))%uintptr(page):]
	_ = unix.Madvise(b[:len(b)/page*page], advice) // only speed and resident memory depend on it
}
