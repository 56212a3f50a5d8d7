package main

import "encoding/binary"

// Vector registers. Values are loaded into those below temp.
const (
	temp     = 12
	selected = 13 // ones in the lanes that the mask selects
	maskByte = 14 // a byte of the mask in every byte
	maskWord = 15
	totals   = 16 // eight, so that an operation need not wait for the one before it
	laneBits = 24 // up to four: see setLaneBits
)

// A variant is one loop of a kernel. The first arguments of all kernels are the same:
// R0 has the values, R1 their number, a positive multiple of 64, and R2 their size.
type variant struct {
	size   int
	sign   string // "s" or "u", as the names of instructions begin
	masked bool   // by the words at R3
}

// bySize writes a body for each size.
func bySize(sizes []int, body func(variant)) {
	for _, size := range sizes {
		when("R2", size, func() { body(variant{size: size}) })
	}
	emit("UNDEF")
}

// byMask writes a body for a nil mask, and one for other masks.
func (v variant) byMask(body func(variant)) {
	when("R3", 0, func() { body(v) })
	v.masked = true
	body(v)
}

// loop writes a body that takes 64 values. Where the mask selects none of them, it moves the pointers past them.
func (v variant) loop(pointers []string, body func()) {
	again := newLabel()
	label(again)
	if v.masked {
		emit("MOVD.P 8(R3), R8")
		emit("CBNZ R8, %ssome", again)
		for _, pointer := range pointers {
			emit("ADD $%d, %s", 64*v.size, pointer)
		}
		emit("B %snext", again)
		label(again + "some")
		emit("VMOV R8, V%d.D[0]", maskWord)
	}
	body()
	label(again + "next")
	emit("SUBS $64, R1")
	emit("BGT %s", again)
}

// fold writes a loop over the values at R0. The body gets each vector, in V0 to V3 by turns.
func (v variant) fold(body func(x int)) {
	if v.masked {
		setLaneBits(v.size)
	}
	v.loop([]string{"R0"}, func() {
		for i := range 4 * v.size {
			if i%4 == 0 {
				load("R0", 0, 4)
			}
			if v.masked {
				selectLanes(v.size, i)
			}
			body(i % 4)
		}
	})
}

// setLaneBits gives the lane of value i the bit i%8, in as many vectors as eight values need.
func setLaneBits(size int) {
	var lanes [128]byte
	for i := range 16 {
		lanes[i*size] = 1 << (i % 8)
	}
	for half := range max(2, size) {
		emit("MOVD $0x%x, R8", binary.LittleEndian.Uint64(lanes[8*half:]))
		emit("VMOV R8, V%d.D[%d]", laneBits+half/2, half%2)
	}
}

// selectLanes sets selected for vector i of the 64 values. It must be called for each vector in order.
func selectLanes(size, i int) {
	first := i * 16 / size
	if first%8 == 0 {
		emit("VDUP V%d.B[%d], %s", maskWord, first/8, vec(maskByte, 1))
	}
	if size == 1 { // sixteen lanes take two bytes
		emit("VDUP V%d.B[%d], %s", maskWord, first/8+1, vec(temp, 1))
		op("VZIP1", 8, maskByte, maskByte, temp)
	}
	op("VCMTST", size, selected, maskByte, laneBits+first%8*size/16)
}

func clearTotals() {
	for i := range 8 {
		emit("VMOVI $0, %s", vec(totals+i, 1))
	}
}

// storeTotal adds up the 64-bit lanes of four vectors, as a result.
func storeTotal(first int, result string) {
	for i := 1; i < 4; i++ {
		op("VADD", 8, first, first, first+i)
	}
	op("VADDP", 8, first, first, first)
	emit("FMOVD F%d, %s(FP)", first, result)
}
