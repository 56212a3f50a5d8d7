package main

import (
	"fmt"

	"github.com/mmcloughlin/avo/build"
	"github.com/mmcloughlin/avo/operand"
	"github.com/mmcloughlin/avo/reg"
)

// vectors generates the kernels that write one value for each value that they read.
func vectors() {
	widen("U8", 1, build.VPMOVZXBQ)
	widen("I8", 1, build.VPMOVSXBQ)
	widen("U16", 2, build.VPMOVZXWQ)
	widen("I16", 2, build.VPMOVSXWQ)
	widen("U32", 4, build.VPMOVZXDQ)
	widen("I32", 4, build.VPMOVSXDQ)
	combine("add8", func(b, a operand.Op) { build.VPADDB(b, a, a) })
	combine("add16", func(b, a operand.Op) { build.VPADDW(b, a, a) })
	combine("add32", func(b, a operand.Op) { build.VPADDD(b, a, a) })
	combine("add64", func(b, a operand.Op) { build.VPADDQ(b, a, a) })
	combine("subtract8", func(b, a operand.Op) { build.VPSUBB(b, a, a) })
	combine("subtract16", func(b, a operand.Op) { build.VPSUBW(b, a, a) })
	combine("subtract32", func(b, a operand.Op) { build.VPSUBD(b, a, a) })
	combine("subtract64", func(b, a operand.Op) { build.VPSUBQ(b, a, a) })
	combine("and", func(b, a operand.Op) { build.VPAND(b, a, a) })
	combine("or", func(b, a operand.Op) { build.VPOR(b, a, a) })
	combine("multiplySmall", func(b, a operand.Op) { build.VPMULDQ(b, a, a) })
	combine("absolute", func(_, a operand.Op) {
		sign := zero()
		build.VPCMPGTQ(a, sign, sign)
		build.VPXOR(sign, a, a)
		build.VPSUBQ(sign, a, a)
	})
	divideSmall()
	remainderSmall()
	blend()
	mix()
	appendDigits()
	for _, bits := range []int{8, 16, 32, 64} {
		appendPlaces(bits)
	}
}

func widen(kind string, width int, move func(...operand.Op)) {
	k := begin("widen"+kind+"AVX2", fmt.Sprintf("dst *uint64, src *uint%d, n int", 8*width),
		"extends values to 64 bits.", false)
	dst, src := pointer("dst"), pointer("src")
	k.loop(func() {
		k.prefetch(src, width)
		for i := 0; i < step; i += 4 {
			v := build.YMM()
			move(k.at(src, width, i*width), v)
			build.VMOVDQU(v, k.at(dst, 8, i*8))
		}
	})
	build.VZEROUPPER()
	build.RET()
}

func combine(name string, apply func(b, a operand.Op)) {
	k := begin(name+"AVX2", "dst, a, b *uint64, n int", "combines n words of a and b, value by value.", false)
	dst, a, b := pointer("dst"), pointer("a"), pointer("b")
	k.loop(func() {
		k.prefetch(a, 8)
		k.prefetch(b, 8)
		for i := 0; i < step; i += 4 {
			v := build.YMM()
			build.VMOVDQU(k.at(a, 8, i*8), v)
			apply(k.at(b, 8, i*8), v)
			build.VMOVDQU(v, k.at(dst, 8, i*8))
		}
	})
	build.VZEROUPPER()
	build.RET()
}

// divideSmall converts through 1.5×2^52, as AVX2 has no instruction for 64 bits. Near that number, consecutive
// integers have consecutive bit patterns, so adding it to a quotient also rounds half to even.
func divideSmall() {
	k := begin("divideSmallAVX2", "dst, a, b *uint64, n int", "sets dst[i] to a[i]/b[i], rounded half to even.", false)
	dst, a, b := pointer("dst"), pointer("a"), pointer("b")
	magic := integerOffset()
	load := func(from operand.Mem) reg.VecVirtual {
		v := build.YMM()
		build.VPADDQ(from, magic, v)
		build.VSUBPD(magic, v, v)
		return v
	}
	k.loop(func() {
		k.prefetch(a, 8)
		k.prefetch(b, 8)
		for i := 0; i < step; i += 4 {
			v := load(k.at(a, 8, i*8))
			build.VDIVPD(load(k.at(b, 8, i*8)), v, v)
			build.VADDPD(magic, v, v)
			build.VPSUBQ(magic, v, v)
			build.VMOVDQU(v, k.at(dst, 8, i*8))
		}
	})
	build.VZEROUPPER()
	build.RET()
}

// integerOffset loads 1.5×2^52.
func integerOffset() reg.VecVirtual {
	const upper = 0x43380000
	return constant("integers64", dwords(0, upper, 0, upper, 0, upper, 0, upper))
}

// remainderSmall converts as divideSmall does.
func remainderSmall() {
	k := begin("remainderSmallAVX2", "dst, src *uint64, n int, divisor, reciprocal uint64",
		"sets dst[i] to the remainder of src[i]. The divisor and its reciprocal are floats.", false)
	dst, src := pointer("dst"), pointer("src")
	divisor, reciprocal, magic := broadcast("divisor", 64), broadcast("reciprocal", 64), integerOffset()
	const towardsZero = operand.U8(0xb)
	k.loop(func() {
		k.prefetch(src, 8)
		for i := 0; i < step; i += 4 {
			v, multiple := build.YMM(), build.YMM()
			build.VPADDQ(k.at(src, 8, i*8), magic, v)
			build.VSUBPD(magic, v, multiple)
			build.VMULPD(reciprocal, multiple, multiple)
			build.VROUNDPD(towardsZero, multiple, multiple)
			build.VMULPD(divisor, multiple, multiple)
			build.VSUBPD(multiple, v, v)
			build.VPSUBQ(magic, v, v)
			build.VMOVDQU(v, k.at(dst, 8, i*8))
		}
	})
	build.VZEROUPPER()
	build.RET()
}

func blend() {
	k := begin("blendAVX2", "dst, bits, yes, no *uint64, n int", "takes yes where a bit is set, and no elsewhere.", false)
	dst, yes, no := pointer("dst"), pointer("yes"), pointer("no")
	masked := &kernel{mask: pointer("bits")} // k must not skip words without bits
	l := newLanes(masked, 64)
	k.loop(func() {
		k.prefetch(yes, 8)
		k.prefetch(no, 8)
		for u := range step / 4 {
			v := build.YMM()
			build.VMOVDQU(k.at(no, 8, 32*u), v)
			build.VPBLENDVB(l.of(u), k.at(yes, 8, 32*u), v, v)
			build.VMOVDQU(v, k.at(dst, 8, 32*u))
		}
		build.ADDQ(operand.U8(8), masked.mask)
	})
	build.VZEROUPPER()
	build.RET()
}

func appendDigits() {
	k := begin("appendDigitsAVX2", "dst, src *uint64, n int, radix, base uint64",
		"sets dst[i] to uint32(dst[i])*radix + src[i] - base.", false)
	dst, src, radix, base := pointer("dst"), pointer("src"), broadcast("radix", 64), broadcast("base", 64)
	k.loop(func() {
		for i := 0; i < step; i += 4 {
			v := build.YMM()
			build.VPMULUDQ(k.at(dst, 8, i*8), radix, v)
			build.VPADDQ(k.at(src, 8, i*8), v, v)
			build.VPSUBQ(base, v, v)
			build.VMOVDQU(v, k.at(dst, 8, i*8))
		}
	})
	build.VZEROUPPER()
	build.RET()
}

func appendPlaces(bits int) {
	width := bits / 8
	k := begin(fmt.Sprintf("appendPlaces%dAVX2", bits),
		fmt.Sprintf("dst *uint16, src *uint%d, n int, base uint%d, radix uint16", bits, min(bits, 16)),
		"sets dst[i] to dst[i]*radix + uint16(src[i]-base).", false)
	dst, src, base, radix := pointer("dst"), pointer("src"), broadcast("base", min(bits, 16)), broadcast("radix", 16)
	none := zero()
	// narrow returns the low 16 bits of the values at an offset, in lanes of size bits.
	var narrow func(offset, size int) reg.VecVirtual
	narrow = func(offset, size int) reg.VecVirtual {
		if size == bits {
			v := build.YMM()
			build.VPBLENDW(operand.U8(map[int]uint8{16: 0xff, 32: 0x55, 64: 0x11}[bits]), k.at(src, width, offset), none, v)
			return v
		}
		a, b := narrow(offset, 2*size), narrow(offset+16*bits/size, 2*size)
		build.VPACKUSDW(b, a, a)
		build.VPERMQ(operand.U8(0xd8), a, a)
		return a
	}
	k.loop(func() {
		k.prefetch(src, width)
		for i := 0; i < step; i += 16 {
			v, sum := build.YMM(), build.YMM()
			if bits == 8 {
				build.VMOVDQU(k.at(src, 1, i), v.AsX())
				build.VPSUBB(base, v, v)
				build.VPMOVZXBW(v.AsX(), v)
			} else {
				build.VPSUBW(base, narrow(i*width, 16), v)
			}
			build.VPMULLW(k.at(dst, 2, 2*i), radix, sum)
			build.VPADDW(v, sum, sum)
			build.VMOVDQU(sum, k.at(dst, 2, 2*i))
		}
	})
	build.VZEROUPPER()
	build.RET()
}
