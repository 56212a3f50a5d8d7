package main

import (
	"github.com/mmcloughlin/avo/build"
	"github.com/mmcloughlin/avo/operand"
)

// inBitmap tests the values one by one, because vector gathers are slower.
func inBitmap() {
	k := begin("inBitmapAVX2", "dst, src *uint64, n int, bitmap *uint64, base, factor, shift, last uint64",
		"sets bit i of dst to bit min((src[i]-base)*factor>>shift, last) of bitmap.", false)
	dst, src, bitmap := pointer("dst"), pointer("src"), pointer("bitmap")
	base, factor, shift, last := pointer("base"), pointer("factor"), pointer("shift"), pointer("last")
	six := build.GP64()
	build.MOVQ(operand.U32(6), six)
	k.loop(func() {
		found := build.GP64()
		build.XORQ(found, found)
		for u := step - 1; u >= 0; u-- {
			if u%8 == 0 {
				build.PREFETCHT0(k.at(src, 8, ahead+8*(step-8-u)))
			}
			at, word := build.GP64(), build.GP64()
			build.MOVQ(k.at(src, 8, 8*u), at)
			build.SUBQ(base, at)
			build.IMULQ(factor, at)
			build.SHRXQ(shift, at, at)
			build.CMPQ(at, last)
			build.CMOVQHI(last, at)
			build.SHRXQ(six, at, word)
			build.MOVQ(operand.Mem{Base: bitmap, Index: word, Scale: 8}, word)
			build.BTQ(at, word)
			build.ADCQ(found, found)
		}
		build.MOVQ(found, operand.Mem{Base: dst})
		build.ADDQ(operand.U8(8), dst)
	})
	build.RET()
}

// selectBits expands each byte of a mask through a table of the positions of its bits.
func selectBits() {
	k := begin("selectAVX2", "dst *uint32, bytes *uint64, n int, table *[256]uint64",
		"writes the positions of the set bits, and may write eight values beyond them.", false)
	dst, mask, table := pointer("dst"), pointer("bytes"), pointer("table")
	first, eight := zero(), constant("eights32", dwords(8, 8, 8, 8, 8, 8, 8, 8))
	k.loop(func() {
		for u := range 8 {
			b, v := build.GP64(), build.YMM()
			build.MOVBQZX(operand.Mem{Base: mask, Disp: u}, b)
			build.VPMOVZXBD(operand.Mem{Base: table, Index: b, Scale: 8}, v)
			build.VPADDD(first, v, v)
			build.VMOVDQU(v, operand.Mem{Base: dst})
			build.VPADDD(eight, first, first)
			build.POPCNTQ(b, b)
			build.LEAQ(operand.Mem{Base: dst, Index: b, Scale: 4}, dst)
		}
		build.ADDQ(operand.U8(8), mask)
	})
	build.VZEROUPPER()
	build.RET()
}
