package main

import (
	"fmt"

	"github.com/mmcloughlin/avo/build"
	"github.com/mmcloughlin/avo/operand"
)

// vectors generates the kernels that write one 64-bit value for each value that they read.
func vectors() {
	widen("U8", 1, build.VPMOVZXBQ)
	widen("I8", 1, build.VPMOVSXBQ)
	widen("U16", 2, build.VPMOVZXWQ)
	widen("I16", 2, build.VPMOVSXWQ)
	widen("U32", 4, build.VPMOVZXDQ)
	widen("I32", 4, build.VPMOVSXDQ)
	combine("add", func(b, a operand.Op) { build.VPADDQ(b, a, a) })
	combine("subtract", func(b, a operand.Op) { build.VPSUBQ(b, a, a) })
	combine("and", func(b, a operand.Op) { build.VPAND(b, a, a) })
	combine("or", func(b, a operand.Op) { build.VPOR(b, a, a) })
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
	k := begin(name+"64AVX2", "dst, a, b *uint64, n int", "combines a and b, value by value.", false)
	dst, a, b := pointer("dst"), pointer("a"), pointer("b")
	k.loop(func() {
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
