// Package arm64 runs the kernels of queries once each, for the script count to count their instructions.
package arm64

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"unsafe"

	"example.com/ledger/internal/base/kernel"
	"example.com/ledger/internal/base/packed"
)

// values is the length of each input. The script divides by it.
const values = 4 * packed.Block

// mark appears in the emulator's log before and after each kernel.
//
//go:noinline
func mark() {}

func run(name string, bits int, f func()) {
	fmt.Printf("kernel: %s, %d bits\n", name, bits)
	mark()
	f()
	mark()
}

func random[T kernel.Word](n, bits int) []T {
	r := rand.New(rand.NewPCG(1, 2))
	v := make([]T, n)
	for i := range v {
		v[i] = T(r.Uint64() >> (64 - bits))
	}
	return v
}

// half selects half of the values.
var half = random[uint64](values/64, 64)

func columns[T kernel.Word](bits int) {
	v, out := random[T](values, bits), make([]uint64, values/64)
	run("sum", bits, func() { kernel.Sum(v, true) })
	run("sum, masked", bits, func() { kernel.SumMasked(v, half, true) })
	run("min and max", bits, func() { kernel.MinMax(v, true) })
	run("min and max, masked", bits, func() { kernel.MinMaxMasked(v, half, true) })
	run("range filter", bits, func() { kernel.InRange(out, v, 1, kernel.Top[T]()) })
}

func vwap[T uint32 | uint64](bits int) {
	v := random[T](values, 20)
	run("VWAP", bits, func() { kernel.DotSum(v, v) })
	run("VWAP, masked", bits, func() { kernel.DotSumMasked(v, v, half) })
}

// blocks reads values that are packed into 12 bits.
func blocks(bits int) {
	words := random[uint64](packed.Size(12)/8, 64)
	v := packed.View{Bits: unsafe.Slice((*byte)(unsafe.Pointer(&words[0])), packed.Size(12)), Width: 12, Size: bits}
	each := func(name string, f func()) {
		run(name, bits, func() {
			for range values / packed.Block {
				f()
			}
		})
	}
	plain, mask, scratch := make([]byte, packed.Size(bits)), new([packed.Block / 64]uint64), new([2]packed.Pairs)
	each("packed: unpack", func() { v.Unpack(plain, 1) })
	each("packed: range filter", func() { v.InRange(mask, 1, 2000) })
	if bits == 32 {
		each("packed: VWAP", func() { packed.Dot(&v, &v, nil, scratch) })
	}
}

func TestKernels(*testing.T) {
	columns[uint8](8)
	columns[uint16](16)
	columns[uint32](32)
	columns[uint64](64)
	vwap[uint32](32)
	vwap[uint64](64)
	cells, keys, v := new([kernel.TableSize]kernel.Pair), random[uint16](values, 6), make([]int32, values)
	run("VWAP by key", 32, func() { kernel.AddCells(cells, keys, v, v) })
	blocks(32)
	blocks(64)
}
