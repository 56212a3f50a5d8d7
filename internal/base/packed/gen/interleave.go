package main

import (
	"fmt"

	avo "github.com/mmcloughlin/avo/build"
	"github.com/mmcloughlin/avo/operand"
	"github.com/mmcloughlin/avo/reg"
)

// turnRecords is how many records the kernels of this file take in a turn.
const turnRecords = 8

// blockRecords is how far ahead a column is prefetched: the caller comes back for that many records.
const blockRecords = 256

// interleave writes the kernel that turns four columns of words into a part of each record.
func interleave() {
	avo.TEXT("interleaveAVX2", avo.NOSPLIT, "func(dst *byte, stride int, a, b, c, d *byte, n int)")
	avo.Pragma("noescape")
	avo.Doc("interleaveAVX2 copies word i of a, b, c and d to dst+i*stride, for each i below n.")
	dst, stride, n := pointer("dst"), pointer("stride"), pointer("n")
	columns := []reg.GPVirtual{pointer("a"), pointer("b"), pointer("c"), pointer("d")}
	ahead := avo.GP64()
	avo.IMUL3Q(operand.U8(64), stride, ahead)
	avo.Label("loop")
	for _, column := range columns {
		avo.PREFETCHT0(operand.Mem{Base: column, Disp: 8 * blockRecords})
	}
	// both returns two words of a column in the low lane, and those of the column after the next in the high lane.
	both := func(column, at int) reg.VecVirtual {
		v := avo.YMM()
		avo.VMOVDQU(operand.Mem{Base: columns[column], Disp: at}, v.AsX())
		avo.VINSERTI128(operand.U8(1), operand.Mem{Base: columns[column+2], Disp: at}, v, v)
		return v
	}
	for at := 0; at < 8*turnRecords; at += 16 {
		even, odd, record := both(0, at), both(1, at), avo.YMM()
		avo.PREFETCHT0(operand.Mem{Base: dst, Index: ahead, Scale: 1})
		avo.VPUNPCKLQDQ(odd, even, record)
		avo.VMOVDQU(record, operand.Mem{Base: dst})
		avo.VPUNPCKHQDQ(odd, even, record)
		avo.VMOVDQU(record, operand.Mem{Base: dst, Index: stride, Scale: 1})
		avo.LEAQ(operand.Mem{Base: dst, Index: stride, Scale: 2}, dst)
	}
	for _, column := range columns {
		avo.ADDQ(operand.U8(8*turnRecords), column)
	}
	endTurn(n)
}

// join writes the kernel that puts values of so many bytes into words.
func join(size int, widen func(...operand.Op)) {
	name := fmt.Sprintf("join%dAVX2", 8*size)
	avo.TEXT(name, avo.NOSPLIT, "func(dst *uint64, src *byte, shift, keep uint64, n int)")
	avo.Pragma("noescape")
	avo.Doc(name + " sets dst[i] to dst[i]&keep | src[i]<<shift, for each i below n.")
	dst, src, n := pointer("dst"), pointer("src"), pointer("n")
	shift, keep := avo.XMM(), broadcast("keep")
	avo.VMOVQ(pointer("shift"), shift)
	avo.Label("loop")
	avo.PREFETCHT0(operand.Mem{Base: src, Disp: size * blockRecords})
	for at := 0; at < turnRecords; at += 4 {
		values, kept := avo.YMM(), avo.YMM()
		widen(operand.Mem{Base: src, Disp: size * at}, values)
		avo.VPSLLQ(shift, values, values)
		avo.VPAND(operand.Mem{Base: dst, Disp: 8 * at}, keep, kept)
		avo.VPOR(kept, values, values)
		avo.VMOVDQU(values, operand.Mem{Base: dst, Disp: 8 * at})
	}
	avo.ADDQ(operand.U8(size*turnRecords), src)
	avo.ADDQ(operand.U8(8*turnRecords), dst)
	endTurn(n)
}

// count writes the kernel that makes a column of sequence numbers.
func count() {
	avo.TEXT("countAVX2", avo.NOSPLIT, "func(dst *uint64, first uint64, n int)")
	avo.Pragma("noescape")
	avo.Doc("countAVX2 sets dst[i] to first+i, for each i below n.")
	dst, n, numbers := pointer("dst"), pointer("n"), broadcast("first")
	avo.VPADDQ(constant("lanes64", [32]byte{8: 1, 16: 2, 24: 3}), numbers, numbers)
	step := constant("fours64", [32]byte{0: 4, 8: 4, 16: 4, 24: 4})
	avo.Label("loop")
	for at := 0; at < turnRecords; at += 4 {
		avo.VMOVDQU(numbers, operand.Mem{Base: dst, Disp: 8 * at})
		avo.VPADDQ(step, numbers, numbers)
	}
	avo.ADDQ(operand.U8(8*turnRecords), dst)
	endTurn(n)
}

func broadcast(parameter string) reg.VecVirtual {
	v := avo.YMM()
	avo.VMOVQ(pointer(parameter), v.AsX())
	avo.VPBROADCASTQ(v.AsX(), v)
	return v
}

func endTurn(n reg.GPVirtual) {
	avo.SUBQ(operand.U8(turnRecords), n)
	avo.JNZ(operand.LabelRef("loop"))
	avo.VZEROUPPER()
	avo.RET()
}
