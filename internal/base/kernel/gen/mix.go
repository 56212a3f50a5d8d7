package main

import (
	"github.com/mmcloughlin/avo/build"
	"github.com/mmcloughlin/avo/operand"
	"github.com/mmcloughlin/avo/reg"
)

// mix generates the finalizer of SplitMix64.
func mix() {
	k := begin("mixAVX2", "dst, src *uint64, n int", "sets dst[i] to MixOne(dst[i] ^ src[i]).", false)
	dst, src := pointer("dst"), pointer("src")
	first, second := newFactor("mixFirst", 0xbf58476d1ce4e5b9), newFactor("mixSecond", 0x94d049bb133111eb)
	k.loop(func() {
		k.prefetch(src, 8)
		for i := 0; i < step; i += 4 {
			v := build.YMM()
			build.VMOVDQU(k.at(dst, 8, i*8), v)
			build.VPXOR(k.at(src, 8, i*8), v, v)
			foldDown(v, 30)
			first.multiply(v)
			foldDown(v, 27)
			second.multiply(v)
			foldDown(v, 31)
			build.VMOVDQU(v, k.at(dst, 8, i*8))
		}
	})
	build.VZEROUPPER()
	build.RET()
}

// foldDown sets each word v to v ^ v>>bits.
func foldDown(v reg.VecVirtual, bits uint8) {
	shifted := build.YMM()
	build.VPSRLQ(operand.U8(bits), v, shifted)
	build.VPXOR(shifted, v, v)
}

// A factor has the halves of a 64-bit constant, because AVX2 multiplies only 32 bits by 32.
type factor struct{ low, high reg.VecVirtual }

func newFactor(name string, value uint64) factor {
	each := func(half uint32) [32]byte { return dwords(half, 0, half, 0, half, 0, half, 0) }
	return factor{constant(name+"Low", each(uint32(value))), constant(name+"High", each(uint32(value>>32)))}
}

func (f factor) multiply(v reg.VecVirtual) {
	upper, cross := build.YMM(), build.YMM()
	build.VPSRLQ(operand.U8(32), v, upper)
	build.VPMULUDQ(f.low, upper, upper)
	build.VPMULUDQ(f.high, v, cross)
	build.VPADDQ(cross, upper, upper)
	build.VPSLLQ(operand.U8(32), upper, upper)
	build.VPMULUDQ(f.low, v, v)
	build.VPADDQ(upper, v, v)
}
