package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	"github.com/mmcloughlin/avo/reg"
)

// fetch is how far ahead of the load records are prefetched: by the time that the next
// records are asked for they are there.
const fetch = 10 << 10

// words writes the kernel that copies four words of each record, four records a turn.
func words() {
	TEXT("wordsAVX2", NOSPLIT, "func(dst *uint64, src *byte, stride, n int)")
	Pragma("noescape")
	Doc("wordsAVX2 copies four words of each of n records to dst, the next word's 256 on.")
	dst, src, stride, n := pointer("dst"), pointer("src"), pointer("stride"), pointer("n")
	three := GP64()
	LEAQ(Mem{Base: stride, Index: stride, Scale: 2}, three)
	Label("loop")
	PREFETCHT0(Mem{Base: src, Disp: fetch})
	PREFETCHT0(Mem{Base: src, Index: stride, Scale: 1, Disp: fetch})
	PREFETCHT0(Mem{Base: src, Index: stride, Scale: 2, Disp: fetch})
	PREFETCHT0(Mem{Base: src, Index: three, Scale: 1, Disp: fetch})
	for half := range 2 { // of the four words
		at := 16 * half
		even, odd, w := YMM(), YMM(), YMM()
		VMOVDQU(Mem{Base: src, Disp: at}, even.AsX())
		VINSERTI128(U8(1), Mem{Base: src, Index: stride, Scale: 2, Disp: at}, even, even)
		VMOVDQU(Mem{Base: src, Index: stride, Scale: 1, Disp: at}, odd.AsX())
		VINSERTI128(U8(1), Mem{Base: src, Index: three, Scale: 1, Disp: at}, odd, odd)
		VPUNPCKLQDQ(odd, even, w)
		VMOVDQU(w, Mem{Base: dst, Disp: 8 * 256 * 2 * half})
		VPUNPCKHQDQ(odd, even, w)
		VMOVDQU(w, Mem{Base: dst, Disp: 8 * 256 * (2*half + 1)})
	}
	LEAQ(Mem{Base: src, Index: stride, Scale: 4}, src)
	ADDQ(U32(32), dst)
	SUBQ(U32(4), n)
	JNZ(LabelRef("loop"))
	VZEROUPPER()
	RET()
}

// narrow writes the kernels that copy some bits of each word, 32 words a turn.
func narrow(bits int) {
	name := map[int]string{8: "narrow8AVX2", 16: "narrow16AVX2", 32: "narrow32AVX2"}[bits]
	TEXT(name, NOSPLIT, "func(dst *byte, src *uint64, shift uint64, n int)")
	Pragma("noescape")
	Doc(name + " copies the bits from shift on of each of n words to dst, close together.")
	dst, src, n := pointer("dst"), pointer("src"), pointer("n")
	shift := XMM()
	VMOVQ(pointer("shift"), shift)
	low := packing{bits, 64}.low()
	var order reg.VecVirtual
	if bits == 16 {
		order = constant("order16", [32]byte{0, 4: 4, 8: 1, 12: 5, 16: 2, 20: 6, 24: 3, 28: 7})
	}
	load := func(k int) reg.VecVirtual {
		v := YMM()
		VMOVDQU(Mem{Base: src, Disp: 32 * k}, v)
		VPSRLQ(shift, v, v)
		if bits < 32 {
			VPAND(low, v, v)
		}
		return v
	}
	// four returns 16 words, from vector k on, in 16 bits each: a lane has two of each four.
	four := func(k int) reg.VecVirtual {
		a, b := load(k), load(k+2)
		VPACKUSDW(load(k+1), a, a)
		VPACKUSDW(load(k+3), b, b)
		VPACKUSDW(b, a, a)
		return a
	}
	Label("loop")
	switch bits {
	case 32:
		for k := 0; k < 8; k += 2 {
			a := load(k)
			VSHUFPS(U8(0x88), load(k+1), a, a)
			VPERMQ(U8(0xd8), a, a)
			VMOVDQU(a, Mem{Base: dst, Disp: 16 * k})
		}
	case 16:
		for k := 0; k < 8; k += 4 {
			a := four(k)
			VPERMD(a, order, a)
			VMOVDQU(a, Mem{Base: dst, Disp: 8 * k})
		}
	case 8:
		a, high, x := four(0), XMM(), XMM()
		VPACKUSWB(four(4), a, a)
		VEXTRACTI128(U8(1), a, high)
		VPUNPCKLWD(high, a.AsX(), x)
		VMOVDQU(x, Mem{Base: dst})
		VPUNPCKHWD(high, a.AsX(), x)
		VMOVDQU(x, Mem{Base: dst, Disp: 16})
	}
	ADDQ(U32(256), src)
	ADDQ(U32(4*bits), dst)
	SUBQ(U32(32), n)
	JNZ(LabelRef("loop"))
	VZEROUPPER()
	RET()
}
