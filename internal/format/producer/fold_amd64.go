//go:build !purego

package producer

import (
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

// foldWords returns the sum after n words, which follow those of sum. Neither is inverted. by has a factor for each.
//
//go:noescape
func foldWords(p *byte, n int, sum uint64, by *uint64, barrett *[2]uint64) uint64

// wordsBy has the factors that move each of 32 words to the place of the last.
var wordsBy = func() (by [32]uint64) {
	by[len(by)-1] = power(64 - 1)
	for i := len(by) - 1; i > 0; i-- {
		by[i-1] = timesPower(by[i], 64)
	}
	return by
}()

// barrett has x^127 divided by the polynomial, and the polynomial without its lowest term, both reversed. With them
// two multiplications give a remainder.
var barrett = [2]uint64{0x9c3e466c172963d5, crc64.ECMA&^(1<<63)<<1 | 1}

var canFold = cpu.X86.HasPCLMULQDQ

var foldBy = folds{foldsOver(64), foldsOver(16)}

// foldsOver returns x to the power of the bits of n bytes, for the first and the second 8 of
// 16 bytes. A product of two reversed polynomials is one bit off, hence the 1.
func foldsOver(n int) [2]uint64 { return [2]uint64{power(8*n + 64 - 1), power(8*n - 1)} }

// power returns x to the power of n modulo the polynomial, reversed.
func power(n int) uint64 { return timesPower(bits.Reverse64(1), n) }

func timesPower(v uint64, n int) uint64 {
	for range n {
		v = v>>1 ^ crc64.ECMA&-(v&1)
	}
	return v
}

// update is crc64.Update with the ECMA polynomial.
func update(sum uint64, p []byte) uint64 {
	if words := len(p) / 8; canFold && len(p)%8 == 0 && words > 0 && words <= len(wordsBy) { // as one record has
		return ^foldWords(&p[0], words, ^sum, &wordsBy[len(wordsBy)-words], &barrett)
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
