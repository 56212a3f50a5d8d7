//go:build !purego

package packed

import "golang.org/x/sys/cpu"

// fast chooses assembly; tests turn it off.
var fast = cpu.ARM64.HasASIMD

// unpackNEON takes a Valid width that is neither 0 nor that of the plain values, whose size is in bytes.
//
//go:noescape
func unpackNEON(src *byte, width, size int, dst *byte, base uint64)

func unpackFast(dst, src []byte, base uint64, width, size int) bool {
	if !Valid(width, size) {
		return false
	}
	unpackNEON(&src[0], width, size/8, &dst[0], base)
	return true
}
