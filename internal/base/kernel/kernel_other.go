//go:build !(amd64 || arm64) || purego

package kernel

const canSIMD = false

func inRangeFast[T Word](dst []uint64, src []T, lo, span T)                  { inRangeGo(dst, src, lo, span) }
func sumFast[T Word](src []T, mask []uint64, isSigned bool) int64            { return sumGo(src, isSigned) }
func minMaxFast[T Word](src []T, mask []uint64, flip T) (lo, hi T)           { return minMaxGo(src, flip) }
func dotSumFast[T uint32 | uint64](a, b []T, mask []uint64) (dot, sum int64) { return dotSumGo(a, b) }
