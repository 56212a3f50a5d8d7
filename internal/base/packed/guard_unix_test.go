//go:build unix

package packed

import (
	"math/rand/v2"
	"os"
	"slices"
	"testing"

	"golang.org/x/sys/unix"
)

// fenced returns room for a block of 64-bit values, and after it a page that faults.
func fenced(t *testing.T) []byte {
	t.Helper()
	page := max(os.Getpagesize(), Size(64))
	all, err := unix.Mmap(-1, 0, 2*page, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANON)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = unix.Munmap(all) })
	if err := unix.Mprotect(all[page:], unix.PROT_NONE); err != nil {
		t.Fatal(err)
	}
	return all[:page:page]
}

// TestGuardPages: unpacking touches no memory after the block or after the values.
func TestGuardPages(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 1))
	from, to := fenced(t), fenced(t)
	for i := range from {
		from[i] = byte(r.Uint32())
	}
	for _, size := range []int{8, 16, 32, 64} {
		for _, width := range widths[1:slices.Index(widths, size)] {
			v := View{Bits: from[len(from)-Size(width):], Width: width, Size: size}
			values, again := to[len(to)-Size(size):], make([]byte, Size(width))
			v.Unpack(values, 7)
			Pack(again, values, 7, width, size)
			if !slices.Equal(again, v.Bits) {
				t.Errorf("%d of %d bits do not pack to the same block", width, size)
			}
		}
	}
}
