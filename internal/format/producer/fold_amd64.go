//go:build !purego

package producer

import (
	"encoding/binary"
	"hash/crc64"
	"math/bits"
	"unsafe"

	"golang.org/x/sys/cpu"
)

// folds are what 16 bytes are multiplied by to move them over the next 64, and the next 16.
type folds [2][2]uint64

// foldBytes is how many bytes are folded in each step.
const foldBytes = 64

// foldCLMUL makes 16 bytes with the same checksum out of n, a multiple of foldBytes and not 0,
// that follow those of sum, which isn't inverted.
//
//go:noescape
func foldCLMUL(rest *[2]uint64, p *byte, n int, sum uint64, by *folds)

var canFold = cpu.X86.HasPCLMULQDQ

var foldBy = folds{foldsOver(64), foldsOver(16)}

// foldsOver returns x to the power of the bits of n bytes, for the first and the second 8 of
// 16 bytes. A product of two reversed polynomials is one bit off, hence the 1.
func foldsOver(n int) [2]uint64 { return [2]uint64{power(8*n + 64 - 1), power(8*n - 1)} }

// power returns x to the power of n modulo the polynomial, reversed.
func power(n int) uint64 {
	v := bits.Reverse64(1)
	for range n {
		v = v>>1 ^ crc64.ECMA&-(v&1)
	}
	return v
}

// update is crc64.Update with the ECMA polynomial.
func update(sum uint64, p []byte) uint64 {
	if canFold && len(p) > foldBytes/2 && len(p) < foldBytes { // as one record has
		var padded [foldBytes]byte // zeros in front change no sum that begins with nothing
		own := padded[foldBytes-len(p):]
		copy(own, p)
		binary.LittleEndian.PutUint64(own, binary.LittleEndian.Uint64(p)^^sum)
		sum, p = ^uint64(0), padded[:]
	}
	n := len(p) &^ (foldBytes - 1)
	if n == 0 || !canFold {
		return updateLanes(sum, p)
	}
	var rest [2]uint64
	foldCLMUL(&rest, unsafe.SliceData(p), n, ^sum, &foldBy)
	l := newLanes()
	sum = ^l.next(l.next(rest[0]) ^ rest[1]) // begins with nothing: the bytes have it all
	if n == len(p) {
		return sum
	}
	return updateLanes(sum, p[n:])
}
