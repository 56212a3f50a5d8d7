package main

// unpack has a loop for each of packed's widths that is less than the size.
func unpack() {
	function("unpackNEON", 0, "src", "width", "size", "dst", "base")
	bySize(allSizes, func(v variant) {
		for _, width := range []int{1, 2, 4, 8, 12, 16, 20, 24, 32, 40, 48} {
			if width < 8*v.size {
				when("R1", width, func() { unpackBlock(v.size, width) })
			}
		}
	})
}

// unpackBlock treats the 256 bits of packed's lanes as two vectors. A turn of its loop ends where a value and a
// word end together.
func unpackBlock(size, width int) {
	const words, values, low, base = 0, 2, totals, totals + 1
	wordBits := 8 * size
	emit("MOVD $0x%x, R8", uint64(1)<<width-1)
	emit("VDUP R8, %s", vec(low, size))
	emit("VDUP R4, %s", vec(base, size))
	emit("ADD $%d, R3, R5", 1024*size)
	again := newLabel()
	label(again)
	for bit := 0; bit == 0 || bit%wordBits != 0; bit += width {
		shift, from := bit%wordBits, values
		if shift == 0 {
			load("R0", words, 2)
			from = words
		} else {
			shiftPair("VUSHR", shift, size, values, words)
		}
		if shift+width > wordBits {
			load("R0", words, 2)
			shiftPair("VSLI", wordBits-shift, size, values, words)
		}
		for i := range 2 {
			op("VAND", 1, values+i, from+i, low)
			op("VADD", size, values+i, values+i, base)
		}
		emit("VST1.P %s, 32(R3)", list(values, 2))
	}
	emit("CMP R5, R3")
	emit("BLO %s", again)
	emit("RET")
}

func shiftPair(name string, count, size, d, n int) {
	for i := range 2 {
		emit("%s $%d, %s, %s", name, count, vec(n+i, size), vec(d+i, size))
	}
}
