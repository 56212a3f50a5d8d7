//go:build unix

package kernel

import (
	"math/rand/v2"
	"os"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

// fenced returns a page between two that fault.
func fenced(t *testing.T) []byte {
	t.Helper()
	page := os.Getpagesize()
	all, err := unix.Mmap(-1, 0, 3*page, unix.PROT_NONE, unix.MAP_PRIVATE|unix.MAP_ANON)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = unix.Munmap(all) })
	if err := unix.Mprotect(all[page:2*page], unix.PROT_READ|unix.PROT_WRITE); err != nil {
		t.Fatal(err)
	}
	return all[page : 2*page]
}

// atEdge copies values to the start or the end of a page.
func atEdge[T Word](page []byte, values []T, end bool) []T {
	room := unsafe.Slice((*T)(unsafe.Pointer(&page[0])), len(page)/int(unsafe.Sizeof(values[0])))
	if end {
		room = room[len(room)-len(values):]
	}
	return room[:copy(room, values)]
}

func checkEdges[T Word](t *testing.T) {
	r := rand.New(rand.NewPCG(5, 1))
	first, second, third := fenced(t), fenced(t), fenced(t)
	for _, n := range []int{1, 63, 64, 65, 127, 128, 192, 256, 257} {
		for _, end := range []bool{false, true, true, true} {
			a, b := atEdge(first, fill[T](r, n, 0), end), atEdge(second, fill[T](r, n, 0), end)
			mask := atEdge(third, mixedMask(r, n), end)
			check(t, a, b, mask, T(r.Uint64()), T(r.Uint64()))
			if wide, ok := any(a).([]uint64); ok { // check copies these before it multiplies them
				for i, x := range wide {
					wide[i] = uint64(int32(x))
				}
				checkDot(t, wide, wide, mask)
			}
			InRange(mask, a, 1, 2)
		}
	}
}

// mixedMask has empty words, which kernels skip, among others.
func mixedMask(r *rand.Rand, n int) []uint64 {
	mask := make([]uint64, Words(n))
	for i := range mask {
		mask[i] = r.Uint64() * r.Uint64N(2)
	}
	return mask
}

// TestGuardPages: no kernel touches memory before or after its values and masks.
func TestGuardPages(t *testing.T) {
	checkEdges[uint8](t)
	checkEdges[uint16](t)
	checkEdges[uint32](t)
	checkEdges[uint64](t)
}
