package packed

import (
	"unsafe"

	"example.com/ledger/internal/base/kernel"
)

func bitsOf[T kernel.Word]() int {
	var v T
	return 8 * int(unsafe.Sizeof(v))
}

// place returns the word in which value i begins, and at which bit.
func place[T kernel.Word](i, width int) (word, shift int) {
	size := bitsOf[T]()
	lanes := 256 / size
	bit := i / lanes * width
	return bit/size*lanes + i%lanes, bit % size
}

func packGo[T kernel.Word](dst, src []T, base T, width int) {
	size := bitsOf[T]()
	clear(dst)
	for i, x := range src {
		k, shift := place[T](i, width)
		dst[k] |= (x - base) << shift
		if shift+width > size {
			dst[k+256/size] |= (x - base) >> (size - shift)
		}
	}
}

func unpackGo[T kernel.Word](dst, src []T, base T, width int) {
	if width == 0 {
		for i := range dst {
			dst[i] = base
		}
		return
	}
	for i := range dst {
		dst[i] = base + value(src, i, width)
	}
}

// value returns packed value i of a block whose width isn't 0.
func value[T kernel.Word](src []T, i, width int) T {
	size := bitsOf[T]()
	k, shift := place[T](i, width)
	x := src[k] >> shift
	if shift+width > size {
		x |= src[k+256/size] << (size - shift)
	}
	return x & (T(1)<<width - 1)
}
