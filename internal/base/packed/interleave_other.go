//go:build !amd64 || purego

package packed

// Interleaves is false here, so callers copy each field by itself.
func Interleaves() bool { return false }

// Count is not called here.
func Count([]uint64, uint64) {}

// Join is not called here.
func Join([]uint64, []byte, int, int, uint64) {}

// Interleave is not called here.
func Interleave([]byte, int, *[4][]byte, int) {}
