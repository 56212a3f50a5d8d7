//go:build !amd64 || purego

package kernel

func widenFast[T Word]([]uint64, []T, bool) int { return 0 }

func combineFast(_ byte, _, _, _ []uint64) int { return 0 }
