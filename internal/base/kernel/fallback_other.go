//go:build !amd64 || purego

package kernel

// Without assembly, these functions leave all values to their callers' loops.

func widenFast[T Word]([]uint64, []T, bool) int { return 0 }

func combineFast[T Word](byte, []T, []T, []T) int { return 0 }

func remainderSmallFast([]uint64, []uint64, float64) int { return 0 }

func differenceInRangeFast[T Word]([]uint64, []T, []T, T, T) int { return 0 }

func appendDigitsFast([]uint64, []uint64, uint32, uint64) int { return 0 }

func appendPlacesFast[T Word]([]uint16, []T, T, uint16) int { return 0 }

func inBitmapFast([]uint64, []uint64, *Bitmap) int { return 0 }

func selectFast(dst []uint32, _ []uint64, _ int) ([]uint32, int) { return dst, 0 }

func (Lane) updateFast(rowOp, []uint32, []uint64, uint64) int { return 0 }

func lookUpFast([]uint32, []uint32, []uint64, uint64) (n int, all uint32) { return 0, 0 }

func takeFast[T Word]([]T, []T, []uint32) int { return 0 }

func nearestFast([]uint64, []*Bucket) int { return 0 }

func absoluteFast([]uint64, []uint64) int { return 0 }

func mixFast([]uint64, []uint64) int { return 0 }

func copyTwiceFast(_, _, _ []byte, crc uint32) (int, uint32) { return 0, crc }

func blendFast([]uint64, []uint64, []uint64, []uint64) int { return 0 }

func addCellsFast[T int32 | int64](*[TableSize]Pair, []uint16, []T, []T) int { return 0 }
func addCandlesFast[T int32 | int64](*[TableSize]Prices, *[TableSize]Pair, []uint16, []T, []T) int {
	return 0
}
