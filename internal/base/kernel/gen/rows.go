package main

import (
	"fmt"

	"github.com/mmcloughlin/avo/build"
	"github.com/mmcloughlin/avo/operand"
	"github.com/mmcloughlin/avo/reg"
)

// These constants have twins in package kernel.
const (
	rowsStep  = 8  // ids per iteration
	rowsAhead = 32 // how many ids ahead a row is prefetched
)

// rows generates the scalar kernels that follow indexes into a table.
func rows() {
	for _, far := range []bool{false, true} {
		updateRows("count", far, func(word operand.Mem, _ reg.Register, _ int) func() {
			build.INCQ(word)
			return nil
		})
		updateRows("add", far, addChecked)
		updateRows("min", far, keep(build.CMOVQHI))
		updateRows("max", far, keep(build.CMOVQCS))
		updateRows("match", far, match)
		lookUp(far)
	}
	for _, bits := range []int{8, 16, 32, 64} {
		take(bits)
	}
	nearest()
}

// An update changes a word by the value x, which is number u of its iteration. It may return a
// function that emits a rare case after the loop.
type update func(word operand.Mem, x reg.Register, u int) (rare func())

func addChecked(word operand.Mem, x reg.Register, u int) func() {
	label := fmt.Sprintf("overflow%d", u)
	build.ADDQ(word, x)
	build.JO(operand.LabelRef(label))
	build.MOVQ(x, word)
	return func() { build.Label(label) }
}

func match(word operand.Mem, x reg.Register, u int) func() {
	label := fmt.Sprintf("differs%d", u)
	build.CMPQ(word, x)
	build.JNE(operand.LabelRef(label))
	return func() { build.Label(label) }
}

func keep(replace func(from, to operand.Op)) update {
	return func(word operand.Mem, x reg.Register, _ int) func() {
		old := build.GP64()
		build.MOVQ(word, old)
		build.CMPQ(x, old)
		replace(old, x)
		build.MOVQ(x, word)
		return nil
	}
}

// scalarLoop runs body for each of rowsStep values per iteration.
func (k *kernel) scalarLoop(body func(u int)) {
	build.Label("loop")
	build.CMPQ(k.i, k.n)
	build.JGE(operand.LabelRef("done"))
	for u := range rowsStep {
		body(u)
	}
	build.ADDQ(operand.U8(rowsStep), k.i)
	build.JMP(operand.LabelRef("loop"))
	build.Label("done")
}

func farName(name string, far bool) string {
	if far {
		return name + "Far"
	}
	return name + "Near"
}

func updateRows(name string, far bool, apply update) {
	k := begin(farName(name+"Rows", far),
		"rows *uint64, stride int, ids *uint32, values *uint64, flip uint64, n int) (done int",
		"applies each value to a word of its id's row, and returns how many it has applied.", false)
	table, stride := pointer("rows"), pointer("stride")
	ids, values, flip := pointer("ids"), pointer("values"), pointer("flip")
	word := func(u int) operand.Mem {
		id := build.GP64()
		build.MOVLQZX(k.at(ids, 4, 4*u), id)
		build.IMULQ(stride, id)
		return operand.Mem{Base: table, Index: id, Scale: 8}
	}
	rare := make([]func(), rowsStep)
	k.scalarLoop(func(u int) {
		if far {
			build.PREFETCHT0(word(u + rowsAhead))
		}
		x := build.GP64()
		if name != "count" {
			if u == 0 {
				build.PREFETCHT0(k.at(values, 8, ahead))
			}
			build.MOVQ(k.at(values, 8, 8*u), x)
		}
		if name == "min" || name == "max" {
			build.XORQ(flip, x)
		}
		if name == "match" {
			absent := fmt.Sprintf("absent%d", u)
			build.CMPL(k.at(ids, 4, 4*u), operand.I8(-1))
			build.JE(operand.LabelRef(absent))
			defer build.Label(absent)
		}
		rare[u] = apply(word(u), x, u)
	})
	build.Store(k.i, build.Return("done"))
	build.RET()
	for u, emit := range rare {
		if emit != nil {
			emit()
			build.ADDQ(operand.U8(uint8(u)), k.i)
			build.JMP(operand.LabelRef("done"))
		}
	}
}

func lookUp(far bool) {
	k := begin(farName("lookUp", far), "ids, index *uint32, last uint64, at *uint64, base uint64, n int) (all uint32",
		"sets ids[i] to index[min(at[i]-base, last)]-1, and returns the union of their bits.", false)
	ids, index, last, at, base := pointer("ids"), pointer("index"), pointer("last"), pointer("at"), pointer("base")
	all := build.GP32()
	build.XORL(all, all)
	position := func(u int) reg.GPVirtual {
		p := build.GP64()
		build.MOVQ(k.at(at, 8, 8*u), p)
		build.SUBQ(base, p)
		return p
	}
	k.scalarLoop(func(u int) {
		if far {
			build.PREFETCHT0(operand.Mem{Base: index, Index: position(u + rowsAhead), Scale: 4})
		}
		p, id := position(u), build.GP32()
		build.CMPQ(p, last)
		build.CMOVQHI(last, p)
		build.MOVL(operand.Mem{Base: index, Index: p, Scale: 4}, id)
		build.DECL(id)
		build.MOVL(id, k.at(ids, 4, 4*u))
		build.ORL(id, all)
	})
	build.Store(all, build.Return("all"))
	build.RET()
}

func take(bits int) {
	width := bits / 8
	k := begin(fmt.Sprintf("take%d", bits), fmt.Sprintf("dst, src *uint%d, at *uint32, n int", bits),
		"sets dst[i] to src[at[i]].", false)
	dst, src, at := pointer("dst"), pointer("src"), pointer("at")
	k.scalarLoop(func(u int) {
		x := build.GP64()
		build.MOVLQZX(k.at(at, 4, 4*u), x)
		from, to := operand.Mem{Base: src, Index: x, Scale: uint8(width)}, k.at(dst, width, width*u)
		if u == 0 {
			build.PREFETCHT0(from.Offset(ahead))
		}
		switch bits {
		case 8:
			build.MOVBQZX(from, x)
			build.MOVB(x.As8(), to)
		case 16:
			build.MOVWQZX(from, x)
			build.MOVW(x.As16(), to)
		case 32:
			build.MOVLQZX(from, x)
			build.MOVL(x.As32(), to)
		default:
			build.MOVQ(from, x)
			build.MOVQ(x, to)
		}
	})
	build.RET()
}

func nearest() {
	k := begin("nearestAhead", "values *uint64, buckets **[4]uint64, n int",
		"replaces each value by its least xor with a word of its bucket.", false)
	values, buckets := pointer("values"), pointer("buckets")
	k.scalarLoop(func(u int) {
		bucket, x, least := build.GP64(), build.GP64(), build.GP64()
		build.MOVQ(k.at(buckets, 8, 8*(u+rowsAhead)), bucket)
		build.PREFETCHT0(operand.Mem{Base: bucket})
		build.MOVQ(k.at(buckets, 8, 8*u), bucket)
		build.MOVQ(k.at(values, 8, 8*u), x)
		build.MOVQ(operand.Mem{Base: bucket}, least)
		build.XORQ(x, least)
		for slot := 1; slot < 4; slot++ {
			other := build.GP64()
			build.MOVQ(operand.Mem{Base: bucket, Disp: 8 * slot}, other)
			build.XORQ(x, other)
			build.CMPQ(other, least)
			build.CMOVQCS(other, least)
		}
		build.MOVQ(least, k.at(values, 8, 8*u))
	})
	build.RET()
}
