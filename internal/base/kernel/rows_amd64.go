//go:build !purego

package kernel

import "unsafe"

// These constants have twins in gen.
const (
	rowsStep  = 8
	rowsAhead = 32
)

// rowsFast returns how many of n accesses to a table the assembly may have, and whether it prefetches.
func rowsFast(n, tableBytes int) (count int, far bool) {
	if !useSIMD.Load() {
		return 0, false
	}
	if far = tableBytes > CachedBytes && n > 2*rowsAhead; far {
		n -= rowsAhead
	}
	return n &^ (rowsStep - 1), far
}

var rowKernels = [...][2]func(rows *uint64, stride int, ids *uint32, values *uint64, flip uint64, n int) int{
	rowCount: {countRowsNear, countRowsFar},
	rowAdd:   {addRowsNear, addRowsFar},
	rowMin:   {minRowsNear, minRowsFar},
	rowMax:   {maxRowsNear, maxRowsFar},
	rowMatch: {matchRowsNear, matchRowsFar},
}

// updateFast does as many ids as assembly can, and returns their number.
func (l Lane) updateFast(op rowOp, ids []uint32, values []uint64, flip uint64) int {
	n, far := rowsFast(len(ids), 8*len(l.Rows))
	if n == 0 {
		return 0
	}
	update := rowKernels[op][0]
	if far {
		update = rowKernels[op][1]
	}
	return update(unsafe.SliceData(l.Rows), l.Stride, &ids[0], unsafe.SliceData(values), flip, n)
}

func lookUpFast(ids, index []uint32, at []uint64, base uint64) (n int, all uint32) {
	switch n, far := rowsFast(len(ids), 4*len(index)); {
	case n == 0:
		return 0, 0
	case far:
		return n, lookUpFar(&ids[0], &index[0], uint64(len(index)-1), &at[0], base, n)
	default:
		return n, lookUpNear(&ids[0], &index[0], uint64(len(index)-1), &at[0], base, n)
	}
}

func takeFast[T Word](dst, src []T, at []uint32) int {
	n, _ := rowsFast(len(at), 0)
	switch unsafe.Sizeof(src[0]) {
	case 1:
		take8(ptr[uint8](dst), ptr[uint8](src), &at[0], n)
	case 2:
		take16(ptr[uint16](dst), ptr[uint16](src), &at[0], n)
	case 4:
		take32(ptr[uint32](dst), ptr[uint32](src), &at[0], n)
	default:
		take64(ptr[uint64](dst), ptr[uint64](src), &at[0], n)
	}
	return n
}

func nearestFast(values []uint64, buckets []*Bucket) int {
	n, far := rowsFast(len(values), CachedBytes+1)
	if !far {
		return 0
	}
	nearestAhead(&values[0], &buckets[0], n)
	return n
}
