package kernel

import "hash/crc32"

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// CopyTwice copies src to a and to b, and returns crc updated with the CRC-32C of those bytes. The copies and the sum
// agree even if src changes meanwhile. src does not escape, so a caller's records may stay on its stack.
func CopyTwice(a, b, src []byte, crc uint32) uint32 {
	a, b = a[:len(src)], b[:len(src)]
	n, crc := copyTwiceFast(a, b, src, crc)
	copy(a[n:], src[n:])
	copy(b[n:], a[n:])
	return crc32.Update(crc, castagnoli, a[n:])
}
