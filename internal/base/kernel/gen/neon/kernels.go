package main

var allSizes = []int{1, 2, 4, 8}

// folds writes a body for each size, sign and kind of mask. R4 is 0 for unsigned values.
func folds(body func(variant)) {
	bySize(allSizes, func(v variant) {
		v.sign = "u"
		when("R4", 0, func() { v.byMask(body) })
		v.sign = "s"
		v.byMask(body)
	})
}

// sum adds values of 8 and 16 bits in lanes of 32, which hold the sums of kernel's chunk of values.
func sum() {
	function("sumNEON", 1, "src", "n", "size", "mask", "sign")
	clearTotals()
	folds(func(v variant) {
		v.fold(func(x int) {
			if v.masked {
				op("VAND", 1, x, x, selected)
			}
			switch v.size {
			case 1:
				word(v.sign+"addlp", 1, x, x)
				word(v.sign+"adalp", 2, totals+x, x)
			case 8:
				op("VADD", 8, totals+x, totals+x, x)
			default:
				word(v.sign+"adalp", v.size, totals+x, x)
			}
		})
		if v.size < 4 {
			for i := range 4 {
				word(v.sign+"addlp", 4, totals+i, totals+i)
			}
		}
		storeTotal(totals, "sum+40")
		emit("RET")
	})
}

func minMax() {
	const lows, highs = totals, totals + 4
	function("minMaxNEON", 2, "src", "n", "size", "mask", "flip")
	emit("MVN R4, R5") // flip is the smallest value, and this the largest
	folds(func(v variant) {
		for i := range 4 {
			emit("VDUP R5, %s", vec(lows+i, v.size))
			emit("VDUP R4, %s", vec(highs+i, v.size))
		}
		v.fold(func(x int) {
			v.keep("min", lows+x, x)
			v.keep("max", highs+x, x)
		})
		v.masked = false
		v.storeExtreme("min", lows, "lo+40")
		v.storeExtreme("max", highs, "hi+48")
		emit("RET")
	})
}

// keep replaces the selected lanes of best by those of x that are more extreme.
func (v variant) keep(extreme string, best, x int) {
	greater := map[string]string{"s": "cmgt", "u": "cmhi"}[v.sign]
	switch {
	case v.size < 8 && v.masked:
		word(v.sign+extreme, v.size, temp, best, x)
		op("VBIT", 1, best, temp, selected)
		return
	case v.size < 8:
		word(v.sign+extreme, v.size, best, best, x)
		return
	case extreme == "min": // NEON has no minimum or maximum of 64 bits
		word(greater, 8, temp, best, x)
	default:
		word(greater, 8, temp, x, best)
	}
	if v.masked {
		op("VAND", 1, temp, temp, selected)
	}
	op("VBIT", 1, best, x, temp)
}

// storeExtreme finds the most extreme lane of four vectors, as the low bits of a result.
func (v variant) storeExtreme(extreme string, first int, result string) {
	for i := 1; i < 4; i++ {
		v.keep(extreme, first, first+i)
	}
	for half := 8; half >= v.size; half /= 2 {
		emit("VEXT $%d, %s, %[2]s, V0.B16", half, vec(first, 1))
		v.keep(extreme, first, 0)
	}
	emit("FMOVD F%d, %s(FP)", first, result)
}

// dotSum multiplies lanes of 32 bits, which is all that values of 64 may use.
func dotSum() {
	const a, b, dots, sums = 0, 5, totals, totals + 4
	function("dotSumNEON", 2, "a", "n", "size", "mask", "b")
	clearTotals()
	setLaneBits(4)
	bySize([]int{4, 8}, func(v variant) {
		v.byMask(func(v variant) {
			v.loop([]string{"R0", "R4"}, func() {
				for i := range 16 {
					x := i % 4
					if x == 0 {
						v.loadLow("R0", a)
						v.loadLow("R4", b)
					}
					if v.masked {
						selectLanes(4, i)
						op("VAND", 1, b+x, b+x, selected)
					}
					word("smlal", 4, dots+x%2, a+x, b+x)
					word("smlal2", 4, dots+x%2+2, a+x, b+x)
					word("sadalp", 4, sums+x, b+x)
				}
			})
			storeTotal(dots, "dot+40")
			storeTotal(sums, "sum+48")
			emit("RET")
		})
	})
}

// loadLow fills four vectors with the low 32 bits of 16 values. It may overwrite a fifth.
func (v variant) loadLow(pointer string, first int) {
	if v.size == 4 {
		load(pointer, first, 4)
		return
	}
	for i := first; i < first+4; i++ {
		emit("VLD2.P 32(%s), [%s, %s]", pointer, vec(i, 4), vec(i+1, 4))
	}
}

// inRange narrows the results of 16 comparisons to bytes, leaves each its bit, and adds up neighbours.
func inRange() {
	const lo, span, flags = totals, totals + 1, 8
	function("inRangeNEON", 0, "src", "n", "size", "dst", "lo", "span")
	setLaneBits(1)
	bySize(allSizes, func(v variant) {
		emit("VDUP R4, %s", vec(lo, v.size))
		emit("VDUP R5, %s", vec(span, v.size))
		v.loop(nil, func() {
			for quarter := range 4 {
				load("R0", 0, v.size)
				for x := range v.size {
					op("VSUB", v.size, x, x, lo)
					word("cmhs", v.size, x, span, x)
				}
				for left := v.size / 2; left > 0; left /= 2 {
					for x := range left {
						op("VUZP1", 1, x, 2*x, 2*x+1)
					}
				}
				op("VAND", 1, flags+quarter, 0, laneBits)
			}
			op("VADDP", 1, 0, flags, flags+1)
			op("VADDP", 1, 1, flags+2, flags+3)
			op("VADDP", 1, 0, 0, 1)
			op("VADDP", 1, 0, 0, 0)
			emit("FMOVD.P F0, 8(R3)")
		})
		emit("RET")
	})
}
