//go:build !purego

package kernel

import "golang.org/x/sys/cpu"

// copyTwiceFast does as many bytes as assembly can, and returns their number.
func copyTwiceFast(a, b, src []byte, crc uint32) (int, uint32) {
	const block, blocksMin = 256, 4
	n := len(src) &^ (block - 1)
	if n < blocksMin*block || !cpu.X86.HasVPCLMULQDQ || fast(n) == 0 {
		return 0, crc
	}
	if cpu.X86.HasAVX512VPCLMULQDQ {
		return n, ^copyTwiceAVX512(&a[0], &b[0], &src[0], n, ^crc)
	}
	return n, ^copyTwiceAVX2(&a[0], &b[0], &src[0], n, ^crc)
}
