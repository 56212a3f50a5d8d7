package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	"github.com/mmcloughlin/avo/reg"
)

// inRange writes a kernel that compares 1,024 packed values without storing them. One
// addition moves the range's least value to the smallest signed number, so that one
// comparison is enough.
func (p packing) inRange() {
	name := p.name("inRange")
	TEXT(name, NOSPLIT, "func(dst *uint64, src *byte, add, bound uint64)")
	Pragma("noescape")
	Doc(name + " sets the bits of the 1,024 values for which value+add < bound, signed.")
	dst, src := pointer("dst"), pointer("src")
	add, bound := p.broadcast("add"), p.broadcast("bound")
	low := p.low()
	var order reg.VecVirtual
	switch p.bits {
	case 32:
		order = constant("order32", dwords(0, 4, 1, 5, 2, 6, 3, 7))
	case 64:
		order = constant("order64", bytesOf(0, 1, 8, 9, 2, 3, 10, 11, 4, 5, 12, 13, 6, 7, 14, 15))
	}
	left := GP64()
	MOVQ(U32(4*p.bits/p.turn()), left)
	Label("loop")
	p.prefetch(src)
	load := p.loader(src)
	for r := 0; r < p.turn(); r += p.bits / 8 { // 32 values each
		v := make([]reg.VecVirtual, p.bits/8)
		for i := range v {
			v[i] = p.value(load, low, r+i)
			p.op(VPADDB, VPADDW, VPADDD, VPADDQ)(add, v[i], v[i])
			p.op(VPCMPGTB, VPCMPGTW, VPCMPGTD, VPCMPGTQ)(v[i], bound, v[i])
		}
		m := GP32()
		VPMOVMSKB(p.bytes(v, order), m)
		MOVL(m, Mem{Base: dst, Disp: r / (p.bits / 8) * 4})
	}
	ADDQ(U32(32*p.turn()*p.width/p.bits), src)
	ADDQ(U32(4*p.turn()/(p.bits/8)), dst)
	DECQ(left)
	JNZ(LabelRef("loop"))
	VZEROUPPER()
	RET()
}

// bytes makes one byte of each of 32 comparisons.
func (p packing) bytes(v []reg.VecVirtual, order reg.VecVirtual) reg.VecVirtual {
	for len(v) > 2 {
		for i := range len(v) / 2 {
			VPACKSSDW(v[2*i+1], v[2*i], v[2*i])
			v[i] = v[2*i]
		}
		v = v[:len(v)/2]
	}
	if len(v) == 2 {
		VPACKSSWB(v[1], v[0], v[0])
	}
	switch p.bits {
	case 16:
		VPERMQ(U8(0xd8), v[0], v[0])
	case 32:
		VPERMD(v[0], order, v[0])
	case 64:
		VPERMQ(U8(0xd8), v[0], v[0])
		VPSHUFB(order, v[0], v[0])
	}
	return v[0]
}

func dwords(d ...byte) (b [32]byte) {
	for i, x := range d {
		b[4*i] = x
	}
	return b
}

// bytesOf has the same 16 bytes twice.
func bytesOf(d ...byte) (b [32]byte) {
	copy(b[copy(b[:], d):], d)
	return b
}
