package hashtable

import (
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// preferHugePages asks for large pages for a table that is read at random. With small ones, nearly every lookup also
// misses the address cache, which doubles its cost.
func preferHugePages[E any](entries []E) {
	const worthwhile = 4 << 20
	start := unsafe.Pointer(unsafe.SliceData(entries))
	size := len(entries) * int(unsafe.Sizeof(entries[0]))
	if size < worthwhile {
		return
	}
	toNextPage := -uintptr(start) % uintptr(os.Getpagesize())
	memory := unsafe.Slice((*byte)(start), size)
	_ = unix.Madvise(memory[toNextPage:], unix.MADV_HUGEPAGE) // it is only advice
}
