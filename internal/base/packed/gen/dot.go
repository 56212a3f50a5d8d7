package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	"github.com/mmcloughlin/avo/reg"
)

// pairs writes a kernel that unpacks 1,024 values of 32 bits to 16 each: a word of 32
// bits has value i and, above it, value i+8. Products and sums are made of these at
// once, whatever their order.
func (p packing) pairs() {
	name := p.name("pairs")
	TEXT(name, NOSPLIT, "func(dst, src *byte)")
	Pragma("noescape")
	Doc(name + " unpacks 1,024 values to pairs.")
	dst, src := pointer("dst"), pointer("src")
	var low reg.VecVirtual
	var spread [2]reg.VecVirtual // bytes of a word to pairs: the lower two, the upper two
	if p.width != 8 {
		var b [32]byte
		for i := range 256 {
			if i%16 < p.width {
				b[i/8] |= 1 << (i % 8)
			}
		}
		low = constant(p.name("lowPairs"), b)
	} else {
		const none = 0x80
		spread[0] = constant("spread0", bytesOf(0, none, 1, none, 4, none, 5, none, 8, none, 9, none, 12, none, 13, none))
		spread[1] = constant("spread1", bytesOf(2, none, 3, none, 6, none, 7, none, 10, none, 11, none, 14, none, 15, none))
	}
	left := GP64()
	MOVQ(U32(128/p.turn()), left)
	Label("loop")
	p.prefetch(src)
	load := p.loader(src)
	for r := 0; r < p.turn(); r += 2 {
		v := YMM()
		if p.width == 8 {
			VPSHUFB(spread[r/2%2], load(r/4), v)
		} else {
			x, y := p.shifted(load, r, 0), p.shifted(load, r+1, 16)
			VPBLENDW(U8(0xaa), y, x, v)
			VPAND(low, v, v)
		}
		VMOVDQU(v, Mem{Base: dst, Disp: 16 * r})
	}
	ADDQ(U32(16*p.turn()), dst)
	ADDQ(U32(p.turn()*p.width), src)
	DECQ(left)
	JNZ(LabelRef("loop"))
	VZEROUPPER()
	RET()
}

// dotPairs writes a kernel that adds up a, b, and a*b of 1,024 values in pairs. out gets
// eight lanes of each sum.
func dotPairs(masked bool) {
	name, args := "dotPairsAVX2", "a, b *byte, out *[24]uint32"
	if masked {
		name, args = "dotPairsMaskedAVX2", "a, b *byte, mask *uint64, out *[24]uint32"
	}
	TEXT(name, NOSPLIT, "func("+args+")")
	Pragma("noescape")
	Doc(name + " adds up a[i], b[i], and a[i]*b[i] of 1,024 values, lane by lane.")
	a, b := pointer("a"), pointer("b")
	var ones, bits [32]byte
	for i := range 8 {
		ones[4*i], ones[4*i+2] = 1, 1
		bits[4*i], bits[4*i+3] = 1<<i, 1<<i
	}
	one := constant("ones", ones)
	var mask reg.GPVirtual
	var bit reg.VecVirtual
	if masked {
		mask, bit = pointer("mask"), constant("bit", bits)
	}
	var sums [6]reg.VecVirtual // two of each, so that none waits for the one before
	for i := range sums {
		sums[i] = YMM()
		VPXOR(sums[i], sums[i], sums[i])
	}
	left := GP64()
	MOVQ(U32(1024/16/8), left)
	Label("loop")
	for u := range 8 {
		x, y, xy := YMM(), YMM(), YMM()
		VMOVDQU(Mem{Base: a, Disp: 32 * u}, x)
		VMOVDQU(Mem{Base: b, Disp: 32 * u}, y)
		if masked {
			m := YMM()
			VPBROADCASTW(Mem{Base: mask, Disp: 2 * u}, m)
			VPAND(bit, m, m)
			VPCMPEQW(bit, m, m)
			VPAND(m, x, x)
			VPAND(m, y, y)
		}
		VPMADDWD(x, y, xy)
		VPMADDWD(one, x, x)
		VPMADDWD(one, y, y)
		for i, v := range []reg.VecVirtual{x, y, xy} {
			s := sums[2*i+u%2]
			VPADDD(v, s, s)
		}
	}
	ADDQ(U32(256), a)
	ADDQ(U32(256), b)
	if masked {
		ADDQ(U8(16), mask)
	}
	DECQ(left)
	JNZ(LabelRef("loop"))
	out := pointer("out")
	for i := range 3 {
		VPADDD(sums[2*i+1], sums[2*i], sums[2*i])
		VMOVDQU(sums[2*i], Mem{Base: out, Disp: 32 * i})
	}
	VZEROUPPER()
	RET()
}
