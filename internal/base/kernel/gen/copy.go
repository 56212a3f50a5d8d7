package main

import (
	"github.com/mmcloughlin/avo/build"
	"github.com/mmcloughlin/avo/operand"
	"github.com/mmcloughlin/avo/reg"
)

const (
	lineBytes = 64
	foldLines = 4    // in a turn, each with a sum of its own
	storeNext = 2048 // how far ahead of the stores both copies are prefetched
)

// copyTwice generates the one kernel for AVX-512. It sums with carry-less products while its stores wait for memory.
func copyTwice() {
	build.TEXT("copyTwiceAVX512", build.NOSPLIT, "func(a, b, src *byte, n int, state uint32) uint32")
	build.Pragma("noescape")
	build.Doc("copyTwiceAVX512 copies n bytes, which are two or more blocks of 256, and advances the state of a CRC-32C.")
	a, b, src, n := pointer("a"), pointer("b"), pointer("src"), pointer("n")
	copyLine := func(line int) reg.VecVirtual {
		v, at := build.ZMM(), line*lineBytes
		build.PREFETCHT0(operand.Mem{Base: a, Disp: at + storeNext})
		build.PREFETCHT0(operand.Mem{Base: b, Disp: at + storeNext})
		build.VMOVDQU64(operand.Mem{Base: src, Disp: at}, v)
		build.VMOVDQU64(v, operand.Mem{Base: a, Disp: at})
		build.VMOVDQU64(v, operand.Mem{Base: b, Disp: at})
		return v
	}
	// These are x^(2048+32) and x^(2048-32) modulo Castagnoli's polynomial, bit-reversed and shifted left by one. They
	// move a sum by the 2,048 bits of a turn.
	powers, state := build.ZMM(), build.ZMM()
	build.VBROADCASTI32X4(symbol("foldCastagnoli", dwords(0xdcb17aa4, 0, 0xb9e02b86, 0)), powers)
	var sums [foldLines]reg.VecVirtual
	for line := range sums {
		sums[line] = copyLine(line)
	}
	build.VMOVD(build.Load(build.Param("state"), build.GP32()), state.AsX())
	build.VPXORQ(state, sums[0], sums[0])
	build.SUBQ(operand.U32(foldLines*lineBytes), n)

	build.Label("loop")
	for _, p := range []reg.GPVirtual{a, b, src} {
		build.ADDQ(operand.U32(foldLines*lineBytes), p)
	}
	for line, sum := range sums {
		const xorOfThree = 0x96
		input, low := copyLine(line), build.ZMM()
		build.VPCLMULQDQ(operand.U8(0x00), powers, sum, low)
		build.VPCLMULQDQ(operand.U8(0x11), powers, sum, sum)
		build.VPTERNLOGD(operand.U8(xorOfThree), input, low, sum)
	}
	build.SUBQ(operand.U32(foldLines*lineBytes), n)
	build.JNZ(operand.LabelRef("loop"))

	// The sums have the remainder of all input.
	folded, crc := build.AllocLocal(foldLines*lineBytes), build.GP64()
	for line, sum := range sums {
		build.VMOVDQU64(sum, folded.Offset(line*lineBytes))
	}
	build.VZEROUPPER()
	build.XORQ(crc, crc)
	for at := 0; at < foldLines*lineBytes; at += 8 {
		build.CRC32Q(folded.Offset(at), crc)
	}
	build.Store(crc.As32(), build.ReturnIndex(0))
	build.RET()
}
