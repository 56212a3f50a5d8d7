package main

import (
	"fmt"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	"github.com/mmcloughlin/avo/reg"
)

// ahead is how far ahead of the load packed bytes are prefetched.
const ahead = 4096

// turn returns how many vectors of plain values a turn of the loop handles: as
// many as end with a whole vector of packed ones, and at least 8.
func (p packing) turn() int {
	n := 1
	for n*p.width%p.bits != 0 {
		n++
	}
	return max(n, 8)
}

// loop runs body until 1,024 values are done, and moves both pointers on.
func (p packing) loop(plain, packed reg.GPVirtual, body func()) {
	left := GP64()
	MOVQ(U32(4*p.bits/p.turn()), left)
	Label("loop")
	body()
	ADDQ(U32(32*p.turn()), plain)
	ADDQ(U32(32*p.turn()*p.width/p.bits), packed)
	DECQ(left)
	JNZ(LabelRef("loop"))
	VZEROUPPER()
	RET()
}

// unpack writes a kernel that unpacks 1,024 values.
func (p packing) unpack() {
	name := p.name("unpack")
	TEXT(name, NOSPLIT, "func(dst, src *byte, base uint64)")
	Pragma("noescape")
	Doc(fmt.Sprintf("%s unpacks 1,024 values of %d bits, and adds base.", name, p.bits))
	dst, src := pointer("dst"), pointer("src")
	base := p.broadcast("base")
	low := p.low()
	p.loop(dst, src, func() {
		p.prefetch(src)
		load := p.loader(src)
		for r := range p.turn() {
			v := p.value(load, low, r)
			p.op(VPADDB, VPADDW, VPADDD, VPADDQ)(base, v, v)
			VMOVDQU(v, Mem{Base: dst, Disp: 32 * r})
		}
	})
}

// prefetch asks for what a later turn loads.
func (p packing) prefetch(src reg.GPVirtual) {
	for o := 0; o < 32*p.turn()*p.width/p.bits; o += 64 {
		PREFETCHT0(Mem{Base: src, Disp: ahead + o})
	}
}

// A loader returns vector k of the packed ones of this turn.
type loader func(k int) reg.VecVirtual

// loader loads each vector once: they must be asked for in order.
func (p packing) loader(src reg.GPVirtual) loader {
	var word reg.VecVirtual
	at := -1
	return func(k int) reg.VecVirtual {
		if at != k {
			word, at = YMM(), k
			VMOVDQU(Mem{Base: src, Disp: 32 * k}, word)
		}
		return word
	}
}

// value returns the rth vector of values of this turn, in a register of its own.
func (p packing) value(load loader, low reg.VecVirtual, r int) reg.VecVirtual {
	x := p.shifted(load, r, 0)
	if shift := r * p.width % p.bits; shift+p.width == p.bits && p.bits != 8 {
		return x // nothing stands above it
	}
	v := YMM()
	VPAND(low, x, v)
	return v
}

// shifted returns the rth vector of values of this turn, each from bit to on, with
// others' bits around it.
func (p packing) shifted(load loader, r, to int) reg.VecVirtual {
	k, shift := r*p.width/p.bits, r*p.width%p.bits
	x := load(k)
	switch {
	case shift > to:
		x = p.right(shift-to, x)
	case shift < to:
		x = p.left(to-shift, x)
	}
	if shift+p.width > p.bits {
		v := YMM()
		VPOR(p.left(p.bits-shift+to, load(k+1)), x, v)
		x = v
	}
	return x
}

// pack writes a kernel that packs 1,024 values, less the base.
func (p packing) pack() {
	name := p.name("pack")
	TEXT(name, NOSPLIT, "func(dst, src *byte, base uint64)")
	Pragma("noescape")
	Doc(fmt.Sprintf("%s packs 1,024 values of %d bits, less base.", name, p.bits))
	dst, src := pointer("dst"), pointer("src")
	base := p.broadcast("base")
	p.loop(src, dst, func() {
		var word reg.VecVirtual
		for r := range p.turn() {
			k, shift := r*p.width/p.bits, r*p.width%p.bits
			x := YMM()
			VMOVDQU(Mem{Base: src, Disp: 32 * r}, x)
			p.op(VPSUBB, VPSUBW, VPSUBD, VPSUBQ)(base, x, x)
			if shift == 0 {
				word = x
			} else {
				VPOR(p.left(shift, x), word, word)
			}
			if shift+p.width >= p.bits {
				VMOVDQU(word, Mem{Base: dst, Disp: 32 * k})
			}
			if shift+p.width > p.bits {
				word = p.right(p.bits-shift, x)
			}
		}
	})
}

// broadcast loads a parameter into each value of a vector.
func (p packing) broadcast(name string) reg.VecVirtual {
	x, v := XMM(), YMM()
	VMOVQ(pointer(name), x)
	p.op(VPBROADCASTB, VPBROADCASTW, VPBROADCASTD, VPBROADCASTQ)(x, v)
	return v
}

// low has the lowest bits of each value set, as many as a packed one has.
func (p packing) low() reg.VecVirtual {
	var b [32]byte
	for i := range 256 {
		if i%p.bits < p.width {
			b[i/8] |= 1 << (i % 8)
		}
	}
	return constant(fmt.Sprintf("low%dof%d", p.width, p.bits), b)
}

// right and left shift values. Bytes are shifted in pairs, for want of an
// instruction: what comes in from the neighbour has to be masked.
func (p packing) right(n int, x reg.VecVirtual) reg.VecVirtual {
	v := YMM()
	p.op(VPSRLW, VPSRLW, VPSRLD, VPSRLQ)(U8(n), x, v)
	return v
}

func (p packing) left(n int, x reg.VecVirtual) reg.VecVirtual {
	v := YMM()
	p.op(VPSLLW, VPSLLW, VPSLLD, VPSLLQ)(U8(n), x, v)
	return v
}

// op chooses an instruction by the size of plain values.
func (p packing) op(b, w, d, q func(...Op)) func(...Op) {
	return map[int]func(...Op){8: b, 16: w, 32: d, 64: q}[p.bits]
}
