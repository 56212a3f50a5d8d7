package main

import (
	"github.com/mmcloughlin/avo/build"
	"github.com/mmcloughlin/avo/operand"
	"github.com/mmcloughlin/avo/reg"
)

const (
	lineBytes = 64
	turnBytes = 256  // each register of a turn has a sum of its own
	storeNext = 2048 // how far ahead of the stores both copies are prefetched
)

// A registerSet has the instructions of one width of registers.
type registerSet struct {
	name      string
	bytes     int
	register  func() reg.VecVirtual
	move      func(...operand.Op)
	broadcast func(from operand.Mem, to reg.VecVirtual) // of 16 bytes
	add       func(...operand.Op)                       // without carry
	addTwo    func(a, b, to reg.VecVirtual)             // likewise; it may overwrite b
}

var (
	avx512 = registerSet{name: "AVX512", bytes: 64, register: build.ZMM, move: build.VMOVDQU64, add: build.VPXORQ,
		broadcast: func(from operand.Mem, to reg.VecVirtual) { build.VBROADCASTI32X4(from, to) },
		addTwo: func(a, b, to reg.VecVirtual) {
			const xorOfThree = 0x96
			build.VPTERNLOGD(operand.U8(xorOfThree), a, b, to)
		}}
	avx2 = registerSet{name: "AVX2", bytes: 32, register: build.YMM,
		move:      func(ops ...operand.Op) { build.VMOVDQU(ops[0], ops[1]) },
		add:       func(ops ...operand.Op) { build.VPXOR(ops[0], ops[1], ops[2]) },
		broadcast: func(from operand.Mem, to reg.VecVirtual) { build.VBROADCASTI128(from, to) },
		addTwo: func(a, b, to reg.VecVirtual) {
			build.VPXOR(a, b, b)
			build.VPXOR(b, to, to)
		}}
)

// copyTwice generates a kernel that sums with carry-less products while its stores wait for memory.
func copyTwice(set registerSet) {
	name := "copyTwice" + set.name
	build.TEXT(name, build.NOSPLIT, "func(a, b, src *byte, n int, state uint32) uint32")
	build.Pragma("noescape")
	build.Doc(name + " copies n bytes, which are two or more blocks of 256, and advances the state of a CRC-32C.")
	a, b, src, n := pointer("a"), pointer("b"), pointer("src"), pointer("n")
	copyRegister := func(i int) reg.VecVirtual {
		v, at := set.register(), i*set.bytes
		if at%lineBytes == 0 {
			build.PREFETCHT0(operand.Mem{Base: a, Disp: at + storeNext})
			build.PREFETCHT0(operand.Mem{Base: b, Disp: at + storeNext})
		}
		set.move(operand.Mem{Base: src, Disp: at}, v)
		set.move(v, operand.Mem{Base: a, Disp: at})
		set.move(v, operand.Mem{Base: b, Disp: at})
		return v
	}
	// These are x^(2048+32) and x^(2048-32) modulo Castagnoli's polynomial, bit-reversed and shifted left by one. They
	// move a sum by the 2,048 bits of a turn.
	powers, state := set.register(), set.register()
	set.broadcast(symbol("foldCastagnoli", dwords(0xdcb17aa4, 0, 0xb9e02b86, 0)), powers)
	sums := make([]reg.VecVirtual, turnBytes/set.bytes)
	for i := range sums {
		sums[i] = copyRegister(i)
	}
	build.VMOVD(build.Load(build.Param("state"), build.GP32()), state.AsX())
	set.add(state, sums[0], sums[0])
	build.SUBQ(operand.U32(turnBytes), n)

	build.Label("loop")
	for _, p := range []reg.GPVirtual{a, b, src} {
		build.ADDQ(operand.U32(turnBytes), p)
	}
	for i, sum := range sums {
		input, low := copyRegister(i), set.register()
		build.VPCLMULQDQ(operand.U8(0x00), powers, sum, low)
		build.VPCLMULQDQ(operand.U8(0x11), powers, sum, sum)
		set.addTwo(input, low, sum)
	}
	build.SUBQ(operand.U32(turnBytes), n)
	build.JNZ(operand.LabelRef("loop"))

	// The sums have the remainder of all input.
	folded, crc := build.AllocLocal(turnBytes), build.GP64()
	for i, sum := range sums {
		set.move(sum, folded.Offset(i*set.bytes))
	}
	build.VZEROUPPER()
	build.XORQ(crc, crc)
	for at := 0; at < turnBytes; at += 8 {
		build.CRC32Q(folded.Offset(at), crc)
	}
	build.Store(crc.As32(), build.ReturnIndex(0))
	build.RET()
}
